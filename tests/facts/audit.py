"""Checks of the sentences of `ringscope.checking.audit`: faults, harm, evidence and doubts.

Such a sentence is about the whole run, or about one episode of the user's faults. For an episode,
`told` has its first tick as "since", the tick after its last one as "end", and its "faults".
"""

import re
from collections import Counter

from tests.facts.guarantees import (
    GUARANTEE,
    find_action,
    has_no_effect,
    in_scope,
    list_changes,
    list_incomplete_keys,
    list_replicas,
    split_lines,
)
from tests.facts.limits import LIMITS
from tests.facts.sentences import PEERS, SENTENCES, N, Patterns, parse_peers

from ringscope import events as e

fact = SENTENCES.fact
HEADLINES = Patterns("headline")
HARMS = Patterns("harm")
EVIDENCE = Patterns("evidence")
CONTROLS = Patterns("comparison")

SENTENCES.advice("End it to see whether the peers recover.")


def list_own_faults(run, told):
    return told.get("faults", run.clicks)


def describe_episode(answer, run):
    """Return the entries of `told` for one of the `faults` of a run's `tolerance`."""
    return {
        "since": answer["began"],
        "end": run.tick if answer["closed"] is None else answer["closed"] + 1,
        "faults": [click for click in run.clicks if str(click) in answer["lines"]],
    }


# --- the names of faults --------------------------------------------------------------------------

_LASTING = {
    "pause": "PAUSE", "slowdown": "SLOW", "clock error": "SKEW", "churn": "CHURN",
    "message loss": "DROP", "link cut": "CUT", "network split": "PARTITION",
    "message delay": "DELAY", "message duplication": "DUPLICATE", "message reordering": "REORDER",
    "clogged link": "CLOG", "flapping": "FLAP",
}  # fmt: skip
_CHANGES = {
    "crash": (e.PeerFailed, "FAIL KILL"),
    "shutdown": (e.PeerLeaving, "LEAVE"),
    "restart": (e.PeerStarted, "RESTART JOIN"),
    "addition": (e.PeerStarted, "JOIN"),
}
_HEALING = ("HEAL", "RESUME", "FORGET")
_NOUN = "|".join([*_LASTING, *_CHANGES])
_NUMBER_WORDS = {"six": 6, "seven": 7, "eight": 8, "nine": 9, "ten": 10}
_GROUP = rf"((?:{_NOUN})(?:(?:, | and )(?:{_NOUN}))*)(?: of ({PEERS}|\w+ peers))?"


def first_word(action):
    return action.verb().split()[0]


def find_peers(run, noun, faults):
    """Return the peers to which `faults` have done `noun`, or None if they have not done it."""
    if noun in _LASTING:
        matching = [f for f in faults if first_word(f) == _LASTING[noun]]
        return {getattr(fault, "peer", None) for fault in matching} - {None} if matching else None
    kind, verbs = _CHANGES[noun]
    matching = [fault for fault in faults if first_word(fault) in verbs.split()]
    peers = set()
    for fault in matching:
        changes = run.of(kind, tick=fault.tick)
        if re.match("FAIL (BEFORE|AFTER)", fault.verb()):
            changes = [crash for crash in run.of(kind) if crash.within and crash.tick >= fault.tick]
        peers |= {c.peer for c in changes if c.peer == getattr(fault, "peer", c.peer)}
    return peers or None


def check_fault_names(text, run, told, *, is_complete=False):
    """Check a name such as "your crash of peer 3". If `is_complete`, it must omit no fault."""
    run = in_scope(run, told)
    whose, _, name = text.partition(" ")
    faults = run.applied
    if whose.lower() == "your":
        faults = [fault for fault in list_own_faults(run, told) if fault in run.applied]
    if match := re.fullmatch(r"(\d+) faults", name):
        assert int(match[1]) <= len(faults)
        if is_complete and int(match[1]) < len(faults):
            lasting = [f for f in faults if first_word(f) not in _HEALING]
            assert int(match[1]) >= sum(not has_no_effect(run, fault) for fault in lasting)
        return
    assert re.fullmatch(rf"{_GROUP}(?:(?:, | and ){_GROUP})*", name), "unknown name"
    for nouns, peers in re.findall(_GROUP, name):
        for noun in re.findall(_NOUN, nouns):
            found = find_peers(run, noun, faults)
            assert found is not None, f"no {noun}"
            if not found:  # This is a fault of the network.
                continue
            if count := _NUMBER_WORDS.get(peers.split()[0]):
                assert len(found) == count or (len(found) > count and not is_complete)
            else:
                named = parse_peers(peers)
                assert named == found or (named < found and not is_complete), found


# --- headlines ------------------------------------------------------------------------------------


@fact(r"Tick (?P<began>\d+): (?P<headline>[^:]+)(?:: (?P<rest>.+))?")
def answer_for_one_episode(run, told, began, headline, rest):
    [answer] = [a for a in told["grade"]["verdict"]["tolerance"]["faults"] if a["began"] == began]
    told.pop("moment", None)
    told.update(describe_episode(answer, run))
    assert began == told["faults"][0].tick
    HEADLINES.check(headline, run, told)
    if rest:
        SENTENCES.check(rest, run, told)


@fact(r"Faults: (?P<headline>.+)")
def answer_for_all_faults(run, told, headline):
    HEADLINES.check(headline, run, told)


@HEADLINES.fact(r"Survived (?P<faults>.+?)(?P<so_far> so far)?")
def survived(run, told, faults, so_far):
    check_fault_names(faults, run, told, is_complete=True)
    run = in_scope(run, told)
    assert not so_far or run.in_force
    assert not run.final.damaged


@HEADLINES.fact(r"(?:Too little evidence about|Still checking) (?P<faults>.+)")
def too_little_evidence(run, told, faults):
    check_fault_names(faults, run, told)


@HEADLINES.fact(r"Fault tolerance was not tested")
def not_tested(run, told):
    faults = list_own_faults(run, told) or run.applied
    assert all(has_no_effect(in_scope(run, told), fault) for fault in faults)


@HEADLINES.fact(r"(?P<sentence>Your .+)")
def sentence_as_headline(run, told, sentence):
    SENTENCES.check(sentence, run, told)


@fact(rf"(?P<faults>Your .+) brought (?P<count>{N}) keys? back", repeats_run=True)
def keys_brought_back(run, told, faults, count):
    episodes = told["grade"]["verdict"]["tolerance"]["faults"]
    scopes = [describe_episode(answer, run) for answer in episodes if answer["restored"]]
    scope = next((s for s in scopes if s["since"] == told.get("since")), scopes[-1])
    check_fault_names(faults, run, scope)
    run = in_scope(run, scope)
    restarts = [fault for fault in scope["faults"] if first_word(fault) in ("RESTART", "JOIN")]
    back = run.without(restarts).final.damaged - run.final.damaged
    assert len([key for key in back if None not in run.allowed_values(key)]) <= count <= len(back)


@HEADLINES.fact(r"(?P<harm>.+), also without (?P<faults>your .+)", repeats_run=True)
def harm_also_without_faults(run, told, harm, faults):
    check_fault_names(faults, run, told)
    run = in_scope(run, told)
    HARMS.check(harm, run, told)
    HARMS.check(harm, run.without(list_own_faults(run, told)), {"since": told.get("since", 0)})


@HEADLINES.fact(r"(?P<harm>.+?)(?: after (?P<faults>(?:your|the) .+))?")
def harm_after_faults(run, told, harm, faults):
    if faults:
        check_fault_names(faults, run, told)
    HARMS.check(harm, in_scope(run, told), told)


@HARMS.fact(r"The code had an error")
def code_had_an_error(run):
    assert run.of(e.NodeFailed) or run.final.errors


@HARMS.fact(r"A write was (?:on no running peer|lost)")
def write_was_lost(run):
    assert list_unheld_keys(run) or run.final.damaged


@HARMS.fact(r"A key was damaged for a while")
def key_was_damaged(run, told):
    tolerance = told["grade"]["verdict"]["tolerance"]
    assert tolerance["key"] in run.at(tolerance["tick"] + 1).final.damaged


@HARMS.fact(r"A client got a wrong answer")
def client_got_wrong_answer(run):
    assert run.wrong_answers


@HARMS.fact(r"An operation did not succeed")
def operation_did_not_succeed(run):
    assert run.unanswered


def has_had_wrong_lists(run, told):
    """Return whether a list is wrong at the end, or was wrong long after a change."""
    ends = [*list_changes(run), run.tick]
    return any(not run.at(tick).has_correct_lists for tick in set(ends) if tick > 30)


@HARMS.fact(r"A member list was wrong|The member lists differed")
def list_was_wrong(run, told):
    assert has_had_wrong_lists(run, told)


@HARMS.fact(r"A live peer was removed")
def live_peer_was_removed(run):
    assert any(removal.was_up for removal in run.removals)


@HARMS.fact(r"The guarantee “replicas” was violated")
def replicas_were_violated(run):
    assert has_had_misplaced_key(run)


def has_had_misplaced_key(run, keys=None):
    for tick in sorted({*list_changes(run), run.tick}, reverse=True):
        earlier = run.at(tick)
        for key, versions in earlier.versions.items():
            values = [earlier.copies[key].get(peer) for peer in versions]
            is_misplaced = versions.keys() != list_replicas(earlier, key) or len(set(values)) > 1
            if is_misplaced and (keys is None or key in keys):
                return True
    return False


# --- keys -----------------------------------------------------------------------------------------

_STATES = {
    "lost": "lost", "wrong": "wrong", "back after a delete": "returned", "intact": "intact",
    "unreadable": "unanswered", "not checked": "unchecked",
}  # fmt: skip
_STATE = "|".join(_STATES)
_COUNT = rf"({N})(?: of ({N}) keys?)? (?:is|are) ({_STATE})(?: \(see key (\w+)\))?"
KEY_COUNTS = rf"{N} of {N} keys? (?:is|are) (?:{_STATE}).*"


def assert_key_counts(run, counts, total=None, examples=None):
    """Assert that a client can find `counts[state]` keys in each state after `run`."""

    def assert_in(final):
        states = final.possible_states
        assert total is None or total == len(states), len(states)
        for state, count in counts.items():
            certain = sum(found == {state} for found in states.values())
            possible = sum(state in found for found in states.values())
            assert certain <= count <= possible, f"{certain} to {possible} are {state}"
        for key, state in (examples or {}).items():
            assert state in states[key], states[key]

    try:
        assert_in(run.final)
    except AssertionError:
        assert_in(run.early_final)  # A slow store may recover only after its time for that.


def check_key_counts(text, run, told):
    assert re.fullmatch(rf"{_COUNT}(?:(?:, | and ){_COUNT})*", text), "unknown counts"
    clauses = re.findall(_COUNT, text)
    counts = dict.fromkeys(_STATES.values(), 0)
    counts |= {_STATES[state]: int(count) for count, _, state, _ in clauses}
    examples = {key: _STATES[state] for _, _, state, key in clauses if key}
    assert sum(counts.values()) == int(clauses[0][1])
    assert_key_counts(run, counts, int(clauses[0][1]), examples)
    if examples:
        [told["key"]] = examples
        told["is_about_final_reads"] = True


@HARMS.fact(rf"(?P<count>{N}) keys? (?:is|are) (?P<state>{_STATE}|damaged)")
def damaged_keys(run, count, state):
    if state == "damaged":
        states = run.early_final.possible_states.values()
        assert len(run.final.damaged) <= count <= sum(found != {"intact"} for found in states)
    else:
        assert_key_counts(run, {_STATES[state]: count})


@fact(rf"(?P<later>After the time to recover, )?(?P<counts>{KEY_COUNTS})")
def key_counts(run, told, later, counts):
    # This is about the end of the period, not about the tick of an earlier sentence.
    if later or counts not in told.get("dated", ""):
        told.pop("moment", None)
    check_key_counts(counts, in_scope(run, told), told)


def is_confirmed_to_exist(run, key):
    writes = [op for op in run.histories[key] if op.start.writes and op.has_succeeded]
    return bool(writes) and max(writes, key=lambda op: op.end.tick).written is not None


def list_unheld_keys(run):
    """Return the confirmed keys that were stored, and that no running peer has any more."""
    return {
        key
        for key, held in run.copies.items()
        if not held and is_confirmed_to_exist(run, key) and not run.versions[key]
    }


@fact(
    rf"(?P<count>{N}) of (?P<total>{N}) keys? (?:is|are) on no running peer "
    r"\(see key (?P<key>\w+)\)"
)
def unheld_keys(run, told, count, total, key):
    run = in_scope(run, told)
    told["key"] = key
    assert key in list_unheld_keys(run)
    # A delete without an answer may have removed its key.
    certain = [key for key in list_unheld_keys(run) if None not in run.allowed_values(key)]
    assert len(certain) <= count <= len(list_unheld_keys(run))
    assert sum(is_confirmed_to_exist(run, key) for key in run.histories) <= total
    assert total <= sum(any(op.has_succeeded for op in ops) for ops in run.histories.values())


@fact(
    r"A read of key (?P<key>\w+) through peer (?P<peer>\d+) "
    r"(?P<how>got no answer in time|was logged as failed)"
)
def final_read_without_answer(run, told, key, peer, how):
    reads = in_scope(run, told).early_final.reads[key]
    [read] = [read for read in reads if read.start.coordinator == peer]
    assert not read.is_answered
    assert (read.end.logged == "fail") == ("logged" in how)
    told["operation"] = read


@fact(r"A read returns '(?P<value>\w+)', which no client wrote to this key")
def final_read_of_invented_value(run, told, value):
    run = in_scope(run, told)
    told["value"] = value
    written = run.written_values(told["key"])
    found = {read.found for read in run.early_final.reads[told["key"]] if read.has_succeeded}
    assert value not in written
    # Which other value a store confuses with the right one depends on the order of the reads.
    is_of_other_key = any(value in run.written_values(key) for key in run.histories)
    assert value in found or (found - written and is_of_other_key)


@fact(
    r"A client wrote it to key (?P<other>\w+), which peer (?P<peer>\d+) was reading at the same "
    r"time"
)
def value_of_other_key(run, told, other, peer):
    run = in_scope(run, told)
    assert told["value"] in run.written_values(other)
    assert peer in run.up


@fact(r"Peer (?P<peer>\d+) does not find this key, although other peers do")
def one_peer_misses_key(run, told, peer):
    reads = in_scope(run, told).early_final.reads[told["key"]]
    [read] = [read for read in reads if read.start.coordinator == peer]
    assert read.end.outcome == "failure"
    assert any(other.has_succeeded for other in reads)


@fact(
    r"After the time to recover, peer (?P<peer>\d+) does not answer a read of key (?P<key>\w+), "
    r"although other peers do"
)
def one_peer_is_silent(run, told, peer, key):
    final = in_scope(run, told).early_final
    [read] = [read for read in final.reads[key] if read.start.coordinator == peer]
    assert not read.is_answered
    assert final.states_of(key) != {"unanswered"}


@fact(
    r"Peer (?P<peer>\d+) stores '(?P<value>\w+)' for key (?P<key>\w+), although no client wrote "
    r"this value to the key"
)
def corrupt_copy(run, told, peer, value, key):
    run = in_scope(run, told)
    assert run.early_final.recovered.copies[key][peer] == value
    assert value not in run.written_values(key)


@fact(rf"(?P<count>{N}) keys? lacks? a copy after the time to recover")
def keys_lack_a_copy(run, told, count):
    assert count == len(list_incomplete_keys(in_scope(run, told)))


@fact(r"The code had an error while a copy of the run read all keys")
def error_in_final_reads(run, told):
    told["errors"] = in_scope(run, told).early_final.errors
    assert told["errors"]


# --- other harm -----------------------------------------------------------------------------------


@fact(r"A client got a wrong answer about key (?P<key>\w+)")
def wrong_answer_about_key(run, told, key):
    told.pop("moment", None)
    told["key"] = key
    assert key in [operation.start.key for operation in in_scope(run, told).wrong_answers]


@fact(r"A replica of key (?P<key>\w+) lacks its copy")
def replica_lacks_copy(run, told, key):
    told["key"] = key
    assert has_had_misplaced_key(in_scope(run, told), [key])


@fact(r"An operation on key (?P<key>\w+) did not succeed")
def operation_on_key_did_not_succeed(run, told, key):
    told["key"] = key
    assert key in [operation.start.key for operation in in_scope(run, told).unanswered]


@fact(r"The member lists stay wrong")
def lists_stay_wrong(run, told):
    told.pop("moment", None)  # This is about the end of the period.
    assert not in_scope(run, told).has_correct_lists


@fact(r"The member lists stay different")
def lists_stay_different(run, told):
    told.pop("moment", None)
    # A list may have been different until its peer crashed.
    earlier = (run.at(tick) for tick in {*list_changes(run), in_scope(run, told).tick})
    assert any(
        len({frozenset(listed) for listed in then.lists.values()}) > 1
        for then in earlier
        if then.tick > 30
    )


@fact(
    r"“(?P<asked>[^”]+)” through peer (?P<peer>\d+) "
    r"(?P<how>got no answer by|got no clear answer by|was logged as failed at) tick (?P<tick>\d+)"
)
def missing_answer(run, told, asked, peer, how, tick):
    logged = {"got no answer by": "", "was logged as failed at": "fail"}.get(how, "unclear")
    for operation in run.unanswered:
        end = operation.end
        if (operation.start.asked, end.coordinator, end.tick) == (asked, peer, tick):
            assert end.logged == logged
            told["operation"] = operation
            told["key"] = end.key
            return
    raise AssertionError("no such operation")


@fact(
    r"“(?P<asked>[^”]+)” through peer (?P<peer>\d+) timed out at tick (?P<tick>\d+), and was "
    r"answered at tick (?P<late>\d+)"
)
def late_answer(run, told, asked, peer, tick, late):
    missing_answer(run, told, asked, peer, "got no answer by", tick)
    assert run.of(e.OperationAnsweredLate, transaction=told["operation"].end.transaction, tick=late)


_MISSING = {
    "got no answer in time": "",
    "logged as failed": "fail",
    "got no clear answer": "unclear",
}
_MISSING_ANSWERS = r"from tick (?P<first>\d+) to (?P<last>\d+), (?P<counts>\d.+)"


@fact(_MISSING_ANSWERS)
def count_of_missing_answers(run, first, last, counts):
    clauses = re.findall(rf"(\d+) (?:operations? )?(?:was |were )?({'|'.join(_MISSING)})", counts)
    assert len(clauses) == len(re.findall(r"\d+", counts))
    ends = (operation.end for operation in run.unanswered)
    found = Counter(end.logged for end in ends if first <= end.tick <= last)
    assert found == {_MISSING[words]: int(count) for count, words in clauses}, found


@fact(r"This is beyond the limits: (?P<limit>.+)")
def harm_is_beyond_the_limits(run, told, limit):
    LIMITS.check(limit, in_scope(run, told), told)


# --- the same run without the user's faults -------------------------------------------------------


@fact(r"Without your (?P<noun>faults?), (?P<clause>.+)", repeats_run=True)
def without_your_faults(run, told, noun, clause):
    faults = list_own_faults(run, told)
    # A line that only ends a fault need not count as one.
    harmful = [fault for fault in faults if first_word(fault) not in _HEALING]
    assert len(harmful) <= 1 if noun == "fault" else len(faults) > 1
    CONTROLS.check(clause, run.at(told.get("end", run.tick)).without(faults), {})


@CONTROLS.fact(rf"(?P<counts>{KEY_COUNTS})")
def keys_in_control(run, counts):
    check_key_counts(counts, run, {})


@CONTROLS.fact(_MISSING_ANSWERS)
def missing_answers_in_control(run, first, last, counts):
    count_of_missing_answers(run, first, last, counts)


@CONTROLS.fact(r"the code has (?P<error>an error too|no error)")
def errors_in_control(run, error):
    assert bool(run.of(e.NodeFailed)) == (error != "no error")


@CONTROLS.fact(rf"the guarantee “(?P<name>{GUARANTEE})” (?P<state>holds|is violated too)")
def guarantee_in_control(run, name, state):
    if state == "holds":
        # A list or a copy may be wrong for a while. Only lasting harm is a violation.
        is_true = {
            "consistency": lambda: not run.wrong_answers,
            "durability": lambda: not run.final.damaged,
            "accuracy": lambda: not list_false_removals(run),
            "completeness": lambda: run.has_correct_lists,
            "agreement": lambda: len({frozenset(m | {p}) for p, m in run.lists.items()}) == 1,
            "replicas": lambda: not list_incomplete_keys(run),
            "progress": lambda: any(op.is_answered for op in run.operations.values()),
        }[name]()
    else:
        is_true = {
            "consistency": lambda: run.wrong_answers,
            "durability": lambda: list_unheld_keys(run) or run.final.damaged,
            "accuracy": lambda: any(removal.was_up for removal in run.removals),
            "completeness": lambda: has_had_wrong_lists(run, {}),
            "agreement": lambda: has_had_wrong_lists(run, {}),
            "replicas": lambda: has_had_misplaced_key(run),
            "progress": lambda: run.unanswered,
        }[name]()
    assert is_true


# --- the evidence for "Survived" ------------------------------------------------------------------


@fact(
    rf"(?P<clauses>(?:removed by all|all member lists|no live peer removed|{N} of {N} keys? intact"
    r"|no wrong answer).*)"
)
def evidence(run, told, clauses):
    for clause in clauses.split(", "):
        EVIDENCE.check(clause, run.at(told.get("end", run.tick)), told)


def list_crashes(run, told):
    """Return the crashes that the text is about: the user's, if the user has added a fault."""
    applied = [fault for fault in list_own_faults(run, told) if fault in run.applied]
    faults = [fault for fault in applied if first_word(fault) not in _HEALING]
    if not faults or told.get("is_about_all_faults"):
        return run.of(e.PeerFailed)
    churns = [p for p in run.periods if p.fault in faults and first_word(p.fault) == "CHURN"]
    crashed = find_peers(run, "crash", faults) or set()
    ticks = [fault.tick for fault in faults]
    return [
        crash
        for crash in run.of(e.PeerFailed)
        if (crash.peer in crashed and (crash.tick in ticks or crash.within))
        or any(period.began <= crash.tick < period.ended for period in churns)
    ]


@EVIDENCE.fact(rf"removed by all in (?P<ticks>{N}) ticks?")
def removed_by_all(run, told, ticks):
    times = []
    for crash in list_crashes(run, told):
        starts = [start.tick for start in run.of(e.PeerStarted, peer=crash.peer)]
        until = min((tick for tick in starts if tick > crash.tick), default=run.tick)
        assert not any(crash.peer in members for members in run.at(until).lists.values())
        removals = [r.tick for r in run.at(until).removals if r.member == crash.peer]
        times.append(max(removals) - crash.tick)
    assert ticks == max(times), times


@EVIDENCE.fact(r"all member lists correct(?P<again> again after a live peer was removed)?")
def lists_are_correct(run, told, again):
    assert run.has_correct_lists
    if again:
        assert any(r.was_up and r.tick >= told.get("since", 0) for r in run.removals)


def list_false_removals(run):
    """Return the removals of running peers that are not leaving, and have not just restarted.

    For T_CLEANUP ticks after a restart, a removal is the correct result of the earlier crash.
    """
    leaving = {event.peer for event in run.of(e.PeerLeaving)}
    false_removals = []
    for removal in run.removals:
        restarts = run.of(e.PeerStarted, peer=removal.member)[1:]
        is_of_crash = any(0 <= removal.tick - r.tick <= run.scenario.t_cleanup for r in restarts)
        if removal.was_up and removal.member not in leaving and not is_of_crash:
            false_removals.append(removal)
    return false_removals


@EVIDENCE.fact(r"no live peer removed")
def no_live_peer_removed(run):
    assert not list_false_removals(run)


@EVIDENCE.fact(rf"(?P<count>{N}) of (?P<total>{N}) keys? intact(?: at tick (?P<tick>\d+))?")
def keys_are_intact(run, count, total, tick):
    assert count == total
    assert_key_counts(run.at(tick + 1) if tick else run, {"intact": count}, total)


@EVIDENCE.fact(rf"the copies of (?P<count>{N}) keys? differ")
def copies_differ(run, count):
    copies = run.final.recovered.copies.values()
    assert count == sum(len(set(held.values())) > 1 for held in copies)


@EVIDENCE.fact(rf"(?P<count>{N}) keys? lacks? a copy")
def keys_without_a_copy(run, count):
    assert count == len(list_incomplete_keys(run)), list_incomplete_keys(run)


def list_short_keys(run):
    existing = (key for key in run.histories if None not in run.allowed_values(key))
    return [key for key in existing if len(run.copies.get(key, ())) < run.scenario.replicas]


@EVIDENCE.fact(rf"(?P<count>{N}) keys? ha(?:s|ve) fewer than (?P<replicas>\d) copies")
def keys_with_few_copies(run, count, replicas):
    assert (count, replicas) == (len(list_short_keys(run)), run.scenario.replicas)


def list_lost_copies(run, told):
    """Return (tick, key) for each copy whose loss left its key with too few copies."""
    return [
        (tick, key)
        for (tick, _, key), left in zip(run.lost_copies, run.copies_left, strict=True)
        if tick >= told.get("since", 0) and left < run.scenario.replicas
    ]


def may_return_without_repair(run, key, tick):
    """Return whether a client writes the key after `tick`, or a restarted peer finds it on disk."""
    writes = (op for op in run.histories[key] if op.start.writes)
    if any(op.end is None or op.end.tick >= tick for op in writes):
        return True
    restarts = {(start.tick, start.peer) for start in run.of(e.PeerStarted) if start.keeps_store}
    copies = (copy for copy in run.of(e.CopyStored) if copy.key == key and copy.tick >= tick)
    return any((copy.tick, copy.peer) in restarts for copy in copies)


@EVIDENCE.fact(rf"(?P<count>{N}) lost cop(?:y|ies) restored")
def copies_restored(run, told, count):
    lost = list_lost_copies(run, told)
    untouched = [key for tick, key in lost if not may_return_without_repair(run, key, tick)]
    assert len(untouched) <= count <= len(lost), (len(untouched), len(lost))
    assert not list_short_keys(run)


@EVIDENCE.fact(r"repair not tested(?P<no_loss> \(no copy was lost\))?")
def repair_not_tested(run, told, no_loss):
    lost = list_lost_copies(run, told)
    assert bool(lost) != bool(no_loss)
    assert all(may_return_without_repair(run, key, tick) for tick, key in lost)


@EVIDENCE.fact(r"copies not checked")
def copies_not_checked(run):
    assert not run.of(e.CopyStored)


@EVIDENCE.fact(r"no wrong answer")
def no_wrong_answer(run, told):
    assert not [op for op in run.wrong_answers if op.end.tick >= told.get("since", 0)]


# --- doubts ---------------------------------------------------------------------------------------


@fact(r"The run has ended, but (?P<rest>.+)")
def run_has_ended(run, told, rest):
    assert in_scope(run, told).tick == run.scenario.ticks
    SENTENCES.check(rest, run, told)


@fact(
    rf"(?P<fault>the (?:{_NOUN})(?: of peer \d+)?) "
    r"(?:is still active|lasts until tick (?P<until>\d+))"
)
def fault_is_active(run, told, fault, until):
    noun = re.search(_NOUN, fault)[0]
    active = [period.fault for period in in_scope(run, told).in_force]
    active = [fault for fault in active if getattr(fault, "until", None) == until]
    peers = find_peers(run, noun, active)
    assert peers is not None
    assert parse_peers(fault) <= peers


@fact(r"No fault has taken effect")
def no_fault_has_taken_effect(run):
    assert all(has_no_effect(run, fault) for fault in run.applied)


@fact(r"(?P<lines>[A-Z]{3,} .+) had no effect")
def clicks_without_effect(run, told, lines):
    for line in split_lines(lines):
        [click] = [click for click in list_own_faults(run, told) if click.text == line][:1]
        assert has_no_effect(in_scope(run, told), find_action(run, str(click)))


@fact(rf"The value of (?P<count>{N}) keys? could not be checked")
def value_not_checked(run, told, count):
    final = in_scope(run, told).final
    is_open = {key: len(final.recovered.allowed_values(key)) > 1 for key in final.reads}
    assert count <= sum(is_open[key] or "unanswered" in final.states_of(key) for key in is_open)


@fact(r"No peer is running")
def no_peer_is_running(run, told):
    assert not in_scope(run, told).up


@fact(r"The member lists are not correct yet")
def lists_not_correct_yet(run, told):
    assert not in_scope(run, told).has_correct_lists


@fact(r"Some copies are not in place yet")
def copies_not_in_place_yet(run, told):
    assert has_had_misplaced_key(in_scope(run, told))


@fact(r"The effects are checked after tick (?P<tick>\d+)")
def effects_are_checked_later(run, told, tick):
    assert tick >= in_scope(run, told).tick


@fact(rf"(?P<name>{GUARANTEE}) was not checked")
def guarantee_not_checked(run, told, name):
    """The next sentence gives the reason, and has its own check."""
    run = in_scope(run, told)
    assert name != "code" or not run.of(e.NodeFailed)
    assert name != "consistency" or not run.wrong_answers
