"""Follow the start of the built-in store, which answers nobody until it has its founders.

The conditions are those of "Founding" in docs/explanation/protocol.md. They are derived from the
events alone, not from the store's own state.
"""

import numpy as np

from ringscope.history.properties.property import PropertyContext
from ringscope.simulation.hosts.store_host import FOUNDERS


class Founding:
    """The wait for the founders, from the first client operation in tick `since` on.

    Attributes:
        ended: The tick in which the store started, or None while it waits.
        few_founders: All founders if the store gave up waiting for more, and else an empty set.
    """

    def __init__(self, context: PropertyContext, since: int) -> None:
        self.ended: int | None = None
        self.few_founders: set[int] = set()
        self._context = context
        self._deadline = since + context.scenario.t_cleanup
        self._ready: set[int] = set()

    def update(self, now: int) -> None:
        """Look at the member lists in tick `now`. Call this whenever they have changed."""
        if self.ended is not None:
            return
        if now > self._deadline and self._ready:
            self.ended = self._deadline
            self.few_founders = self._ready
            return
        presence = self._context.presence
        self._ready = self._list_ready_peers()
        if len(self._ready) >= min(FOUNDERS, len(presence.roster - presence.crashed)):
            self.ended = now

    def _list_ready_peers(self) -> set[int]:
        """Return the oldest member, and the members that it lists and that list it."""
        membership = self._context.membership
        is_live = membership.live_members()
        for oldest in self._context.presence.up:
            if is_live[oldest - 1]:
                is_mutual = membership.listed[oldest - 1] & membership.listed[:, oldest - 1]
                return {oldest, *(np.flatnonzero(is_mutual & is_live) + 1).tolist()}
        return set()
