"""Translate the kernels to JavaScript, because numba is not available in a browser.

Kernels are the engine's inner loops. They use a small subset of Python, with integers, tuples and
arrays. `frontend/src/site/kernelRuntime.ts` provides the arrays and exact integer arithmetic. Any
construct that this module does not support raises `TranslationError` and fails the build.
"""

import ast
import builtins
import json
from collections.abc import Iterable, Iterator
from importlib import import_module
from inspect import getsource
from pathlib import Path
from textwrap import dedent
from types import ModuleType
from typing import Any

import numpy as np

from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation import member_lists
from ringscope.simulation.old_rules.member_lists import get_old_loop
from ringscope.support.kernel import borrowed
from ringscope.support.randomness import WORD

#: Operators that mean the same in both languages.
_SIGNS = {
    ast.Add: "+", ast.Sub: "-", ast.USub: "-", ast.Not: "!", ast.And: "&&", ast.Or: "||",
    ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=",
}  # fmt: skip
#: Operators that behave differently in JavaScript, with the runtime function that implements each.
_OPERATORS = {
    ast.Mult: "multiply", ast.FloorDiv: "divide", ast.Mod: "modulo", ast.LShift: "shiftLeft",
    ast.RShift: "shiftRight", ast.BitAnd: "and", ast.BitOr: "or", ast.BitXor: "xor",
}  # fmt: skip
_FROM_NUMPY = (
    "append", "arange", "argsort", "bool_", "concatenate", "empty", "flatnonzero", "int8", "int16",
    "int32", "int64", "searchsorted", "zeros",
)  # fmt: skip
_FUNCTIONS: dict[object, str] = {
    abs: "Math.abs", min: "Math.min", max: "Math.max", bool: "Boolean", int: "+", borrowed: "",
    len: "rt.len", divmod: "rt.divmod",
    **{getattr(np, name): f"rt.{name}" for name in _FROM_NUMPY},
}  # fmt: skip


class TranslationError(Exception):
    """A kernel uses a Python feature that cannot be translated to JavaScript."""


def all_kernels() -> Iterator[Any]:
    """Yield the engine's inner loops (kernels), which the browser needs as JavaScript.

    First come the `@kernel` functions outside `benchmarks`, then each membership protocol's loops.
    """
    package = Path(__file__).parents[2]
    for path in sorted(package.rglob("*.py")):
        source = path.read_text("utf-8")
        parts = path.relative_to(package).with_suffix("").parts
        if parts[0] != "benchmarks":
            for definition in source.split("\n@kernel\ndef ")[1:]:
                module = import_module(".".join(("ringscope", *parts)))
                yield getattr(module, definition.partition("(")[0])
    for name in PROTOCOLS:
        yield member_lists._ticks(name)
        yield get_old_loop(name)


def translate(kernels: Iterable[Any]) -> str:
    """Translate the engine's inner loops (`kernels`) from Python into one JavaScript module.

    The module exports a function that takes the helpers of `kernelRuntime.ts` and returns the
    translations by name. The Python code in the browser calls these instead of the originals.
    Functions with only integer arguments are not returned, because such a call would save no time.
    """
    functions = [getattr(kernel, "py_func", kernel) for kernel in kernels]
    names = {kernel: f"{kernel.__name__}{number}" for number, kernel in enumerate(functions)}
    code = [_Translator(kernel, names).function() for kernel in functions]
    table = ",\n".join(
        f'"{kernel.__module__}.{kernel.__qualname__}": {name}'
        for kernel, name in names.items()
        if any(kind is not int for key, kind in kernel.__annotations__.items() if key != "return")
        or not kernel.__annotations__
    )
    return "\n".join(["export default (rt) => {", *code, f"return {{{table}}};", "};"])


class _Translator:
    """Translates one Python function to JavaScript. Variables get a "$" to avoid reserved words."""

    def __init__(self, function: Any, names: dict[Any, str]) -> None:
        self._function = function
        self._names = names
        self._locals: tuple[str, ...] = function.__code__.co_varnames

    def function(self) -> str:
        [tree] = ast.parse(dedent(getsource(self._function))).body
        assert isinstance(tree, ast.FunctionDef)
        if tree.args.defaults:
            raise self._unknown(tree.args)
        variables = [f"${name}" for name in self._locals]
        count = len(tree.args.args)
        return (
            f"function {self._names[self._function]}({', '.join(variables[:count])}) {{\n"
            f"let {', '.join(['value', *variables[count:]])};\n{self._block(tree.body)}}}"
        )

    def _block(self, statements: list[ast.stmt]) -> str:
        return "".join(f"{self._statement(statement)}\n" for statement in statements)

    def _statement(self, node: ast.stmt) -> str:
        value = self._value
        block = self._block
        match node:
            case ast.Expr(ast.Constant()):
                return ""
            case ast.Expr(call):
                return f"{value(call)};"
            case ast.Assign(targets, new):
                stores = "".join(self._store(target, "value") for target in targets)
                return f"value = {value(new)}; {stores}"
            case ast.AugAssign(target, operator, operand):
                return self._store(target, value(ast.BinOp(target, operator, operand)))
            case ast.If(test, body, otherwise):
                return f"if ({value(test)}) {{\n{block(body)}}} else {{{block(otherwise)}}}"
            case ast.While(test, body, []):
                return f"while ({value(test)}) {{\n{block(body)}}}"
            case ast.For(target, ast.Call(ast.Name("range"), [_] | [_, _] as bounds), body, []):
                first, end = ["0", *map(value, bounds)][-2:]
                head = f"let i = {first}, end = {end}; i < end; i++"
                return f"for ({head}) {{{self._store(target, 'i')}\n{block(body)}}}"
            case ast.For(target, items, body, []):
                head = f"let i = 0, items = {value(items)}; i < items.length; i++"
                return f"for ({head}) {{{self._store(target, 'items.at(i)')}\n{block(body)}}}"
            case ast.Return(result):
                return f"return {value(result)};"
            case ast.Break() | ast.Continue():
                return f"{ast.unparse(node)};"
        raise self._unknown(node)

    def _store(self, target: ast.expr, new: str) -> str:
        match target:
            case ast.Name(name):
                return f"${name} = {new};"
            case ast.Tuple(parts):
                return "".join(self._store(part, f"{new}.at({i})") for i, part in enumerate(parts))
            case ast.Subscript(array, index):
                method = "setMany" if isinstance(index, ast.Tuple) else "set"
                return f"{self._value(array)}.{method}({self._value(index)}, {new});"
        raise self._unknown(target)

    def _value(self, node: ast.expr | None) -> str:
        value = self._value
        match node:
            case None:
                return "null"
            case ast.Constant(constant):
                return self._constant(constant, node)
            case ast.Name(name) if name in self._locals:
                return f"${name}"
            case ast.Name(name):
                return self._constant(self._global(name), node)
            case ast.Attribute(ast.Name(name), part) if isinstance(self._global(name), ModuleType):
                return self._constant(getattr(self._global(name), part), node)
            case ast.Attribute(owner, part):
                return f"({value(owner)}.{part} ?? rt.missing('{part}'))"
            case ast.Tuple(parts):
                return f"[{self._values(parts)}]"
            case ast.Starred(parts):
                return f"...{value(parts)}"
            case ast.Slice(first, end, None):
                return f"new rt.Slice({value(first)}, {value(end)})"
            case ast.Subscript(array, index):
                method = "atMany" if isinstance(index, ast.Tuple) else "at"
                return f"{value(array)}.{method}({value(index)})"
            case ast.Call(ast.Attribute(array, "copy" | "sum" as method), [], []):
                return f"{value(array)}.{method}()"
            # The `kind` argument can be dropped, because the runtime's sorts are always stable.
            case ast.Call(function, arguments, [] | [ast.keyword("kind")]):
                return f"({value(function)}({self._values(arguments)}))"
            case ast.IfExp(test, then, other):
                return f"({value(test)} ? {value(then)} : {value(other)})"
            case ast.BoolOp(operator, parts):
                return f"({_SIGNS[type(operator)].join(map(value, parts))})"
            case ast.UnaryOp(sign, operand) if type(sign) in _SIGNS:
                return f"({_SIGNS[type(sign)]} {value(operand)})"
            case ast.Compare(left, [ast.In()], [ast.Tuple() as choices]):
                return f"{value(choices)}.includes(+{value(left)})"
            case ast.BinOp(ast.BinOp(a, ast.Mult(), b), ast.BitAnd(), mask) if value(mask) == str(
                WORD
            ):
                # A 32-bit multiplication lets hash functions avoid the slow BigInt.
                return f"(Math.imul({value(a)}, {value(b)}) >>> 0)"
            case ast.BinOp(left, binary, right) if type(binary) in _OPERATORS:
                return f"rt.{_OPERATORS[type(binary)]}({value(left)}, {value(right)})"
            case ast.BinOp(a, op, b) | ast.Compare(a, [op], [b]) if type(op) in _SIGNS:
                return f"({value(a)} {_SIGNS[type(op)]} {value(b)})"
        raise self._unknown(node)

    def _values(self, nodes: list[ast.expr]) -> str:
        return ", ".join(map(self._value, nodes))

    def _global(self, name: str) -> object:
        if name in self._locals:
            return None
        return self._function.__globals__.get(name, getattr(builtins, name, None))

    def _constant(self, found: Any, node: ast.AST) -> str:
        if isinstance(found, int) and abs(found) < 2**53:
            return json.dumps(found)
        if isinstance(found, type) and (fields := ", ".join(getattr(found, "_fields", ()))):
            return f"(({fields}) => ({{{fields}}}))"
        known = _FUNCTIONS | self._names
        found = getattr(found, "py_func", found)
        if callable(found) and found in known:
            return known[found]
        raise self._unknown(node)

    def _unknown(self, node: ast.AST) -> TranslationError:
        return TranslationError(
            f"{self._function.__module__}.{self._function.__name__}: "
            f"`{ast.unparse(node).splitlines()[0]}` cannot be translated to JavaScript; write it "
            f"with integers and loops, or extend {__name__}"
        )
