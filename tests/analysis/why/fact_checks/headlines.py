"""Checks the headline of an explanation, from its words alone.

Each kind of effect has a pattern, and a function that says whether a run has this effect. The
headline "<cause>, so <effect>." is true only if the run has the effect, and a repeated run without
the cause does not. A headline of an unknown kind fails.
"""

import re
from collections import Counter
from functools import partial

from tests.analysis.why.fact_checks import keys
from tests.analysis.why.fact_checks.common import LISTS, applied, check, shows

from ringscope import events as e
from ringscope.actions.operations import OPERATIONS

#: How often each kind of headline was checked. A name with "so" counts the causal headlines.
HEADLINES_MET = Counter()
EFFECTS = {}

CAUSAL_WORD = re.compile(r"\b(so|because|therefore|caused)\b(?! far| on\b)", re.IGNORECASE)
_PEERS = r"peers? \d+(?:(?:, | and )\d+)*"
_PEER = r"(?:it|peer \d+)"
_ASKED = r"the [\w ]+?"
_DAMAGES = {
    "lost": "lost", "wrong": "wrong", "back after a delete": "returned", "unreadable": "unanswered",
}  # fmt: skip
_DAMAGE = "|".join(_DAMAGES)
_CHANGES = {
    e.PeerFailed: "crashed|killed", e.PeerStarted: "came back|restarted|started",
    e.PeerLeaving: "began to leave|shut down|left", e.PeerLeft: "began to leave|shut down|left",
}  # fmt: skip


def check_headline(explanation, run):
    """Fail an assertion unless the headline of `explanation` is true of the `SimulatedRun`."""
    text = explanation.headline
    if text == explanation.facts[0].text:
        assert not CAUSAL_WORD.search(re.sub("“.*?”|'.*?'", "", text)) or is_quoted(explanation)
        check(explanation.facts[0], run)
        HEADLINES_MET["first fact"] += 1
        return
    claim = Claim(explanation, run)
    first, *others = re.split(r"(?<=\.) (?=[A-Z“])(?![^“]*”)", text)
    cause, so, effect = re.fullmatch(r"(?:([^“]*?)(, so ))?(.*)\.", first, re.DOTALL).groups()
    name, happens = claim.parse(effect)
    assert happens(run), f"The run does not have this effect: {text}"
    if so:
        for other in claim.runs_without(cause):
            assert not happens(other), f"The effect stays without the cause: {text}"
    HEADLINES_MET[f"so {name}" if so else name] += 1
    for sentence in others:
        name, happens = claim.parse(sentence.removesuffix("."))
        assert happens(run), f"The run does not have this effect: {sentence}"
        HEADLINES_MET[name] += 1


def is_quoted(explanation):
    """Whether the first fact only quotes the reason of one of the course's checks."""
    return type(explanation.facts[0]).__name__ == "CheckJudged"


def effect(pattern):
    """Register a function of a `Claim`, a run and the groups of `pattern`."""

    def register(happens):
        EFFECTS[happens.__name__] = re.compile(pattern, re.IGNORECASE | re.DOTALL), happens
        return happens

    return register


def numbers_in(text):
    return [int(number) for number in re.findall(r"\d+", text)]


class Claim:
    """What a headline is about: the `explanation` names its operation, tick, key and lines."""

    def __init__(self, explanation, run):
        self.explanation = explanation
        self.run = run
        self.facts = [*explanation.facts, *(step.fact for step in explanation.steps)]

    def parse(self, clause):
        for name, (pattern, happens) in EFFECTS.items():
            if match := pattern.fullmatch(clause):
                return name, partial(self._evaluate, happens, match.groups())
        raise AssertionError(f"No check for this headline: {clause}")

    def _evaluate(self, happens, groups, run):
        return happens(self, run, *groups)

    def find(self, name):
        found = (getattr(fact, "detail", fact) for fact in self.facts)
        return next((fact for fact in found if type(fact).__name__ == name), None)

    def end_in(self, run):
        return self.run.end_in(run, self.explanation.transaction)

    def peer(self, words):
        """The number of `peer 3`, or of the only peer that the cause names."""
        if words.lower() != "it":
            return int(words.split()[1])
        [peer] = {*numbers_in(" ".join(re.findall(_PEERS, self.cause.lower())))}
        return peer

    @property
    def cause(self):
        return self.explanation.headline.partition(", so ")[0]

    def runs_without(self, cause):
        """Check the words of a cause, and yield each run that must not have the effect."""
        run = self.run
        if match := re.fullmatch(r"The timeout \(OPERATION_TIMEOUT: (\d+)\) is too short", cause):
            longer = self.find("WithMoreTime").longer
            assert run.scenario.operation_timeout == int(match[1]) < longer
            yield run.other(timeout=longer)
        elif match := re.fullmatch(_EARLIER_WRITE, cause, re.IGNORECASE):
            assert earlier_write(self, run, *match.groups())
            yield run.other(run.lines_of(run.started[int(match[1])]))
        else:
            lines = tuple(self.explanation.without)
            self._check_faults(cause, lines)
            yield run.other(lines)
            if "(the problem needs " in cause:
                assert ("both causes" in cause) == (len(lines) == 2)
                yield from (run.other((line,)) for line in lines)

    def _check_faults(self, cause, lines):
        """The lines were applied, and a peer is named only if one of them has hit it."""
        run = self.run
        assert lines
        assert all(applied(run, line) for line in lines)
        if cause.startswith("You "):
            assert {*lines} & {*map(str, run.inputs.actions)}
        assert "replica" not in cause
        first = min(applied(run, line)[0].tick for line in lines)
        written = set()
        for line in lines:
            written |= {*numbers_in(line.split(maxsplit=2)[2])}
            for low, high in re.findall(r"(\d+)-(\d+)", line):
                written |= {*range(int(low), int(high) + 1)}
        changed = {
            event.peer
            for kind, verbs in _CHANGES.items()
            if re.search(verbs, cause)
            for event in run.of(kind)
            if event.tick >= first
        }
        assert {*numbers_in(" ".join(re.findall(_PEERS, cause.lower())))} <= written | changed


# --- operations -----------------------------------------------------------------------------------


def has_outcome(claim, run, outcome):
    end = claim.end_in(run)
    return end is not None and end.outcome == outcome


@effect(rf"{_ASKED} got (\d+) (?:answer|confirmation)s? and needed (\d+)(.*)")
def tally(claim, run, replies, quorum, end):
    outcomes = {
        "": "timeout", ", and it succeeded": "success",
        ", but the store reported a success": "success",
        ", but the store reported a failure": "failure",
    }  # fmt: skip
    fact = claim.find("RoundTally")
    check(fact, claim.run)
    assert (len(fact.replied), fact.quorum) == (int(replies), int(quorum))
    return has_outcome(claim, run, outcomes[end])


@effect(rf"{_ASKED} has (?:not ended: it has (\d+) \w+ and needs \d+|no answer yet)")
def still_running(claim, run, replies):
    check(claim.explanation.facts[0], claim.run)
    assert replies is None or int(replies) == len(claim.find("RoundTally").replied)
    end = claim.end_in(run)
    return end is None or end.tick > claim.explanation.facts[0].tick


@effect(rf"the store waited for (.*), and {_ASKED} timed out")
def waited(claim, run, whom):
    fact = claim.find("StoreWaits")
    check(fact, claim.run)
    assert numbers_in(whom) in ([], sorted(fact.peers))
    return has_outcome(claim, run, "timeout")


@effect(rf"{_ASKED} had no time left for its last round of messages")
def no_time_left(claim, run):
    check(claim.find("NoTimeLeft"), claim.run)
    return has_outcome(claim, run, "timeout")


@effect(rf"{_ASKED} got no answer in time")
def timed_out(claim, run):
    return has_outcome(claim, run, "timeout") and not claim.end_in(run).logged


@effect(rf"the log has no clear result for {_ASKED}")
def unclear_result(claim, run):
    return has_outcome(claim, run, "timeout") and claim.end_in(run).logged == "unclear"


@effect(rf"the coordinator reported a failure for {_ASKED}")
def logged_failure(claim, run):
    end = claim.end_in(run)
    return end is not None and (end.outcome == "failure" or end.logged == "fail")


@effect(r"a quorum of the replicas \((.*)\) had logged success")
def quorum_logged(claim, run, peers):
    fact = claim.find("ReplicasLogged")
    check(fact, run)
    assert numbers_in(peers) == sorted(fact.agreed)
    return len(fact.agreed) >= run.started[fact.transaction].quorum


@effect(rf"the coordinator stopped, and {_ASKED} got no answer")
def coordinator_lost(claim, run):
    return has_outcome(claim, run, "lost")


@effect(rf"{_ASKED} took ([\d,]+) ticks rather than \d+")
def slow(claim, run, took):
    began = claim.run.started[claim.explanation.transaction].tick
    end = claim.end_in(run)
    return end is not None and end.tick - began == int(took.replace(",", ""))


@effect(rf"{_ASKED} found (?:nothing|that the key already existed|that the key had another value)")
def refused(claim, run):
    check(claim.find("RefusalDecided"), claim.run)
    return has_outcome(claim, run, "failure")


@effect(rf"peer (\d+) (answered|refused) {_ASKED} (?:when it handled the message|in) \S+")
def answered(claim, run, peer, did):
    fact = claim.find("PeerAnswered")
    check(fact, claim.run)
    assert [*fact.peers] == [int(peer)]
    return has_outcome(claim, run, "success" if did == "answered" else "failure")


@effect(
    r"peer \d+ wrongly (?:(refused “.*”|answered that the key .*?)|confirmed “.*”"
    r"|answered “.*” with (.*?))(?: after a confirmed (\w+))?"
)
def wrong_answer(claim, run, refusal, got, after):
    fact = claim.find("WrongResult")
    check(fact, claim.run)
    assert (after or "") == fact.after
    end = claim.end_in(run)
    if end is None or end.outcome != ("failure" if refusal else "success") or not shows(got, end):
        return False
    # The same answer is right in a run whose clients have seen something else before.
    return run is claim.run or run.is_wrong(end)


_EARLIER_WRITE = r"operation (\d+) (\w+) (\S+) at tick (\d+)"


@effect(_EARLIER_WRITE)
def earlier_write(claim, run, number, did, key, tick):
    fact = claim.find("KeyInTheWay")
    check(fact, run)
    assert (fact.writer, fact.tick) == (int(number), int(tick))
    started = run.started[int(number)]
    return (started.key, OPERATIONS[started.kind].participle) == (key, did)


@effect(r"no client had ever written key \S+")
def never_written(claim, run):
    check(claim.find("NeverWritten"), run)
    return True


@effect(rf"({_PEERS}) had raised an exception in (\w+)")
def earlier_exception(claim, run, peers, handler):
    return all(run.of(e.NodeFailed, peer=peer, handler=handler) for peer in numbers_in(peers))


# --- member lists ---------------------------------------------------------------------------------


@effect(
    rf"({_PEER}) (wrongly )?(suspected|removed) ({_PEER})"
    r"(?: after (\d+) ticks? without a new heartbeat| when its goodbye message arrived| in .*)?"
)
def detection(claim, run, observer, wrongly, verb, member, silence):
    fact = [fact for fact in claim.facts if type(fact).__name__ == "MemberDetected"][-1]
    observer, member = claim.peer(observer), claim.peer(member)
    check(fact, claim.run)
    assert silence is None or int(silence) == fact.tick - fact.since
    if wrongly and not run.is_up(member, fact.tick):
        return False
    return fact.tick in run.ticks_of(LISTS[verb], observer, member)


@effect(
    rf"({_PEER}) (lists|does not list|removed) ({_PEER})( and later added it again| again)?, "
    rf"(and|although) {_PEER} is (up|down)"
)
def listing(claim, run, observer, verb, member, again, joint, state):
    fact = claim.find("ListState")
    check(fact, claim.run)
    observer, member = claim.peer(observer), claim.peer(member)
    is_listed = verb == "lists" or "added" in (again or "")
    assert (joint == "and") == (is_listed == (state == "up"))
    assert bool(again) == (fact.undid is not None)
    found = run.lists(observer, member, fact.tick), run.is_up(member, fact.tick)
    return found == (is_listed, state == "up")


# --- properties and checks ------------------------------------------------------------------------


def find_violation(claim, run):
    """The violation in question, unless it comes after the ticks that the explanation compares."""
    name = claim.explanation.question.split()[-2]
    found = run.violation(name)
    otherwise = claim.find("PropertyOtherwise")
    return None if found and otherwise and found.tick - 1 > otherwise.tick else found


@effect(r"(\w+) was violated")
def violated(claim, run, name):
    assert claim.explanation.question.split()[-2] == name.lower()
    return bool(find_violation(claim, run))


@effect(r"“(.*)” (did not stay true|became false|did not become true in time)")
def false_condition(claim, run, condition, how):
    found = find_violation(claim, run)
    if not found:
        return False
    assert (found.kind == "relapse") == (how == "did not stay true")
    return found.claim.removesuffix(".") == condition


@effect(r"the code of peer (\d+) raised an exception in (.*)")
def exception(claim, run, peer, place):
    return bool(find_violation(claim, run) and run.of(e.NodeFailed, peer=int(peer)))


@effect(
    r"a confirmed write of (\S*) was (lost)|(\S*) is not (stored) at its replicas"
    r"|the peers' member (lists) did not become the same|the peers never formed a (group)"
)
def violation_of_kind(claim, run, lost_key, lost, key, stored, lists, group):
    kinds = {
        "lost": "lost-write", "stored": "misplaced", "lists": "different-lists",
        "group": "no-group",
    }  # fmt: skip
    found = find_violation(claim, run)
    expected = kinds[lost or stored or lists or group], (lost_key or key or "").lower()
    return bool(found) and (found.kind, (found.key or "").lower()) == expected


@effect(r"the property is also violated without the faults")
def violated_anyway(claim, run):
    return bool(find_violation(claim, run.other(tuple(claim.find("ViolatedAnyway").lines))))


@effect(r"no fault had happened")
def no_fault(claim, run):
    check(claim.find("NoFaultYet"), run)
    return True


@effect(r"the check failed")
def check_failed(claim, run):
    return not run.checks[claim.find("CheckJudged").check].passed


@effect(r"the check also fails without the added actions")
def fails_anyway(claim, run):
    check(claim.find("FailsAnyway"), run)
    return True


@effect(rf"(?:{_PEERS} took over the key, and )?{_ASKED} still had a quorum, although .*")
def unexpected_quorum(claim, run):
    check(claim.find("CheckOutgrown"), claim.run)
    return has_outcome(claim, run, "success")


@effect(rf"(\d+) replicas? logged {_ASKED}, while the test expects \d+ replicas? to log it")
def unexpected_count(claim, run, count):
    check(claim.find("CheckOutgrown"), claim.run)
    end = claim.end_in(run)
    answers = run.of(e.ReplicaAnswered, transaction=end.transaction) if end else []
    return len({answer.peer for answer in answers}) == int(count)


@effect(r"the test expects different \w+ in the log, although the logged \w+ are correct")
def unexpected_list_changes(claim, run):
    check(claim.find("CheckOutgrown"), claim.run)
    return check_failed(claim, run)


# --- keys -----------------------------------------------------------------------------------------


@effect(rf"(?:key (\S+)|the data) is ({_DAMAGE})")
def damaged_key(claim, run, key, damage):
    key = key or ""
    tick = (claim.find("KeyDamaged") or claim.find("KeysOtherwise")).tick
    if run is claim.run:
        return keys.has_damage(run, key, tick, _DAMAGES[damage])
    return not keys.is_intact(run, key, tick)


@effect(r"(from tick \d+ on, only .* had .*, and no other peer got a copy in .*)")
def copies_not_restored(claim, run, clause):
    fact = claim.find("CopiesNotRestored")
    check(fact, run)
    return fact.text == f"{clause}."


@effect(rf"([\d,]+) keys are ((?:{_DAMAGE}|, | or )+) \((.*)\)")
def damaged_keys(claim, run, count, damages, names):
    fact = claim.find("KeysOtherwise")
    assert len(fact.keys) == int(count.replace(",", ""))
    assert {*re.split(", | and ", re.sub(r" and \d+ more$", "", names))} <= {*fact.keys}
    if run is not claim.run:
        return not all(keys.is_intact(run, key, fact.tick) for key in fact.keys)
    named = [_DAMAGES[words] for words in re.findall(_DAMAGE, damages)]
    return all(
        any(keys.has_damage(run, key, fact.tick, damage) for damage in named) for key in fact.keys
    )
