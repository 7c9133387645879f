"""What users' nodes say and print: marks for the sentences, and lines by peer and tick."""

from collections import defaultdict
from collections.abc import Sequence

import msgspec

from ringscope.events import AnyEvent, NodePrinted, NodeSaid, TickEnded
from ringscope.history.marks import Mark, new_mark
from ringscope.phrasing import blank_unprintable, capitalize, name_peers

#: Marks and lines that are kept of a run; a last one says that more follow.
MAX_SENTENCES = 2_000
MAX_LINES = 20_000
#: Characters that are kept of a line.
MAX_WIDTH = 300


class PrintedLine(msgspec.Struct, frozen=True, gc=False):
    """A line that `peer` printed in `tick`; null: a note of Ringscope."""

    tick: int
    peer: int | None
    text: str


def quote(peers: Sequence[int], sentence: str) -> str:
    """Return a sentence with those who say it: `Peers 2 and 3: I vote yes.`"""
    return f"{capitalize(name_peers(peers))}: {blank_unprintable(sentence)}"


class OutputTracker:
    """Collects the printed `lines` in order of time.

    marks: gets the sentences; peers that say the same in a tick share one.
    """

    def __init__(self, marks: list[Mark]) -> None:
        self.lines: list[PrintedLine] = []
        self._marks = marks
        self._sentences = 0
        self._said: dict[str, dict[int, None]] = defaultdict(dict)  # peers, in this tick
        self.handlers = dict.fromkeys((NodeSaid, NodePrinted, TickEnded), self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        match event:
            case NodeSaid() if self._sentences <= MAX_SENTENCES:
                self._said[event.text][event.peer] = None
            case NodePrinted() if len(self.lines) < MAX_LINES:
                text = blank_unprintable(event.text[: MAX_WIDTH + 1].expandtabs(4))
                text = text if len(text) <= MAX_WIDTH else text[: MAX_WIDTH - 1] + "…"
                self.lines.append(PrintedLine(event.tick, event.peer, text))
            case NodePrinted() if len(self.lines) == MAX_LINES:
                note = f"The peers have printed {MAX_LINES:,} lines; later ones are not shown."
                self.lines.append(PrintedLine(event.tick, None, note))
            case TickEnded():
                for sentence, peers in self._said.items():
                    self._mark(event.tick, [*peers], sentence)
                self._said.clear()

    def _mark(self, tick: int, peers: Sequence[int], sentence: str) -> None:
        if self._sentences < MAX_SENTENCES:
            peer = peers[0] if len(peers) == 1 else None
            told, said = quote(peers, sentence), blank_unprintable(sentence)
            self._marks.append(
                new_mark(tick, "said", peer, told=told, detail=said, count=len(peers))
            )
        elif self._sentences == MAX_SENTENCES:
            self._marks.append(new_mark(tick, "said-no-more", count=MAX_SENTENCES))
        self._sentences += 1
