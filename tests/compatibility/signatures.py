"""Compare the names and signatures in all modules of a release with those of today's code.

`python signatures.py` prints them as JSON, for the `ringscope` that Python imports. Given a file
with that output, it looks each name up as a program would, and prints the breaks. A static analysis
such as griffe's would miss the old names that `ringscope.compat` adds while a module is imported.
"""

import ast
import inspect
import json
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from importlib import import_module
from inspect import Parameter
from pathlib import Path
from types import MemberDescriptorType, ModuleType
from typing import Any
from unittest.mock import patch

import ringscope

#: For each parameter: its name, its `Parameter.kind`, and whether it is required.
Parameters = list[tuple[str, int, bool]]
#: Has "calls" for a function or class, "members" for a class, "is_settable" for an attribute.
Description = dict[str, Any]

#: These modules can only be imported in a browser or on Windows, so they are not compared.
FOREIGN = ("ringscope.site.browser.", "ringscope.system.win32")
POSITIONAL = Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD
NAMED = Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY


def describe_package() -> dict[str, Description]:
    root = Path(ringscope.__file__).parent
    paths = (path.relative_to(root.parent).with_suffix("") for path in sorted(root.rglob("*.py")))
    names = (".".join(path.parts).removesuffix(".__init__") for path in paths)
    return {
        name: describe_module(import_module(name))
        for name in names
        if "._" not in name and not name.startswith(FOREIGN)
    }


def describe_module(module: ModuleType) -> dict[str, Description]:
    """Describe the names that a module defines or exports, but not those that it only imports."""
    imported = {
        (alias.asname or alias.name).partition(".")[0]
        for node in ast.walk(parse(module))
        if isinstance(node, ast.Import | ast.ImportFrom)
        for alias in node.names
        if alias.asname != alias.name
    }
    names = vars(module).keys() - imported | {*getattr(module, "__all__", ())}
    values = {name: getattr(module, name) for name in sorted(names) if not name.startswith("_")}
    return {name: describe(value) for name, value in values.items() if not inspect.ismodule(value)}


@cache
def parse(module: ModuleType) -> ast.Module:
    return ast.parse(Path(str(module.__file__)).read_bytes())


def is_ours(value: Any) -> bool:
    return str(getattr(value, "__module__", "")).startswith("ringscope")


def describe(value: Any) -> Description:
    description: Description = {}
    if callable(value) and is_ours(value):
        with suppress(ValueError):  # A subclass of a built-in type has no signature.
            description["calls"] = [*list_calls(value)]
        if inspect.isclass(value):
            description["members"] = describe_members(value)
    return description


def list_calls(value: Any) -> Iterator[Parameters]:
    """Yield the parameters of a function or class, and then any old ones that it accepts."""
    yield (parameters := list_parameters(value))
    is_class = inspect.isclass(value)
    for function in (type(value).__call__, value.__new__, value.__init__) if is_class else [value]:
        if old_names := {new: old for old, new in getattr(function, "old_keywords", {}).items()}:
            yield [(old_names.get(name, name), *rest) for name, *rest in parameters]
        if convert := getattr(function, "old_call", None):
            yield list_parameters(convert)[is_class:]


def list_parameters(value: Any) -> Parameters:
    return [
        (name, found.kind, found.default is found.empty and found.kind in (*POSITIONAL, *NAMED))
        for name, found in get_signature(value).parameters.items()
    ]


def get_signature(value: Any) -> inspect.Signature:
    try:
        return inspect.signature(value)
    except NameError:  # msgspec evaluates annotations, and some exist only for the type checker.
        with patch("msgspec._utils._get_type_hints", return_value={}):
            return inspect.signature(value)


@cache
def describe_members(cls: type) -> dict[str, Description]:
    bases = [*filter(is_ours, cls.__mro__)]
    attributes = {name for base in bases for name in list_instance_attributes(base)}
    members = {}
    for name in sorted(attributes.union(*map(vars, bases))):
        if name.startswith("_"):
            continue
        # An alias is only as good as its target. Old releases do not have the class `MemberAlias`.
        alias = inspect.getattr_static(cls, name, None)
        target = alias.new if type(alias).__name__ == "MemberAlias" else name
        found = inspect.getattr_static(cls, target, None)
        if inspect.isdatadescriptor(found):
            has_setter = getattr(found, "fset", None) or isinstance(found, MemberDescriptorType)
            members[name] = {"is_settable": bool(has_setter) and not is_frozen(cls)}
        elif target in attributes:
            members[name] = {"is_settable": not is_frozen(cls)}
        elif hasattr(cls, target):
            value = getattr(cls, name)
            is_method = callable(value) and not inspect.isclass(value)
            members[name] = describe(value) if is_method else {"is_settable": not is_frozen(cls)}
            members[name]["is_alias"] = target != name
    return members


def is_frozen(cls: type) -> bool:
    config = getattr(cls, "__struct_config__", getattr(cls, "__dataclass_params__", None))
    return issubclass(cls, tuple) or getattr(config, "frozen", False)


@cache
def list_instance_attributes(cls: type) -> set[str]:
    """Return the annotated names of a class, and those that its methods assign to `self`."""
    return {*inspect.get_annotations(cls)} | {
        node.attr
        for definition in parse(sys.modules[cls.__module__]).body
        if isinstance(definition, ast.ClassDef) and definition.name == cls.__name__
        for node in ast.walk(definition)
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
        if getattr(node.value, "id", "") == "self"
    }


def list_breaks(released: dict[str, Description]) -> Iterator[tuple[str, str]]:
    """Yield each name from `describe_package` that no longer works, with the reason."""
    for path, names in released.items():
        try:
            module = import_module(path)
        except ModuleNotFoundError:
            yield path, "removed"
            continue
        today = {name: describe(getattr(module, name)) for name in names if hasattr(module, name)}
        yield from compare_members(path, names, today)


def compare_members(owner: str, old: Description, new: Description) -> Iterator[tuple[str, str]]:
    for name, before in old.items():
        path, after = f"{owner}.{name}", new.get(name)
        if after is None:
            yield path, "removed"
            continue
        if before.get("is_settable") and not after.get("is_settable"):
            yield path, "cannot be set"
        if "calls" in before and "calls" not in after:
            yield path, "cannot be called"
        elif "calls" in before:
            reasons = ([*compare_parameters(before["calls"][0], call)] for call in after["calls"])
            yield from ((path, reason) for reason in min(reasons, key=len))
        # In release 0.12, the alias of a method was a property that returned the method.
        elif "is_settable" in before and "calls" in after and not after["is_alias"]:
            yield path, "has become a method"
        yield from compare_members(path, before.get("members", {}), after.get("members", {}))


def compare_parameters(old: Parameters, new: Parameters) -> Iterator[str]:
    """Yield the reasons why a call that fits the `old` parameters may not fit the `new` ones."""
    positions = {name: index for index, (name, kind, _) in enumerate(new) if kind in POSITIONAL}
    keywords = {name for name, kind, _ in new if kind in NAMED}
    given = set()
    for index, (name, kind, is_required) in enumerate(old):
        has_public_name = kind in NAMED and not name.startswith("_")
        if kind in POSITIONAL and not has_public_name and index < len(positions):
            name = new[index][0]
        if is_required:
            given.add(name)
        if has_public_name and name not in keywords:
            yield f"{name} is gone"
        elif kind in POSITIONAL and positions.get(name) != index:
            yield f"{name} has moved"
        elif kind not in (*POSITIONAL, *NAMED) and all(kind != other for _, other, _ in new):
            yield f"{name} is gone"
    yield from (f"{name} is required" for name, _, needed in new if needed and name not in given)


if __name__ == "__main__":
    if sys.argv[1:]:
        json.dump([*list_breaks(json.loads(Path(sys.argv[1]).read_bytes()))], sys.stdout)
    else:
        json.dump(describe_package(), sys.stdout)
