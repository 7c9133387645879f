"""The zoo: bugs that the properties have to see.

Each is a rule that is left out or turned round, by a change of a few words in the text of one
function.  What a hunt made of it is in `caught`: the smallest scenario that shows it.
"""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ringscope.analysis.search.schedules import DEFAULT_CLASSES
from ringscope.emulnet.emulnet import EmulNet
from ringscope.peers.membership import gossip, joining, lists
from ringscope.peers.ring import _ReplicaSets
from ringscope.peers.store.buggy_stores import BUGGY_STORES
from ringscope.peers.store.coordinator import Coordinator, PendingOperation
from ringscope.peers.store.decommission import Decommission
from ringscope.peers.store.hand_over import HandOver
from ringscope.peers.store.messages import Promise, QueryRequest
from ringscope.peers.store.node import KeyValueNode
from ringscope.peers.store.recovery import OutageRecovery
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.roster import PeerRoster
from ringscope.peers.store.stabilisation import Stabiliser
from ringscope.simulation.active_faults import ActiveFaults
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.store_host import StoreHost
from ringscope.simulation.member_lists import MemberLists
from zoo.planting import Change


class Bug(NamedTuple):
    """A bug: what is wrong, the property that sees it, and the changes that make it.

    It is hunted among these classes of ``faults``, ``around`` these lines of a scenario; for the
    ``promise`` see `hunt`.
    """

    what: str
    seen_by: str
    changes: Sequence[Change]
    faults: Sequence[str] = DEFAULT_CLASSES
    promise: Sequence[str] = ()
    around: str = ""


def bug(
    what: str,
    seen_by: str,
    function: Callable[..., Any],
    right: str,
    wrong: str,
    faults: str = ",".join(DEFAULT_CLASSES),
    promise: str = "",
    around: str = "",
) -> Bug:
    """Return a bug that takes one change."""
    changes = [Change(function, right, wrong)]
    return Bug(what, seen_by, changes, faults.split(","), promise.split(), around)


def case(name: str, seen_by: str = "consistency") -> Bug:
    """Return the bug of a store that a scenario can name."""
    return Bug(BUGGY_STORES[name].bug, seen_by, (), around=f"STORE: {name}\n")


# Some races are too narrow for random schedules, so their hunts begin with them.
#: Peers 1, 4 and 5 hold coffee, and 6 would replace 5.  Clients and member lists wait long.
PATIENT = "OPERATION_TIMEOUT: 50\nT_CLEANUP: 50\nAT 10 JOIN 5\n"
#: The second writer has the promises of peers 4 and 5, and stalls before its write.
TWO_CREATES = f"""{PATIENT}
AT 20 CREATE coffee old VIA 2
AT 26 CUT FROM 3 TO 1 UNTIL 28
AT 26 CREATE coffee new VIA 3
AT 27 PAUSE 3 UNTIL 65
"""
#: Peer 5 confirms a write and forgets it, before peer 4 confirms it.
RESTART_DURING_WRITE = f"""{PATIENT}
AT 20 CREATE coffee old VIA 2
AT 22 CUT FROM 2 TO 1,4 UNTIL 33
AT 24 FAIL 5
AT 25 RESTART 5
AT 33 CUT FROM 2 TO 1 UNTIL 45
AT 37 CUT FROM 3 TO 4 UNTIL 45
AT 37 READ coffee VIA 3
"""

BUGS: dict[str, Bug] = {
    # --- stores that a scenario can name ----------------------------------------------------------
    "writes-blindly": case("CASE-1"),
    "timeout-is-failure": case("CASE-2"),
    "needs-one-answer": case("CASE-3"),
    "forgets-deletions": case("CASE-4", "durability"),
    "copies-stay": case("CASE-5", "replicas"),
    "confirms-early": case("CASE-6"),
    "last-come-wins": case("CASE-7", "durability"),
    "disk-is-news": case("CASE-8"),
    "answers-early": case("CASE-9"),
    "never-writes-back": case("CASE-10"),
    # --- the coordinator --------------------------------------------------------------------------
    "shrinking-quorum": bug(
        "The quorum shrinks with the member list.",
        "consistency",
        KeyValueNode.start_operation,
        "self._roster.limit(quorum)",
        "min(quorum, len(ring.members))",
        faults="cut,flap",
        promise="consistency",
    ),
    "failure-without-write-back": bug(
        "A write fails because of a copy that not yet a quorum holds.",
        "consistency",
        Coordinator._decide,
        "not operation.is_settled(newest)",
        "not kind.writes and not operation.is_settled(newest)",
        faults="loss,crash",
    ),
    "oldest-wins": bug(
        "Of several copies the oldest decides.",
        "consistency",
        PendingOperation.newest,
        "copy.version > newest.version",
        "copy.version < newest.version",
    ),
    "delete-of-nothing": bug(
        "A key that is not there can be deleted.",
        "consistency",
        Coordinator._decide,
        "kind.allows(current, request.operands)",
        "kind.allows(current, request.operands) != kind.deletes",
    ),
    "failure-is-success": bug(
        "A write that could not be done is confirmed.",
        "consistency",
        Coordinator._decide,
        '"failure"',
        '"success"',
    ),
    "first-answer-wins": bug(
        "The first answer decides, not the newest copy.",
        "consistency",
        PendingOperation.newest,
        " or copy.version > newest.version",
        "",
    ),
    "same-versions": bug(
        "Writes of one tick have the same version.",
        "consistency",
        QueryRequest.of.__func__,
        "value, version,",
        "value, (version[TIME], 0, 0),",
        promise="consistency",
        faults="delay,loss",
    ),
    "tombstone-exists": bug(
        "A deleted key counts as there.",
        "consistency",
        Coordinator._decide,
        "kind.allows(current,",
        'kind.allows("" if newest else None,',
    ),
    "answers-counted-twice": bug(
        "An answer that arrives twice counts twice.",
        "consistency",
        Coordinator._count,
        "operation.held[source] = reply.copy",
        "operation.quorum -= source in operation.held\n    operation.held[source] = reply.copy",
        faults="disorder,delay",
    ),
    "any-reply-confirms": bug(
        "A late answer to the question confirms the write.",
        "consistency",
        Coordinator.on_reply,
        "if proposal is None:",
        "reply = replace(reply, copy=proposal or reply.copy)\n    if proposal is None:",
    ),
    "old-answers": bug(
        "Answers to an earlier question count for the one that was asked anew.",
        "consistency",
        Coordinator.on_reply,
        "reply.asked == asked",
        "reply.asked <= asked",
        faults="mixed,delay",
    ),
    "asks-about-itself": Bug(
        "A write that may be stored is asked about anew, and finds itself.",
        "consistency",
        [
            Change(Coordinator.on_reply, " and not operation.writes:", ":"),
            Change(
                Coordinator._decide, '"failure"', '"success" if operation.writes else "failure"'
            ),
        ],
        faults=["loss"],
    ),
    "timeout-is-success": bug(
        "A client whose write timed out is told that it was done.",
        "consistency",
        Coordinator.expire,
        '"timeout"',
        '"success"',
    ),
    "crash-is-failure": bug(
        "What a crashed coordinator had begun is taken for failed.",
        "consistency",
        KeyValueNode.abort_pending,
        '"lost"',
        '"failure"',
        faults="crash",
    ),
    "read-renews": bug(
        "A read that writes back gives the copy a version of its own.",
        "consistency",
        Coordinator._repair,
        "operation, newest, now",
        "operation, Copy(request.version, newest.value), now",
        faults="loss",
    ),
    "first-protocol": Bug(
        "There is one round: each replica writes at once if it thinks that it can.",
        "consistency",
        [
            Change(
                Coordinator.start,
                "self._send_round(operation)",
                """if request.kind != "read":
        operation.writes = True
        value = None if request.kind == "delete" else request.value
        operation.proposal = Copy(request.version, value)
    self._send_round(operation)""",
            ),
            Change(
                KeyValueNode._on_write,
                "allowed =",
                """held = self.replica.copies.get(key)
    if (held is None or held.value is None) != (write.does == "create") and held != copy:
        return
    allowed =""",
            ),
        ],
        faults=["members"],
        promise=["consistency"],
    ),
    "replaced-replica-counts": bug(
        "The reply of a replica that has restarted since still counts for a quorum.",
        "consistency",
        Coordinator._count,
        "del operation.held[peer]",
        "pass",
        faults="none",
        around=RESTART_DURING_WRITE,
    ),
    "small-reads-go-back": bug(
        "A read of one replica returns a write that the next read may miss.",
        "consistency",
        Coordinator._count,
        "if self._reads_may_miss and",
        "if False and",
        faults="delay,loss",
        around="READ_QUORUM: 1\nWRITE_QUORUM: 3\n",
    ),
    "creates-share": bug(
        "Creates and deletes share their turn, as updates do.",
        "consistency",
        QueryRequest.exclusive.fget,
        "OPERATIONS[self.kind].is_exclusive",
        "False",
        faults="none",
    ),
    "contested-counts": bug(
        "A copy that came in spite of a promise counts for a quorum.",
        "consistency",
        Replica.store,
        "self.contested.add(key)",
        "pass",
        faults="none",
        around=TWO_CREATES + "AT 22 CUT FROM 2 TO 4,5 UNTIL 30\nAT 56 READ coffee VIA 1\n",
    ),
    # --- the replica ------------------------------------------------------------------------------
    "delete-under-update": bug(
        "A delete is stored though a later update was told that the key exists.",
        "consistency",
        Promise.rejects,
        "self.newest if copy.value is None else ",
        "",
        faults="loss,delay",
    ),
    "endless-lease": bug(
        "A replica keeps a key for a writer that gave up.",
        "progress",
        Replica._take_lease,
        "now + LEASE_TICKS",
        "now + 1000",
        faults="crowd",
    ),
    "lease-for-the-late": bug(
        "A writer that cannot finish in time takes its turn, and so holds up the next client.",
        "progress",
        Replica._take_lease,
        "now + WRITE_TICKS <= request.deadline",
        "True",
        faults="crowd,none",
    ),
    "no-promise": bug(
        "A replica stores what is older than the last writer that it answered.",
        "consistency",
        Replica.rejects,
        "self.promises.get(key, _NO_PROMISE)",
        "_NO_PROMISE",
        faults="loss,delay",
    ),
    "late-questions": bug(
        "A replica agrees to a writer that comes too late.",
        "consistency",
        Replica.on_request,
        "if stored > version or rival > version:",
        "if False:",
        faults="skew",
    ),
    "confirms-what-it-refused": bug(
        "A replica confirms a write that it did not store.",
        "consistency",
        Replica.reply_without_storing,
        "self.copies.get(write.key)",
        "write.copy",
        faults="loss,delay",
    ),
    "repairs-nothing": bug(
        "A replica confirms the copy that a read writes back, and does not store it.",
        "progress",
        KeyValueNode._on_write,
        "allowed =",
        """if write.does is None:
        replicas = self.hand_over.replica_set(key)
        return self._send(source, Reply(write.transaction, copy.version, copy, replicas))
    allowed =""",
        faults="delay,loss",
    ),
    "disk-not-read": bug(
        "A peer that restarts with its disk does not read it.",
        "replicas",
        KeyValueNode.restore_from_disk,
        "self.replica.store(key, copy)",
        "pass",
        faults="disk",
    ),
    # --- stabilisation ----------------------------------------------------------------------------
    "never-drops": bug(
        "A peer that is no replica any more keeps its copy.",
        "replicas",
        Stabiliser.on_offer_reply,
        "if not self._is_replica_of(key) and self._are_offers_current:",
        "if False:",
        faults="members",
    ),
    "keeps-to-itself": bug(
        "A peer that is no replica any more offers its copy to nobody.",
        "replicas",
        Stabiliser._receivers,
        "return replicas\n",
        "return ()\n",
        faults="members",
    ),
    "asks-once": bug(
        "A copy that was asked for and got lost is not asked for again.",
        "replicas",
        Stabiliser._may_request,
        "now - self._requested.get(key, -OFFER_RETRY_TICKS) < OFFER_RETRY_TICKS",
        "key in self._requested",
        faults="loss,mixed",
    ),
    "digest-of-one-key": bug(
        "A digest is that of the last key, not of all.",
        "replicas",
        Stabiliser._digest_changes,
        "digests.get(replicas, 0) + ",
        "",
        faults="loss",
    ),
    "no-digests": bug(
        "Replicas never compare digests.",
        "replicas",
        Stabiliser._sweep,
        "if value:",
        "if False:",
        faults="loss",
    ),
    "one-offer": bug(
        "An offer that got lost is not repeated.",
        "replicas",
        Stabiliser.run_due,
        "now + OFFER_RETRY_TICKS",
        "NEVER",
        faults="loss,mixed",
    ),
    "old-copy-will-do": bug(
        "Who is offered a newer copy says that it has one.",
        "replicas",
        Stabiliser.on_offer,
        "copy is not None and copy.version >= version",
        "copy is not None",
        faults="loss,members",
    ),
    "only-the-first-ring": bug(
        "Copies stay where they are when the ring changes.",
        "replicas",
        Stabiliser.run_due,
        "if self.ring is not self._offered_ring:",
        "if self._offered_ring is None:",
        faults="members",
    ),
    "homeless-write": bug(
        "A peer that is no replica any more stores a write and tells nobody.",
        "replicas",
        Stabiliser.on_write,
        "self._missing[key] = self.ring.replicas(key)",
        "pass",
        faults="members",
    ),
    # --- hand-over --------------------------------------------------------------------------------
    "empty-hand-over": bug(
        "A new replica does not store the copies that it is handed.",
        "consistency",
        KeyValueNode._inherit,
        "self._adopt(now, reply.copies)",
        "pass",
        faults="growth,rejoin",
    ),
    "promises-stay": bug(
        "A new replica does not take over the promises of the old ones.",
        "consistency",
        KeyValueNode._inherit,
        "self.replica.inherit(key, promise, uncontested.get(key))",
        "pass",
        faults="none",
        around=TWO_CREATES + "AT 21 PAUSE 2 UNTIL 45\nAT 30 JOIN 6\n",
    ),
    "first-hand-over-will-do": bug(
        "A new replica serves as soon as one of the old ones has handed over.",
        "consistency",
        HandOver._take_over,
        "ranges - self._received.get(peer, NOWHERE):",
        "ranges - self._received.get(peer, NOWHERE) - self._vouched:",
        faults="rejoin",
    ),
    "forgets-the-displaced": bug(
        "A new replica does not wait for the one whose place it takes.",
        "consistency",
        HandOver.on_reply,
        "self._displace(ring, reply.displaced.items())",
        "pass",
        faults="growth,turnover",
    ),
    "orphans-are-empty": bug(
        "If all replicas are new, they ask only each other.",
        "consistency",
        HandOver._take_over,
        "if orphaned := self.pending",
        "if orphaned := NOWHERE",
        faults="growth",
        promise="consistency",
    ),
    "hands-over-and-serves": bug(
        "A peer hands over what its own ring still tells it to serve.",
        "consistency",
        HandOver.on_request,
        " - their_ring.differences(ring, source)",
        "",
        faults="growth",
        around="REPLICAS: 1\nFANOUT: 1\n",
    ),
    "one-hand-over-request": bug(
        "A request for a hand-over that got no reply is not repeated.",
        "progress",
        HandOver._ask,
        " or now - asked[peer] >= RESEND_TICKS",
        "",
        faults="growth",
    ),
    # --- leaving ----------------------------------------------------------------------------------
    "leaves-with-its-keys": bug(
        "A leaver does not pass on its copies.",
        "durability",
        KeyValueNode.leave,
        "self.replica.copies",
        "{}",
        faults="exodus",
    ),
    "goodbye-unconfirmed": bug(
        "A leaver says goodbye as soon as it has sent its copies.",
        "durability",
        Decommission.run_due,
        "self.is_done = not missing",
        "self.is_done = True",
        faults="exodus",
    ),
    "leaver-takes-copies": bug(
        "A leaver confirms the copies of another leaver.",
        "durability",
        KeyValueNode._on_leave_transfer,
        "if self.decommission:",
        "if False:",
        faults="exodus",
    ),
    "leaver-serves": bug(
        "A leaver goes on serving after it has sent its copies.",
        "durability",
        KeyValueNode._receive,
        "if self.decommission:",
        "if False:",
        faults="exodus,turnover",
    ),
    # --- founding ---------------------------------------------------------------------------------
    "strangers-serve": bug(
        "Restarted peers serve before they have met the group.",
        "consistency",
        HandOver._take_over,
        "if self.knows_group and (taken",
        "if (taken",
        faults="stranded",
    ),
    "restart-founds": bug(
        "Restarted peers go on without those that are missing.",
        "consistency",
        OutageRecovery._may_have_served,
        "- ring.listed",
        "- roster",
        faults="stranded",
    ),
    "dark-for-ever": bug(
        "After all peers were down, the store never serves again.",
        "progress",
        OutageRecovery._may_have_served,
        "- ring.listed",
        "| {0}",
        faults="blackout",
        around="REPLICAS: 1\n",
    ),
    "waits-for-one": bug(
        "After an outage the store waits even for a single peer.",
        "progress",
        OutageRecovery._lacks_no_write,
        "return have_served and",
        "return False and",
        faults="outage",
    ),
    "empty-disks-count": bug(
        "A peer that has lost its disk vouches for the writes before an outage.",
        "consistency",
        OutageRecovery._lacks_no_write,
        " + wiped",
        "",
        faults="outage",
    ),
    "awaits-leavers": bug(
        "A peer that has left stays on the roster.",
        "progress",
        PeerRoster.remove,
        "self.peers.discard(peer)",
        "pass",
        faults="exodus",
    ),
    "founded-alone": bug(
        "The first peer founds the store before others have joined.",
        "progress",
        StoreHost._found,
        "len(founders) >= expected",
        "True",
        faults="founding",
    ),
    "no-relay": bug(
        "A hand-over never takes another way than the direct link.",
        "progress",
        HandOver._relays,
        "if late < 0:",
        "if True:",
        faults="severed",
    ),
    "never-settles": bug(
        "A contested copy waits for a client to repair it.",
        "progress",
        KeyValueNode._settle,
        "if repair.transaction not in self.coordinator.pending:",
        "if False:",
        faults="haste",
    ),
    "seekers-ignore-each-other": bug(
        "After all peers were down, each waits for a member to admit it.",
        "completeness",
        lists.handle_membership,
        "    if me.own[STATE] == JOINING:",
        "    if False:",
        faults="blackout",
    ),
    # --- the ring ---------------------------------------------------------------------------------
    "ring-off-by-one": bug(
        "Keys belong to the peer before their position, not after it.",
        "replicas",
        _ReplicaSets.__missing__,
        "self._of_key(key))",
        "self._of_key(key)) - 1",
    ),
    "ring-with-the-dead": bug(
        "Who was removed stays in the ring.",
        "replicas",
        Cluster._lists_changed,
        "MembersJoined | MembersRemoved",
        "MembersJoined",
        faults="crash",
    ),
    "ring-without-the-new": bug(
        "Who has joined does not come into the ring.",
        "replicas",
        Cluster._lists_changed,
        "self._rings_changed(event.observers)",
        "known = isinstance(event, MembersJoined)\n"
        "            self._rings_changed([\n"
        "                peer for peer in event.observers\n"
        "                if not (known and self.nodes[peer - 1].stabiliser.ring)\n"
        "            ])",
        faults="members",
    ),
    # --- membership -------------------------------------------------------------------------------
    "never-removes": bug(
        "Crashed peers stay in the lists.",
        "completeness",
        lists.write_report,
        "if seen < removed:",
        "if seen < min(removed, 0):",
        faults="crash",
    ),
    "old-news": bug(
        "A heartbeat that is already known counts as a sign of life.",
        "completeness",
        lists.merge,
        "received > known:",
        "received >= known:",
        faults="crash",
    ),
    "no-heartbeat": bug(
        "Peer 3 does not count its heartbeat up.",
        "accuracy",
        lists.advance_heartbeat,
        "+= 1",
        "+= me.number != 2",
        faults="none",
    ),
    "restart-as-before": bug(
        "The heartbeat of a peer that restarts begins at 0 again.",
        "completeness",
        MemberLists.start,
        "self.heartbeat[peer, peer] = now - 1",
        "self.heartbeat[peer, peer] = 0",
        faults="none",
        around="AT 95 FAIL 2\nAT 110 RESTART 2\n",
    ),
    "never-calls-back": bug(
        "Nobody calls on those it has removed.",
        "completeness",
        joining._misses_a_peer,
        "return has_cell(me.last_seen, REMOVED) or",
        "return False and",
        faults="partition",
    ),
    "last-never-told": bug(
        "Nobody gossips to the last peer.",
        "accuracy",
        gossip.gossip,
        "range(me.size)",
        "range(me.size - 1)",
        faults="none",
    ),
    # --- the network ------------------------------------------------------------------------------
    "one-a-link": bug(
        "A link carries one message of the store in a tick, and loses the others.",
        "progress",
        EmulNet.send_store,
        "self._posted.copy()",
        "[*{one[:2]: one for one in self._posted}.values()]",
        faults="delay,crash",
    ),
    "no-way-to-the-new": bug(
        "No message of the store reaches a peer that is new.",
        "progress",
        EmulNet.send_store,
        "self._posted.copy()",
        "[one for one in self._posted if one[1] <= 4]",
        faults="members",
    ),
    "copy-of-another": bug(
        "What arrives twice seems to come from two peers.",
        "consistency",
        EmulNet.deliver_store,
        "self.envelopes = {}",
        """self.envelopes = {}
    envelopes = [
        (one[0] % self._size + 1, *one[1:]) if one in envelopes[:place] else one
        for place, one in enumerate(envelopes)
    ]""",
        faults="disorder",
        around="AT 20 DROP 0.3 UNTIL 110\n",
    ),
    "never-resumes": bug(
        "A peer that was paused never takes a turn again.",
        "completeness",
        MemberLists.set_paused_or_slowed,
        "self._peers[:, SKIPS_TURN] = 0",
        "pass",
        faults="pause",
    ),
    "never-heals": bug(
        "Links that were cut stay so.",
        "completeness",
        ActiveFaults.end,
        "self._changed(ended)",
        "pass",
        faults="cut,partition",
    ),
}
