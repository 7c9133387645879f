"""The editions of the course's grading scripts, and how they differ."""

from collections.abc import Mapping
from typing import Literal, NamedTuple

EditionName = Literal["2023", "2015", "2015-accuracy", "2014", "2014-first"]
NEWEST_EDITION: EditionName = "2023"
#: The default edition for grading log files, because a log does not show whether its program
#: crashed.
EDITION_OF_LOGS: EditionName = "2015"


class Edition(NamedTuple):
    """The rules that differ between editions of the course's grading scripts.

    Only `punishes_crash` is about the store assignment (MP2). The rest are about membership (MP1).

    Attributes:
        punishes_crash: Whether a run that crashes or leaves no log gets no points.
        failure: The text that identifies the log line of a failed peer.
        drop_points: The points for each of the join and completeness checks in the message-loss
            test.
        drop_accuracy: Whether the message-loss test also checks that no live peer is removed.
        is_capped: Whether the script limits how many failed peers it counts when half of them fail.
        sorts: Whether all equal lines count once (`sort -u`), or only adjacent ones (`uniq`).
        needs_own_join: Whether each peer must log its own join.
    """

    punishes_crash: bool = False
    failure: str = "Node failed at time"
    drop_points: int = 15
    drop_accuracy: bool = False
    is_capped: bool = True
    sorts: bool = True
    needs_own_join: bool = False


_IN_C = Edition(failure="failed", drop_points=10, is_capped=False)
EDITIONS: Mapping[EditionName, Edition] = {
    "2023": Edition(punishes_crash=True),
    "2015": Edition(),
    "2015-accuracy": Edition(drop_accuracy=True),
    "2014": _IN_C,
    "2014-first": _IN_C._replace(drop_accuracy=True, sorts=False, needs_own_join=True),
}
