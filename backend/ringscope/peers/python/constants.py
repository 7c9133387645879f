"""Find the constants of a node class that a scenario may override.

A class may compute one constant from others, as in `T_CLEANUP = 2 * T_FAIL`. Such a *formula* is
read from the source, so that it can be evaluated again with the scenario's values.
"""

import ast
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from inspect import get_annotations
from typing import Any, Literal, NamedTuple, get_args, get_origin

from ringscope.support.intake.values import folded
from ringscope.support.lazy import lazy_pattern
from ringscope.support.user_classes import own_copies, parse_or_empty

type ConstantValue = bool | int | float | str

_NAME = lazy_pattern(r"[A-Z][A-Z0-9_]*")
WORD = lazy_pattern(r"[\w.+-]{1,40}")
#: The only functions that a formula may call, so that it has the same value in every process.
_ARITHMETIC = {"__builtins__": {func.__name__: func for func in (abs, float, int, max, min, round)}}


class Constant(NamedTuple):
    """An upper-case class attribute whose value is a number, a boolean or a single word.

    Attributes:
        meaning: The comment on the line that defines it.
        choices: The allowed words, if it is annotated with `Literal`.
        bypass: The "file:line" of code that would ignore an override because it reads the value
            from the class, such as a default argument. Empty if there is none.
        is_read: Whether any code may depend on the value.
    """

    name: str
    default: ConstantValue
    meaning: str = ""
    choices: tuple[str, ...] = ()
    bypass: str = ""
    is_read: bool = True


class _Statement(NamedTuple):
    """A statement in a class body. `target` is the single name that it assigns, or ""."""

    file: str
    tree: ast.stmt
    target: str
    comment: str


class _Uses(NamedTuple):
    """How the source code of a node uses names that may be constants.

    Attributes:
        read: The names that are read as attributes, or while the class is created.
        bypasses: For each name, the file and line of a read that would ignore an override.
        words: The strings that consist of one word.
    """

    read: set[str]
    bypasses: dict[str, tuple[str, int]]
    words: set[str]


class NodeConstants(dict[str, Constant]):
    """The constants of one node class, by name.

    `words` has the one-word strings in the source, to correct the spelling of a scenario's values.
    """

    def __init__(self) -> None:
        self.words: set[str] = set()
        self._values: dict[str, Any] = {}
        self._formulas: dict[str, ast.expr] = {}

    def only(self, is_wanted: Callable[[Constant], bool]) -> "NodeConstants":
        """Return a copy with only the constants for which `is_wanted` is true.

        The copy can still recompute constants that are derived from others, such as `B = 2 * A`.
        """
        subset = NodeConstants()
        vars(subset).update(vars(self))
        subset.update((name, constant) for name, constant in self.items() if is_wanted(constant))
        return subset

    @classmethod
    def of(
        cls,
        node: type,
        members: Mapping[str, Any],
        texts: Mapping[str, str],
        file_name: Callable[[str], str],
        is_named: Callable[[str], bool],
    ) -> "NodeConstants":
        """Find the constants of the class `node`.

        Args:
            members: The attributes and methods of the class.
            texts: The known source texts, by path.
            file_name: Converts a path to the name that messages show.
            is_named: Returns whether the methods of the class use a given name.
        """
        self = cls()
        self._values = {name: value for name, value in members.items() if _NAME.fullmatch(name)}
        names = [name for name, value in self._values.items() if _is_setting(name, value)]
        trees = {file: parse_or_empty(text) for file, text in texts.items()} if names else {}
        statements = list(_statements(node, trees, texts))
        definitions = {stmt.target: stmt for stmt in statements}  # The last assignment wins.
        formulas = []
        for stmt in statements:
            if stmt is definitions[stmt.target] and self._record_formula(stmt):
                formulas.append(stmt)
        uses = _find_uses(node, trees, statements, formulas)
        self.words = uses.words
        self._add_indirect_bypasses(uses.bypasses)
        mentioned = uses.read.union(uses.bypasses, uses.words)
        for name in names:
            is_read = name in mentioned or is_named(name)
            meaning = definitions[name].comment if name in definitions else ""
            choices = _choices(node, name)
            bypass = ""
            if name in uses.bypasses:
                file, line = uses.bypasses[name]
                bypass = f"{file_name(file)}:{line}"
            self[name] = Constant(name, self._values[name], meaning, choices, bypass, is_read)
        return self

    def changes(self, given: Mapping[str, ConstantValue]) -> dict[str, Any]:
        """Return the constants that get a new value if a scenario sets those in `given`.

        This includes derived constants such as `B = 2 * A`. Raises `ValueError` if recomputing one
        of them fails.
        """
        if not given:
            return {}
        values = {**self._values, **given}
        for name, formula in self._formulas.items():
            if name not in given:
                try:
                    values[name] = _evaluate(formula, values)
                except Exception as error:
                    from ringscope.support.private_code import quote_code

                    raise ValueError(
                        f"cannot compute {name} = {quote_code(ast.unparse(formula))}: {error}"
                    ) from None
        changed = (name for name in [*given, *self._formulas] if values[name] != self._values[name])
        return {name: values[name] for name in sorted(changed)}

    def _add_indirect_bypasses(self, bypasses: dict[str, tuple[str, int]]) -> None:
        """Extend `bypasses`: code that ignores a new value of `B = 2 * A` also ignores `A`."""
        for name, formula in reversed(self._formulas.items()):
            if name in bypasses:
                for source, _ in _names_at_definition(formula):
                    bypasses.setdefault(source, bypasses[name])

    def _record_formula(self, statement: _Statement) -> bool:
        """Record `statement` if it is a formula like `B = 2 * A`, and return whether it is."""
        formula = getattr(statement.tree, "value", None)
        if not formula or statement.target not in self._values:
            return False
        with suppress(Exception):  # The formula may need more than the constants.
            value, known = _evaluate(formula, self._values), self._values[statement.target]
            is_fixed = not own_copies({"": value})  # A list would be shared by all peers.
            if is_fixed and value == known and any(_names_at_definition(formula)):
                self._formulas[statement.target] = formula
        return statement.target in self._formulas


def _is_setting(name: str, value: object) -> bool:
    if isinstance(value, str):  # `LEADER = "leader"` only names a state.
        return type(value) is str and bool(WORD.fullmatch(value)) and folded(value) != folded(name)
    return type(value) in (bool, int, float) and value == value


def _evaluate(formula: ast.expr, values: Mapping[str, Any]) -> Any:
    return eval(compile(ast.Expression(formula), "<constant>", "eval"), {**values, **_ARITHMETIC})


def _statements(
    cls: type, trees: Mapping[str, ast.Module], texts: Mapping[str, str]
) -> Iterator[_Statement]:
    """Yield the statements in the bodies of a class and its bases, starting with the bases."""
    found = {
        part.name: (file, part)
        for file, tree in trees.items()
        for part in ast.walk(tree)
        if isinstance(part, ast.ClassDef)
    }
    for name in dict.fromkeys(base.__name__ for base in reversed(cls.__mro__)):
        if name not in found:
            continue
        file, definition = found[name]
        lines = texts[file].encode().splitlines()
        for tree in definition.body:
            match tree:
                case ast.Assign([ast.Name(target)]) | ast.AnnAssign(ast.Name(target)):
                    rest = lines[(tree.end_lineno or 1) - 1][tree.end_col_offset :].decode()
                    yield _Statement(file, tree, target, rest.partition("#")[2].strip())
                case _:
                    yield _Statement(file, tree, "", "")


def _find_uses(
    cls: type,
    trees: Mapping[str, ast.Module],
    statements: list[_Statement],
    formulas: list[_Statement],
) -> _Uses:
    """Find the uses of names in `trees`. `formulas` is a subset of the class's `statements`."""
    # A formula is evaluated again for each scenario, so it does not bypass an override.
    bypasses = _early_reads([stmt for stmt in statements if stmt not in formulas])
    read = set(_early_reads(statements))
    words = set()
    classes = {base.__name__ for base in cls.__mro__}
    for file, tree in trees.items():
        for part in ast.walk(tree):
            match part:
                case ast.Attribute(ast.Name(owner), name) if owner in classes:
                    bypasses.setdefault(name, (file, part.lineno))
                case ast.Attribute(attr=name):
                    read.add(name)
                case ast.Constant(str(word)) if WORD.fullmatch(word):
                    words.add(word)
    return _Uses(read, bypasses, words)


def _early_reads(statements: list[_Statement]) -> dict[str, tuple[str, int]]:
    """Map each name that is read at class creation to the file and line of its first read."""
    return {
        name: (stmt.file, line)
        for stmt in reversed(statements)
        for name, line in _names_at_definition(stmt.tree)
    }


def _names_at_definition(tree: ast.AST) -> Iterator[tuple[str, int]]:
    """Yield (name, line) for each variable read at class creation, as in a default argument."""
    if isinstance(tree, ast.Name) and isinstance(tree.ctx, ast.Load):
        yield tree.id, tree.lineno
    later = tree.body if isinstance(tree, ast.FunctionDef) else ()
    for part in ast.iter_child_nodes(tree):
        if part not in later:
            yield from _names_at_definition(part)


def _choices(cls: type, name: str) -> tuple[str, ...]:
    for base in cls.__mro__:
        with suppress(Exception):  # An annotation may be any text.
            hint = get_annotations(base, eval_str=True).get(name)
            if get_origin(hint) is Literal:
                return tuple(word for word in get_args(hint) if isinstance(word, str))
    return ()
