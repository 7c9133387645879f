"""Run the membership protocols of rules 11 and earlier, to replay old runs."""

from collections.abc import Callable, Mapping
from functools import lru_cache

from ringscope.emulnet.codes import Codes
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.old_rules.membership11 import SEEKS_NEVER, SEEKS_ONCE, get_old_turn, seek_group
from ringscope.simulation.member_lists import MemberLists, run_ticks
from ringscope.support.kernel import kernel_with


@lru_cache(maxsize=64)
def get_old_loop(name: str) -> Callable[..., tuple[int, Codes, Codes]]:
    """Return `run_ticks` with the old turn and search of the membership protocol `name`."""
    return kernel_with(run_ticks, turn=get_old_turn(PROTOCOLS[name]), seek_group=seek_group)


class MemberLists11(MemberLists):
    """The member lists under rules 7 to 11, where only a late peer searches for the group."""

    def _get_loop(self) -> Callable[..., tuple[int, Codes, Codes]]:
        return get_old_loop(self._protocol)

    def _choose_search(self, peer: int, *, is_late: bool) -> int:
        return SEEKS_ONCE if is_late else SEEKS_NEVER


class MemberLists6(MemberLists11):
    """The member lists under rules 6, where a late peer starts like one of the first peers."""

    are_saved = False


#: The class of the member lists for each old rules number.
OLD_LISTS: Mapping[int, type[MemberLists]] = {
    6: MemberLists6,
    **dict.fromkeys(range(7, 12), MemberLists11),
}
