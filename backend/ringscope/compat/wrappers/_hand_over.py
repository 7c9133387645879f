"""The released method of `HandOver` that only the stores of rules 8 and earlier call."""

from collections.abc import Iterable

from ringscope.protocol.store.hand_over import HandOver


def inherit_group(self: HandOver, members: Iterable[int]) -> bool:
    """Return True: a peer accepts the copies of a leaving peer, whichever `members` that lists."""
    return True
