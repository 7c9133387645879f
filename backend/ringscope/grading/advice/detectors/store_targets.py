"""Detectors that compare, over a whole log, which peers answer requests and which stored a key."""

from collections import Counter
from collections.abc import Iterator

from ringscope.grading.advice import defects
from ringscope.grading.advice.lost_check import (
    LossCause,
    LostCheck,
    nearly_all,
    request_cause,
    tested_requests,
    undisturbed_requests,
)
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.records import at_lines
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import peer_set, pluralize, verb

#: In about 30 of the course's creates, the coordinator is also a replica. If at least this many
#: such creates are expected and none occurs, we rule out chance (the odds are 1 in 160,000).
MIN_EXPECTED_CREATES = 12


def _only_coordinators_answer(log: CourseLog) -> bool:
    return all(
        reply.peer == request.coordinator
        for request in tested_requests(log)
        for reply in request.replies
    )


def asks_itself(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a coordinator that seems to send requests only to itself, and so misses keys.

    The sign is that all replica lines have the coordinator's address, and some key is not found.
    """
    log = lost.log
    if not _only_coordinators_answer(log):
        return
    asked = undisturbed_requests(log)
    # Each coordinator has had the key by chance, so include the later requests.
    if all(request.coordinator in log.requests.creators(request.key) for request in asked):
        asked += [
            request
            for request in tested_requests(log)
            if len(request.replies) >= log.copies and request.key != INVALID_KEY
        ]
    if unknown := [request for request in asked if request.refused and not request.accepted]:
        first = unknown[0]
        yield request_cause(
            first,
            defects.KEY_MISSING,
            "All 'server' lines have the coordinator's address. For the request at tick "
            f"{first.tick}, none of them reports that key {first.key} was found"
            f"{at_lines(first.replies)}.",
            [
                "the coordinator seems to send the request only to itself, not to the peers that "
                f"{lost.names.replicas} returns",
                "replicas log with the sender's address instead of their own, and they also do "
                "not store the key or do not find it",
            ],
            first.replies,
        )


def asks_one_replica(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that all messages of a request go to the same replica."""
    requests = [request for request in tested_requests(lost.log) if request.replies]
    same = [
        request for request in requests if len(request.replies) > 1 and len(request.answered) == 1
    ]
    if nearly_all(same, requests) and not _only_coordinators_answer(lost.log):
        replies = same[0].replies
        yield request_cause(
            same[0],
            defects.REPLICA_TWICE,
            "All 'server' lines for a request come from the same replica, for example peer "
            f"{replies[0].peer}{at_lines(replies)}.",
            [
                f"every message goes to the same peer in the list that {lost.names.replicas} "
                "returns",
                "the ring contains each peer several times",
            ],
            replies,
        )


def asks_replica_twice(lost: LostCheck) -> Iterator[LossCause]:
    """Detect creates that have the right number of replies, but two of them from the same peer."""
    log = lost.log
    doubled = {
        create.key: create
        for create in log.requests.of("create")
        if len(create.replies) == log.copies == len(create.answered) + 1
    }
    affected = [request for request, _ in lost.requests if len(request.answered) < log.copies]
    same = [request for request in affected if request.key in doubled or request.key == INVALID_KEY]
    if doubled and same:
        create = doubled.get(same[0].key) or next(iter(doubled.values()))
        yield LossCause(
            defects.REPLICA_TWICE,
            f"{pluralize(len(doubled), 'key')} {verb(len(doubled))} only {log.copies - 1} "
            f"different replicas. The create operation for {create.key} was logged {log.copies} "
            "times, but only by "
            f"{peer_set(create.answered)}{at_lines(create.replies)}.",
            [
                f"{lost.names.replicas} returns one replica twice",
                "the ring contains a peer twice, for example the peer that builds the ring",
                f"the request is sent twice to one peer in the list that {lost.names.replicas} "
                "returns",
            ],
            [*create.replies, *same[0].lines()],
        )


def asks_too_few(lost: LostCheck) -> Iterator[LossCause]:
    """Detect requests that get too few replies although all peers are alive."""
    log = lost.log
    requests = undisturbed_requests(log)
    short = [request for request in requests if 0 < len(request.replies) < log.copies]
    is_short = any(
        len(request.replies) < lost.replies_needed(request) for request, _ in lost.requests
    )
    if not short or not is_short or not log.conditions.is_lossless:
        return
    is_ever_complete = any(len(request.replies) == log.copies for request in log.requests.all)
    if is_ever_complete and _is_never_a_replica(log):
        reasons = ["a coordinator that is one of the replicas must also answer and log as a server"]
    elif short == requests and all(
        len(request.replies) < log.copies for request in tested_requests(log)
    ):
        reasons = [
            f"the request must go to all peers that {lost.names.replicas} returns",
            "one kind of replica (primary, secondary or tertiary) does not log its result",
        ]
    else:
        return
    first = short[0]
    yield request_cause(
        first,
        defects.TOO_FEW_ANSWER,
        f"Only {len(first.replies)} of {log.copies} replicas answered the {log.test} of "
        f"{first.key}{at_lines(first.replies)}, although no peer had failed.",
        reasons,
        first.replies,
    )


def _is_never_a_replica(log: CourseLog) -> bool:
    creates = [create for create in log.requests.of("create") if create.accepted]
    enough = len(creates) * log.copies >= MIN_EXPECTED_CREATES * log.group.peers
    first_replies = (
        (create, reply) for create in creates for reply in create.replies[: log.copies]
    )
    return enough and not any(reply.peer == create.coordinator for create, reply in first_replies)


def asks_other_peers(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that, before any failure, a request goes to peers that did not store its key."""
    log = lost.log
    creators = log.requests.creators
    astray = [
        request
        for request in undisturbed_requests(log)
        if len(creators(request.key)) == log.copies and request.refused - creators(request.key)
    ]
    if not astray:
        return
    if any(request.refused and request.key != INVALID_KEY for request, _ in lost.requests):
        first = astray[0]
        yield request_cause(
            first,
            defects.DIFFERENT_RINGS,
            f"Key {first.key} was stored at {peer_set(creators(first.key))}, but the {log.test} "
            "request for this key went to "
            f"{peer_set(first.answered)}{at_lines(first.replies)}.",
            ring_defects(log)
            or [
                f"{lost.names.client(log.test)} and {lost.names.client('create')} choose the "
                "replicas differently",
                "the ring has changed since the key was created",
            ],
            [reply for reply in first.replies if not reply.ok],
        )


def ring_defects(log: CourseLog) -> list[str]:
    """Return the possible reasons why peers have different rings.

    The list is empty if the replicas in the logged creates are consistent with a single ring.
    """
    creates = log.requests.of("create")
    first_replies = ({reply.peer for reply in create.replies[: log.copies]} for create in creates)
    sets = {frozenset(peers) for peers in first_replies if len(peers) == log.copies}
    # On a single ring, a peer is in only three replica sets: as first, second and third replica.
    sets_per_peer = Counter(peer for replicas in sets for peer in replicas)
    if max(sets_per_peer.values(), default=0) <= log.copies:
        return []
    if _is_never_a_replica(log):
        return [
            (
                "each peer is missing from its own ring (the log shows that no coordinator is "
                "ever a replica)"
            )
        ]
    return [
        "peers have different member lists",
        OfCpp("updateRing leaves out members, or does not sort them by hash code"),
    ]


def stores_nothing(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that the replicas which logged the create of a key do not find that key later."""
    log = lost.log
    requests = undisturbed_requests(log)
    gone = [
        request
        for request in requests
        if request.refused
        and not request.accepted
        and request.refused == log.requests.creators(request.key)
    ]
    if not nearly_all(gone, requests):
        return
    if any(request.key != INVALID_KEY for request, _ in lost.requests):
        first = gone[0]
        yield request_cause(
            first,
            defects.KEY_MISSING,
            f"The replicas logged that they had created key {first.key}. Later, the same replicas "
            f"logged a failure when they were asked to {log.test} this "
            f"key{at_lines(first.replies)}.",
            [
                f"{lost.names.keep} does not keep the key in the {lost.names.store}",
                "stabilisation erases the key",
                f"the replica's {log.test} code looks up the key incorrectly, or reports the "
                "wrong result",
            ],
            first.replies,
        )
