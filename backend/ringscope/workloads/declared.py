"""Inspect the workload class that a node declares, and parse the scenario lines that use it."""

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
from ringscope.support.intake.values import shown, suggest
from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import first_paragraph, join_words
from ringscope.support.user_classes import own_copies, own_members
from ringscope.workloads.always_true import ClassSource
from ringscope.workloads.shipped import SUBJECTS, WORKLOADS, Natural, UniqueIds
from ringscope.workloads.vacuous import can_fail
from ringscope.workloads.workload import Convergent, Workload

#: Integers up to this size are exact in every language that reads JSON.
_MAX_EXACT_INT = 2**53
_NUMBER = lazy_pattern(r"0|-?[1-9][0-9]{0,15}")
_CHOICE = lazy_pattern(r"(?!(?i:via)$)-?\w+(-\w+)*")
_SYNONYMS = {
    "REGISTER": "lin-kv", "KV": "lin-kv", "COUNTER": "g-counter", "SET": "g-set",
    "IDS": "unique-ids",
}  # fmt: skip


class WorkloadError(ScenarioError):
    """An error in a workload's own code. The message includes the source line if it is known."""


class Argument(NamedTuple):
    """A parameter of a workload operation, and the words that a scenario line may give for it.

    Attributes:
        least: The minimum value if only integers are accepted, and otherwise None.
        is_text: Whether the word is always passed as a string, even if it looks like a number.
        choices: The expected words, if the parameter is annotated with a `Literal`.
        is_optional: Whether a line may omit the argument, which then has the value `default`.
    """

    name: str
    least: int | None
    is_text: bool
    choices: tuple[str, ...] = ()
    is_optional: bool = False
    default: Any = None

    @classmethod
    def of(cls, parameter: Parameter, names: dict[str, Any]) -> "Argument":
        """Create an `Argument` from a parameter. A string annotation is evaluated in `names`."""
        hint = parameter.annotation
        least = None
        if hint in (int, "int"):
            least = -_MAX_EXACT_INT
        elif hint == Natural:
            least = 0
        return cls(parameter.name, least, hint in (str, "str"), _choices(hint, names))

    @property
    def usage(self) -> str:
        """The argument as a usage line shows it: `value`, `RED|GREEN` or `[RED|GREEN]`."""
        words = "|".join(self.choices) or self.name
        return f"[{words}]" if self.is_optional else words

    def parse(self, line: LineParser) -> str:
        """Consume and return this argument's word from `line`, or raise `ScenarioError`."""
        if self.choices:
            expected = f"{join_words(self.choices, last='or')} as its {self.name}"
            word = line.take_text(expected)
            return self.as_choice(word)
        if self.least is None:
            return line.take_text(f"its {self.name}")
        number = "a whole number (0 or more)" if self.least == 0 else "a whole number"
        expected = f"{number} as its {self.name}"
        word = line.take_token(expected).text
        if not self.takes(word):
            raise line.error(expected, word)
        return word

    def as_choice(self, word: str) -> str:
        """Return the choice that matches `word` in any case, or else warn and return `word`."""
        if not self.choices or word in self.choices:
            return word
        for choice in self.choices:
            if choice.casefold() == word.casefold():
                return choice
        _warn_of_other_word(self.name, self.choices, word)
        return word

    def takes(self, word: str) -> bool:
        """Return whether `word` has the right type and range. A `Literal` does not restrict it."""
        if self.least is None:
            return word.isprintable()
        return bool(_NUMBER.fullmatch(word)) and int(word) >= self.least

    def value(self, word: str) -> str | int:
        """Convert `word` to an int if it looks like one, unless the argument is annotated `str`."""
        return word if self.is_text or not _NUMBER.fullmatch(word) else int(word)


@lru_cache(maxsize=256)  # A scenario is parsed many times, but we only warn once.
def _warn_of_other_word(name: str, choices: tuple[str, ...], word: str) -> None:
    import logging

    logging.getLogger("ringscope").warning(
        "the workload expects %s as its %s, but got %s; correct the value, or add it to the "
        "parameter's Literal type",
        join_words(choices, last="or"), name, shown(word),
    )  # fmt: skip


def _choices(hint: object, names: dict[str, Any]) -> tuple[str, ...]:
    """Return the values of a `Literal[...]` or `Literal[...] | None` annotation as words.

    The result is empty for other annotations, or if a value cannot be written as a single word.
    """
    if isinstance(hint, str):
        with suppress(Exception):  # It may use names that are imported only for type checking.
            hint = eval(hint, names)
    if get_origin(hint) is Union and get_args(hint)[1:] == (type(None),):
        hint = get_args(hint)[0]
    values = get_args(hint) if get_origin(hint) is Literal else ()
    words = tuple(map(str, values))
    plain = Argument("", None, False)
    is_sayable = all(map(_CHOICE.fullmatch, words)) and values == tuple(map(plain.value, words))
    return words if is_sayable else ()


class Signature(NamedTuple):
    """Describes one kind of operation of a workload.

    Attributes:
        reads: Whether the operation is read-only.
        has_answer: Whether the node's reply is checked. False if the method is annotated `-> None`.
        meaning: The first paragraph of the method's docstring.
        may_refuse: Whether the method calls `refuse`, or another method that might call it.
    """

    kind: str
    arguments: Sequence[Argument]
    reads: bool
    has_answer: bool
    meaning: str
    may_refuse: bool = False

    @property
    def needed(self) -> int:
        """The number of required arguments."""
        return sum(not argument.is_optional for argument in self.arguments)


class DeclaredWorkload:
    """Describes a `Workload` class, which defines a node's client operations and their answers.

    `handlers` are the node's method names. Raises `ScenarioError` if an operation is badly defined.

    Attributes:
        name: The name of a built-in workload, such as "lin-kv", or else the class name.
        subject: The name of the single object of a workload without keys, such as "counter".
        rule: A sentence that states what the workload requires, from the class's docstring.
        has_idle_judge: Whether the class's own checking method, `judge`, can never find a mistake.
        judge_fix: A description of a flaw in that method with a suggested fix, or "".
        operations: The signature of each operation, by kind.
        handled: The kinds of operations that the node has a handler for.
        waiting: The kinds for which a node may make the client wait instead of refusing it.
    """

    def __init__(self, cls: type[Workload], handlers: Collection[str]) -> None:
        self.cls = cls
        self.has_keys = bool(cls.has_keys)
        self.name = _name_of(cls)
        self.subject = _subject_of(cls)
        bases = [
            base for base in reversed(cls.__mro__) if base not in (object, Workload, Convergent)
        ]
        self.rule = _rule_of(self.name, bases)
        self.members = {name: member for base in bases for name, member in vars(base).items()}
        self._state = own_copies(own_members(cls, Workload))
        self.operations = {
            name: self._signature(name, member)
            for name, member in self.members.items()
            if isfunction(member) and name[0] != "_" and name not in vars(Workload)
        }
        codes = [member.__code__ for member in self.members.values() if isfunction(member)]
        self.has_idle_judge = not can_fail(cls.judge, codes, (None, ""))
        self.judge_fix = ""
        self.waiting = frozenset(filter(self._may_wait, self.operations))
        self.handled = tuple(kind for kind in self.operations if kind in handlers)

    def check_judge(self, source: ClassSource) -> None:
        """Look for a flaw that keeps the workload's own `judge` method from finding mistakes.

        If there is one, store its description and a suggested fix in `judge_fix`.
        """
        if self.cls.judge is Workload.judge:
            return
        flaw = source.describe_always_true(self.cls.judge)
        if not flaw and self.has_idle_judge:
            flaw = (
                "can never find a mistake; for a wrong answer, return a sentence that says what "
                "is wrong"
            )
        if flaw:
            self.judge_fix = f"The function judge() {flaw}."

    def _may_wait(self, kind: str) -> bool:
        method = self.members[kind]
        if issubclass(self.cls, Convergent) or method.__module__ == UniqueIds.__module__:
            return False
        # With a custom `judge` the method is never run, so its `refuse` is only a declaration.
        if self.cls.judge is not Workload.judge:
            return "refuse" in method.__code__.co_names
        return self.operations[kind].may_refuse

    def _signature(self, kind: str, method: Callable[..., object]) -> Signature:
        found = signature(method)
        parameters = list(found.parameters.values())[1:]
        self._check_operation(kind, parameters)
        reads = (self.cls.reads,) if isinstance(self.cls.reads, str) else self.cls.reads
        has_answer = found.return_annotation not in (None, "None")
        meaning = first_paragraph(getdoc(method) or "")
        helpers = {name for name, member in self.members.items() if isfunction(member)}
        may_refuse = not {"refuse", *helpers}.isdisjoint(method.__code__.co_names)
        arguments = [Argument.of(parameter, method.__globals__) for parameter in parameters]
        # A line may omit only the last arguments, if each has choices and a default.
        for index in reversed(range(len(arguments))):
            default = parameters[index].default
            if not arguments[index].choices or default is Parameter.empty:
                break
            arguments[index] = arguments[index]._replace(is_optional=True, default=default)
        return Signature(kind, arguments, kind in reads, has_answer, meaning, may_refuse)

    def _check_operation(self, kind: str, parameters: Sequence[Parameter]) -> None:
        where = f"{self.name}.{kind}"
        if not re.fullmatch(r"[a-z][a-z0-9_]*", kind):
            raise ScenarioError(
                f"{where}: an operation's name must use only lower-case letters, digits and "
                "underscores; rename it"
            )
        if any(parameter.kind > Parameter.POSITIONAL_OR_KEYWORD for parameter in parameters):
            raise ScenarioError(
                f"{where}: an operation can only have ordinary positional parameters; remove the *"
            )
        if self.has_keys and parameters and parameters[0].name == "key":
            raise ScenarioError(
                f"{where}: with has_keys, each key has its own model; remove the parameter `key`"
            )

    @cached_property
    def without_choices(self) -> "DeclaredWorkload":
        """This workload with no `Literal` choices on its arguments, which release 0.10 ignored."""
        plain = copy(self)
        plain.operations = {
            kind: operation._replace(
                arguments=[Argument(*argument[:3]) for argument in operation.arguments]
            )
            for kind, operation in self.operations.items()
        }
        return self if plain.operations == self.operations else plain

    # --- lines ----------------------------------------------------------------------------------

    def usage(self, kind: str) -> str:
        """Return the syntax of the scenario line for an operation, such as `WRITE key value`."""
        words = [argument.usage for argument in self.operations[kind.lower()].arguments]
        if self.has_keys:
            words.insert(0, "key")
        return " ".join([kind.upper(), *words])

    def parameters(self, kind: str) -> list[str]:
        """Return the parameter names of a node's handler for `kind`, after `self, client`."""
        names = [argument.name for argument in self.operations[kind].arguments]
        return ["key", *names] if self.has_keys else names

    def parse(self, line: LineParser) -> Request:
        """Parse a scenario line whose verb is an operation of this workload.

        Raises `ScenarioError` for a missing or invalid argument. A word outside a `Literal` only
        warns.
        """
        kind = line.verb.lower()
        key = self.subject
        if self.has_keys and not (key := line.take_text("a key")):
            raise line.error("a key that is not empty", key)
        words = [
            argument.parse(line)
            for argument in self.operations[kind].arguments
            if not argument.is_optional or (line.words and not line.next_is("VIA"))
        ]
        return self.request(line.tick, kind, key, words, Request.parse_via(line))

    def check_choices(self, action: Action) -> None:
        """Raise `ScenarioError` if an argument of `action` is not among its `Literal` choices."""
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
        """Create the `Request` action for an operation with the argument `words`.

        `via` is the peer that receives it, if specified. A workload without keys ignores `key`.
        """
        key = key if self.has_keys else self.subject
        writes = not self.operations[kind].reads
        # A search creates thousands of requests, and positional arguments are fastest.
        return Request(tick, key, None, via, kind, tuple(words), self.has_keys, writes)  # type: ignore[call-arg]

    def arguments(self, kind: str, words: Sequence[str]) -> tuple[Any, ...]:
        """Convert the `words` of a scenario line to the operation's arguments, adding defaults.

        The result does not include `client` and `key`, which precede them in a node's handler.
        """
        known = self.operations[kind].arguments
        return (
            *map(Argument.value, known, words, strict=False),
            *(argument.default for argument in known[len(words) :]),
        )

    def written(self, kind: str, words: Sequence[str]) -> str | None:
        """Return the value that an operation writes, taken to be its last required argument.

        `words` are its arguments as text. Returns None if it has no required argument.
        """
        needed = self.operations[kind].needed
        return words[needed - 1] if needed else None

    def final_read(self, tick: int, key: str, via: int | None) -> Request | None:
        """Return a request that reads `key` through peer `via`, for example at the end of a run.

        Returns None if the node has no handler for a read that works without arguments.
        """
        known = (self.operations[kind] for kind in self.handled)
        kinds = [operation.kind for operation in known if operation.reads and not operation.needed]
        return self.request(tick, kinds[0], key, (), via) if kinds else None

    # --- the user's code ------------------------------------------------------------------------

    @property
    def methods(self) -> dict[str, Any]:
        """The methods that Ringscope calls on the user's `Workload` subclass, by name."""
        called = {*self.operations, "start", "draw", "judge"}
        return {name: member for name, member in self.members.items() if name in called}

    def decides_verdicts(self, name: str) -> bool:
        """Return whether the workload's method `name` takes part in checking a node's answers."""
        if name in self.operations:
            return name in self.handled and self.cls.judge is Workload.judge
        return name != "draw"  # Only the search calls `draw`, and it validates the result.

    def new_model(self) -> Any:
        """Return a new instance of the workload in its initial state. May raise `WorkloadError`."""
        with self.running("start"):
            model = self.cls()
            for name, value in own_copies(self._state).items():
                vars(model).setdefault(name, value)
            model.start()
        return model

    @contextmanager
    def running(self, what: str) -> Iterator[None]:
        """Convert an exception in the `with` block to a `WorkloadError` with its source line.

        `what` names the running method in the message.
        """
        try:
            yield
        except (Exception, SystemExit) as error:
            methods = filter(isfunction, self.members.values())
            files = {method.__code__.co_filename for method in methods}
            where = None
            for frame, line in walk_tb(error.__traceback__):
                if frame.f_code.co_filename in files:
                    where = PurePath(frame.f_code.co_filename).name, line
            message = f"{type(error).__name__}: {error}".removesuffix(": ")
            raise WorkloadError.in_code(
                where, f"the workload {self.name} failed in {what}: {message}"
            ) from None


def _name_of(cls: type[Workload]) -> str:
    for name, shipped in WORKLOADS.items():
        if shipped is cls:
            return name
    return cls.__name__


def _subject_of(cls: type[Workload]) -> str:
    for shipped, subject in SUBJECTS.items():
        if issubclass(cls, shipped):
            return subject
    return re.sub("(?<=[a-z])(?=[A-Z])", "-", cls.__name__).lower()


def _rule_of(name: str, bases: Sequence[type]) -> str:
    """Return the first paragraph of the last docstring among `bases`, as a sentence."""
    stated = next((base.__doc__ for base in reversed(bases) if base.__doc__), None)
    rule = first_paragraph(stated or f"The model {name} allows all answers.")
    return rule if rule.endswith((".", "!", "?")) else f"{rule}."


def declared_workload(
    node: str, members: Mapping[str, object], reserved: Collection[str]
) -> DeclaredWorkload | None:
    """Return the workload that a node class declares, or None if it uses the store's operations.

    Args:
        node: The name of the node class, for error messages.
        members: The attributes of the node class, by name.
        reserved: The names that an operation must not have, because nodes already use them.

    Raises:
        ScenarioError: If the declaration is invalid, or the node's handlers do not match it.
    """
    cls = members.get("workload")
    if isinstance(cls, Workload):
        raise ScenarioError(f"{node}: write workload = {type(cls).__name__}, without parentheses")
    handlers = {
        name: member for name, member in members.items() if isfunction(member) and name[0] != "_"
    }
    if not _is_declaration(cls, handlers):
        return None
    if isinstance(cls, str):
        if cls not in WORKLOADS:
            raise ScenarioError(
                f"{node}: there is no workload {shown(cls)}; {_advise_on_name(cls)}"
            )
        cls = WORKLOADS[cls]
    if not isinstance(cls, type) or cls is WORKLOADS["store"]:
        return None
    if not issubclass(cls, Workload):
        raise ScenarioError(
            f"{node}: a workload must be derived from rs.Workload; write class "
            f"{cls.__name__}(rs.Workload)"
        )
    workload = DeclaredWorkload(cls, handlers)
    for kind in workload.operations:
        if kind in reserved or kind.startswith("on_"):
            raise ScenarioError(
                f"{workload.name}.{kind}: this name already has a meaning in node classes; rename "
                "the operation"
            )
    _check_handlers(node, workload, handlers)
    return workload


def _advise_on_name(unknown: str) -> str:
    if re.fullmatch(r"pn[-_ ]?counter", unknown, re.IGNORECASE):
        return (
            "the built-in g-counter can only grow, so write your own workload class with "
            "a method judge()"
        )
    if meant := suggest(unknown, WORKLOADS, _SYNONYMS):
        return f"did you mean {meant!r}?"
    return f"use one of {', '.join(WORKLOADS)}, or your own class (without quotes)"


def _check_handlers(
    node: str, workload: DeclaredWorkload, handlers: Mapping[str, Callable[..., object]]
) -> None:
    if not workload.handled:
        wanted = join_words(workload.operations) or "none"
        raise ScenarioError(
            f"{node} has no handler for any operation of its workload {workload.name} "
            f"(operations: {wanted})"
        )
    for kind in workload.handled:
        names = ["self", "client", *workload.parameters(kind)]
        try:
            signature(handlers[kind]).bind(*names)
        except TypeError:
            raise ScenarioError(
                f"{node}: this handler has the wrong parameters for the workload {workload.name}; "
                f"write def {kind}({', '.join(names)})"
            ) from None


def _is_declaration(value: object, methods: Mapping[str, Callable[..., object]]) -> bool:
    """Guess whether `workload = value` in a node class is meant to choose its client operations.

    An example is `workload = "lin-kv"`. A misspelling counts too, so that it can be reported. Nodes
    for release 0.8 may use the name for something else. `methods` are the node's public methods.
    """
    if isinstance(value, type) and issubclass(value, Workload):
        return True
    is_store = any(kind in methods for kind in ("create", "update", "delete"))
    for_clients = _other_client_handlers(methods)
    if isinstance(value, type):
        return any(hasattr(value, name) for name in for_clients)
    if not isinstance(value, str):
        return False
    meant = WORKLOADS.get(value) or WORKLOADS.get(suggest(value, WORKLOADS, _SYNONYMS))
    if is_store:
        return bool(meant) and any(hasattr(meant, name) for name in for_clients)
    return bool(meant or for_clients)


def _other_client_handlers(methods: Mapping[str, Callable[..., object]]) -> list[str]:
    """Return the names of the methods that take a `client`, except the store's operations."""
    of_store = vars(WORKLOADS["store"])
    names = []
    for name, method in methods.items():
        parameters = list(signature(method).parameters)
        if name not in of_store and parameters[1:2] == ["client"]:
            names.append(name)
    return names
