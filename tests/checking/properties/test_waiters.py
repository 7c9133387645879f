"""A request that the model cannot grant yet is not due; one that it can grant is."""

import pytest
from tests.checking.history.verdicts import verdicts

import ringscope as rs


class Semaphore(rs.Workload):
    """No more than two permits are out."""

    free = 2

    def take(self, count: int):
        if count > self.free:
            self.refuse()
        self.free -= count

    def give(self, count: int):
        self.free = min(2, self.free + count)

    def draw(self, random, number):
        return random.choice(["take", "give"]), random.randint(1, 2)


class Lock(Semaphore):
    """One client at a time holds the lock."""

    def take(self):
        if not self.free:
            self.refuse()
        self.free = 0

    def give(self):
        if self.free:
            self.refuse()
        self.free = 2

    def draw(self, random, number):
        return random.choice(["take", "give"])


class Queue(rs.Workload):
    """Items come out in the order in which they went in."""

    def start(self):
        self.items = []

    def give(self, item):
        self.items.append(item)

    def take(self):
        if not self.items:
            self.refuse()
        return self.items.pop(0)


class Server(rs.Node):
    """Peer 1 runs the model, and serves those who take in the order of their arrival."""

    assumes = rs.Assumptions(loss=False, duplication=False, crashes=0)

    def start(self):
        self.model, self.queue = self.workload(), []
        self.model.start()

    def take(self, client, *words):
        self.send(1, "take", client=client, words=words)

    def give(self, client, *words):
        self.send(1, "give", client=client, words=words)

    def on_take(self, sender, client, words):
        self.queue.append((client, words))
        self.serve()

    def on_give(self, sender, client, words):
        if not self.tries("give", client, words):
            self.refuse(client)
        self.hand_over()

    def hand_over(self):
        self.serve()

    def serve(self):
        while self.queue and self.tries("take", *self.queue[0]):
            del self.queue[0]

    def tries(self, kind, client, words):
        try:
            answer = getattr(self.model, kind)(*words)
        except Exception:
            return False
        self.reply(client, answer)
        return True


class Sleepy(Server):
    """Serves a waiter only when the next one comes."""

    def hand_over(self):
        pass


class Forgetful(Server):
    def hand_over(self):
        self.queue.clear()


class Slow(Server):
    def hand_over(self):
        self.after(30, self.serve)


class Mute(Server):
    def serve(self):
        pass


#: By workload: the lines after which a further one has to wait, that one, and what ends its wait.
LINES = {
    Lock: ("60 TAKE", "TAKE", "GIVE"),
    Semaphore: ("60 TAKE 1; 62 TAKE 1", "TAKE 1", "GIVE 1"),
    Queue: ("60 GIVE a; 62 TAKE", "TAKE", "GIVE b"),
}


def serving(server, workload):
    return type(server.__name__, (server,), {"workload": workload})


@pytest.mark.slow
@pytest.mark.parametrize("workload", LINES)
@pytest.mark.parametrize(
    ("server", "lines", "status"),
    [
        (Server, "80 {take}", "holds"),
        (Server, "195 {take}", "holds"),
        (Server, "80 {take}; 82 {give}", "holds"),
        (Server, "80 {take}; 100 {give}; 120 {take}", "holds"),
        (Slow, "80 {take}; 82 {give}", "holds"),
        (Forgetful, "80 {take}; 100 {give}", "holds"),  # its client had left
        (Forgetful, "80 {take}; 82 {give}", "violated"),
        (Sleepy, "80 {take}; 82 {give}", "violated"),
        (Sleepy, "80 {take}; 81 {take}; 82 {give}", "violated"),
        (Sleepy, "80 {take}; 100 {give}; 170 {take}", "violated"),
        (Sleepy, "80 {take}; 85 PAUSE 1 UNTIL 95; 100 {give}; 170 {take}", "violated"),
        (Sleepy, "170 {take}; 172 {give}", "open"),
        (Sleepy, "80 {take}; 82 {give}; 100 PAUSE 1 UNTIL 150", "open"),
    ],
)
def test_waiting_request_must_be_answered_once_the_model_allows_an_answer(
    workload, server, lines, status
):
    before, take, give = LINES[workload]
    timeline = f"{before}; {lines.format(take=take, give=give)}"
    found = verdicts(timeline, serving(server, workload))["progress"]
    assert (found.standing, found.violated_at is None) == (status, status != "violated")


def test_unanswered_request_for_a_free_lock_violates_progress_at_its_timeout():
    assert verdicts("60 TAKE", serving(Mute, Lock))["progress"].violated_at == 70


class Impatient(Server):
    """Refuses instead of letting wait, but hangs once a request has been late."""

    hangs = False

    def on_take(self, sender, client, words):
        self.hangs |= self.now - self.asked.get(client, self.now) > 1
        if not (self.hangs or self.tries("take", client, words)):
            self.refuse(client)

    def start(self):
        super().start()
        self.asked = {}

    def take(self, client):
        self.asked[client] = self.now
        super().take(client)


def test_node_that_normally_refuses_at_once_has_no_exemption_for_waiting():
    lines = "10 TAKE; 20 TAKE VIA 1; 21 PAUSE 1 UNTIL 25; 100 TAKE"
    assert verdicts(lines, serving(Impatient, Lock))["progress"].violated_at == 110
    assert verdicts(lines, serving(Server, Lock))["progress"].violated_at is None


def test_request_may_be_queued_behind_a_blocked_request():
    found = verdicts("60 TAKE 1; 70 TAKE 2; 90 TAKE 1", serving(Server, Semaphore))["progress"]
    assert (found.standing, "does not need an answer yet" in found.text) == ("holds", True)


def test_refusal_marks_a_request_as_blocking_in_a_workload_with_a_custom_judge():
    class Judged(Lock):
        def judge(self, operation):
            return "Too late." if operation.ended > 999 else None

    assert verdicts("60 TAKE; 80 TAKE", serving(Server, Judged))["progress"].standing == "open"


@pytest.mark.slow
@pytest.mark.parametrize("workload", [Lock, Semaphore])
def test_hunt_distinguishes_legitimate_waiting_from_a_lost_hand_over(workload):
    assert [*rs.hunt(serving(Server, workload), schedules=15)] == []
    [found] = rs.hunt(serving(Sleepy, workload), schedules=400)
    assert (found.broken.property, found.broken.kind) == ("progress", "waiting-client")
    assert "OPERATION_TIMEOUT" not in found.conf
