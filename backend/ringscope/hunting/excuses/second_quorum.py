"""The risk that a last survivor goes on with a newcomer, while other peers run out of its reach.

Say peers 2 and 3 crash, and restart behind a cut.  Peer 1 has rightly removed them, so this is no
`Split`.  If it then admits peer 4, it serves without them, and they may serve without it.
"""

from ringscope.events import AnyEvent, OperationEnded
from ringscope.hunting.excuses.key_risks import KeyRisk
from ringscope.scenario import Scenario


class SecondQuorum(KeyRisk):
    """Only newcomers or empty disks give a peer a quorum, and a fault hides a holder of the key.

    A peer that has answered a client about the key counts as a holder.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._quorum = min(scenario.read_quorum, scenario.write_quorum)
        self._answerers: set[int] = set()

    def observe(self, event: AnyEvent) -> None:
        """See `KeyRisk.observe`."""
        if isinstance(event, OperationEnded) and event.outcome in ("success", "failure"):
            self._answerers.add(event.coordinator)

    def has_cause(self) -> bool:
        """See `KeyRisk.has_cause`."""
        group, running = self.group, self.group.presence.running
        holders = running & {*self.copies.held, *self._answerers}
        return any(
            group.are_parted(peer, holder) and self._needs_strangers(peer, holder)
            for peer in running
            for holder in holders - group.listed_by(peer) - {peer}
        )

    def _needs_strangers(self, peer: int, holder: int) -> bool:
        """Return whether `peer` has a quorum only with peers that came after `holder` restarted."""
        group, lives = self.group, self.group.presence.lives
        side = {peer} | (group.listed_by(peer) & group.presence.running)
        strangers = {
            one
            for one in side
            if (lives[one].origin == "new" or lives[one].has_lost_disk)
            and lives[one].started >= lives[holder].started
        }
        return peer not in strangers and len(side - strangers) < self._quorum <= len(side)
