"""The base class `Action`, which derives the syntax of a timeline line from a class definition.

The name of the class gives the verb, and its annotated fields give the parameters. For example,
`FailReplicas` with `count: Count` and `key: Key` is written as `AT 60 FAIL REPLICAS 2 key`. Parsing
and formatting both follow from this.
"""

import re
from collections.abc import Iterator, Mapping
from functools import cache
from inspect import get_annotations
from typing import Any, ClassVar, NamedTuple, Self, dataclass_transform, get_args, get_origin

from ringscope.actions.line_parser import LineParser
from ringscope.actions.param_types import ParamType

_REQUIRED = object()


class Parameter(NamedTuple):
    """One parameter of an action's line in a scenario, such as `UNTIL 300`.

    Attributes:
        kind: The type, which parses and formats the value.
        default: The value if the parameter is omitted, or a sentinel if it is required.
        keyword: The word that precedes the value, such as `UNTIL`, or an empty string.
        meaning: An explanation of the keyword, for display in editors.
    """

    name: str
    kind: ParamType
    default: Any
    keyword: str
    meaning: str

    @property
    def leading_words(self) -> tuple[str, ...]:
        """The keywords that can introduce this parameter. Empty if it can start with any word."""
        return (self.keyword,) if self.keyword else self.kind.leading_words

    @property
    def is_optional(self) -> bool:
        """Whether the parameter has a default, so that a line may omit it."""
        return self.default is not _REQUIRED

    def format(self, value: str) -> str:
        """Return the text `value`, preceded by the parameter's keyword if it has one."""
        return f"{self.keyword} {value}".strip()


def _hints(cls: type) -> dict[str, Any]:
    return get_annotations(cls, eval_str=True)


@dataclass_transform(frozen_default=True)
class FrozenValue:
    """An immutable value whose fields are the annotated attributes, like a frozen dataclass.

    It is not a real dataclass, because `msgspec` would then encode an action field by field instead
    of as its timeline line.
    """

    _names: ClassVar[tuple[str, ...]] = ()
    _defaults: ClassVar[dict[str, Any]] = {}

    def __init_subclass__(cls) -> None:
        new_names = [name for name, hint in _hints(cls).items() if get_origin(hint) is not ClassVar]
        kept = {name: value for name, value in cls._defaults.items() if name not in new_names}
        cls._names = tuple(dict.fromkeys((*cls._names, *new_names)))
        cls._defaults = kept | {name: vars(cls)[name] for name in new_names if name in vars(cls)}

    def __init__(self, *values: Any, **named: Any) -> None:
        if not named and len(values) == len(self._names):
            self.__dict__.update(zip(self._names, values))  # noqa: B905 (`strict` doubles the time)
            return
        names = self._names
        state = self.__dict__
        state.update(self._defaults)
        state.update(zip(names, values), **named)  # noqa: B905
        is_twice = named and not named.keys().isdisjoint(names[: len(values)])
        if is_twice or not len(values) <= len(names) == len(state):
            raise TypeError(f"{type(self).__name__}() takes the arguments {', '.join(names)}")

    def __setattr__(self, name: str, value: object) -> None:
        raise AttributeError(
            f"{type(self).__name__} cannot be changed; create a new object instead"
        )

    def __eq__(self, other: object) -> bool:
        return type(self) is type(other) and vars(self) == vars(other)

    def __hash__(self) -> int:
        return tuple(map(self.__dict__.__getitem__, self._names)).__hash__()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({', '.join(f'{n}={vars(self)[n]!r}' for n in self._names)})"


class Action(FrozenValue):
    """A client operation or fault that is applied at the start of `tick`, before any peer's turn.

    Attributes:
        example: A short example line for the manual, if the generated one is not good enough.
    """

    tick: int

    example: ClassVar[str] = ""

    def at(self, tick: int) -> Self:
        """Return this action with its tick set to `tick`."""
        return self if tick == self.tick else self.replace(tick=tick)

    def replace(self, **values: Any) -> Self:
        """Return a copy of this action with the given fields replaced."""
        return type(self)(**{**vars(self), **values})

    def rename_peers(self, names: Mapping[int, int]) -> Self:
        """Return a copy of this action with peer numbers replaced as mapped by `names`."""
        fields = ((field, vars(self)[field.name]) for field in self.parameters())
        return self.replace(
            **{f.name: f.kind.rename_peers(v, names) for f, v in fields if v is not None}
        )

    @classmethod
    @cache
    def verb(cls) -> str:
        """Return the words that begin the line, such as "FAIL REPLICAS" for `FailReplicas`."""
        return re.sub("(?<!^)(?=[A-Z])", " ", cls.__name__).upper()

    @classmethod
    @cache
    def parameters(cls) -> tuple[Parameter, ...]:
        """Return the parameters of this kind of action, in their order on a line of a scenario."""
        hints = {
            name: hint for base in reversed(cls.__mro__) for name, hint in _hints(base).items()
        }
        return tuple(_field(cls, name, hints[name]) for name in cls._names[1:])

    @classmethod
    def usage(cls) -> tuple[str, ...]:
        """Return examples of how to write this action in a scenario, without `AT` and the tick.

        The first example is short. A second one adds the optional keywords, if there are any.
        """
        needed = [f.format(f.kind.example) for f in cls.parameters() if not f.is_optional]
        short = cls.example or " ".join((cls.verb(), *needed))
        rest = [
            f.format(f.kind.example) for f in cls.parameters() if f.is_optional and f.leading_words
        ]
        return tuple(dict.fromkeys((short, " ".join((short, *rest)))))

    @classmethod
    def parse(cls, line: LineParser) -> Self:
        """Parse the rest of `line` as an action of this class, or raise `ScenarioError`."""
        return cls(line.tick, *cls._values(line))

    @classmethod
    def _values(cls, line: LineParser) -> Iterator[Any]:
        for index, field in enumerate(cls.parameters()):
            if field.is_optional and not (line.words and cls._is_next(index, line)):
                yield field.default
                continue
            if field.keyword:
                line.expect_keyword(field.keyword, field.kind.expected)
            yield field.kind.parse(line)
        line.expect_end()

    @classmethod
    def _is_next(cls, index: int, line: LineParser) -> bool:
        """Return whether the next word belongs to the parameter at `index` and not a later one."""
        field, *later = cls.parameters()[index:]
        if field.leading_words:
            return line.next_is(*field.leading_words)
        return not line.next_is(*(word for other in later for word in other.leading_words))

    @property
    def text(self) -> str:
        """The timeline line of this action without `AT` and the tick, such as "FAIL 3"."""
        values = vars(self)
        texts = [
            field.format(field.kind.format(values[field.name]))
            for field in self.parameters()
            if values[field.name] != field.default
        ]
        return " ".join((self.verb(), *texts))

    def __str__(self) -> str:
        return f"AT {self.tick} {self.text}"

    @property
    def peers(self) -> tuple[int, ...]:
        """The numbers of the peers that this action names, except for a peer that it makes join."""
        values = ((field.kind, vars(self)[field.name]) for field in self.parameters())
        return tuple(peer for kind, value in values if value for peer in kind.peers_in(value))

    def format_sentence(self, sentence: str) -> str:
        """Fill the placeholders in `sentence` with this action's parameter values, in words.

        For example, `{every}` becomes "4 ticks" if the parameter `every` is 4.
        """
        texts = {
            field.name: field.kind.describe(vars(self)[field.name])
            for field in self.parameters()
            if f"{{{field.name}" in sentence  # Describing thousands of peers is slow.
        }
        return sentence.format_map(texts)


def _field(cls: type[Action], name: str, hint: Any) -> Parameter:
    """Build the `Parameter` for the field `name` of `cls`, from the field's type `hint`.

    The hint looks like `Annotated[int, PeerType(), "help text"]`. The help text is optional.
    """
    extras = list(_extras(hint))
    kind = next((extra for extra in extras if isinstance(extra, ParamType)), None)
    if kind is None:
        raise TypeError(f"{cls.__name__}.{name} needs a parameter type from actions.param_types")
    meaning = next((extra for extra in extras if isinstance(extra, str)), kind.meaning)
    keyword = kind.keyword_for(name)
    return Parameter(name, kind, cls._defaults.get(name, _REQUIRED), keyword, meaning)


def _extras(hint: Any) -> Iterator[Any]:
    """Yield the `Annotated` metadata of a type hint, including any inside `... | None`."""
    yield from getattr(hint, "__metadata__", ())
    for part in get_args(hint):
        yield from _extras(part)
