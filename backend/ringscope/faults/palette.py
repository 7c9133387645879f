"""The palette: descriptions of all faults for the page's forms, for editors and for the manual."""

import re
from collections.abc import Iterator, Mapping, Sequence
from inspect import getdoc
from typing import Literal, cast

import msgspec
import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.param_types import FaultField
from ringscope.emulnet.effect import FaultImpact
from ringscope.faults.fault import Fault, FaultVariant, NetworkFault, Peers
from ringscope.faults.registry import VERBS, all_faults, parse_action, usage

#: By title: the names of forms that were released with another title.
_NAMES = {"Restart": "restart-memory-kept", "Restart without disk": "restart-memory-lost"}


class FaultForm(msgspec.Struct, frozen=True):
    """The form of a fault.  Its line is `words`, its `fields`, then `last_words`.

    on: `peers` or `network`; paragraph: what it does, what it stands for, what to watch.
    demo: the shipped scenario that shows it.
    ends: the line that ends it early, with `{peer}` for the value of that field; may be empty.
    does: kind of its effect, which decides how it is drawn.
    summary: the paragraph without what to watch, which is about our store.
    """

    name: str
    title: str
    on: Literal["peers", "network"]
    words: str
    fields: Sequence[FaultField]
    paragraph: str
    demo: str
    does: FaultImpact
    ends: str = ""
    last_words: str = ""
    summary: str = ""

    def line(self, entries: Mapping[str, str] | None = None) -> str:
        """Return the line, without its tick, with these values of the fields; None: the examples.

        A field without an entry is left out.
        """
        if entries is None:
            entries = {field.name: field.example for field in self.fields}
        parts = [self.words]
        for field in self.fields:
            if value := entries.get(field.name):
                parts += [field.before, value]
        return " ".join(filter(None, [*parts, self.last_words]))


def palette() -> list[FaultForm]:
    """Return a form for each kind of fault and each of its variants."""
    return [form for fault in all_faults() for form in _forms(fault)]


def _forms(fault: type[Fault]) -> Iterator[FaultForm]:
    first = FaultVariant(fault.title, fault.usage()[0], fault.demo, _text(fault))
    lines = [_read(variant) for variant in fault.variants]
    # An optional field that a variant sets is left out of the other forms.
    special = {
        field.name
        for field in fault.parameters()
        if any(vars(line)[field.name] != field.default for line in lines) and field.is_optional
    }
    # A search for a verb should find the form of that name first.
    for variant in sorted((first, *fault.variants), key=lambda one: one.title != fault.__name__):
        line = _read(variant)
        asked: list[FaultField] = []
        last_words = []
        for field in fault.parameters():
            value = vars(line)[field.name]
            is_said = value != field.default
            if is_said or field.name not in special:
                asked += field.kind.form_fields(field.name, value if is_said else None, not is_said)
            if is_said and field.kind.input_kind is None and field.keyword:
                last_words.append(field.keyword)
        name = _NAMES.get(variant.title) or re.sub("[^a-z]+", "-", variant.title.lower())
        yield FaultForm(
            name, variant.title, fault.on, fault.verb(),
            asked, variant.paragraph, variant.demo, _does(line), fault.ended_by,
            " ".join(last_words), variant.paragraph.partition(" Watch ")[0],
        )  # fmt: skip


def _read(variant: FaultVariant) -> Fault:
    return cast(Fault, parse_action(variant.line, 0))


def _does(line: Fault) -> FaultImpact:
    if not isinstance(line, NetworkFault):
        return line.does
    some = np.arange(1, 11)
    return line.effect(Peers(some, some)).does


def _text(action: type[Action]) -> str:
    """Return the paragraph that describes a class, in one line."""
    return " ".join((getdoc(action) or "").split())


# --- words of a `.conf` ---------------------------------------------------------------------------


class ConfWord(msgspec.Struct, frozen=True):
    """A key or a verb of a `.conf`, to be completed and explained."""

    word: str
    kind: Literal["key", "verb", "keyword"]
    example: str
    meaning: str


def timeline_words() -> list[ConfWord]:
    """Return every verb and keyword of a timeline, explained."""
    verbs: dict[str, ConfWord] = {}
    at = "Something happens at this tick, before any peer takes its turn."
    keywords = {"AT": ConfWord("AT", "keyword", "AT 120 FAIL 3", at)}
    for action in VERBS.values():
        meaning = re.split(r"(?<=\.) ", _text(action))[0]
        verb, *rest = action.verb().split()
        verbs.setdefault(verb, ConfWord(verb, "verb", usage(verb), meaning))
        for word in rest:
            keywords.setdefault(word, ConfWord(word, "keyword", action.usage()[0], meaning))
        for field in action.parameters():
            words = {field.keyword: field.meaning} if field.keyword else field.kind.words
            lines = (*action.usage(), action.usage()[-1].replace("OTHERS", "ALL"))
            for word, means in words.items():
                example = next((line for line in lines if word in line.split()), lines[0])
                keywords.setdefault(word, ConfWord(word, "keyword", example, means))
    return [*verbs.values(), *(one for word, one in keywords.items() if word not in verbs)]
