"""The editions of the course's grading scripts, and how they differ."""

from collections.abc import Mapping
from typing import Literal, NamedTuple

EditionName = Literal["2023", "2015", "2015-accuracy", "2014", "2014-first"]
NEWEST_EDITION: EditionName = "2023"
#: The default for logs, which do not show how their program ended.
EDITION_OF_LOGS: EditionName = "2015"


class Edition(NamedTuple):
    """The rules in which the scripts differ; all but the first are those of MP1.

    punishes_crash: in MP2, a run that crashes or leaves no log has no points.
    failure: the words by which the line of a failed peer is found.
    drop_points: for joins and for completeness under message loss.
    drop_accuracy: accuracy is checked under message loss, too.
    is_capped: when half of the peers fail, the script stops counting failed ones.
    sorts: equal lines count once wherever they are, and not only one after the other.
    needs_own_join: each peer must log its own join.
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
