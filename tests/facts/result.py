"""Checks of the sentences of `ringscope.checking.result.text`.

`told["grade"]` is the run's grade as REST gives it, and `told["case"]` is its `Case`.
`outcome.py` checks the outcome and the points in that grade.
"""

import re

from tests.facts.audit import check_fault_names
from tests.facts.guarantees import GUARANTEE, has_no_effect
from tests.facts.interfaces import WORDS, total_of
from tests.facts.limits import LIMITS
from tests.facts.outcome import is_unchanged_test, list_checks
from tests.facts.points import count_points, grep, tick_of, write_log
from tests.facts.sentences import SENTENCES, N, Patterns
from tests.facts.truth import Truth

import ringscope as rs
from ringscope import events as e

fact = SENTENCES.fact
CODE = r"(?P<code>your code|the built-in store(?: with the bug CASE-\d+)?)"

SENTENCES.advice(
    "Change the tick or the target of the fault, and run again.",
    "End the fault earlier, with UNTIL or HEAL, and leave time to recover.",
    "Extend the scenario to test this, and run again.",
    "Fix the code, and run again.",
    "Keep more peers running until the run ends.",
    "Raise TICKS, or extend the scenario.",
    "Raise TICKS, or move the fault to an earlier tick.",
    "To look for faults that make a client see this, run `ringscope hunt`.",
    "To see what happened, use `ringscope why`, or “Why?” in the dashboard.",
    "To test fault tolerance, add a fault, such as a crash.",
    "To test more, try other faults or seeds.",
    "To test the detector, replace the fault with a pause of a few ticks.",
)


# --- the headline, and the tested code ------------------------------------------------------------


@fact(
    r"(?P<word>Passed|Failed|Not decided)"
    r"(?: \((?P<points>\d+) of (?P<maximum>\d+) points\)"
    r"|, although the tests give (?P<full>\d+) of (?P=full) points)?"
)
def headline(run, told, word, points, maximum, full):
    assert word == WORDS[told["grade"]["verdict"]["outcome"]]
    if maximum or full:
        assert total_of(told["grade"]) == ((full, full) if full else (points, maximum))


def assert_code_is_named(run, code):
    expected = "your code" if run.scenario.code else "the built-in store"
    if not run.scenario.code and run.scenario.store != "SOUND":
        expected += f" with the bug {run.scenario.store}"
    assert code.lower() == expected.lower()


@fact(
    r"Tested code: (?:(?P<built_in>the built-in store.*)|your (?:file|folder) (?P<name>[^ /]+)/? "
    r"\((?P<reference>\S+)\)(?P<protocol> with the built-in membership protocol)?)"
)
def tested_code(run, told, built_in, name, reference, protocol):
    if built_in:
        assert_code_is_named(run, built_in)
        return
    assert (name, reference) == (told["case"].code.name, run.scenario.code.reference)
    assert not protocol or run.scenario.membership != "NODE"


@fact(r"This is one run with Ringscope's driver, and not the grade of the folder")
def single_run_of_cpp(run, told):
    assert told["case"].store.is_cpp
    assert count_points(run)


# --- a pass ---------------------------------------------------------------------------------------


def assert_no_harm(run):
    assert not run.final.damaged
    assert not run.wrong_answers
    assert not run.of(e.NodeFailed)


@fact(r"All checks hold, and the run had no fault")
def pass_without_fault(run):
    assert all(has_no_effect(run, fault) for fault in run.applied)
    assert all(points == maximum for points, maximum in count_points(run).values())
    assert_no_harm(run)


@fact(rf"{CODE} survived (?P<faults>.+)")
def survived(run, told, code, faults):
    assert_code_is_named(run, code)
    check_fault_names(faults, run, told, is_complete=True)
    told["is_about_all_faults"] = faults.startswith("the ")
    assert_no_harm(run)
    assert run.up


@fact(r"This is allowed: (?P<limit>.+)")
def harm_is_allowed(run, told, limit):
    LIMITS.check(limit, run, told)


# --- who is to blame ------------------------------------------------------------------------------


@fact(rf"(?:This is|The run also shows) a bug in {CODE}")
def bug(run, told, code):
    assert_code_is_named(run, code)
    assert not told["case"].store.is_correct


@fact(r"This is a bug under any faults")
def crash_is_a_bug(run):
    assert run.of(e.NodeFailed)


@fact(r"The (?P<subject>faults are|scenario is) beyond the limits: (?P<limit>.+)")
def beyond_the_limits(run, told, subject, limit):
    assert run.applied or subject == "scenario is"
    LIMITS.check(limit, run, told)


@fact(
    r"The built-in store (?P<verb>passes|fails) the same scenario(?:, too)?"
    r"|For the built-in store, the same scenario is not decided"
)
def outcome_of_built_in_store(run, told, verb):
    scenario = rs.load(re.sub(r"STORE: .*\n", "", told["case"].conf))
    outcome = {"passes": "passed", "fails": "failed", None: "undecided"}[verb]
    assert rs.run(scenario).verdict.outcome == outcome
    if outcome == "passed":
        assert_no_harm(Truth(scenario))


@fact(r"The run has ended too early")
def ended_too_early(run):
    ticks = [fault.tick for fault in run.applied]
    ticks += [min(period.ended, run.tick) for period in run.periods]
    ticks += [operation.start.tick for operation in run.operations.values()]
    assert max(ticks) > run.tick - 150


# --- guarantees -----------------------------------------------------------------------------------


@fact(r"Guarantees: (?P<held>\d+) of (?P<total>\d+) holds?(?P<rest>(?:, .+)?)")
def count_of_guarantees(run, told, held, total, rest):
    names = re.findall(GUARANTEE, rest)
    more = re.findall(r"(\d+) more", rest)
    assert held + len(names) + sum(map(int, more)) == total
    violated = re.findall(GUARANTEE, rest.rpartition("violated")[0])
    assert ("code" in violated) == bool(run.of(e.NodeFailed)) or more
    assert ("consistency" not in violated) or run.wrong_answers
    assert ("accuracy" not in violated) or any(removal.was_up for removal in run.removals)
    assert (held == total) == (told["grade"]["verdict"]["outcome"] == "passed")


# --- points ---------------------------------------------------------------------------------------


@fact(
    r"Course points: (?P<points>\d+) of (?P<maximum>\d+)(?:, (?P<failed>\d+) checks? failed)?"
    r"(?:, (?P<others>\d+) checks? do(?:es)? not apply)?"
)
def course_points(run, points, maximum, failed, others):
    checks = count_points(run).values()
    assert (points, maximum) == tuple(map(sum, zip(*checks, strict=True)))
    assert (failed or 0) + (others or 0) == sum(earned < most for earned, most in checks)
    assert not others or not is_unchanged_test(run)


def list_verbs(run):
    """Return the first words of the user's faults that were applied."""
    return {click.verb().split()[0] for click in run.clicks if click in run.applied}


#: For each assumption of the course's tests, the faults that can make it untrue.
_BREAKING_VERBS = {
    r"no (extra )?crash( while peers join)?|exactly (one crash|5 crashes)": "FAIL KILL CHURN",
    r"a reliable network|no extra network fault": (
        "DROP CUT PARTITION DELAY DUPLICATE REORDER CLOG FLAP"
    ),
    r"no paused or slow peer": "PAUSE SLOW",
    r"that no peer leaves": "LEAVE",
    r"that no peer restarts": "RESTART CHURN",
    r"exactly 10 peers": "JOIN",
    r"correct clocks": "SKEW",
}


@fact(r"(?:The course's test|It) expects (?P<premises>.+)")
def premises_of_test(run, told, premises):
    told["verbs"] = []
    for premise in re.split(r"(?:,| and) expects ", premises):
        [verbs] = [v for pattern, v in _BREAKING_VERBS.items() if re.fullmatch(pattern, premise)]
        told["verbs"].append(set(verbs.split()))


@fact(r"The added actions have changed that")
def premises_are_changed(run, told):
    assert all(verbs & list_verbs(run) for verbs in told["verbs"])


@fact(rf"To see whether the code earns the missing (?P<points>{N}) points?, grade it without them")
def missing_points(run, told, points):
    lost = count_points(run)
    ids = [check["id"] for check in list_checks(told["grade"]) if check["changed_premise"]]
    assert points == sum(lost[name][1] - lost[name][0] for name in ids)


@fact(r"(?P<title>(?:Create|Delete|Read|Update|One failure|Half)[^.]*?): Expected (?P<rest>.+)")
def failed_check(run, told, title, rest):
    [check] = [check for check in list_checks(told["grade"]) if check["title"] == title]
    points, maximum = count_points(run)[check["id"]]
    assert points < maximum
    REASONS.check(rest, run, told)


REASONS = Patterns("reason of a check")
_SEEN = r"saw (?P<seen>\d+)(?: at ticks? (?P<earliest>\d+)(?: to (?P<latest>\d+))?)?"


def assert_lines_are_seen(lines, seen, earliest, latest):
    ticks = sorted(map(tick_of, lines))
    assert seen == len(ticks)
    assert not ticks or (earliest, latest or earliest) == (ticks[0], ticks[-1])


@REASONS.fact(
    r"(?P<allowed>\d(?: or \d)?) (?P<words>\w+ (?:success|fail)) lines? about (?:key )?(?P<key>\w+)"
    rf"(?: and value (?P<value>\w+))? from tick (?P<first>\d+) to (?:(?P<last>\d+)|the end), "
    rf"{_SEEN}"
)
def lines_of_a_step(run, allowed, words, key, value, first, last, seen, earliest, latest):
    lines = grep(write_log(run), words, key, value or "")
    lines = [line for line in lines if first <= tick_of(line) <= (last or run.tick)]
    assert_lines_are_seen(lines, seen, earliest, latest)
    assert str(seen) not in str(allowed).split()


@REASONS.fact(
    rf"(?P<total>{N}) (?P<kind>\w+) success lines, 4 for each of (?P<operations>{N}) \w+ "
    rf"operations?, {_SEEN}(?:; key (?P<key>\w+) has (?P<of_key>\d+))?"
)
def lines_of_all_keys(run, total, kind, operations, seen, earliest, latest, key, of_key):
    lines = grep(write_log(run), f"{kind} success")
    started = run.of(e.OperationStarted, kind=kind)
    assert operations == sum(start.key != "invalidKey" for start in started) == total / 4
    assert_lines_are_seen(lines, seen, earliest, latest)
    assert key is None or len(grep(lines, key)) == of_key != 4


@REASONS.fact(rf"at least 9 lines that remove the failed peer (?P<address>[\d.:]+), {_SEEN}")
def lines_of_removals(run, address, seen, earliest, latest):
    assert_lines_are_seen(grep(write_log(run), "removed", address), seen, earliest, latest)


@REASONS.fact(
    r"only (?P<address>[\d.:]+) to be removed, saw (?P<seen>\d+) other removals?"
    r"(?: at ticks? (?P<earliest>\d+)(?: to (?P<latest>\d+))?)?; the first is '(?P<first>.+)'"
)
def lines_of_other_removals(run, address, seen, earliest, latest, first):
    lines = [line for line in grep(write_log(run), "removed") if address not in line]
    assert_lines_are_seen(lines, seen, earliest, latest)
    assert first in [line.strip() for line in lines if tick_of(line) == earliest]


@REASONS.fact(
    r"exactly 20 removals of other peers for each failed peer, saw the expected number for "
    r"(?P<right>\d+) of (?P<failed>\d+) failed peers(?P<counts>(?:; \d+ removals? of [^;]+)*)"
    r"(?:; false removal '(?P<example>.+)')?"
)
def lines_of_removals_by_peer(run, right, failed, counts, example):
    log = write_log(run)
    removals = set(grep(log, "removed"))
    addresses = [line.split()[0] for line in grep(log, "Node failed at time")]
    others = {address: len(removals) - len(grep(removals, address)) for address in addresses}
    assert (right, failed) == (list(others.values()).count(20), len(others))
    for count, address in re.findall(r"(\d+) removals? of peers other than ([\d.:]+)", counts):
        assert int(count) == others[address]
    assert not example or example in [line.strip() for line in removals]


@REASONS.fact(
    rf"exactly 4 delete fail lines about invalidKey \(three replicas and the coordinator\), {_SEEN}"
)
def lines_of_missing_key(run, seen, earliest, latest):
    lines = grep(write_log(run), "delete fail", "invalidKey")
    assert_lines_are_seen(lines, seen, earliest, latest)
    assert seen != 4
