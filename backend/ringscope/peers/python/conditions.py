"""Find the invariants and liveness conditions of a node class. Both are *conditions* here.

A condition is a static method that takes all running nodes. The prefix of its name selects the
property that checks it, "invariant" or "eventually". If a function is almost a condition, for
example because its name is misspelt, this module suggests a fix, so that it is not silently
ignored.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from difflib import get_close_matches
from functools import lru_cache
from inspect import Parameter, getdoc, isfunction, isroutine, signature
from typing import Any, Literal, NamedTuple

from ringscope.peers.python.assumptions import Recovery
from ringscope.peers.python.inspection.mentions import Mentions
from ringscope.peers.python.node import Node
from ringscope.workloads.always_true import ClassSource
from ringscope.workloads.vacuous import can_fail, returns_only

#: The forms of a liveness condition, which are also the prefixes of the methods' names.
#: `eventually_always` becomes true and stays true, and `always_eventually` is true again and
#: again.  Plain `eventually` does not say which of the two is meant.
type LivenessForm = Literal["eventually", "eventually_always", "always_eventually"]

#: The prefix of an invariant that need not be exercised, because correct code never changes the
#: values that it reads.
_NEVER_HAPPENS = "invariant_never_happens"
#: The return values which mean that an invariant holds.
_PASSING_RESULTS = (True, None)
#: Words that other tools use for conditions. A static method of `nodes` with such a word in its
#: name is probably meant to be a condition.
_SYNONYMS = {"invariant": {"inv", "always", "safety", "safe"}, "eventually": {"liveness"}}


class NodeCondition(NamedTuple):
    """An invariant or liveness condition.

    `function` takes the running nodes and returns whether the condition holds. `text` is its
    docstring, or its name if it has no docstring. `never_happens` says whether its name begins with
    `_NEVER_HAPPENS`.
    """

    text: str
    function: Callable[..., object]
    never_happens: bool = False

    @property
    def only_asserts(self) -> bool:
        """Whether the function always returns None, so that it can only fail by raising."""
        return _returns_nothing(self.function)

    @property
    def sees_pauses(self) -> bool:
        """Whether the function requires a `paused` argument, and so handles paused peers itself."""
        return "paused" in _extra_parameters(self.function)

    @property
    def sees_crashes(self) -> bool:
        """Whether the function requires a `crashed` argument, with the nodes as they crashed."""
        return "crashed" in _extra_parameters(self.function)

    def extras(self, paused: Iterable[int], crashed: Iterable[Node]) -> dict[str, Any]:
        """Return those of the arguments `paused` and `crashed` that `self.function` requires."""
        names = _extra_parameters(self.function)
        return {name: set(paused) if name == "paused" else list(crashed) for name in names}


@lru_cache(maxsize=64)  # Every run calls this.
def _extra_parameters(function: Callable[..., object]) -> tuple[str, ...]:
    later = list(signature(function).parameters.values())[1:]
    needed = (param.name for param in later if param.default is Parameter.empty)
    return tuple(name for name in needed if name in ("paused", "crashed"))


class NodeConditions:
    """The invariants and liveness conditions of a node class, and advice on faulty ones.

    `members` has the attributes and methods of the class. `module_globals` is searched for
    conditions that were defined outside the class by mistake. A `kind` is "invariant" or
    "eventually".

    Attributes:
        by_kind: The invariants, and the liveness conditions.
        flawed: For each kind, advice on such methods that are written wrongly, if there are any.
        forms: The form of each liveness condition, such as "eventually_always".
        helpers: Functions that are named like conditions, but skipped because the node calls them.
    """

    def __init__(
        self,
        cls: type[Node],
        members: Mapping[str, Any],
        mentions: Mentions,
        module_globals: Mapping[str, Any],
        source: ClassSource,
    ) -> None:
        self._cls = cls
        self._mentions = mentions
        self._source = source
        self._advice: dict[str, list[str]] = defaultdict(list)  # By kind.
        self.by_kind: dict[str, list[NodeCondition]] = {"invariant": [], "eventually": []}
        self.forms: list[LivenessForm] = []
        self.helpers: list[str] = []
        for name, member in members.items():
            self._examine_member(name, member)
        for name, value in module_globals.items():
            self._examine_global(name, value)
        self.flawed = {
            kind: f"The function {'. The function '.join(texts)}."
            for kind, texts in self._advice.items()
        }

    def _examine_member(self, name: str, member: Any) -> None:
        value = getattr(self._cls, name, None)
        if isroutine(value) or isinstance(member, property):
            if kind := _guess_kind(name, member):
                self._examine_method(kind, name, member, value)
            return
        kind = _kind_by_prefix(name)
        if kind and member is not None and not self._mentions.has_name(name):
            self._advice[kind].append(f"{name} is not checked; {_signature_advice(kind)}")

    def _examine_global(self, name: str, value: Any) -> None:
        """Give advice if `value` is a condition outside the class. Call this after the members."""
        kind = _kind_by_prefix(name)
        if not kind or self.by_kind[kind] or self._mentions.has_name(name):
            return
        if isfunction(value) and value.__module__ == self._cls.__module__:
            fix = f"move it into the class {self._cls.__name__}, and mark it with @staticmethod"
            self._advice[kind].append(f"{name} is not checked; {fix}")

    def _examine_method(self, kind: str, name: str, member: Any, function: Any) -> None:
        is_helper = self._mentions.has_name(name)
        if is_helper and _liveness_form(name) != "eventually":
            # These prefixes had no meaning before release 0.12, so a helper may have one.
            if _is_static(member) and _first_parameter(function) == "nodes":
                self.helpers.append(name)
            return
        fix = _suggest_fix(kind, name, member, function)
        can_be_false = can_fail(function, self._mentions.codes, _PASSING_RESULTS)
        if fix:
            if can_be_false and not is_helper:
                self._advice[kind].append(f"{name} is not checked; {fix}")
        elif kind == "invariant" or not is_helper or _first_parameter(function) == "nodes":
            self._add_condition(kind, name, function, can_be_false=can_be_false)

    def _add_condition(self, kind: str, name: str, function: Any, *, can_be_false: bool) -> None:
        text = " ".join((getdoc(function) or name).split())
        condition = NodeCondition(text, function, name.startswith(_NEVER_HAPPENS))
        flaw = self._source.describe_always_true(function)
        if kind == "eventually" and condition.only_asserts and not can_be_false:
            flaw = flaw or "returns nothing; return whether the condition holds"
            self._advice[kind].append(f"{name} {flaw}")
            return
        self.by_kind[kind].append(condition)
        if kind == "eventually":
            self.forms.append(_liveness_form(name))
        passing_results = _PASSING_RESULTS if kind == "invariant" else (True,)
        if flaw:
            self._advice[kind].append(f"{name} {flaw}")
        elif not can_fail(function, self._mentions.codes, passing_results):
            self._advice[kind].append(
                f"{name} can never be false, so it checks nothing; make it return False when "
                "the condition does not hold"
            )


def find_ignored_conditions(members: Mapping[str, Any], mentions: Mentions) -> list[str]:
    """Return the methods that take `nodes` like an invariant, but that nothing ever calls."""
    ignored = []
    for name, member in members.items():
        if not _takes_only_nodes(member) or name.startswith("_"):
            continue
        if not mentions.has_name(name) and not _guess_kind(name, member):
            ignored.append(name)
    return ignored


def _takes_only_nodes(member: Any) -> bool:
    function = member.__func__ if _is_static(member) else member
    if not isfunction(function):
        return False
    code = function.__code__
    return code.co_varnames[: code.co_argcount] in (("nodes",), ("cls", "nodes"))


def _kind_by_prefix(name: str) -> str:
    """Return "invariant" or "eventually" according to the prefix of `name`, or "" for neither."""
    if name.startswith(("eventually", "always_eventually")):
        return "eventually"
    return "invariant" if name.startswith("invariant") else ""


def _liveness_form(name: str) -> LivenessForm:
    if name.startswith("eventually_always"):
        return "eventually_always"
    return "always_eventually" if name.startswith("always_eventually") else "eventually"


def _guess_kind(name: str, member: Any) -> str:
    """Guess from its name whether a function is an "invariant", "eventually" or neither ("")."""
    # Release 0.8 called the invariant `promise`. An ordinary method of that name, as in Paxos, is
    # not one.
    if name == "promise":
        return "invariant" if _is_static(member) else ""
    if name.startswith(("on_", "__")):
        return ""
    if _liveness_form(name) != "eventually":  # Otherwise "always" would suggest an invariant.
        return "eventually"
    words = re.findall("[a-z]+", re.sub("(?<=[a-z])(?=[A-Z])", "_", name).lower())
    for kind in ("invariant", "eventually"):
        if name.startswith(kind) or get_close_matches(kind, words, cutoff=0.85):
            return kind
        has_synonym = not _SYNONYMS[kind].isdisjoint(words)
        if has_synonym and _is_static(member) and _first_parameter(member.__func__) == "nodes":
            return kind
    return ""


def _signature_advice(name: str) -> str:
    return (
        f"define it with @staticmethod as def {name}(nodes), where nodes is the list of all "
        "running nodes"
    )


def _suggest_fix(kind: str, name: str, member: object, function: Any) -> str:
    """Return advice on how to make `function` a valid invariant or liveness condition.

    `kind` is "invariant" or "eventually". Returns "" if the name and the signature are valid.
    """
    is_named = _kind_by_prefix(name) == kind or name == "promise"
    form = _signature_advice(name if is_named else kind)
    if isinstance(member, property):
        return form
    if _first_parameter(function) == "self" and not _is_static(member):
        return form
    try:
        signature(function).bind([], **NodeCondition("", function).extras((), ()))
    except TypeError:
        return form
    return "" if is_named else f"its name has to begin with {kind}"


def _first_parameter(function: Any) -> str:
    return next(iter(signature(function).parameters), "")


def recovery_of(name: str, members: Mapping[str, Any], notes: list[str]) -> Recovery:
    """Read `tolerates` and `recovers_within` from the `members` of the class called `name`.

    An invalid value is ignored, and a warning is appended to `notes`. It is not an error, because a
    node written for release 0.8 may use these names for something else.
    """
    plain = {key: value for key, value in members.items() if not hasattr(value, "__get__")}
    tolerates = plain.get("tolerates", 0)
    ticks = plain.get("recovers_within")

    def ignore(key: str, expected: str) -> None:
        notes.append(
            f"{name}: the liveness check ignores {key}, because its value is not {expected}"
        )

    is_minority = isinstance(tolerates, str) and tolerates == "minority"
    if not (is_minority or (type(tolerates) is int and tolerates >= 0)):
        ignore("tolerates", 'a number of peers or "minority"')
        tolerates = 0
    if ticks is not None and not (type(ticks) is int and ticks >= 1):
        ignore("recovers_within", "a whole number of ticks (1 or more)")
        ticks = None
    return Recovery(tolerates, ticks)


@lru_cache(maxsize=64)  # This is called after every tick.
def _returns_nothing(function: Callable[..., object]) -> bool:
    return returns_only(function, [None])


def _is_static(member: object) -> bool:
    return isinstance(member, staticmethod | classmethod)
