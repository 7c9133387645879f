"""Add the entries of `names.ALIASES` to a module that has just been imported."""

from collections.abc import Callable, Mapping
from functools import wraps
from importlib import import_module
from types import ModuleType
from typing import Any

Function = Callable[..., Any]


def add_aliases(module: ModuleType, entries: Mapping[str, str]) -> None:
    """Make the old names in `entries` work in `module`. `names.ALIASES` describes the format."""
    keywords: dict[str, dict[str, str]] = {}
    for old, new in entries.items():
        path, _, argument = old.removesuffix(")").partition("(")
        keywords.setdefault(path, {}).update({argument: new} if argument else {})
    imported_later = {}
    for path, renamed in keywords.items():
        class_name, _, name = path.rpartition(".")
        owner: Any = getattr(module, class_name) if class_name else module
        target = entries.get(path, name)
        if ":" in target and class_name:
            setattr(owner, name, _ImportedMember(target))
        elif ":" in target:
            imported_later[name] = target
        elif class_name and target != name:
            _alias_member(owner, name, target, renamed)
        elif renamed:
            _wrap_function(owner, name, target, renamed)
        else:
            setattr(owner, name, getattr(owner, target))
    if imported_later:
        _import_on_first_use(module, imported_later)


def _load(target: str) -> Any:
    module, _, name = target.partition(":")
    return getattr(import_module(f"ringscope.{module}"), name)


def _import_on_first_use(module: ModuleType, targets: Mapping[str, str]) -> None:
    fallback = vars(module).get("__getattr__")

    def find(name: str) -> object:
        if name in targets:
            return _load(targets[name])
        if fallback:
            return fallback(name)
        raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")

    vars(module)["__getattr__"] = find


class _ImportedMember:
    """A method or property whose code is imported when a program uses it."""

    def __init__(self, target: str) -> None:
        self._target = target

    def __get__(self, instance: object, cls: type) -> Any:
        return _load(self._target).__get__(instance, cls)


# --- arguments ------------------------------------------------------------------------------------


def _wrap_function(owner: Any, name: str, target: str, keywords: Mapping[str, str]) -> None:
    original = vars(owner)[target]
    is_decorated = isinstance(original, classmethod | staticmethod)
    function = original.__func__ if is_decorated else original
    if "..." in keywords:
        wrapper = accept_old_call(function, _load(keywords["..."]))
    else:
        wrapper = _accept_old_keywords(function, keywords)
    if name != target:
        wrapper.__qualname__ = name  # Pickle finds a function by this name.
    setattr(owner, name, type(original)(wrapper) if is_decorated else wrapper)


def _accept_old_keywords(function: Function, keywords: Mapping[str, str]) -> Function:
    @wraps(function)
    def call(*arguments: Any, **named: Any) -> Any:
        if not named:
            return function(*arguments)
        renamed = {keywords[old]: named.pop(old) for old in keywords.keys() & named}
        return function(*arguments, **named, **renamed)

    vars(call)["old_keywords"] = keywords
    return call


def accept_old_call(function: Function, convert: Function) -> Function:
    """Wrap `function` so that it also accepts the parameters that it had in an earlier release.

    `convert` has those parameters, and returns the positional arguments for `function`. It returns
    None if the values show that the call already has today's form.
    """
    from inspect import signature  # This import is slow, and `ringscope --help` does not need it.

    old_signature = signature(convert)

    @wraps(function)
    def call(*arguments: Any, **named: Any) -> Any:
        try:
            old_signature.bind(*arguments, **named)
        except TypeError:
            converted = None
        else:
            converted = convert(*arguments, **named)
        return function(*arguments, **named) if converted is None else function(*converted)

    vars(call)["old_call"] = convert
    return call


# --- members of classes ---------------------------------------------------------------------------


class MemberAlias:
    """The old name of a method or attribute. Reading, setting or deleting it uses the new name.

    Each subclass has its own alias, so that `super().old_name()` can skip the right classes.
    """

    def __init__(self, owner: type, new: str, keywords: Mapping[str, str]) -> None:
        self.owner = owner
        self.new = new
        self._keywords = keywords

    def __get__(self, instance: object, cls: type) -> Any:
        source: Any = cls if instance is None else instance
        if index := cls.__mro__.index(self.owner):
            source = super(cls.__mro__[index - 1], source)
        if instance is None and not hasattr(source, self.new):
            return self  # Only instances have this attribute.
        found = getattr(source, self.new)
        if self._keywords and (code := getattr(found, "__code__", None)):
            # A user's override may still have the old parameters.
            parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
            if self._keywords.keys().isdisjoint(parameters):
                return _accept_old_keywords(found, self._keywords)
        return found

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self.new, value)

    def __delete__(self, instance: object) -> None:
        delattr(instance, self.new)


def _alias_member(base: Any, old: str, new: str, keywords: Mapping[str, str]) -> None:
    """Add an alias to `base` and to all its subclasses, including those that are defined later.

    If a subclass overrides the old name, its definition gets the new name, which Ringscope calls.
    """

    def link(cls: Any) -> None:
        for defined in map(vars, cls.__mro__):
            has_old = old in defined and not isinstance(defined[old], MemberAlias)
            if has_old and new in defined:
                return  # The class is written for several releases, and keeps both definitions.
            if has_old:
                setattr(cls, new, defined[old])
            if has_old or new in defined:
                break
        setattr(cls, old, MemberAlias(cls, new, keywords))
        for subclass in cls.__subclasses__():
            link(subclass)

    earlier_hook = vars(base).get("__init_subclass__")

    def init_subclass(cls: Any, /, **options: object) -> None:
        if earlier_hook:
            earlier_hook.__func__(cls, **options)
        else:
            super(base, cls).__init_subclass__(**options)
        link(cls)

    link(base)
    base.__init_subclass__ = classmethod(init_subclass)
