"""Who offers what to whom, who answers what, and when a copy may go."""

from msgspec.structs import replace

from ringscope.peers.old_rules.store6 import Stabiliser6
from ringscope.peers.ring import Ring
from ringscope.peers.store.messages import (
    Copy,
    Digest,
    Offer,
    OfferReply,
    StoreMessage,
    Transfer,
    make_repair_version,
)
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.stabilisation import (
    OFFER_RETRY_TICKS,
    SWEEP_TICKS,
    UNDECIDED_TICKS,
    Stabiliser,
)

RING = Ring(range(1, 8), 3)
KEY = "key"
PRIMARY, SECONDARY, TERTIARY = RING.replicas(KEY)
STRANGER = next(peer for peer in range(1, 8) if peer not in RING.replicas(KEY))
OLD, NEW = Copy((-20, 1, 1), "old"), Copy((-10, 2, 1), "new")


class Bench:
    """One stabiliser and what it sends."""

    def __init__(
        self, peer: int, copy: Copy | None = OLD, ring: Ring = RING, is_late: bool = False
    ) -> None:
        self.replica = Replica()
        if copy is not None:
            self.replica.store(KEY, copy)
        self.subject = self.make(peer, is_late)
        self.subject.set_ring(0, ring)
        self.sent: list[tuple[int, StoreMessage]] = []

    def make(self, peer: int, is_late: bool) -> Stabiliser:
        return Stabiliser(peer, self.replica)

    def send(self, target: int, message: StoreMessage) -> None:
        self.sent.append((target, message))

    def work(self, now: int) -> list[tuple[int, StoreMessage]]:
        self.sent.clear()
        self.subject.run_due(now, self.send)
        return self.sent

    def confirm(self, *peers: int, copy: Copy = OLD) -> list[str]:
        answer = OfferReply(((KEY, copy.version),), ())
        return [key for p in peers for key in self.subject.on_offer_reply(p, answer, self.send)]


def offers(*targets: int) -> list[tuple[int, StoreMessage]]:
    return [(target, Offer(((KEY, OLD.version),))) for target in sorted(targets)]


def test_primary_offers_to_replicas_replicas_to_primary_and_non_replicas_to_all() -> None:
    assert Bench(PRIMARY).work(0) == offers(SECONDARY, TERTIARY)
    assert Bench(SECONDARY).work(0) == offers(PRIMARY)
    assert Bench(TERTIARY).work(0) == offers(PRIMARY)
    assert Bench(STRANGER).work(0) == offers(PRIMARY, SECONDARY, TERTIARY)


def test_offers_are_repeated_until_confirmed() -> None:
    bench = Bench(PRIMARY)
    bench.work(0)
    assert bench.work(1) == []
    bench.confirm(TERTIARY)
    assert bench.work(OFFER_RETRY_TICKS) == offers(SECONDARY)
    bench.confirm(SECONDARY)
    assert bench.subject.is_idle


def test_a_non_replica_drops_its_copy_only_after_all_replicas_confirm() -> None:
    bench = Bench(STRANGER)
    bench.work(0)
    assert bench.confirm(PRIMARY, SECONDARY) == []
    assert bench.confirm(TERTIARY) == [KEY]
    assert bench.replica.copies == {}


def test_a_confirmation_of_an_older_version_does_not_count() -> None:
    bench = Bench(STRANGER)
    bench.work(0)
    bench.replica.store(KEY, NEW)  # a client wrote through a peer that believes in another ring
    bench.subject.on_write(KEY)
    assert bench.confirm(PRIMARY, SECONDARY, TERTIARY, copy=OLD) == []
    assert bench.confirm(PRIMARY, SECONDARY, TERTIARY, copy=NEW) == [KEY]


def test_a_write_stored_by_a_non_replica_is_offered_to_all_replicas() -> None:
    bench = Bench(STRANGER, None)
    bench.replica.store("other", OLD)  # so that the survey is behind it
    bench.work(0)
    bench.subject.on_offer_reply(1, OfferReply((("other", OLD.version),), ()), bench.send)
    bench.replica.store(KEY, OLD)
    bench.subject.on_write(KEY)
    assert not bench.subject.is_idle
    targets = {target for target, message in bench.work(OFFER_RETRY_TICKS)
               if isinstance(message, Offer) and KEY in dict(message.versions)}  # fmt: skip
    assert targets == {PRIMARY, SECONDARY, TERTIARY}


def test_a_replica_never_drops_its_own_copy() -> None:
    bench = Bench(PRIMARY)
    bench.work(0)
    assert bench.confirm(SECONDARY, TERTIARY) == []
    assert bench.replica.copies[KEY] == OLD


def test_an_offer_is_answered_with_held_versions_and_wanted_keys() -> None:
    for copy, held, wanted in [
        (NEW, ((KEY, NEW.version),), ()),
        (OLD, ((KEY, OLD.version),), ()),
        (None, (), (KEY,)),
    ]:
        bench = Bench(SECONDARY, copy)
        bench.subject.on_offer(PRIMARY, Offer(((KEY, OLD.version),)), 5, bench.send)
        assert bench.sent == [(PRIMARY, OfferReply(held, wanted))]


def test_an_offer_of_a_newer_version_is_answered_with_a_request() -> None:
    bench = Bench(SECONDARY, OLD)
    bench.subject.on_offer(PRIMARY, Offer(((KEY, NEW.version),)), 5, bench.send)
    assert bench.sent == [(PRIMARY, OfferReply((), (KEY,)))]


def test_an_offered_key_is_requested_again_only_after_the_retry_interval() -> None:
    bench = Bench(PRIMARY, None)
    offer = Offer(((KEY, OLD.version),))
    bench.subject.on_offer(SECONDARY, offer, 5, bench.send)
    bench.subject.on_offer(TERTIARY, offer, 5, bench.send)
    assert [target for target, _ in bench.sent] == [SECONDARY]
    bench.subject.on_offer(TERTIARY, offer, 5 + OFFER_RETRY_TICKS, bench.send)
    assert [target for target, _ in bench.sent] == [SECONDARY, TERTIARY]


def test_a_non_replica_ignores_offers_and_transfers() -> None:
    bench = Bench(STRANGER, None)
    bench.subject.on_offer(PRIMARY, Offer(((KEY, OLD.version),)), 5, bench.send)
    transfer = Transfer(((KEY, OLD),))
    assert bench.subject.on_transfer(PRIMARY, transfer, 6, bench.send) == []
    assert bench.sent == []
    assert bench.replica.copies == {}


def test_a_wanted_key_is_transferred_in_its_current_version() -> None:
    bench = Bench(PRIMARY)
    bench.work(0)
    bench.replica.store(KEY, NEW)
    bench.sent.clear()
    bench.subject.on_offer_reply(SECONDARY, OfferReply((), (KEY, "unknown")), bench.send)
    assert bench.sent == [(SECONDARY, Transfer(((KEY, NEW),)))]


def test_a_primary_immediately_offers_a_received_copy_to_the_other_replica() -> None:
    bench = Bench(PRIMARY, None)
    bench.work(0)
    bench.subject.on_transfer(TERTIARY, Transfer(((KEY, OLD),)), 3, bench.send)
    assert bench.sent == [(TERTIARY, OfferReply(((KEY, OLD.version),), ()))]
    assert bench.work(3) == offers(SECONDARY)


def settled(peer: int, copy: Copy) -> Bench:
    bench = Bench(peer, copy)
    bench.work(0)
    bench.confirm(*RING.replicas(KEY), copy=copy)
    return bench


def test_replicas_with_the_same_copies_only_compare_digests() -> None:
    primary, secondary = settled(PRIMARY, OLD), settled(SECONDARY, OLD)
    digests = primary.work(SWEEP_TICKS)
    assert [target for target, _ in digests] == [SECONDARY, TERTIARY]
    digest = digests[0][1]
    assert isinstance(digest, Digest)
    secondary.subject.on_digest(PRIMARY, digest, secondary.send)
    assert secondary.work(1) == []


def test_digests_that_differ_make_both_sides_offer() -> None:
    primary, secondary = settled(PRIMARY, OLD), settled(SECONDARY, NEW)
    digest = primary.work(SWEEP_TICKS)[0][1]
    assert isinstance(digest, Digest)
    secondary.sent.clear()
    secondary.subject.on_digest(PRIMARY, digest, secondary.send)
    ((target, reply),) = secondary.sent
    assert target == PRIMARY
    assert isinstance(reply, Digest)
    assert reply.is_reply
    primary.sent.clear()
    primary.subject.on_digest(SECONDARY, reply, primary.send)
    assert primary.sent == [], "a reply is not replied to"
    assert primary.work(SWEEP_TICKS + OFFER_RETRY_TICKS) == offers(SECONDARY)
    assert [target for target, _ in secondary.work(OFFER_RETRY_TICKS)] == [PRIMARY]


def test_an_empty_replica_answers_a_differing_digest() -> None:
    secondary, primary = settled(SECONDARY, OLD), Bench(PRIMARY, None)
    digest = secondary.work(SWEEP_TICKS)[0][1]
    assert isinstance(digest, Digest)
    primary.subject.on_digest(SECONDARY, digest, primary.send)
    assert [type(message) for _, message in primary.sent] == [Digest]


def test_the_digest_follows_every_change() -> None:
    bench = settled(PRIMARY, OLD)

    def value(now: int) -> int:
        message = bench.work(now)[0][1]
        assert isinstance(message, Digest)
        return message.value

    first = value(SWEEP_TICKS)
    bench.replica.store(KEY, NEW)
    changed = value(2 * SWEEP_TICKS)
    assert changed != first
    other = settled(PRIMARY, NEW).work(SWEEP_TICKS)[0][1]
    assert isinstance(other, Digest)
    assert other.value == changed
    bench.replica.drop(KEY)
    assert bench.work(3 * SWEEP_TICKS) == [], "nothing held, nothing to compare"


def test_recently_written_copies_do_not_count_in_a_digest() -> None:
    primary, secondary = settled(PRIMARY, OLD), settled(SECONDARY, OLD)

    def answers(now: int) -> list[type[StoreMessage]]:
        digest = primary.work(now)[0][1]
        assert isinstance(digest, Digest)
        secondary.sent.clear()
        secondary.subject.on_digest(PRIMARY, digest, secondary.send)
        return [type(message) for _, message in secondary.sent]

    assert answers(20) == []
    primary.replica.store(KEY, Copy((58, 9, 1), "just written"))
    assert answers(60) == []
    assert answers(80) == [Digest], "by now it should have come"


def test_sweeps_become_rare_while_nothing_changes_and_frequent_after_a_change() -> None:
    bench = settled(PRIMARY, OLD)
    assert [now for now in range(1, 500) if bench.work(now)] == [20, 40, 80, 160, 320, 480]
    bench.replica.store(KEY, Copy((500, 9, 1), "new"))
    assert [now for now in range(501, 700) if bench.work(now)] == [521, 541, 581, 661]


def test_a_new_ring_with_the_same_members_triggers_no_offers() -> None:
    bench = settled(PRIMARY, OLD)
    bench.subject.set_ring(1, Ring(RING.members, 3))
    assert bench.subject.ring is not RING
    assert bench.work(1) == []
    bench.subject.set_ring(2, Ring([peer for peer in RING.members if peer != TERTIARY], 3))
    assert bench.work(2) != []


def test_digests_distinguish_writes_of_the_same_tick_and_repairs() -> None:
    versions = (1, 1, 1), (1, 2, 1), make_repair_version((1, 2, 1), 3, 4)
    digests = {settled(PRIMARY, Copy(version, "v")).work(SWEEP_TICKS)[0] for version in versions}
    assert len(digests) == 3


def test_a_single_peer_waits_for_no_confirmation() -> None:
    bench = Bench(1, ring=Ring([1], 3))
    assert (bench.work(0), bench.subject.is_idle) == ([], True)


# --- rules 6: what is lacking ---


class Bench6(Bench):
    def make(self, peer: int, is_late: bool) -> Stabiliser6:
        subject = Stabiliser6(peer, self.replica)
        subject.is_late = is_late
        return subject


def newcomer_and_ring() -> tuple[Bench6, Ring]:
    """Return a peer that is a replica of the key from tick 50 on, and its ring from then on."""
    others = Ring(set(range(1, 8)) - {PRIMARY}, 3)
    bench = Bench6(others.replicas(KEY)[2], None)
    bench.subject.set_ring(50, others)
    return bench, others


def test_rules_6_new_replica_answers_for_missing_keys_only_after_all_confirm() -> None:
    bench, ring = newcomer_and_ring()
    assert bench.work(50 + UNDECIDED_TICKS - 1) == []
    for peer, digest in list(bench.work(50 + UNDECIDED_TICKS)):
        assert isinstance(digest, Digest)
        assert digest.confirm
        assert not bench.subject.can_answer(KEY, ring.replicas(KEY))
        same = Digest(digest.replicas, digest.value, digest.until)
        bench.subject.on_digest(peer, same, bench.send)
    assert bench.subject.can_answer(KEY, ring.replicas(KEY))


def test_rules_6_digest_from_before_the_ring_change_confirms_nothing() -> None:
    bench, ring = newcomer_and_ring()
    for replicas in ring.replica_sets(ring.replicas(KEY)[2]):
        for peer in replicas:
            bench.subject.on_digest(peer, Digest(replicas, 0, 49), bench.send)
    assert not bench.subject.can_answer(KEY, ring.replicas(KEY))


def test_rules_6_new_replica_resends_digests_until_confirmed() -> None:
    bench, ring = newcomer_and_ring()
    asked = list(bench.work(90))
    peer, digest = asked[0]
    assert isinstance(digest, Digest)
    other = Digest(digest.replicas, digest.value + 1, digest.until)
    bench.subject.on_digest(peer, other, bench.send)
    assert not bench.subject.can_answer(KEY, ring.replicas(KEY))
    assert [target for target, _ in bench.work(90 + OFFER_RETRY_TICKS)] == [p for p, _ in asked]


def test_rules_6_late_peer_from_a_ring_of_its_own_cannot_answer_for_a_missing_key() -> None:
    bench = Bench6(TERTIARY, None, Ring([TERTIARY], 3), is_late=True)
    bench.subject.set_ring(50, RING)
    assert not bench.subject.can_answer(KEY, RING.replicas(KEY))


def test_rules_6_new_replica_answers_immediately_for_a_stored_key() -> None:
    bench, ring = newcomer_and_ring()
    bench.replica.store(KEY, OLD)
    assert bench.subject.can_answer(KEY, ring.replicas(KEY))


def test_rules_6_matching_digest_is_answered_only_if_confirmation_is_requested() -> None:
    bench = Bench6(SECONDARY)
    value = bench.subject._digest(RING, RING.replicas(KEY), 40)
    digest = Digest(RING.replicas(KEY), value, 40)
    bench.subject.on_digest(TERTIARY, digest, bench.send)
    assert bench.sent == []
    bench.subject.on_digest(TERTIARY, replace(digest, confirm=True), bench.send)
    assert bench.sent == [(TERTIARY, digest)]


def test_rules_6_existing_replica_still_answers_after_a_ring_change() -> None:
    others = Ring(set(range(1, 8)) - {PRIMARY}, 3)
    bench = Bench6(TERTIARY, None)
    bench.subject.set_ring(50, others)
    assert bench.subject.can_answer(KEY, others.replicas(KEY))


def test_rules_6_peer_briefly_outside_the_replica_set_cannot_answer_for_a_missing_key() -> None:
    others = Ring({*range(1, 8)} - {PRIMARY}, 3)
    newcomer = others.replicas(KEY)[2]
    bench = Bench6(newcomer, None, others)
    bench.subject.set_ring(50, RING)
    bench.subject.set_ring(51, others)
    assert not bench.subject.can_answer(KEY, others.replicas(KEY))
