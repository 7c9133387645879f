"""Grade the membership assignment (MP1) for groups whose log would not fit in memory.

The log lines are counted instead of written, so the checks cannot quote them. The points are the
same as from `official_mp1` with the newest grading script. The exception is a group of exactly ten
peers, for which only `official_mp1` reproduces the script's quirks.
"""

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from ringscope.checking.course.debug_log import address
from ringscope.checking.course.editions import EDITIONS, NEWEST_EDITION
from ringscope.checking.course.official_mp1 import MembershipTest
from ringscope.checking.course.rubric import OfficialResult, official_result
from ringscope.checking.history import Tracker
from ringscope.events import MembersJoined, MembersRemoved, PeerFailed, PeerStarted
from ringscope.support.phrasing import pluralize


class CountedLog(Tracker):
    """An event observer that grades membership (MP1) by counting log lines, not storing them."""

    def __init__(self, peers: int) -> None:
        self._peers = peers
        self._joined = np.zeros((peers + 1, peers + 1), np.bool_)  # [logging peer, member]
        # For each peer, the number of removal lines that name it, as the logger or as the member.
        self._named = np.zeros(peers + 1, np.int64)
        self._removals = 0
        self._failed: list[int] = []
        self.handlers = {
            PeerStarted: self._peer_started,
            PeerFailed: lambda event: self._failed.append(event.peer),
            MembersJoined: self._members_joined,
            MembersRemoved: self._members_removed,
        }

    def _peer_started(self, event: PeerStarted) -> None:
        if (more := event.peer + 1 - len(self._named)) > 0:
            self._joined = np.pad(self._joined, (0, more))
            self._named = np.pad(self._named, (0, more))
        self._joined[event.peer, event.peer] = True

    def _members_joined(self, event: MembersJoined) -> None:
        self._joined[_pairs(event.observers, event.members)] = True

    def _members_removed(self, event: MembersRemoved) -> None:
        observers, members = _pairs(event.observers, event.members)
        self._removals += len(members)
        np.add.at(self._named, observers, 1)
        np.add.at(self._named, members, 1)

    def results(self, test: MembershipTest) -> list[OfficialResult]:
        """Return the results of the checks of `test`, based on the events so far."""
        join = self._join(test)
        if test == "multi":
            return [join, *self._multi_failure_results()]
        completeness, accuracy = self._single_failure_results(test)
        if test == "single":
            return [join, completeness, accuracy]
        points = EDITIONS[NEWEST_EDITION].drop_points
        return [result.worth(points) for result in (join, completeness)]

    def _join(self, test: MembershipTest) -> OfficialResult:
        peers = self._peers
        pairs = int(np.count_nonzero(self._joined))
        others = np.count_nonzero(self._joined, axis=1) - self._joined.diagonal()
        passed = pairs == peers**2 or int(np.count_nonzero(others == peers - 1)) == peers
        reason = f"{peers**2} different (peer, joined member) pairs", str(pairs)
        return official_result(f"{test}.join", passed, reason, decided=None)

    def _single_failure_results(
        self, test: MembershipTest
    ) -> tuple[OfficialResult, OfficialResult]:
        """Return (completeness, accuracy) for a test in which one peer fails."""
        is_one = len(self._failed) == 1
        seen = int(self._named[self._failed[0]]) if is_one else 0
        noticed = f"at least {self._peers - 1} lines that remove the failed peer", str(seen)
        false = (
            "only the failed peer to be removed",
            pluralize(self._removals - seen, "other removal"),
        )
        if not is_one:
            noticed = false = "one failed peer", str(len(self._failed))
        return (
            official_result(f"{test}.completeness", seen >= self._peers - 1, noticed, decided=None),
            official_result("single.accuracy", 0 < seen == self._removals, false, decided=None),
        )

    def _multi_failure_results(self) -> tuple[OfficialResult, OfficialResult]:
        """Return (completeness, accuracy) for the test in which half of the peers fail."""
        expected = self._peers // 2
        survivors = self._peers - self._peers // 2
        named = self._named[sorted(self._failed, key=address)]
        wanted = survivors * (expected - 1)
        noticed = int(np.count_nonzero(named[: expected + 1] >= survivors))
        exact = int(np.count_nonzero(self._removals - named == wanted))

        def result(rule: str, good: int, wants: str) -> OfficialResult:
            reason = (
                f"{wants} for each of {expected} failed peers",
                f"the expected number for {good} of them",
            )
            return official_result(f"multi.{rule}", 10 * good // expected, reason, decided=None)

        return (
            result("completeness", noticed, f"at least {survivors} removal lines"),
            result("accuracy", exact, f"exactly {wanted} removals of other peers"),
        )


def _pairs(
    observers: Sequence[int], members: Sequence[int]
) -> tuple[NDArray[np.int64], NDArray[np.int64]]:
    """Return `observers` and `members` as arrays, without the positions where the two are equal.

    The log has no line for a peer that adds or removes itself.
    """
    first = np.asarray(observers, np.int64)
    second = np.asarray(members, np.int64)
    others = first != second
    return first[others], second[others]
