"""The `Explanation` that every *why* query returns, and functions that build it from facts."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Literal

import msgspec
from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.analysis.why.action_phrases import deed_of
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.fact import Fact
from ringscope.analysis.why.facts.headline import Headline
from ringscope.analysis.why.facts.incidents import IncidentOrigin, PeersChanged
from ringscope.analysis.why.facts.store import CopyRepaired
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.simulation.rerun import Rerun
from ringscope.support import phrasing

type Part = Literal["root", "cause", "missing", "effect"]

#: A step refers to at most this many messages; its text contains the total.
MESSAGES_LISTED = 50
_SIGNS = {"root": "*", "cause": " ", "missing": "x", "effect": ">"}
#: The most words in a printed explanation, not counting the line that says how much is omitted.
#: Essential steps may exceed this limit.
SCREEN_WORDS = 150
#: Priorities for printing when not everything fits: of steps by their sign, and of notes.
_WEIGHTS = {"*": 6, ">": 5, "?": 3, "x": 2, " ": 1}
_NOTE_WEIGHT = 4


class MessageRef(msgspec.Struct, frozen=True):
    """A reference to a message: its id (see `MessageWindow`), its sender and its receiver."""

    id: str
    source: int
    target: int


class ExplanationStep(msgspec.Struct, frozen=True):
    """One step of an explanation: something that happened, or failed to happen, in a tick.

    Attributes:
        peers: The peers that the step is about. May be empty.
        part: The role of the step: `root` (a root cause), `cause` (an intermediate event),
            `missing` (something that should have happened) or `effect` (the thing explained).
        messages: The messages that the step is about, at most the first 50.
        fact: The content of `text` as structured data.
        suspect: The handler and line where a user's code did something unusual, or else empty. It
            is a good location to check first, but need not be the faulty line.
        importance: The short form of an explanation always shows an `essential` step, shows a
            `normal` step if there is space, and never shows a `detail`.
    """

    tick: int
    peers: Sequence[int]
    part: Literal["root", "cause", "missing", "effect"]
    text: str
    messages: Sequence[MessageRef] = ()
    fact: AnyFact | None = None
    suspect: str = ""
    importance: Literal["essential", "normal", "detail"] = "normal"

    @property
    def sign(self) -> str:
        """The character that marks the step's role when printed, such as `*` for a root cause."""
        return "?" if self.suspect else _SIGNS[self.part]

    @property
    def is_within_step(self) -> bool:
        """Whether this step describes a peer that crashed in the middle of a handler."""
        return isinstance(self.fact, PeersChanged) and self.fact.within is not None

    @property
    def location_suffix(self) -> str:
        """The suspicious code location in parentheses, to append to the text. Empty if none."""
        return f" ({self.suspect})" if self.suspect else ""

    @property
    def line(self) -> str:
        """The step as one printed line, with its sign, tick and text."""
        return f"{self.sign} tick {self.tick:>4}  {self.text}{self.location_suffix}"


class Explanation(msgspec.Struct, frozen=True, omit_defaults=True, dict=True):
    """The answer to a *why* question: a sentence or two, and the steps in order of time.

    Attributes:
        headline: A summary in about 20 words. It names a cause only if a run without that cause
            has shown it.
        answer: The exact answer, including what would have happened without the root causes.
        faults: For a question about a message, scenario lines that you can try in order to lose,
            delay or duplicate only that message. Inject them in the tick of the first step.
        notes: Sentences to show after the steps, such as a suggested fix.
        facts: The content of `answer` and then of `notes`, as structured data.
        tick: The tick of the event being explained, such as the end of an operation.
        key: The key that the question is about, or empty.
        transaction: The number of the operation that the question is about, or 0.
        without: The scenario lines that are the root causes.
        other_run: The text of a `.conf` file for the same run without these lines. Only the server
            sets it, and only if a `.conf` file can express that run.
    """

    question: str
    answer: str
    steps: Sequence[ExplanationStep]
    faults: Sequence[str] = ()
    notes: Sequence[str] = ()
    facts: Sequence[AnyFact] = ()
    tick: int | None = None
    key: str = ""
    transaction: int = 0
    without: Sequence[str] = ()
    other_run: str = ""
    headline: str = ""

    def legend(self) -> list[str]:
        """Return a footnote saying that "?" marks an unusual event, or [] if none is marked."""
        legend = (
            "A step marked with ? is unusual, so look there first. But the bug may be in another "
            "place."
        )
        return [legend] if any(step.suspect for step in self.steps) else []

    def in_full(self) -> str:
        """Return the whole explanation as text. Each step ends with up to four message ids."""
        lines = [self.question, *dict.fromkeys(filter(None, (self.headline, self.answer)))]
        for step in self.steps:
            lines.append(step.line + _message_ids(step))
        return "\n".join([*lines, *self.legend(), *self.notes])

    def __repr__(self) -> str:
        """Return the headline with the essential steps, and other lines that fit on one screen."""
        head = [self.question, self.headline or self.answer]
        lines = [*(step.line for step in self.steps), *self.notes]
        kept = self._fitting_lines(head, lines)
        shown = [line for index, line in enumerate(lines) if index in kept]
        if any(step.suspect for index, step in enumerate(self.steps) if index in kept):
            shown += self.legend()
        if len(kept) < len(lines):
            left = phrasing.pluralize(len(lines) - len(kept), "more line")
            shown.append(f"(to see {left}, use --full, or .in_full() in Python)")
        return "\n".join([*head, *shown])

    def _fitting_lines(self, head: Sequence[str], lines: Sequence[str]) -> set[int]:
        """Return the indexes of the `lines` (the steps, then the notes) to print below `head`."""
        weights = [_weigh(step) for step in self.steps]
        weights += [_NOTE_WEIGHT] * len(self.notes)
        kept = {index for index, step in enumerate(self.steps) if step.importance == "essential"}
        if kept:  # These steps make no sense without the root causes, the effect and the notes.
            kept |= {index for index, weight in enumerate(weights) if weight >= _NOTE_WEIGHT}
        details = {index for index, step in enumerate(self.steps) if step.importance == "detail"}
        optional = set(range(len(lines))) - kept - details
        fixed = [*head, *self.legend(), *(lines[index] for index in kept)]
        words_left = SCREEN_WORDS - words_in(" ".join(fixed))
        # If the weights are equal, prefer the later line: it is nearer to the effect, or it
        # suggests a fix.
        for index in sorted(optional, key=lambda index: (weights[index], index), reverse=True):
            words = words_in(lines[index])
            if words <= words_left:
                words_left -= words
                kept.add(index)
        return kept

    def with_figures(self, draw: Callable[["Explanation"], str]) -> "Explanation":
        """Return a copy whose notebook display includes the HTML figures that `draw` returns.

        `draw` is not stored as a field, so it is not serialised or compared.
        """
        drawn = replace(self)
        vars(drawn)["draw"] = draw
        return drawn

    def _repr_html_(self) -> str:
        from html import escape

        headline = self.headline or self.answer
        draw = vars(self).get("draw")
        exact = f"<p>{escape(self.answer)}</p>" if self.answer != headline else ""
        steps = [step for step in self.steps if step.importance != "detail"]
        # Without these classes, Jupyter takes what is between two dollar signs for a formula.
        return (
            f'<div class="tex2jax_ignore mathjax_ignore"><p>{escape(self.question)}</p>'
            f'<p style="font-size: 1.3em"><strong>{escape(headline)}</strong></p>'
            + (draw(self) if draw else "")
            + f"<details><summary>{phrasing.pluralize(len(steps), 'step')}</summary>{exact}"
            + f"<ol>{''.join(map(_step_html, steps))}</ol></details>"
            + "".join(f"<p>{escape(note)}</p>" for note in self.notes)
            + "</div>"
        )


def _message_ids(step: ExplanationStep) -> str:
    """Return the suffix of a printed step, such as `  [message 40s3]`, or "" without messages."""
    ids = [message.id for message in step.messages]
    if not ids:
        return ""
    noun = phrasing.verb(len(ids), "message", "messages")
    more = f" and {len(ids) - 4} more" if len(ids) > 4 else ""
    return f"  [{noun} {' '.join(ids[:4])}{more}]"


def _weigh(step: ExplanationStep) -> int:
    # A repair that brings back an old value is as important as a missing message.
    return _WEIGHTS[_SIGNS["missing"] if isinstance(step.fact, CopyRepaired) else step.sign]


def _step_html(step: ExplanationStep) -> str:
    from html import escape

    part = {"root": ", <strong>root cause</strong>", "effect": ", the effect"}.get(step.part, "")
    unusual = f" <strong>Unusual:</strong> {escape(step.suspect)}" if step.suspect else ""
    return f"<li>Tick {step.tick}{part}: {escape(step.text)}{unusual}</li>"


def words_in(text: str) -> int:
    """Count the words in `text`. Tokens without a letter, such as numbers, do not count."""
    return sum(any(map(str.isalpha, token)) for token in text.split())


def new_step(
    fact: AnyFact, part: Part = "cause", messages: Iterable[TracedMessage] = (), suspect: str = ""
) -> ExplanationStep:
    """Create the step that states `fact`, with references to at most 50 of `messages`."""
    listed = list(messages)[:MESSAGES_LISTED]
    refs = tuple(MessageRef(message.id, message.source, message.target) for message in listed)
    return ExplanationStep(fact.tick, fact.peers, part, fact.text, refs, fact, suspect)


def as_essential(steps: Iterable[ExplanationStep]) -> list[ExplanationStep]:
    """Return copies of `steps` that the short form of an explanation always shows."""
    return [replace(step, importance="essential") for step in steps]


def in_order(*steps: Iterable[ExplanationStep]) -> list[ExplanationStep]:
    """Merge lists of steps into one list, sorted by tick and without duplicates.

    Steps of the same tick keep their order, except that a crash in the middle of a handler moves
    after the other steps of that peer.
    """
    kept: list[ExplanationStep] = []
    for step in sorted((step for group in steps for step in group), key=lambda step: step.tick):
        if not any(_includes(earlier, step) for earlier in kept if earlier.tick == step.tick):
            kept.append(step)
    for crash in [step for step in kept if step.is_within_step]:
        indexes = [
            index
            for index, other in enumerate(kept)
            if other.tick == crash.tick and tuple(other.peers) == tuple(crash.peers)
        ]
        kept.insert(indexes[-1], kept.pop(kept.index(crash)))
    return kept


def _includes(step: ExplanationStep, other: ExplanationStep) -> bool:
    """Return whether `step` states the same fact as `other`, about the same or more peers."""
    if step.fact is None or other.fact is None or not set(other.peers) <= set(step.peers):
        return False
    # Without the base class, mypy would take ten seconds to check all the kinds in `AnyFact`.
    other_fact: Fact = other.fact
    return replace(other_fact, peers=step.peers) == step.fact


def without_roots(steps: Iterable[ExplanationStep]) -> list[ExplanationStep]:
    """Relabel the root causes and the final effect in `steps` as ordinary intermediate events.

    Use this to embed one explanation in a wider one, which has its own root causes and effect.
    """
    return [step if step.part == "missing" else replace(step, part="cause") for step in steps]


def _as_deeds[FactT: Fact](fact: FactT, injected: Mapping[str, Action]) -> FactT:
    """Reword a statement (`fact`) to say "you crashed peer 3" if the user caused that.

    `injected` has the actions that the user added to the run, keyed by their scenario lines.
    """
    if isinstance(fact, PeersChanged) and fact.line in injected:
        return replace(fact, is_injected=True)
    if not hasattr(fact, "deeds"):
        return fact
    lines = fact.injected if isinstance(fact, IncidentOrigin) else getattr(fact, "lines", ())
    deeds = {}
    for line in lines:
        if line in injected:
            action = injected[line]
            deeds[line] = f"{deed_of(action, fact.undoes)} at tick {action.tick}"
    return replace(fact, deeds=deeds)


def new_explanation(
    rerun: Rerun,
    question: str,
    answer: Sequence[AnyFact],
    steps: Sequence[ExplanationStep],
    notes: Sequence[AnyFact] = (),
    *,
    tick: int | None = None,
    key: str | None = None,
    transaction: int = 0,
    without: Iterable[object] = (),
    faults: Sequence[str] = (),
    takes_all: bool = False,
) -> Explanation:
    """Build an `Explanation` that answers `question`, and generate its headline.

    Args:
        tick: The tick of the event being explained. Defaults to the tick of the last step.
        without: The root causes, as actions or scenario lines.
        takes_all: Whether the event happens only if all root causes come together.
    """
    injected = {str(action): action for action in rerun.injected}
    if injected:
        answer = [_as_deeds(fact, injected) for fact in answer]
        notes = [_as_deeds(fact, injected) for fact in notes]
        facts = [(step, _as_deeds(step.fact, injected)) for step in steps if step.fact]
        steps = [replace(step, fact=fact, text=fact.text) for step, fact in facts]
    if tick is None and steps:
        tick = steps[-1].tick
    headline = Headline(
        (*answer, *notes),
        [step.fact for step in steps if step.fact and step.part == "root"],
        [step.fact for step in steps if step.fact],
        injected,
        rerun.cache.operations.get(transaction),
        rerun.cache.ends.get(transaction),
        takes_all,
    )
    return Explanation(
        question,
        " ".join(fact.text for fact in answer),
        steps,
        faults,
        tuple(fact.text for fact in notes),
        (*answer, *notes),
        tick,
        key or "",
        transaction,
        tuple(map(str, without)),
        headline=headline.text,
    )
