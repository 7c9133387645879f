"""The workload that a node declares: its operations, their lines, and their arguments."""

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from copy import copy
from functools import cached_property, lru_cache
from inspect import Parameter, getdoc, isfunction, signature
from pathlib import PurePath
from traceback import walk_tb
from typing import Any, Literal, NamedTuple, Union, get_args, get_origin

from ringscope.actions.action import Action
from ringscope.actions.line_parser import LineParser, ScenarioError
from ringscope.actions.request import Request
from ringscope.intake.values import shown, suggest
from ringscope.lazy import lazy_pattern
from ringscope.phrasing import join_words
from ringscope.user_classes import own_copies, own_members
from ringscope.workloads.always_true import ClassSource
from ringscope.workloads.shipped import SUBJECTS, WORKLOADS, Natural, UniqueIds
from ringscope.workloads.vacuous import can_fail
from ringscope.workloads.workload import Convergent, RefusedError, Workload

#: Whole numbers are exact up to here in any language that reads JSON.
_LARGEST = 2**53
_NUMBER = lazy_pattern(r"0|-?[1-9][0-9]{0,15}")
_CHOICE = lazy_pattern(r"(?!(?i:via)$)-?\w+(-\w+)*")
_SYNONYMS = {
    "REGISTER": "lin-kv", "KV": "lin-kv", "COUNTER": "g-counter", "SET": "g-set",
    "IDS": "unique-ids",
}  # fmt: skip


class WorkloadError(ScenarioError):
    """A mistake in the code of a workload; the message names its line."""


class Argument(NamedTuple):
    """A parameter of an operation.

    least: the smallest number, if it takes only numbers; is_text: it takes only texts.
    choices: the words of its `Literal`, which are the expected ones.
    is_optional: it has choices, and a line may end before it; it then has the value `default`.
    """

    name: str
    least: int | None
    is_text: bool
    choices: tuple[str, ...] = ()
    is_optional: bool = False
    default: Any = None

    @classmethod
    def of(cls, parameter: Parameter, names: dict[str, Any]) -> "Argument":
        """Return the argument of a parameter, whose annotation may be a text with these `names`."""
        hint = parameter.annotation
        least = -_LARGEST if hint in (int, "int") else 0 if hint == Natural else None
        return cls(parameter.name, least, hint in (str, "str"), _choices(hint, names))

    @property
    def usage(self) -> str:
        """How the form of a line shows it: `value`, `RED|GREEN` or `[RED|GREEN]`."""
        words = "|".join(self.choices) or self.name
        return f"[{words}]" if self.is_optional else words

    def parse(self, line: LineParser) -> str:
        """Take its word from `line`."""
        if self.choices:
            expected = f"{join_words(self.choices, last='or')} as its {self.name}"
            word = line.take_text(expected)
            return self._as_choice(word)
        if self.least is None:
            return line.take_text(f"its {self.name}")
        expected = f"a whole number{' from 0 on' * (self.least == 0)} as its {self.name}"
        word = line.take_token(expected).text
        if not self.takes(word):
            raise line.error(expected, word)
        return word

    def _as_choice(self, word: str) -> str:
        """Return `word` as its `Literal` spells it; any other word stays, with a warning."""
        if not self.choices or word in self.choices:
            return word
        alike = next((one for one in self.choices if one.casefold() == word.casefold()), None)
        if alike is None:
            _warn_of_other_word(self.name, self.choices, word)
        return alike or word

    def takes(self, word: str) -> bool:
        """Return whether a line may have `word` for it."""
        if self.least is None:
            return word.isprintable()
        return bool(_NUMBER.fullmatch(word)) and int(word) >= self.least

    def value(self, word: str) -> str | int:
        """Return what node and model get for `word`."""
        return word if self.is_text or not _NUMBER.fullmatch(word) else int(word)


@lru_cache(maxsize=256)  # a scenario is parsed many times, and one warning is enough
def _warn_of_other_word(name: str, choices: tuple[str, ...], word: str) -> None:
    import logging

    logging.getLogger("ringscope").warning(
        "the workload expects %s as its %s, but gets %s; correct it, or add it to the Literal",
        join_words(choices, last="or"), name, shown(word),
    )  # fmt: skip


def _choices(hint: object, names: dict[str, Any]) -> tuple[str, ...]:
    """Return the words of `Literal[...]` or `Literal[...] | None`, if a line can say them all."""
    if isinstance(hint, str):
        with suppress(Exception):  # it may name what only a type checker imports
            hint = eval(hint, names)
    if get_origin(hint) is Union and get_args(hint)[1:] == (type(None),):
        hint = get_args(hint)[0]
    values = get_args(hint) if get_origin(hint) is Literal else ()
    words, plain = tuple(map(str, values)), Argument("", None, False)
    is_sayable = all(map(_CHOICE.fullmatch, words)) and values == tuple(map(plain.value, words))
    return words if is_sayable else ()


class Signature(NamedTuple):
    """An operation of a workload.

    reads: it changes nothing; has_answer: what the node replies counts.
    may_refuse: its method calls `refuse` or a helper, so that a success says something, too.
    """

    kind: str
    arguments: Sequence[Argument]
    reads: bool
    has_answer: bool
    meaning: str
    may_refuse: bool = False

    @property
    def needed(self) -> int:
        """How many of its arguments a line must have."""
        return sum(not one.is_optional for one in self.arguments)


class DeclaredWorkload:
    """A class derived from `Workload`, as one node uses it.

    name: the shipped name, else that of the class; subject: what its one object is called.
    rule: what it demands, in a sentence.
    has_idle_judge: it has a `judge` of its own, which can never find a mistake.
    judge_cure: sentences on why that cannot find some mistakes, or any; else empty.
    operations: all of them by kind; handled: the kinds that the node has a handler for.
    waiting: the kinds that the author's model may refuse; a node may let these wait instead.
    Raises `ScenarioError` if the class cannot be a workload.
    """

    def __init__(self, cls: type[Workload], handlers: Collection[str]) -> None:
        self.cls, self.has_keys = cls, bool(cls.has_keys)
        self.name = next((name for name, one in WORKLOADS.items() if one is cls), cls.__name__)
        subjects = (word for one, word in SUBJECTS.items() if issubclass(cls, one))
        self.subject = next(subjects, re.sub("(?<=[a-z])(?=[A-Z])", "-", cls.__name__).lower())
        bases = [one for one in reversed(cls.__mro__) if one not in (object, Workload, Convergent)]
        stated = next((one.__doc__ for one in reversed(bases) if one.__doc__), None)
        self.rule = _first_paragraph(stated or f"The model {self.name} allows all answers.")
        self.rule += "" if self.rule.endswith((".", "!", "?")) else "."
        self.members = {name: one for base in bases for name, one in vars(base).items()}
        self._state = own_copies(own_members(cls, Workload))
        self.operations = {
            name: self._signature(name, one)
            for name, one in self.members.items()
            if isfunction(one) and name[0] != "_" and name not in vars(Workload)
        }
        codes = [one.__code__ for one in self.members.values() if isfunction(one)]
        self.has_idle_judge = not can_fail(cls.judge, codes, (None, ""))
        self.judge_cure = ""
        self.waiting = frozenset(filter(self._may_wait, self.operations))
        self.handled = tuple(kind for kind in self.operations if kind in handlers)

    def check_judge(self, source: ClassSource) -> None:
        """Set `judge_cure` by the source of the class."""
        idle = "can never find a mistake; return a sentence that says what is wrong"
        if self.cls.judge is not Workload.judge and (
            flaw := source.find_cure(self.cls.judge) or idle * self.has_idle_judge
        ):
            self.judge_cure = f"The function judge {flaw}."

    def _may_wait(self, kind: str) -> bool:
        method = self.members[kind]
        if issubclass(self.cls, Convergent) or method.__module__ == UniqueIds.__module__:
            return False
        if self.cls.judge is not Workload.judge:  # its methods are not run, and only say so
            return "refuse" in method.__code__.co_names
        return self.operations[kind].may_refuse

    def _signature(self, kind: str, method: Callable[..., object]) -> Signature:
        found, where = signature(method), f"{self.name}.{kind}"
        parameters = [*found.parameters.values()][1:]
        if not re.fullmatch(r"[a-z][a-z0-9_]*", kind):
            raise ScenarioError(f"{where}: an operation needs a name in small letters; rename it")
        if any(one.kind > Parameter.POSITIONAL_OR_KEYWORD for one in parameters):
            raise ScenarioError(f"{where}: an operation takes plain arguments; remove the *")
        if self.has_keys and parameters and parameters[0].name == "key":
            raise ScenarioError(f"{where}: with has_keys each key has its own model; remove key")
        reads = (self.cls.reads,) if isinstance(self.cls.reads, str) else self.cls.reads
        has_answer = found.return_annotation not in (None, "None")
        meaning = _first_paragraph(getdoc(method) or "")
        helpers = {name for name, one in self.members.items() if isfunction(one)}
        may_refuse = not {"refuse", *helpers}.isdisjoint(method.__code__.co_names)
        arguments = [Argument.of(one, method.__globals__) for one in parameters]
        for place in reversed(range(len(arguments))):
            default = parameters[place].default
            if not arguments[place].choices or default is Parameter.empty:
                break
            arguments[place] = arguments[place]._replace(is_optional=True, default=default)
        return Signature(kind, arguments, kind in reads, has_answer, meaning, may_refuse)

    @cached_property
    def without_choices(self) -> "DeclaredWorkload":
        """The same as release 0.10 had it, where a `Literal` took any word."""
        plain = copy(self)
        plain.operations = {
            kind: one._replace(arguments=[Argument(*argument[:3]) for argument in one.arguments])
            for kind, one in self.operations.items()
        }
        return self if plain.operations == self.operations else plain

    # --- lines ----------------------------------------------------------------------------------

    def usage(self, kind: str) -> str:
        """Return the form of an operation's line, such as `WRITE key value`."""
        words = [one.usage for one in self.operations[kind.lower()].arguments]
        return " ".join([kind.upper(), *["key"] * self.has_keys, *words])

    def parameters(self, kind: str) -> list[str]:
        """Return the names of what a handler gets from a line."""
        return ["key"] * self.has_keys + [one.name for one in self.operations[kind].arguments]

    def parse(self, line: LineParser) -> Request:
        """Return the operation of a line whose verb is one of its own; raises `ScenarioError`."""
        kind, key = line.verb.lower(), self.subject
        if self.has_keys and not (key := line.take_text("a key")):
            raise line.error("a key that is not empty", key)
        words = [
            one.parse(line)
            for one in self.operations[kind].arguments
            if not one.is_optional or (line.words and not line.next_is("VIA"))
        ]
        return self.request(line.tick, kind, key, words, Request.parse_via(line))

    def check_choices(self, action: Action) -> None:
        """Raise `ScenarioError` if an argument of `action` is not a word of its `Literal`."""
        if not isinstance(action, Request):
            return
        arguments = self.operations[action.kind].arguments
        for argument, word in zip(arguments, action.words, strict=False):
            if argument.choices and word not in argument.choices:
                expected = f"{join_words(argument.choices, last='or')} as its {argument.name}"
                raise ScenarioError(
                    f"{action.kind.upper()} needs {expected}, found {shown(word)}; "
                    f"write {self.usage(action.kind)}"
                )

    def request(
        self, tick: int, kind: str, key: str, words: Sequence[str], via: int | None
    ) -> Request:
        """Return the operation with these parts, as events report them."""
        key, writes = key if self.has_keys else self.subject, not self.operations[kind].reads
        # A search makes thousands, and an action is made fastest with all fields by position.
        return Request(tick, key, None, via, kind, tuple(words), self.has_keys, writes)  # type: ignore[call-arg]

    def arguments(self, kind: str, words: Sequence[str]) -> tuple[Any, ...]:
        """Return what the model gets; a handler gets the client and the key, if any, before it."""
        known = self.operations[kind].arguments
        return (*map(Argument.value, known, words), *(one.default for one in known[len(words) :]))

    def written(self, kind: str, words: Sequence[str]) -> str | None:
        """Return the word by which a write may show in a `store`: the last one that it needs."""
        needed = self.operations[kind].needed
        return words[needed - 1] if needed else None

    def final_read(self, tick: int, key: str, via: int | None) -> Request | None:
        """Return an operation that only looks at `key`; None if the node handles no such one."""
        known = (self.operations[kind] for kind in self.handled)
        kinds = [one.kind for one in known if one.reads and not one.needed]
        return self.request(tick, kinds[0], key, (), via) if kinds else None

    # --- the user's code ------------------------------------------------------------------------

    @property
    def methods(self) -> dict[str, Any]:
        """Those of its methods that Ringscope calls, by name."""
        called = {*self.operations, "start", "draw", "judge"}
        return {name: one for name, one in self.members.items() if name in called}

    def _decides_verdicts(self, name: str) -> bool:
        """Return whether a verdict is silently wrong if this one of its `methods` does not run."""
        if name in self.operations:
            return name in self.handled and self.cls.judge is Workload.judge
        return name != "draw"  # only the search calls it, and rejects what it returns

    def new_model(self) -> Any:
        """Return an instance before its first operation; raises `WorkloadError`."""
        with self.running("start"):
            model = self.cls()
            for name, value in own_copies(self._state).items():
                vars(model).setdefault(name, value)
            model.start()
        return model

    @contextmanager
    def running(self, what: str, may_refuse: bool = False) -> Iterator[None]:
        """Turn an exception in the workload's code into a `WorkloadError` with its line."""
        try:
            yield
        except (Exception, SystemExit) as error:
            if may_refuse and isinstance(error, RefusedError):
                raise
            methods = filter(isfunction, self.members.values())
            files, where = {one.__code__.co_filename for one in methods}, None
            for frame, line in walk_tb(error.__traceback__):
                if frame.f_code.co_filename in files:
                    where = PurePath(frame.f_code.co_filename).name, line
            said = f"{type(error).__name__}: {error}".removesuffix(": ")
            raise WorkloadError.in_code(
                where, f"the workload {self.name} failed in {what}: {said}"
            ) from None


def declared_workload(
    node: str, members: Mapping[str, object], reserved: Collection[str]
) -> DeclaredWorkload | None:
    """Return the workload of the node with these `members`; None: the operations of the store.

    reserved: names that a node cannot give to a handler.  Raises `ScenarioError`.
    """
    cls = members.get("workload")
    if isinstance(cls, Workload):
        raise ScenarioError(f"{node}: write workload = {type(cls).__name__}, without parentheses")
    handlers = {name: one for name, one in members.items() if isfunction(one) and name[0] != "_"}
    if not _is_declaration(cls, handlers):
        return None
    if isinstance(cls, str):
        if cls not in WORKLOADS:
            meant = suggest(cls, WORKLOADS, _SYNONYMS)
            known = f"name {', '.join(WORKLOADS)} or, without quotes, a class of your own"
            advice = f"did you mean {meant!r}?" if meant else known
            if re.fullmatch(r"pn[-_ ]?counter", cls, re.IGNORECASE):
                advice = "g-counter only grows, so write a class of your own with a method judge"
            raise ScenarioError(f"{node}: there is no workload {shown(cls)}; {advice}")
        cls = WORKLOADS[cls]
    if not isinstance(cls, type) or cls is WORKLOADS["store"]:
        return None
    if not issubclass(cls, Workload):
        raise ScenarioError(f"{node}: write class {cls.__name__}(rs.Workload), as it is a workload")
    workload = DeclaredWorkload(cls, handlers)
    if taken := [kind for kind in workload.operations if kind in reserved or kind[:3] == "on_"]:
        raise ScenarioError(
            f"{workload.name}.{taken[0]}: nodes use this name already; rename the operation"
        )
    if not workload.handled:
        wanted = join_words(workload.operations) or "none"
        raise ScenarioError(
            f"{node} handles no operation of its workload {workload.name}, which has {wanted}"
        )
    for kind in workload.handled:
        names = ["self", "client", *workload.parameters(kind)]
        try:
            signature(handlers[kind]).bind(*names)
        except TypeError:
            raise ScenarioError(
                f"{node}: with the workload {workload.name}, write def {kind}({', '.join(names)})"
            ) from None
    return workload


def _is_declaration(value: object, methods: Mapping[str, Callable[..., object]]) -> bool:
    """Return whether a node with these `methods` means `value` as its workload, rightly or not.

    Release 0.8 left the name to the author, and its nodes may have any text or class there.
    """
    if isinstance(value, type) and issubclass(value, Workload):
        return True
    of_store = vars(WORKLOADS["store"])
    is_store = any(kind in methods for kind in ("create", "update", "delete"))
    own = {name: [*signature(one).parameters] for name, one in methods.items()}
    own = {name: parameters for name, parameters in own.items() if name not in of_store}
    for_clients = [name for name, parameters in own.items() if parameters[1:2] == ["client"]]
    if isinstance(value, type):
        return any(hasattr(value, name) for name in for_clients)
    if not isinstance(value, str):
        return False
    meant = WORKLOADS.get(value) or WORKLOADS.get(suggest(value, WORKLOADS, _SYNONYMS))
    if is_store:
        return bool(meant) and any(hasattr(meant, name) for name in for_clients)
    return bool(meant or for_clients)


def _first_paragraph(text: str) -> str:
    return " ".join(text.strip().partition("\n\n")[0].split())
