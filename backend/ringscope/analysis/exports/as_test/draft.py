"""`Draft`, a test whose expectations can still be withdrawn, and its text."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from textwrap import wrap
from typing import NamedTuple

from ringscope.analysis.exports.as_test.steps import SETTLE_TICKS, Step

_COMMENT_WIDTH = 98


class Line(NamedTuple):
    """A line of a test.

    Attributes:
        step: The step whose expectation is on this line, or None if it has no expectation.
        condition: The expected condition, or None if the line expects an answer or nothing.
    """

    text: str
    step: Step | None = None
    condition: str | None = None

    def withdraw(self, reason: str) -> None:
        """Remove this line's expectation from its step. `reason` is a clause for the comment."""
        assert self.step is not None
        if self.condition is None:
            expected = " or ".join(self.step.answers)
            self.step.answers = ()
        else:
            expected = self.condition
            self.step.conditions.remove(self.condition)
        self.step.notes.append(f"EXPECT {expected} is left out, because {reason}.")


@dataclass
class Draft:
    """The settings and the steps of a test, and the sentences of its opening comment."""

    peers: int
    ticks: int
    points: int
    steps: list[Step]
    remarks: list[str] = field(default_factory=list)

    @property
    def text(self) -> str:
        """The content of the `.conf`."""
        return "".join(f"{line.text}\n" for line in self.lines)

    @property
    def lines(self) -> list[Line]:
        """The lines of the `.conf`, in order."""
        lines = [
            *_comment(" ".join(self.remarks)),
            Line(f"MAX_NNB: {self.peers}"),
            Line(f"TICKS: {self.ticks}"),
            Line(f"POINTS: {self.points}"),
            Line(""),
        ]
        last_notes: list[str] = []
        for step in self.steps:
            if step.notes and step.notes != last_notes:  # One comment covers several like lines.
                lines += _comment(" ".join(step.notes))
            if step.notes or step.answers:
                last_notes = step.notes
            if not step.is_left_out:
                lines += _lines_of(step)
        return lines


def _comment(text: str) -> list[Line]:
    return [Line(f"# {part}") for part in wrap(text, _COMMENT_WIDTH, break_on_hyphens=False)]


def _lines_of(step: Step) -> Iterator[Line]:
    if step.answers:
        yield Line(f"{step.action} EXPECT {' or '.join(step.answers)}", step)
    else:
        yield Line(str(step.action))
    for condition in step.conditions:
        text = f"AT {step.action.tick} EXPECT {condition} WITHIN {SETTLE_TICKS}"
        yield Line(text, step, condition)
