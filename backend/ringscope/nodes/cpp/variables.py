"""The variables of one peer of a solution, as its card shows them."""

from collections.abc import Mapping, Sequence

import msgspec

#: The most rows of a table.
MAX_ROWS = 200


class ListEntry(msgspec.Struct, frozen=True):
    """An entry of `memberList`; a field that the student has taken out is -1."""

    id: int
    heartbeat: int
    timestamp: int


class PeerVariables(msgspec.Struct, frozen=True):
    """The `inGroup`, `heartbeat` and `memberList` of a peer's `Member`, and its `hashTable`.

    `members` and `table` have the first 200 of `member_count` and `key_count` entries.
    """

    in_group: bool
    heartbeat: int
    members: Sequence[ListEntry]
    member_count: int
    table: Sequence[tuple[str, str]]
    key_count: int

    @classmethod
    def of(cls, numbers: Sequence[int], table: Mapping[str, str]) -> "PeerVariables":
        """Return them from the answer to `wire.SHOW_MEMBER`."""
        starts = range(2, len(numbers), 3)
        members = [ListEntry(*numbers[at : at + 3]) for at in starts[:MAX_ROWS]]
        rows = sorted(table.items())[:MAX_ROWS]
        return cls(bool(numbers[0]), numbers[1], members, len(starts), rows, len(table))
