"""Deliver an old message again, just when its receiver might mistake it for a new one.

A duplicate with a delay chosen in advance rarely hits that moment. So we record messages, and
choose the moment during the run. Afterwards we add a fault to the scenario that duplicates the
message with exactly that delay. This gives the same run, because a message in flight has no effect.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from functools import lru_cache

from ringscope.actions.param_types import LinkSet
from ringscope.analysis.search.parts import Triggers
from ringscope.analysis.search.values import Dice
from ringscope.analysis.search.watch import Watch
from ringscope.emulnet.small_net import Held, SmallNet
from ringscope.peers.python.values import NodeMessage, short_text
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.messages import DuplicateMessage

#: The limit on replays in one schedule. Each adds a line that shrinking has to test.
_MAX_REPLAYS = 150


class Replays:
    """Records delivered messages, and delivers some of them a second time on request.

    Each kind of message takes part with a chance of `share` percent, or twice that if it is rare.
    Nothing happens unless the run uses the search's fast network, and the peers are designed for
    duplicates with any delay.
    """

    def __init__(
        self, cluster: Cluster, watch: Watch, dice: Dice, triggers: Triggers, share: int
    ) -> None:
        self._cluster = cluster
        self._watch = watch
        self._dice = dice
        self._kinds = _draw_kinds(dice, triggers, share)
        assumed = cluster.scenario.assumptions
        network = cluster.network
        allows_replays = assumed.duplication and assumed.reordering and assumed.delay is None
        is_active = self._kinds and allows_replays
        self._network = network if is_active and isinstance(network, SmallNet) else None
        self._first = cluster.tick
        #: The old messages by receiver, then by (sender, kind). Consecutive repeats are left out.
        self._old: dict[int, dict[tuple[int, str], list[Held]]] = defaultdict(dict)
        # Each replayed message, with the ticks between the original and the duplicate.
        self._done: list[tuple[Held, int]] = []

    def observe(self) -> None:
        """Record the newly arrived messages of the chosen kinds, so `send_to` can repeat them."""
        if not self._network:
            return
        for held in self._network.take_arrived():
            _, _, sent, _, (source, target, message) = held
            if message.kind in self._kinds and source != target and sent >= self._first:
                old = self._old[target].setdefault((source, message.kind), [])
                if not old or _is_newer_and_different(held, old[-1]):
                    old.append(held)

    def send_to(self, peers: Collection[int]) -> None:
        """Deliver recorded messages to `peers` again in the next tick, one per sender and kind."""
        dice = self._dice
        network = self._network
        if network is None or not peers:
            return
        for peer in sorted(set(peers)):
            if len(self._done) >= _MAX_REPLAYS:
                return
            for old in self._old[peer].values():
                newest = dice.choose((1, 3, 100))
                held = dice.choose(old[-newest:])
                if after := network.repeat(held, self._cluster.tick):
                    self._done.append((held, after))

    def faults(self) -> Iterator[DuplicateMessage]:
        """Yield a fault for each message that was delivered again, to reproduce the run later."""
        for (_, _, sent, index, (source, target, message)), after in self._done:
            earlier = self._watch.traffic[sent - self._first][:index]
            earlier_count = sum(
                envelope[:2] == (source, target) and envelope[2].kind == message.kind
                for envelope in earlier
            )
            link = LinkSet((source,), (target,))
            yield DuplicateMessage(sent, message.kind, (after, after), earlier_count + 1, link)


def _draw_kinds(dice: Dice, triggers: Triggers, share: int) -> set[str]:
    """Choose the kinds of messages to replay. Nothing is drawn if `share` is 0."""
    if not share:
        return set()
    chances = {kind: 2 * share if kind in triggers.rare else share for kind in triggers.kinds}
    return {kind for kind, chance in chances.items() if dice.chance(chance)}


def _is_newer_and_different(held: Held, last: Held) -> bool:
    _, _, sent, index, (_, _, message) = held
    _, _, last_sent, last_index, (_, _, last_message) = last
    if (sent, index) <= (last_sent, last_index) or message.body == last_message.body:
        return False
    # Equal sets may be serialised differently depending on the process, so compare the fields too.
    return _summary(message) != _summary(last_message)


@lru_cache(maxsize=256)  # A message is often sent to all peers, and compared with the next one.
def _summary(message: NodeMessage) -> str:
    return short_text(message.fields())
