"""Checks of the clauses that say which limit the faults of a run have exceeded.

`told["key"]` is the harmed key, and `told["operation"]` the operation without an answer.
"""

from itertools import pairwise

from tests.facts.guarantees import group_is_empty, list_changes
from tests.facts.sentences import PEERS, Patterns, parse_peers

from ringscope import events as e

LIMITS = Patterns("limit")
fact = LIMITS.fact
#: A fault may keep a message for this many ticks after its own end.
_LONGEST_DELAY = 12


def list_faults_during(run, operation):
    first = operation.start.tick - _LONGEST_DELAY
    return [p.fault for p in run.periods if p.began <= operation.end.tick and p.ended >= first]


@fact(
    r"a write ran at the same time as another operation on its key"
    r"(?:, which the assignment does not require you to handle)?"
)
def clients_have_raced(run, told):
    pairs = pairwise(run.histories[told["key"]])
    assert any(
        (first.start.writes or second.start.writes)
        and (first.end is None or first.end.tick >= second.start.tick)
        for first, second in pairs
    )


@fact(r"(?P<limit>.+), which the assignment does not require you to handle")
def outside_the_assignment(run, told, limit):
    # The assignment does require the faults of the course's own tests.
    assert run.clicks
    assert run.scenario.code
    LIMITS.check(limit, run, told)


@fact(r"its coordinator, peer (?P<peer>\d+), went down")
def coordinator_went_down(run, told, peer):
    operation = told["operation"]
    assert peer == operation.start.coordinator
    assert run.was_down(peer, operation.start.tick, operation.end.tick)


@fact(r"its coordinator, peer (?P<peer>\d+), was paused, slow or cut off")
def coordinator_was_hindered(run, told, peer):
    operation = told["operation"]
    assert peer == operation.start.coordinator
    assert peer in [getattr(fault, "peer", None) for fault in list_faults_during(run, operation)]


@fact(r"no member was left that a client could ask")
def no_member_was_left(run, told):
    group_is_empty(run, told)


@fact(r"a quorum is (?P<quorum>\d) replicas, but the coordinator found only (?P<count>\d)")
def too_few_replicas(run, told, quorum, count):
    start = told["operation"].start
    assert len(start.replicas) == count < quorum == start.quorum


@fact(
    r"a quorum is (?P<quorum>\d) (?:of (?P<total>\d) replicas, but|replicas, but the key had only "
    rf"(?P<fewer>\d), and) (?P<peers>{PEERS}) w(?:as|ere) (?P<down>down)?(?: or )?"
    r"(?:not reliably reachable for the coordinator, peer (?P<coordinator>\d+))?"
)
def no_quorum(run, told, quorum, total, fewer, peers, down, coordinator):
    operation = told["operation"]
    start = operation.start
    missing = parse_peers(peers)
    assert (start.quorum, len(start.replicas)) == (quorum, total or fewer)
    assert missing <= set(start.replicas)
    assert len(start.replicas) - len(missing) < quorum
    first = min(start.tick, run.tick)
    crashed = {peer for peer in missing if run.was_down(peer, first, operation.end.tick)}
    assert crashed or not down
    assert coordinator == start.coordinator or (coordinator is None and crashed == missing)
    assert not coordinator or list_faults_during(run, operation)


@fact(r"a quorum is (?P<quorum>\d) replicas, but the group had shrunk to (?P<count>\d)")
def group_has_shrunk(run, told, quorum, count):
    operation = told["operation"]
    running = run.at(min(operation.end.tick + 1, run.tick)).up
    assert len(running) == count < quorum == operation.start.quorum


@fact(r"fewer than three peers were running, and the assignment needs three replicas")
def group_is_too_small(run):
    assert run.scenario.code
    ticks = [tick + 1 for tick in list_changes(run) if tick >= run.scenario.peers]
    assert any(len(run.at(tick).up) < 3 for tick in [*ticks, run.tick])


@fact(r"peer (?P<peer>\d+) knew fewer than three peers, and the assignment needs three replicas")
def ring_is_too_small(run, peer):
    assert run.scenario.code
    removals = [removal for removal in run.removals if removal.observer == peer]
    lists = [run.lists.get(peer)]
    for tick in {removal.tick for removal in removals}:
        # The peer may have crashed in this tick, and then has no list at its end.
        removed = {removal.member for removal in removals if removal.tick == tick}
        lists.append(run.at(tick).lists.get(peer, set()) - removed)
    assert any(members and len(members) < 3 for members in lists)


@fact(
    r"all (?:replicas that had|peers that had (?P<last>the last write to)) key (?P<key>\w+) had "
    r"crashed"
    rf"(?: \((?P<peers>{PEERS}) (?:is|are) down\))?"
)
def holders_have_crashed(run, last, key, peers):
    if peers:
        losses = [(tick, peer) for tick, peer, lost in run.lost_copies if lost == key]
        latest = {peer for tick, peer in losses if tick == losses[-1][0]}
        assert latest & run.down <= parse_peers(peers) <= {peer for _, peer in losses} & run.down
    if not run.of(e.CopyStored):  # The store hides its copies.
        replicas = {peer for op in run.histories[key] for peer in op.start.replicas}
        assert len([crash for crash in run.of(e.PeerFailed) if crash.peer in replicas]) >= 2
        return
    after_losses = [run.at(tick + 1) for tick, _, lost in run.lost_copies if lost == key]
    if last:  # A peer that is no replica any more may have an older value.
        assert any(
            then.allowed_values(key).isdisjoint(then.copies[key].values()) for then in after_losses
        )
    else:
        pairs = zip(run.lost_copies, run.copies_left, strict=True)
        assert any(lost == key and not left for (_, _, lost), left in pairs)


@fact(r"more peers had lost their state than the node has to tolerate")
def too_much_state_is_lost(run):
    assert len([*run.of(e.PeerFailed), *run.of(e.PeerLeft)]) >= min(2, run.scenario.peers - 1)


@fact(r"live peers had removed each other|a live peer was removed after a fault")
def live_peer_was_removed(run):
    first_fault = min(fault.tick for fault in run.applied)
    assert any(removal.was_up and removal.tick > first_fault for removal in run.removals)


@fact(r"a peer had left, come back or been added")
def peer_has_left_or_returned(run):
    starts = [start.peer for start in run.of(e.PeerStarted)]
    assert run.of(e.PeerLeaving) or len(starts) > run.scenario.peers


@fact(r"(?:the introducer|peer (?P<peer>\d+)) had restarted")
def peer_has_restarted(run, peer):
    assert len(run.of(e.PeerStarted, peer=peer or 1)) > 1


@fact(r"the introducer was down when peer (?P<peer>\d+) started")
def introducer_was_down(run, peer):
    starts = run.of(e.PeerStarted, peer=peer)
    assert any(run.was_down(1, start.tick, start.tick + 1) for start in starts)


@fact(r"(?:a write|an operation) or a repair coincided with a fault or a change of the ring")
def coincidence(run):
    # A repair follows each change of a member list, so any change of the ring coincides with one.
    assert run.periods or run.removals or run.of(e.PeerStarted)[-1].tick > run.scenario.peers


@fact(
    r"peer (?P<peer>\d+) (?:did not count itself as a replica of the key|waited for "
    rf"(?:contact with the group|a hand-over from {PEERS}|{PEERS}, which may have data))"
)
def replica_has_waited(run, told, peer):
    operation = told["operation"]
    assert not run.scenario.code
    assert peer in operation.start.replicas
    assert not run.of(
        e.ReplicaAnswered,
        peer=peer,
        tick=operation.start.tick + 1,
        ok=True,
        key=operation.start.key,
    )
    assert [fault for fault in run.applied if fault.tick <= operation.end.tick]


@fact(r"the store was still in its time to recover from a fault")
def store_is_recovering(run, told):
    operation = told["operation"]
    assert not run.scenario.code
    assert list_faults_during(run, operation) or any(
        operation.start.tick - 80 < tick <= operation.end.tick for tick in list_changes(run)
    )
