"""Record the output of users' nodes: timeline marks for `Node.say`, and lines for `print`."""

from collections import defaultdict
from collections.abc import Sequence

import msgspec

from ringscope.checking.history.marks import Mark, new_mark
from ringscope.events import AnyEvent, NodePrinted, NodeSaid, TickEnded
from ringscope.support.phrasing import blank_unprintable, capitalize, clip, name_peers

#: The maximum numbers of `say` marks and printed lines per run. A final note reports the cut-off.
MAX_SENTENCES = 2_000
MAX_LINES = 20_000
#: The maximum length of a printed line, in characters.
MAX_WIDTH = 300


class PrintedLine(msgspec.Struct, frozen=True, gc=False):
    """A line that `peer` printed in `tick`, or a note from Ringscope if `peer` is null."""

    tick: int
    peer: int | None
    text: str


def quote(peers: Sequence[int], sentence: str) -> str:
    """Prefix `sentence` with the peers that said it, as in `Peers 2 and 3: I vote yes.`"""
    return f"{capitalize(name_peers(peers))}: {blank_unprintable(sentence)}"


class OutputTracker:
    """Collects the `lines` that nodes print, in chronological order.

    A text passed to `Node.say` adds a timeline mark to the list `marks` instead. Peers that say the
    same text in one tick share a mark. Lines and marks beyond a limit are dropped.
    """

    def __init__(self, marks: list[Mark]) -> None:
        self.lines: list[PrintedLine] = []
        self._marks = marks
        self._sentences = 0
        # The peers that said each sentence in the current tick.
        self._peers_by_sentence: dict[str, dict[int, None]] = defaultdict(dict)
        self.handlers = dict.fromkeys((NodeSaid, NodePrinted, TickEnded), self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Record the text that a user's node passes to `print` or `Node.say`."""
        match event:
            case NodeSaid() if self._sentences <= MAX_SENTENCES:
                self._peers_by_sentence[event.text][event.peer] = None
            case NodePrinted() if len(self.lines) < MAX_LINES:
                text = blank_unprintable(event.text[: MAX_WIDTH + 1].expandtabs(4))
                text = clip(text, MAX_WIDTH)
                self.lines.append(PrintedLine(event.tick, event.peer, text))
            case NodePrinted() if len(self.lines) == MAX_LINES:
                note = f"The peers have printed {MAX_LINES:,} lines. Later lines are not shown."
                self.lines.append(PrintedLine(event.tick, None, note))
            case TickEnded():
                for sentence, peers in self._peers_by_sentence.items():
                    self._mark(event.tick, list(peers), sentence)
                self._peers_by_sentence.clear()

    def _mark(self, tick: int, peers: Sequence[int], sentence: str) -> None:
        if self._sentences < MAX_SENTENCES:
            peer = peers[0] if len(peers) == 1 else None
            quoted = quote(peers, sentence)
            printable = blank_unprintable(sentence)
            self._marks.append(
                new_mark(tick, "said", peer, phrase=quoted, detail=printable, count=len(peers))
            )
        elif self._sentences == MAX_SENTENCES:
            self._marks.append(new_mark(tick, "said-no-more", count=MAX_SENTENCES))
        self._sentences += 1
