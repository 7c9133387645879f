"""Export a run as a log with vector clocks for ShiViz (https://bestchai.bitbucket.io/shiviz).

Each line has the form `host clock event`: the peer, its vector clock as JSON, and a description.
The file begins with the regular expression that parses these lines. An empty line follows, because
the file has only one execution.

A peer increments its own clock entry for each of its lines. Line A happened before line B if no
entry of A's clock is greater than in B's. Within a tick, a peer first receives, then changes its
state, and then sends.
"""

from collections import defaultdict
from collections.abc import Iterator

from ringscope.analysis.exports.traces import ExportTooLargeError, peer_facts
from ringscope.checking.history.message_tracker import EventPosition, MessageTracker, TracedMessage
from ringscope.emulnet.effect import CUT, LOST
from ringscope.simulation.rerun import ComputedTick, Rerun

#: The regular expression in the first line.
EXPRESSION = r"(?<host>\S+) (?<clock>\{[^}]*\}) (?<event>.*)"
#: The maximum number of peers. Each line has a clock with all peers, so more would be unreadable.
MAX_PEERS = 100

type VectorClock = dict[int, int]


def shiviz_log(rerun: Rerun, span: range) -> Iterator[bytes]:
    """Yield the ShiViz log of the ticks in `span`, in chunks.

    Raises `ExportTooLargeError` if the scenario has more than `MAX_PEERS` peers.
    """
    peers = rerun.scenario.peers
    if peers > MAX_PEERS:
        raise ExportTooLargeError(
            f"a log for ShiViz can have at most {MAX_PEERS} peers, but this run has {peers} peers"
        )
    yield f"{EXPRESSION}\n\n".encode()
    clocks = VectorClocks()
    for tick in rerun.ticks(span.stop, traced=span):
        if tick.number in span:
            yield "".join(clocks.lines(tick)).encode()


class VectorClocks:
    """Maintains the vector clock of each peer, and the clocks carried by messages in flight."""

    def __init__(self) -> None:
        self._messages = MessageTracker()
        self._clocks: dict[int, VectorClock] = defaultdict(dict)
        self._carried: dict[EventPosition, VectorClock] = {}

    def lines(self, tick: ComputedTick) -> Iterator[str]:
        """Advance the clocks through `tick`, and yield a ShiViz log line for each event in it."""
        sent, received, undelivered = self._messages.on_tick(tick)
        for message in received:
            if message.tick < tick.number:
                yield self._receive(tick.number, message)
        for event in tick.events:
            for peer, text in peer_facts(event):
                yield self._line(peer, tick.number, text)
        for message in sent:
            if not message.is_copy:
                yield self._send(message)
        for message in sent:
            if message.is_copy:
                original = (message.layer, message.tick, message.original)
                self._carried[message.position] = self._carried[original]
        # Some messages of a student's C++ arrive in the tick in which they are sent.
        for message in received:
            if message.tick == tick.number:
                yield self._receive(tick.number, message)
        for message in (*sent, *undelivered):
            if message.position not in self._messages.in_flight:
                self._carried.pop(message.position, None)

    def _receive(self, tick: int, message: TracedMessage) -> str:
        clock = self._clocks[message.target]
        for peer, lines in self._carried.pop(message.position).items():
            if lines > clock.get(peer, 0):
                clock[peer] = lines
        text = f"receives {message.kind} {message.id} from peer {message.source}"
        return self._line(message.target, tick, text)

    def _send(self, message: TracedMessage) -> str:
        outcome = {LOST: ", which is lost", CUT: ", which is cut off"}.get(message.fate, "")
        text = f"sends {message.kind} {message.id} to peer {message.target}{outcome}"
        line = self._line(message.source, message.tick, text)
        self._carried[message.position] = dict(self._clocks[message.source])
        return line

    def _line(self, peer: int, tick: int, text: str) -> str:
        clock = self._clocks[peer]
        clock[peer] = clock.get(peer, 0) + 1
        entries = ", ".join([f'"peer{other}": {clock[other]}' for other in sorted(clock)])
        text = " ".join(text.split())
        return f"peer{peer} {{{entries}}} tick {tick}: {text}\n"
