"""Describe which features each kind of peer supports, and how messages to users refer to it.

Start reading with `declaration`, which defines `Capabilities`. The other modules fill it in for one
kind of peer each. The cluster, the properties, the explanations and the failure search mostly read
these fields instead of testing the kind of peer. The fields depend only on the scenario, so they
are known before a run begins. Code that must read the internal state of a peer, such as *Why?*,
uses `Capabilities.kind` to look up an implementation in a table.
"""

from functools import lru_cache
from typing import TYPE_CHECKING

from ringscope.simulation.scenario.capabilities.cpp import cpp_capabilities
from ringscope.simulation.scenario.capabilities.declaration import Capabilities, PeerKind, PeerWords
from ringscope.simulation.scenario.capabilities.program import program_capabilities
from ringscope.simulation.scenario.capabilities.python import features_under, python_capabilities
from ringscope.simulation.scenario.capabilities.store import STORE_CAPABILITIES
from ringscope.simulation.scenario.rules import NEWEST_RULES

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode

__all__ = [
    "STORE_CAPABILITIES", "Capabilities", "PeerKind", "PeerWords", "features_under",
    "node_capabilities",
]  # fmt: skip

_BY_LANGUAGE = {
    "Python": python_capabilities,
    "C++": cpp_capabilities,
    "program": program_capabilities,
}


@lru_cache(maxsize=32)
def node_capabilities(code: "NodeCode", membership: str, rules: int = NEWEST_RULES) -> Capabilities:
    """Return the capabilities of a user's code, for these values of `MEMBERSHIP` and `RULES`."""
    return _BY_LANGUAGE[code.language](code, membership, rules)
