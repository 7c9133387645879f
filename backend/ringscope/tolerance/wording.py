"""Put faults, and the evidence that the peers have survived them, into words."""

from collections.abc import Collection, Iterator, Sequence

from ringscope.history.incidents import Incident
from ringscope.history.properties import PropertySummary
from ringscope.phrasing import join_words, name_peers, pluralize
from ringscope.tolerance.record import RunRecord

#: The nouns for lasting faults, by the first word of their line.
_LASTING_FAULTS = {
    "PAUSE": "pause", "SLOW": "slowdown", "SKEW": "clock error", "CHURN": "churn",
    "DROP": "message loss", "CUT": "link cut", "PARTITION": "network split",
    "DELAY": "message delay", "DUPLICATE": "message duplication", "REORDER": "message reordering",
    "CLOG": "clogged link", "FLAP": "flapping", "FAIL": "crash",
}  # fmt: skip
_CHANGES_OF_PEERS = {
    "crashed": "crash", "leaving": "shutdown", "left": "shutdown", "joined": "addition",
    "returned": "restart", "started": "start",
}  # fmt: skip
#: What each property shows if it holds, in the order in which the evidence lists them.
_HOLDING = {
    "durability": "no key lost",
    "replicas": "all copies restored",
    "convergence": "all copies equal",
    "consistency": "no wrong answer",
    "invariant": "invariants hold",
    "eventually": "liveness conditions hold",
    "detection": "crashes detected in time",
}
_MAX_NAMED_FAULTS = 2


def as_clause(text: str) -> str:
    """Return a sentence in the form that follows a colon. A name at its start stays as it is."""
    word = text.partition(" ")[0]
    return text[0].lower() + text[1:] if word.isalpha() and word.istitle() else text


def name_fault(incident: Incident) -> str:
    """Return a noun phrase without an article, such as "pause of peer 3"."""
    return name_faults([incident])


def name_faults(incidents: Sequence[Incident]) -> str:
    """Return a noun phrase for all `incidents`, such as "crash of peers 2 and 3" or "5 faults"."""
    lasting = {incident.action for incident in incidents if incident.fault}
    peers_by_noun: dict[str, set[int]] = {}
    for incident in incidents:
        if fault := incident.fault:
            noun = _LASTING_FAULTS.get(fault.verb().split()[0], f"fault {fault.verb()}")
        elif incident.action in lasting:
            continue  # For example, churn stands for all of its crashes and restarts.
        else:
            noun = _CHANGES_OF_PEERS[incident.kind]
        peers_by_noun.setdefault(noun, set()).update(filter(None, [incident.peer]))
    if len(peers_by_noun) > _MAX_NAMED_FAULTS:
        return pluralize(len({incident.action for incident in incidents}), "fault")
    return join_words(
        f"{noun} of {name_peers(sorted(peers))}" if peers else noun
        for noun, peers in peers_by_noun.items()
    )


def describe_survival(
    record: RunRecord,
    incidents: Sequence[Incident],
    properties: Sequence[PropertySummary],
    exempt: Collection[str],
    tick: int,
) -> Iterator[str]:
    """Yield a clause for each thing that was checked after `incidents`, such as "no key lost"."""
    holding = {summary.name for summary in properties if summary.standing == "holds"}
    if "completeness" in holding:
        ticks = _find_removal_time(record, incidents, tick)
        if ticks is not None:
            yield f"removed by all in {pluralize(ticks, 'tick')}"
        if "accuracy" in exempt:
            yield "unreachable peers were removed and taken back"
        elif ticks is None:
            yield "all member lists correct"
    if "accuracy" in holding and "replicas" not in holding:
        yield "no live peer removed"
    yield from (clause for name, clause in _HOLDING.items() if name in holding)
    if "progress" in holding and "completeness" not in holding:
        yield "clients get answers"


def _find_removal_time(record: RunRecord, incidents: Sequence[Incident], tick: int) -> int | None:
    """Return the longest time from a crash until the last removal of its peer, if it is down."""
    times = (
        removed - incident.began
        for incident in incidents
        if incident.kind == "crashed" and incident.ended is None and incident.peer
        for removed in record.removals_of.get(incident.peer, ())
        if incident.began <= removed < tick
    )
    return max(times, default=None)
