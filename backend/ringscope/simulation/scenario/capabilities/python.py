"""The capabilities of a user's Python `Node`, derived from inspecting its code."""

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from ringscope.peers.python.constants import NodeConstants
from ringscope.simulation.scenario.capabilities.declaration import (
    Capabilities,
    PeerWords,
    accept_any_words,
)
from ringscope.simulation.scenario.rules import (
    CHOICES,
    FIXED_RING,
    NODE_SETTINGS,
    SEPARATE_PEERS,
    STRICT_RECOVERY,
)
from ringscope.simulation.scenario.settings import is_free_name

if TYPE_CHECKING:
    from ringscope.peers.python.inspection.feature_use import FeatureUse
    from ringscope.peers.python.loading.code import NodeCode

#: A finding does not record where the code is. The command line prints the full command next to it.
REPLAY_WITH_CODE = (
    "To see the violation, run this file with --properties, and pass your code with --node."
)
#: The built-in settings that also set a node's constant of the same name. Other names, such as
#: `TICKS` or `KEYS`, rarely mean the same in a class as in a scenario.
_MEMBERSHIP_SETTINGS = ("FANOUT", "T_FAIL", "T_CLEANUP")
_STORE_SETTINGS = ("REPLICAS", "VIRTUAL_NODES", "READ_QUORUM", "WRITE_QUORUM")


def features_under(code: "NodeCode", rules: int) -> "FeatureUse":
    """Return the features (disk, ring, member list, ...) that a node's code uses.

    `rules` is the version of the simulation. Older versions detect features differently, and their
    stored runs must not change.
    """
    features = code.features if rules >= SEPARATE_PEERS else code.assumed_features
    if features.has_fixed_ring and rules < FIXED_RING:
        return features._replace(uses_members=True, has_fixed_ring=False)
    return features


def python_capabilities(code: "NodeCode", membership: str, rules: int) -> Capabilities:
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
        invariants=[text for text, _ in code.invariants],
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
        eventualities=[text for text, _ in code.eventualities],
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
        replay=from_class if code.source is None else REPLAY_WITH_CODE,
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
