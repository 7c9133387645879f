"""What the peers of a run offer, and the words for them: one file for each kind of peer.

Cluster, properties, explanations and failure search read this declaration instead of asking what
the peers run.  It follows from the scenario alone, so it is known before a run begins.
"""

from functools import lru_cache
from typing import TYPE_CHECKING

from ringscope.scenario.capabilities.cpp import cpp_capabilities
from ringscope.scenario.capabilities.declaration import Capabilities, PeerKind, PeerWords
from ringscope.scenario.capabilities.program import program_capabilities
from ringscope.scenario.capabilities.python import features_under, python_capabilities
from ringscope.scenario.capabilities.store import STORE_CAPABILITIES
from ringscope.scenario.rules import NEWEST_RULES

if TYPE_CHECKING:
    from ringscope.nodes.loading.code import NodeCode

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
    """Return what a user's code offers under this setting of `MEMBERSHIP`."""
    return _BY_LANGUAGE[code.language](code, membership, rules)


#: Its name in release 0.9.
habits_under = features_under
