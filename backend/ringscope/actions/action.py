"""An action is one class; its timeline line follows from its name and annotations, and back.

`FailReplicas` with `count: Count` and `key: Key` is written `AT 60 FAIL REPLICAS 2 key`.
"""

import re
from collections.abc import Iterator, Mapping
from functools import cache
from inspect import get_annotations
from typing import Any, ClassVar, NamedTuple, Self, dataclass_transform, get_args, get_origin

from ringscope.actions.line_parser import LineParser
from ringscope.actions.param_types import ParamType

_NEEDED = object()


class Parameter(NamedTuple):
    """One value on the line of an action; optional if it has a `default`.

    keyword: the word before the value, or empty; meaning: of that keyword, for editors.
    """

    name: str
    kind: ParamType
    default: Any
    keyword: str
    meaning: str

    @property
    def leading_words(self) -> tuple[str, ...]:
        """Words of which one must come first; empty: the value may be any word."""
        return (self.keyword,) if self.keyword else self.kind.leading_words

    @property
    def is_optional(self) -> bool:
        """Whether the line may leave it out."""
        return self.default is not _NEEDED

    def format(self, value: str) -> str:
        """Return the text on the line for a value."""
        return f"{self.keyword} {value}".strip()


def _hints(cls: type) -> dict[str, Any]:
    return get_annotations(cls, eval_str=True)


@dataclass_transform(frozen_default=True)
class FrozenValue:
    """A value made of the annotated attributes of its class, as a frozen dataclass is.

    It is none, because `msgspec` would write down its parts, and an action is written as its line.
    """

    _names: ClassVar[tuple[str, ...]] = ()
    _defaults: ClassVar[dict[str, Any]] = {}

    def __init_subclass__(cls) -> None:
        own = [name for name, hint in _hints(cls).items() if get_origin(hint) is not ClassVar]
        kept = {name: value for name, value in cls._defaults.items() if name not in own}
        cls._names = tuple(dict.fromkeys((*cls._names, *own)))
        cls._defaults = kept | {name: vars(cls)[name] for name in own if name in vars(cls)}

    def __init__(self, *values: Any, **named: Any) -> None:
        if not named and len(values) == len(self._names):
            self.__dict__.update(zip(self._names, values))  # noqa: B905 (`strict` doubles the time)
            return
        names, state = self._names, self.__dict__
        state.update(self._defaults)
        state.update(zip(names, values), **named)  # noqa: B905
        is_twice = named and not named.keys().isdisjoint(names[: len(values)])
        if is_twice or not len(values) <= len(names) == len(state):
            raise TypeError(f"{type(self).__name__} takes {', '.join(names)}")

    def __setattr__(self, name: str, value: object) -> None:
        raise AttributeError(f"{type(self).__name__} cannot be changed; make another one")

    def __eq__(self, other: object) -> bool:
        return type(self) is type(other) and vars(self) == vars(other)

    def __hash__(self) -> int:
        return tuple(map(self.__dict__.__getitem__, self._names)).__hash__()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({', '.join(f'{n}={vars(self)[n]!r}' for n in self._names)})"


class Action(FrozenValue):
    """An action that takes effect at the start of `tick`, before any peer takes its turn.

    example: a short line for manuals, where the one derived from the parameters is not good enough.
    """

    tick: int

    example: ClassVar[str] = ""

    def at(self, tick: int) -> Self:
        """Return the same for another tick."""
        return self if tick == self.tick else self.replace(tick=tick)

    def replace(self, **values: Any) -> Self:
        """Return the same action with other `values`."""
        return type(self)(**{**vars(self), **values})

    def rename_peers(self, names: Mapping[int, int]) -> Self:
        """Return the same for other peers in place of these."""
        fields = ((field, vars(self)[field.name]) for field in self.parameters())
        return self.replace(
            **{f.name: f.kind.rename_peers(v, names) for f, v in fields if v is not None}
        )

    @classmethod
    @cache
    def verb(cls) -> str:
        """The words that the line begins with: those of the class's name."""
        return re.sub("(?<!^)(?=[A-Z])", " ", cls.__name__).upper()

    @classmethod
    @cache
    def parameters(cls) -> tuple[Parameter, ...]:
        """Its parameters, in the order of the line."""
        hints = {name: hint for one in reversed(cls.__mro__) for name, hint in _hints(one).items()}
        return tuple(_field(cls, name, hints[name]) for name in cls._names[1:])

    @classmethod
    def usage(cls) -> tuple[str, ...]:
        """Return the shortest and the longest example of the line, without its tick."""
        needed = [f.format(f.kind.example) for f in cls.parameters() if not f.is_optional]
        short = cls.example or " ".join((cls.verb(), *needed))
        rest = [
            f.format(f.kind.example) for f in cls.parameters() if f.is_optional and f.leading_words
        ]
        return tuple(dict.fromkeys((short, " ".join((short, *rest)))))

    @classmethod
    def parse(cls, line: LineParser) -> Self:
        """Return the action that `line` describes; raises `ScenarioError`."""
        return cls(line.tick, *cls._values(line))

    @classmethod
    def _values(cls, line: LineParser) -> Iterator[Any]:
        for place, field in enumerate(cls.parameters()):
            if field.is_optional and not (line.words and cls._is_next(place, line)):
                yield field.default
                continue
            if field.keyword:
                line.expect_keyword(field.keyword, field.kind.expected)
            yield field.kind.parse(line)
        line.expect_end()

    @classmethod
    def _is_next(cls, place: int, line: LineParser) -> bool:
        """Return whether the next word belongs to the parameter at `place`, not a later one."""
        field, *later = cls.parameters()[place:]
        if field.leading_words:
            return line.next_is(*field.leading_words)
        return not line.next_is(*(word for other in later for word in other.leading_words))

    @property
    def text(self) -> str:
        """The line without its tick."""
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
        """The peers that it names, which must be there."""
        values = ((field.kind, vars(self)[field.name]) for field in self.parameters())
        return tuple(peer for kind, value in values if value for peer in kind.peers_in(value))

    def format_sentence(self, sentence: str) -> str:
        """Return `sentence` with the described values of this action in place of `{parameter}`."""
        texts = {
            field.name: field.kind.describe(vars(self)[field.name])
            for field in self.parameters()
            if f"{{{field.name}" in sentence  # describing a group of thousands takes time
        }
        return sentence.format_map(texts)


def _field(cls: type[Action], name: str, hint: Any) -> Parameter:
    """Return the field of an annotation, which is a `ParamType` and perhaps a meaning."""
    extras = list(_extras(hint))
    kind = next((extra for extra in extras if isinstance(extra, ParamType)), None)
    if kind is None:
        raise TypeError(f"{cls.__name__}.{name} needs a kind of value, as in actions.param_types")
    meaning = next((extra for extra in extras if isinstance(extra, str)), kind.meaning)
    keyword = kind.keyword_for(name)
    return Parameter(name, kind, cls._defaults.get(name, _NEEDED), keyword, meaning)


def _extras(hint: Any) -> Iterator[Any]:
    """Yield the metadata of an annotation, also from inside `... | None`."""
    yield from getattr(hint, "__metadata__", ())
    for part in get_args(hint):
        yield from _extras(part)
