"""Choose the version of a node that belongs to a rules number.

A run's id and its behaviour depend on the node's code. So `NODE: cassandra` with `RULES: 10` has to
mean the example that was released with these rules, even if the example was edited later.
"""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.peers.python.loading.code import EARLIER_CLASS_REFERENCES, NodeCode
from ringscope.peers.python.loading.files import is_example

#: The earlier versions of each example, oldest first, as (rules, digest). The rules are those of
#: the last release that had this version. The file is `testcases/nodes/legacy/NAME@DIGEST.py`.
EARLIER_EXAMPLES = {
    "cassandra": [(10, "b3a702ce4e5d")],
    "chord": [(10, "2fee366fdd40")],
    "counter": [(7, "1189b09cc965"), (10, "330599759be4")],
    "gossip": [(7, "3b5bf2762f88"), (9, "2e06d1b960da"), (10, "44313308d313")],
    "paxos": [(10, "61cee18101b3")],
    "raft": [(7, "97b464ce2191")],
    "store": [(7, "52e5d11648d7")],
    "swim": [(7, "bfcdc6a2b703"), (10, "d4ca0301845e")],
    "two-phase-commit": [(7, "3e42a182178a")],
}
#: The last rules under which the digest of a class lacks the assumption `reliable`.
_BEFORE_RELIABLE = 10


class NodeVersions(NamedTuple):
    """The versions of an example, or the digests that releases have given to a user's class.

    Attributes:
        earlier: Pairs of (last rules, reference), oldest first.
        current: Today's reference.
    """

    earlier: Sequence[tuple[int, str]]
    current: str

    def since(self, rules: int) -> list[str]:
        """Return the reference that was released with `rules`, followed by all later ones."""
        return [*(reference for last, reference in self.earlier if last >= rules), self.current]


def find_versions(code: NodeCode) -> NodeVersions | None:
    """Return the versions of `code`, or None if it has no earlier version or is itself one."""
    if reference := EARLIER_CLASS_REFERENCES.get(code.reference):
        return NodeVersions([(_BEFORE_RELIABLE, reference)], code.reference)
    if code.name not in EARLIER_EXAMPLES or not is_example(code):
        return None
    earlier = [(last, f"{code.name}@{digest}") for last, digest in EARLIER_EXAMPLES[code.name]]
    return NodeVersions(earlier, code.reference)
