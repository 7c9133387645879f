"""The variables of one C++ peer, as the dashboard shows them on the peer's card."""

from collections.abc import Mapping, Sequence

import msgspec

#: The maximum number of rows to show of a member list or a hash table.
MAX_ROWS = 200


class ListEntry(msgspec.Struct, frozen=True):
    """An entry of a C++ peer's `memberList`. A field that the student has removed is -1."""

    id: int
    heartbeat: int
    timestamp: int


class PeerVariables(msgspec.Struct, frozen=True):
    """The `inGroup`, `heartbeat` and `memberList` of a C++ peer's `Member`, and its `hashTable`.

    `members` and `table` have at most 200 entries. `member_count` and `key_count` are the totals.
    """

    in_group: bool
    heartbeat: int
    members: Sequence[ListEntry]
    member_count: int
    table: Sequence[tuple[str, str]]
    key_count: int

    @classmethod
    def of(cls, numbers: Sequence[int], table: Mapping[str, str]) -> "PeerVariables":
        """Create an instance from the `numbers` that the C++ process reports, and the hash `table`.

        `numbers` has `inGroup`, `heartbeat`, and then the id, heartbeat and timestamp of each
        member.
        """
        starts = range(2, len(numbers), 3)
        members = [ListEntry(*numbers[at : at + 3]) for at in starts[:MAX_ROWS]]
        rows = sorted(table.items())[:MAX_ROWS]
        return cls(bool(numbers[0]), numbers[1], members, len(starts), rows, len(table))
