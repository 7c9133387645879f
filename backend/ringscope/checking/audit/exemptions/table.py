"""The table of exemptions: situations in which the peers are not blamed for a violation.

`exemptions_of` names the exemptions that apply to each kind of peer.
"""

from collections.abc import Callable, Collection
from functools import lru_cache, partial
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.audit.exemptions import holders, key_risks
from ringscope.checking.audit.exemptions.course import CourseLimits
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.silences import Silences
from ringscope.checking.audit.violation import Violation
from ringscope.checking.history.incidents import Incident
from ringscope.checking.properties import PROPERTIES
from ringscope.checking.properties.obstacles import Obstacle
from ringscope.checking.properties.property import LivenessProperty
from ringscope.checking.properties.store import describe_quorum_gap
from ringscope.events import MembersRemoved
from ringscope.simulation.faults.fault import SpeedFault
from ringscope.simulation.faults.peers import Churn, Skew
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.rules import WITNESSES

#: Properties that the store guarantees for its operations.
STORE_PROPERTIES = ("consistency", "durability")
#: Properties that recover in time after the faults are over.
RECOVERING_PROPERTIES = tuple(
    prop.name for prop in PROPERTIES if issubclass(prop, LivenessProperty)
)
#: The name of the exemption for lost state. It must stay, because it appears in `Coverage.excuses`.
LOST_STATE = "lost-newest"
#: Only the result of a run has this exemption. The search lists such runs as beyond the assignment.
RACE = "racing-clients"

#: Returns the tick since which an exemption has applied to a violation, or None if it does not.
type Since = Callable[[Evidence, Violation], int | None]


class Exemption(NamedTuple):
    """An exemption: a situation in which the peers are not blamed for violating `properties`.

    Attributes:
        reason: A clause that describes the situation in the summary of a search.
        sentence: A template for the text in a finding, with the fields `{key}` and `{since}`.
        since: Returns the tick since which the exemption applies to a violation, or None.
        is_of_key: Whether it covers only the key of the violation, so other keys are still checked.
    """

    name: str
    properties: Collection[str]
    reason: str
    sentence: str
    since: Since
    is_of_key: bool = False


# --- keys -----------------------------------------------------------------------------------------


def _risk(kind: type[key_risks.KeyRisk], run: Evidence, broken: Violation) -> int | None:
    first, last = run.critical_ticks(broken)
    return run.show(kind(run.scenario, broken.key), last).since_for(first)


def _lost_state(run: Evidence, broken: Violation) -> int | None:
    since = run.excess_loss
    return since if since is not None and since <= run.critical_ticks(broken)[1] else None


def _second_quorum(run: Evidence, broken: Violation) -> int | None:
    return _risk(key_risks.SecondQuorum, run, broken) if run.scenario.rules > WITNESSES else None


def _quorum_gap(run: Evidence, broken: Violation) -> int | None:
    return (
        _risk(key_risks.QuorumsMissed, run, broken) if describe_quorum_gap(run.scenario) else None
    )


# --- member lists ---------------------------------------------------------------------------------


def _obstacle_of(incident: Incident, run: Evidence) -> Obstacle | None:
    """Return the record of how `incident` blocked or delayed messages, or None if it did not."""
    return next(
        (obstacle for obstacle in run.disturbances.obstacles if obstacle.incident is incident), None
    )


def _list_peers_concerned(run: Evidence, broken: Violation) -> set[int]:
    """Return the peers that `broken` is about. The set is empty if it may be about any peer."""
    if broken.key is not None:
        held = run.show(key_risks.GivenUp(run.scenario, broken.key)).copies.held
        return {*held, *run.group.replicas(broken.key)}
    if broken.kind == "different-lists":
        return set()  # The cause is a third peer that the verdict does not name.
    return set(broken.peers)


def _hinders(incident: Incident, run: Evidence, broken: Violation) -> bool:
    """Return whether the fault of `incident` may affect the peers or the key of `broken`."""
    fault = incident.fault
    if isinstance(fault, Churn | Skew):
        return True
    obstacle = _obstacle_of(incident, run)
    if obstacle is None:
        return False
    subjects = _list_peers_concerned(run, broken)
    if not subjects:
        return True
    if isinstance(fault, SpeedFault):
        # If a peer has not joined, the slow or paused peer may be the introducer.
        return fault.peer in subjects or broken.kind == "outsider"
    others = run.group.presence.up
    return any(obstacle.is_between(peer, other) for peer in subjects for other in others)


def _active_fault(run: Evidence, broken: Violation) -> int | None:
    active = run.disturbances.faults_in_force(run.scenario.ticks, run.scenario.ticks)
    return next((incident.began for incident in active if _hinders(incident, run, broken)), None)


def _no_member(run: Evidence, broken: Violation) -> int | None:
    if broken.kind == "no-group" and run.scenario.code is None:
        return None  # Two running peers must find each other. A user's code is not to blame for it.
    is_gone = run.group.is_gone and run.scenario.membership != "NODE"
    return run.group.presence.changed if is_gone else None


_silences = lru_cache(maxsize=1)(Silences)  # Cached, because a run may have thousands of removals.


def _removal(
    reason: Callable[[Silences, int, int, int], int | None], run: Evidence, broken: Violation
) -> int | None:
    observer, member = broken.peers
    return reason(_silences(run), observer, member, broken.tick)


# --- the course's assignment ----------------------------------------------------------------------


def _limits(run: Evidence, broken: Violation) -> CourseLimits:
    """Return what happened in `run` that a course solution need not handle, such as missed writes.

    If `broken` is about operations that did not succeed ("progress"), later ticks are ignored.
    Other violations are about the final member lists and copies, so the whole run counts.
    """
    until = broken.tick if broken.property == "progress" else None
    return run.show(CourseLimits(run.scenario), until)


def _left_or_returned(run: Evidence, broken: Violation) -> int | None:
    if broken.property == "progress":
        return _risk(key_risks.Turnover, run, broken)
    turnover = run.show(key_risks.Turnover(run.scenario, broken.key))
    if broken.property == "replicas":
        return turnover.since
    # Member lists must handle a peer that leaves or returns, unless it was removed while running.
    peers = _limits(run, broken).taken_for_dead
    if broken.kind in ("unlisted", "still-listed"):
        peers &= set(broken.peers)
    return min((tick for peer, tick in turnover.moved.items() if peer in peers), default=None)


def _removed_for_good(run: Evidence, broken: Violation) -> int | None:
    removed = _limits(run, broken).removed
    if broken.kind not in ("unlisted", "still-listed"):
        return min(removed.values(), default=None)
    named = set(broken.peers)
    return min((tick for pair, tick in removed.items() if named & set(pair)), default=None)


def _replicas_disagree(run: Evidence, broken: Violation) -> int | None:
    limits = _limits(run, broken)
    ticks = limits.missed_write(broken.key), limits.disturbed_operation(broken.transaction)
    return min((tick for tick in ticks if tick is not None), default=None)


EXEMPTIONS = {exemption.name: exemption for exemption in (
    Exemption(
        "split", STORE_PROPERTIES, "live peers had removed each other",
        "Live peers had removed each other since tick {since}.",
        partial(_risk, key_risks.Split), is_of_key=True,
    ),
    Exemption(
        "lost-replicas", STORE_PROPERTIES, "all replicas that had the key had crashed",
        "All replicas that had {key} had crashed by tick {since}.",
        partial(_risk, key_risks.GivenUp), is_of_key=True,
    ),
    Exemption(
        "second-quorum", STORE_PROPERTIES,
        "a surviving peer was cut off from the key's other peers, and used a new peer instead",
        "From tick {since} on, a surviving peer was cut off from the peers that held {key}. It "
        "continued to work with a new peer instead.",
        _second_quorum, is_of_key=True,
    ),
    Exemption(
        "all-leaving", STORE_PROPERTIES, "the last members had left",
        "At tick {since}, the leaving peers did not know any member that stayed in the group.",
        partial(_risk, key_risks.Deserted), is_of_key=True,
    ),
    Exemption(
        "quorum-gap", ["consistency"], "the quorums did not overlap and had seen different copies",
        "The quorums do not overlap, and the replicas of {key} could differ from tick {since} on.",
        _quorum_gap, is_of_key=True,
    ),
    Exemption(
        LOST_STATE, STORE_PROPERTIES, "too many peers had lost their state",
        "By tick {since}, too many peers had lost their state. The node does not have to "
        "tolerate so many losses.",
        _lost_state, is_of_key=True,
    ),
    Exemption(
        "lost-holders", ["consistency"], "all peers that had the key had crashed",
        "All peers that had {key} had crashed by tick {since}.",
        partial(_risk, key_risks.LastHolderCrashed), is_of_key=True,
    ),
    Exemption(
        "active-fault", RECOVERING_PROPERTIES, "a fault interfered until the end of the run",
        "A fault interfered from tick {since} until the end of the run.",
        _active_fault, is_of_key=True,
    ),
    Exemption(
        "no-member", RECOVERING_PROPERTIES, "no member was left",
        "The group had no members left, and some peers never came back.",
        _no_member,
    ),
    Exemption(
        "silence", ["accuracy"], "a fault had kept a live peer's messages from reaching others",
        "No peer can distinguish a silent peer from a crashed peer.",
        partial(_removal, Silences.by_fault),
    ),
    Exemption(
        "not-promised", ["accuracy"], "heartbeats may have been late because of randomness",
        "From tick {since} on, heartbeats may have been late because of randomness.",
        partial(_removal, Silences.by_chance),
    ),
    Exemption(
        "missed-write", ["replicas"], "a replica may have missed a write",
        "The assignment does not require you to repair a write that a replica has missed.",
        lambda run, broken: _limits(run, broken).missed_write(broken.key), is_of_key=True,
    ),
    Exemption(
        RACE, [*STORE_PROPERTIES, "replicas", "progress"],
        "a write ran at the same time as another operation on its key",
        "The assignment does not require you to order operations that run at the same time.",
        holders.find_race, is_of_key=True,
    ),
    Exemption(
        "replicas-disagree", ["progress"], "the replicas of an operation may have disagreed",
        "The assignment lets an operation fail if its replicas disagree.",
        _replicas_disagree,
    ),
    Exemption(
        "removed-for-good", [*RECOVERING_PROPERTIES, "progress"],
        "a fault had made peers remove a live peer",
        "The assignment does not require you to add a live peer again after it was removed.",
        _removed_for_good,
    ),
    Exemption(
        "left-or-returned", [*RECOVERING_PROPERTIES, "progress"],
        "a peer had left, come back or been added",
        "The assignment does not require you to handle a peer that leaves, comes back or is added.",
        _left_or_returned, is_of_key=True,
    ),
)}  # fmt: skip

#: The verdict on a single run has narrower forms of four exemptions, under the same names. They
#: apply only if the faults have hit the harmed key, and have left no time for its repair.
HOLDERS_OF_KEY = "lost-holders of key"
STATE_OF_KEY = "lost-newest of key"
WRITE_OF_KEY = "missed-write of key"
SPLIT_OF_KEY = "split of key"
_ALL_EXEMPTIONS = EXEMPTIONS | {
    SPLIT_OF_KEY: EXEMPTIONS["split"]._replace(since=holders.find_split),
    WRITE_OF_KEY: EXEMPTIONS["missed-write"]._replace(
        properties=STORE_PROPERTIES, since=holders.find_missed_write
    ),
    HOLDERS_OF_KEY: EXEMPTIONS["lost-holders"]._replace(
        properties=STORE_PROPERTIES, since=holders.find_loss_of_holders
    ),
    STATE_OF_KEY: EXEMPTIONS[LOST_STATE]._replace(since=holders.find_loss_of_state),
}

STORE_EXEMPTIONS = (
    "active-fault", "no-member", "silence", "not-promised", "split", "lost-replicas",
    "second-quorum", "all-leaving", "quorum-gap",
)  # fmt: skip
#: Without versions, the newest copy is usually overwritten by an older one, not lost in a crash.
CPP_EXEMPTIONS = (
    "missed-write", "removed-for-good", "replicas-disagree", "left-or-returned", "active-fault",
    "no-member", "silence", "not-promised", "lost-holders",
)  # fmt: skip
#: `no-member` and `not-promised` concern only the member lists that Ringscope keeps for a node.
_PYTHON_EXEMPTIONS = ("no-member", "silence", "not-promised", LOST_STATE)


def exemptions_of(scenario: Scenario) -> tuple[str, ...]:
    """Return the names of the exemptions for the peers of `scenario`, in the order to try them."""
    capabilities = scenario.capabilities
    if capabilities.kind == "store":
        return STORE_EXEMPTIONS
    if capabilities.kind == "C++":
        return CPP_EXEMPTIONS
    # Under older rules, the properties expect correct member lists even across a cut, so a fault
    # that is still active needs an exemption.
    is_strict = capabilities.recovery.is_strict
    return _PYTHON_EXEMPTIONS if is_strict else ("active-fault", *_PYTHON_EXEMPTIONS)


def with_exemption(broken: Violation, run: Evidence, names: Collection[str]) -> Violation:
    """Return the violation `broken`, with a reason attached if the peers are not to blame for it.

    `names` are the keys of `EXEMPTIONS` to try, in order. If none applies, `broken` is unchanged.
    """
    if broken.kind == "wrong-answer" and broken.transaction in run.invented_reads:
        return broken
    for exemption in (_ALL_EXEMPTIONS[name] for name in names):
        if broken.property not in exemption.properties:
            continue
        since = exemption.since(run, broken)
        if since is not None:
            key = f"key {broken.key}" if broken.key else "the data"
            sentence = exemption.sentence.format(key=key, since=since)
            return replace(broken, excuse=sentence, excuse_name=exemption.name)
    return broken


def non_exempt_removals(
    event: MembersRemoved, run: Evidence, names: Collection[str]
) -> MembersRemoved:
    """Return a copy of `event` with only those removals of members that are not exempt.

    `names` are the names of the exemptions to apply.
    """
    exemptions = [
        _ALL_EXEMPTIONS[name] for name in names if "accuracy" in _ALL_EXEMPTIONS[name].properties
    ]
    observers = []
    members = []
    for observer, member in zip(event.observers, event.members, strict=True):
        removal = Violation("accuracy", event.tick, "", peers=(int(observer), int(member)))
        if all(exemption.since(run, removal) is None for exemption in exemptions):
            observers.append(int(observer))
            members.append(int(member))
    return MembersRemoved(event.tick, observers, members)


#: The exemption for a run that violates the node's assumptions. It is not in `EXEMPTIONS`, because
#: the properties apply it themselves by giving no verdict.
OUTSIDE = "outside"
#: Maps the name of each exemption to its clause in the summary of a search.
REASONS = {name: exemption.reason for name, exemption in EXEMPTIONS.items()}
REASONS[OUTSIDE] = "the lines written in the scenario broke the node's assumptions"
