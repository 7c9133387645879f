"""Derive the `Capabilities` of a user's code by inspecting that code.

Those of a C++ solution and of a socket program begin as those of a Python node (`offered`), and are
then adapted.
"""

from collections.abc import Collection, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, cast

from ringscope.peers.python.constants import NodeConstants
from ringscope.simulation.scenario.capabilities import Capabilities, PeerWords, accept_any_words
from ringscope.simulation.scenario.rules import (
    CHOICES,
    FAITHFUL_SYSTEM,
    FIXED_RING,
    NEWEST_RULES,
    NODE_SETTINGS,
    SEPARATE_PEERS,
    STRICT_RECOVERY,
)
from ringscope.simulation.scenario.settings import is_free_name

if TYPE_CHECKING:
    from ringscope.peers.cpp.code import CppCode
    from ringscope.peers.programs.code import ProgramCode
    from ringscope.peers.python.inspection.feature_use import FeatureUse
    from ringscope.peers.python.loading.code import NodeCode

#: A finding does not record where the code is. The command line prints the full command next to it.
_REPLAY_WITH_CODE = (
    "To see the violation, run this file with --properties, and pass your code with --node."
)
#: The built-in settings that also set a node's constant of the same name. Other names, such as
#: `TICKS` or `KEYS`, rarely mean the same in a class as in a scenario.
_MEMBERSHIP_SETTINGS = ("FANOUT", "T_FAIL", "T_CLEANUP")
_STORE_SETTINGS = ("REPLICAS", "VIRTUAL_NODES", "READ_QUORUM", "WRITE_QUORUM")
#: The course's driver starts the store this many ticks after it has started the last peer.
_STORE_DELAY = 51
_NO_MP1 = (
    "{}/ has MP2Node.cpp, but no MP1Node.cpp. Copy your MP1Node files into that folder, or use a "
    "built-in membership protocol: pass --membership gossip, or add the line MEMBERSHIP: GOSSIP "
    "to the scenario"
)
_MEMBERSHIP_PROPERTIES = ("completeness", "accuracy", "agreement")
_POWER_CUT = (
    "{line} simulates a power cut, so the peer's connections were not closed. Use KILL to end "
    "only the process."
)


@lru_cache(maxsize=32)
def node_capabilities(code: "NodeCode", membership: str, rules: int = NEWEST_RULES) -> Capabilities:
    """Return the capabilities of a user's code, for these values of `MEMBERSHIP` and `RULES`."""
    offered = _python_capabilities(code, membership, rules)
    if code.language == "C++":
        return _adapt_to_cpp(offered, cast("CppCode", code), membership)
    if code.language == "program":
        return _adapt_to_program(offered, cast("ProgramCode", code), rules)
    return offered


def features_under(code: "NodeCode", rules: int) -> "FeatureUse":
    """Return the features (disk, ring, member list, ...) that a node's code uses.

    `rules` is the version of the simulation. Older versions detect features differently, and their
    stored runs must not change.
    """
    features = code.features if rules >= SEPARATE_PEERS else code.assumed_features
    if features.has_fixed_ring and rules < FIXED_RING:
        return features._replace(uses_members=True, has_fixed_ring=False)
    return features


def _python_capabilities(code: "NodeCode", membership: str, rules: int) -> Capabilities:
    """Return the features that the Python node `code` supports.

    `membership` names the membership protocol, and `rules` is the version of the simulator.
    """
    features = features_under(code, rules)
    gossip, messages = code.kinds
    constants = settable_constants(code, membership, rules)
    unread = _unread(code, features, membership)
    properties = _node_properties(code, features)
    may_block = False
    check_choices = accept_any_words
    if workload := code.workload:
        from ringscope.workloads.shipped import WORKLOADS

        may_block = workload.cls not in WORKLOADS.values()
        workload = workload if rules >= CHOICES else workload.without_choices
        check_choices = workload.check_choices
    return Capabilities(
        name=code.name,
        kind="Python",
        words=_words(code),
        operations=code.operations,
        properties=properties,
        invariants=[condition.text for condition in code.invariants],
        has_member_lists=features.keeps_members or membership != "NODE",
        needs_protocol=features.uses_members and not features.keeps_members,
        uses_ring=features.uses_ring,
        has_versions=False,
        has_message_sizes=False,
        interprets_values=True,
        uses_disk=features.uses_disk,
        relies_on_disk=features.uses_disk,
        may_crash=True,
        can_be_copied=False,  # A copied set may iterate in a different order.
        messages=messages,
        eventualities=[condition.text for condition in code.eventualities],
        flawed_conditions=code.flawed_conditions,
        liveness_forms=code.liveness_forms,
        recovery=code.recovery._replace(is_strict=rules >= STRICT_RECOVERY),
        assumptions=code.assumptions,
        workload=workload,
        gossip=gossip,
        positions=code.positions,
        default_settings=_ring_defaults(code, unread),
        needs_fault_free_period=True,
        may_block=may_block,
        waiting=code.waiting,
        reads_clock=_may_read_clock(code),
        shows_variables=True,
        has_steps=True,
        unread={word: clause for word, clause in unread.items() if word not in constants},
        constants=constants,
        check_choices=check_choices,
        listed_properties=() if code.cls.properties is None else properties,
        checks_itself=code._checks_itself,
    )


def settable_constants(code: "NodeCode", membership: str, rules: int) -> NodeConstants:
    """Return the constants of the node's class that a scenario can set.

    If a built-in membership protocol runs, `FANOUT`, `T_FAIL` and `T_CLEANUP` configure that
    protocol and not the node.
    """
    if rules < NODE_SETTINGS:
        return NodeConstants()
    shared = list(_STORE_SETTINGS)
    if membership == "NODE":
        shared += _MEMBERSHIP_SETTINGS
    return code.constants.only(
        lambda constant: (
            is_free_name(constant.name)
            or (constant.name in shared and type(constant.default) in (int, float))
        )
    )


def _ring_defaults(code: "NodeCode", unread: Collection[str]) -> list[tuple[str, int]]:
    """Return 1 as the default for `REPLICAS` and both quorums if the node does not replicate.

    That is assumed if it has its own ring layout and ignores (`unread`) these three settings.
    """
    names = ("REPLICAS", "READ_QUORUM", "WRITE_QUORUM")
    if code.layout and set(names).issubset(unread):
        return [(name, 1) for name in names]
    return []


def _unread(code: "NodeCode", features: "FeatureUse", membership: str) -> dict[str, str]:
    """Map the protocol settings that this node ignores, and perhaps `KEEP`, to a note or "".

    A setting is not ignored if Ringscope uses it on the node's behalf.
    """
    has_protocol = membership != "NODE"
    has_clients = bool(code.operations)
    is_read = {
        "FANOUT": has_protocol,
        "T_FAIL": has_protocol or features.leaves_suspicion,
        "T_CLEANUP": has_protocol,
        "REPLICAS": features.uses_ring,
        "VIRTUAL_NODES": features.uses_ring,
        "READ_QUORUM": False,
        "WRITE_QUORUM": False,
        "OPERATION_TIMEOUT": has_clients,
        "KEYS": "create" in code.operations,
        "KEEP": features.uses_disk,
    }
    deadlines = "this setting only changes the time limits for the properties and for LEAVE"
    clauses = {
        "T_CLEANUP": deadlines if features.keeps_members else "",
        "KEEP": "never uses self.disk",
    }
    if code.layout and not code.layout.has_virtual_nodes:
        is_read["VIRTUAL_NODES"] = False
        clauses["VIRTUAL_NODES"] = "its RingLayout has one position for each peer"
    return {word: clauses.get(word, "") for word in is_read if not is_read[word]}


def _may_read_clock(code: "NodeCode") -> bool:
    """Return whether `code` may read the time.

    Python code may if it contains the name `now`. Other languages are always assumed to.
    """
    from ringscope.peers.python.loading.code import NodeCode
    from ringscope.peers.python.loading.loop_guard import nested_code

    parts = (part for function in code.functions for part in nested_code(function.__code__))
    is_named = any("now" in (*part.co_names, *part.co_consts) for part in parts)
    return is_named or code.language != NodeCode.language


def _words(code: "NodeCode") -> PeerWords:
    from_class = f"To see the violation: rs.run(finding.conf, node={code.name})"
    return PeerWords(
        member_list="list",
        outcomes={
            "failure": "is refused",
            "timeout": "times out: no peer answered",
            "lost": "is lost: the peer that received the request went down",
        },
        no_answer="No peer called reply() or refuse() for it",
        joins="starts",
        leaves="leaves",
        returns_with_disk="starts again, with its disk",
        returns_without_disk="starts again, with an empty disk",
        no_error="No handler has raised an exception.",
        keeps_members="sets self.members",
        replay=from_class if code.source is None else _REPLAY_WITH_CODE,
        source=f"{code.name}.py",
        title=f"node {code.name}.py",
    )


def _node_properties(code: "NodeCode", features: "FeatureUse") -> Sequence[str]:
    """Return the guarantees to check, such as "consistency". Infer them if the node lists none."""
    named = code.cls.properties
    if named is not None:
        return [named] if isinstance(named, str) else named
    properties = []
    can_check_consistency = code.workload or {"create", "read"}.issubset(code.operations)
    if can_check_consistency:
        properties.append("consistency")
    if code.operations:
        properties.append("progress")
        # A consistent store need not converge: its copies may differ forever if its reads allow for
        # that.
        if not can_check_consistency:
            properties.append("convergence")
    if features.keeps_members:
        properties += ["completeness", "accuracy", "agreement"]
    return properties


def _adapt_to_cpp(offered: Capabilities, code: "CppCode", membership: str) -> Capabilities:
    """Return the features that the C++ solution `code` supports."""
    lacks_mp1 = membership == "NODE" and not code.has_mp1
    of_store = ["replicas", "consistency", "progress"] if offered.operations else []
    words = offered.words._replace(
        no_answer="No peer logged a success or a failure for it",
        no_error="The code has not crashed.",
        keeps_members="keeps its member lists",
        replay=_REPLAY_WITH_CODE,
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


def _adapt_to_program(offered: Capabilities, program: "ProgramCode", rules: int) -> Capabilities:
    """Return the features that the user's socket `program` supports."""
    unchecked = ["convergence"]
    if not program.checks_lists:
        unchecked += _MEMBERSHIP_PROPERTIES
    if program.pace.settled is None:
        unchecked.append("progress")
    implied = [name for name in offered.properties or () if name not in unchecked]
    fixes = {"completeness": program.why_lists_unchecked} if program.why_lists_unchecked else {}
    # `KEEP` always has an effect, because it keeps the program's files.
    unread = {word: text for word, text in offered.unread.items() if word != "KEEP"}
    if unread.get("T_CLEANUP"):
        unread["T_CLEANUP"] += (
            "; to set a time limit for detecting crashes, define detects_within in the program's "
            "class"
        )
    words = offered.words._replace(
        no_answer="The method that sends the request has not returned",
        no_error=(
            "The program has not caused a violation with an exception, or with too many messages."
        ),
        returns_with_disk="starts again, with its files",
        returns_without_disk="starts again, without the files that it has written",
        keeps_members="keeps its member list",
        title=f"program {program.name}.py",
        power_cut=_POWER_CUT if program.pace.has_connections else "",
    )
    return offered._replace(
        kind="program",
        words=words,
        properties=[*implied, *fixes] if program.cls.properties is None else offered.properties,
        detects_within=program.detects_within,
        flawed_conditions={**offered.flawed_conditions, **fixes},
        has_message_sizes=rules >= FAITHFUL_SYSTEM,
        messages=None,
        default_settings=program.defaults,
        settle_ticks=program.settle_ticks,
        tick_ms=program.pace.tick_ms,
        has_course_points=False,
        is_remote=True,
        has_steps=False,
        unread=unread,
    )
