"""Workloads define the operations that clients send to a user's node, and the right answers.

Begin with `workload`, which has the base class `Workload`, and `shipped`, which has the built-in
workloads. The rest of Ringscope uses a workload through `declared.DeclaredWorkload`. The modules
`linearizable` and `convergent` check answers. They do not look at the peers' code, so the peers may
be written in any language.
"""

from ringscope.workloads.shipped import Broadcast, GCounter, GSet, LinKv, Store, UniqueIds
from ringscope.workloads.workload import Convergent, Operation, Workload

__all__ = [
    "Broadcast", "Convergent", "GCounter", "GSet", "LinKv", "Operation", "Store", "UniqueIds",
    "Workload",
]  # fmt: skip
