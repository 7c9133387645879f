"""Describe which features a student's C++ solution supports, and what is checked for it."""

from typing import TYPE_CHECKING, cast

from ringscope.simulation.scenario.capabilities.declaration import Capabilities
from ringscope.simulation.scenario.capabilities.python import REPLAY_WITH_CODE, python_capabilities

if TYPE_CHECKING:
    from ringscope.peers.cpp.code import CppCode
    from ringscope.peers.python.loading.code import NodeCode

#: The course's driver starts the store this many ticks after it has started the last peer.
_STORE_DELAY = 51
_NO_MP1 = (
    "{}/ has MP2Node.cpp, but no MP1Node.cpp. Copy your MP1Node files into that folder, or use a "
    "built-in membership protocol: pass --membership gossip, or add the line MEMBERSHIP: GOSSIP "
    "to the scenario"
)


def cpp_capabilities(code: "NodeCode", membership: str, rules: int) -> Capabilities:
    """Return the features that the C++ solution `code` supports.

    `membership` names the membership protocol, and `rules` is the version of the simulator.
    """
    offered = python_capabilities(code, membership, rules)
    lacks_mp1 = membership == "NODE" and not cast("CppCode", code).has_mp1
    of_store = ["replicas", "consistency", "progress"] if offered.operations else []
    words = offered.words._replace(
        no_answer="No peer logged a success or a failure for it",
        no_error="The code has not crashed.",
        keeps_members="keeps its member lists",
        replay=REPLAY_WITH_CODE,
        source=f"{code.name}/",
        title=f"C++ in {code.name}/",
    )
    unread = {**offered.unread, "KEEP": "has no hash table"}
    if offered.operations:
        del unread["KEEP"]
    return offered._replace(
        kind="C++",
        words=words,
        properties=[*of_store, "completeness", "accuracy", "agreement"],
        recovery=code.recovery,  # The assignment asks only for the state at the end of a run.
        interprets_values=False,
        fixed_settings=[("REPLICAS", 3), ("VIRTUAL_NODES", 1)],
        store_delay=_STORE_DELAY,
        shows_variables=False,
        is_graded_as_both=False,
        writes_log=True,
        is_remote=True,
        may_borrow_lists=bool(offered.operations),
        missing_code=_NO_MP1.format(code.name) if lacks_mp1 else "",
        gossip=offered.gossip if membership == "NODE" else (),
        unread=unread,
    )
