"""Build the fault palette: the list of all faults, as the dashboard, editors and manual show it."""

import re
from collections.abc import Iterator, Sequence
from inspect import getdoc
from typing import Literal, cast

import msgspec
import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.param_types import FaultField
from ringscope.emulnet.effect import FaultImpact
from ringscope.simulation.faults.fault import Fault, FaultVariant, NetworkFault, Peers
from ringscope.simulation.faults.registry import VERBS, all_faults, parse_action, usage

#: A form's name is normally derived from its title. These forms have other names, which clients
#: receive and which therefore must not change.
_FIXED_NAMES = {"Restart": "restart-memory-kept", "Restart without disk": "restart-memory-lost"}


class FaultForm(msgspec.Struct, frozen=True):
    """The dashboard's input form for one kind of fault.

    The scenario line consists of `words`, then the values of `fields`, then `last_words`.

    Attributes:
        on: Whether the fault affects peers or the network.
        paragraph: What the fault does, which real failure it models, and what to watch for.
        demo: The name of the shipped scenario that demonstrates the fault.
        does: The kind of effect, which determines how the fault is drawn.
        ends: The line that ends the fault early, or an empty string. `{peer}` in it stands for the
            value of the field `peer`.
        summary: `paragraph` without the part on what to watch for. That part is true only of the
            built-in store.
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


def palette() -> list[FaultForm]:
    """Return the dashboard's input forms for all faults. Some kinds of fault have several forms."""
    return [form for fault in all_faults() for form in _forms(fault)]


def _forms(fault: type[Fault]) -> Iterator[FaultForm]:
    first = FaultVariant(fault.title, fault.usage()[0], fault.demo, _docstring_as_line(fault))
    lines = [_parse_example(variant) for variant in fault.variants]
    # An optional field that a variant sets is left out of the other forms.
    variant_fields = {
        field.name
        for field in fault.parameters()
        if any(vars(line)[field.name] != field.default for line in lines) and field.is_optional
    }
    # A search for a verb should find the form of that name first.
    variants = sorted((first, *fault.variants), key=lambda entry: entry.title != fault.__name__)
    for variant in variants:
        line = _parse_example(variant)
        fields: list[FaultField] = []
        last_words = []
        for field in fault.parameters():
            value = vars(line)[field.name]
            is_set = value != field.default
            if is_set or field.name not in variant_fields:
                fields += field.kind.form_fields(field.name, value if is_set else None, not is_set)
            if is_set and field.kind.input_kind is None and field.keyword:
                last_words.append(field.keyword)
        name = _FIXED_NAMES.get(variant.title) or re.sub("[^a-z]+", "-", variant.title.lower())
        yield FaultForm(
            name, variant.title, fault.on, fault.verb(),
            fields, variant.paragraph, variant.demo, _impact(line), fault.ended_by,
            " ".join(last_words), variant.paragraph.partition(" Watch ")[0],
        )  # fmt: skip


def _parse_example(variant: FaultVariant) -> Fault:
    return cast(Fault, parse_action(variant.line, 0))


def _impact(fault: Fault) -> FaultImpact:
    if not isinstance(fault, NetworkFault):
        return fault.does
    peers = np.arange(1, 11)
    return fault.effect(Peers(peers, peers)).does


def _docstring_as_line(action: type[Action]) -> str:
    return " ".join((getdoc(action) or "").split())


# --- Words of a `.conf` -------------------------------------------------------------------------


class ConfWord(msgspec.Struct, frozen=True):
    """A word of a scenario file, for completion and help in an editor.

    The `word` of an answer or a condition is a whole phrase, which can follow `EXPECT`.
    """

    word: str
    kind: Literal["key", "verb", "keyword", "answer", "condition"]
    example: str
    meaning: str


def timeline_words() -> list[ConfWord]:
    """Return the verbs and keywords of a scenario's `AT` lines, with examples and meanings."""
    verbs: dict[str, ConfWord] = {}
    at = "Something happens at this tick, before any peer takes its turn."
    until = (
        "The first tick without the fault or the repeated operations. By default, they last to the "
        "end of the run. "
        "After EXPECT, the condition must be true in each tick before this one."
    )
    keywords = {
        "AT": ConfWord("AT", "keyword", "AT 120 FAIL 3", at),
        "UNTIL": ConfWord("UNTIL", "keyword", "PAUSE 3 UNTIL 180", until),
    }
    for action in VERBS.values():
        meaning = re.split(r"(?<=\.) ", _docstring_as_line(action))[0]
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
    return [*verbs.values(), *(entry for word, entry in keywords.items() if word not in verbs)]
