"""Explain why a student's C++ lost points when it ran with the course's own main program.

The advice is the earliest thing that was seen to go wrong. So a cause from the live runs stays,
unless a memory error probably leads to it. If the live runs have found no cause, the advice comes
from the best available source:

1. A sanitizer, which finds the line of a crash.
2. Message counts, which show whether undelivered messages used up the network's capacity.
3. A run in Ringscope's simulator that fails too. Several seeds are tried to find one.
4. The log of the failed run.

Last, `memory_advice.py` checks whether a memory error without a crash is behind that advice.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from io import BytesIO
from posixpath import basename
from typing import cast

from msgspec.structs import replace

from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.checking.course.report import Cause
from ringscope.checking.course.stopped_run import FLOOD, is_our_limit
from ringscope.checking.result.campaign import find_refusal, grade_seed
from ringscope.checking.result.decision import is_missing_run
from ringscope.checking.result.verdict import verdict_of
from ringscope.grading.advice import defects
from ringscope.grading.advice.crash_notes import HOW_TO_ERASE, with_crash_note
from ringscope.grading.advice.layers import is_about_mp1, is_in_store
from ringscope.grading.advice.summary import list_defects_to_fix
from ringscope.grading.submissions.current_grade import (
    Standing,
    current_grade_in,
    with_named_branch,
)
from ringscope.grading.submissions.official_runs.memory_advice import (
    MAY_BE_UNRELATED,
    with_memory_error,
)
from ringscope.grading.submissions.official_runs.runs import OfficialRuns, SeededRun, has_passed
from ringscope.grading.submissions.programs.crash import CrashReport, FaultyLine, Harm
from ringscope.grading.submissions.programs.full_network import full_network_cause
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.code import UNNAMED, CppCode
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES
from ringscope.peers.cpp.reply import CppCall
from ringscope.peers.cpp.text import without_comments
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario
from ringscope.support.private_code import quote_code

#: The number of seeds with which live runs try to reproduce a failure of the official runs.
_LIVE_SEEDS = 12
_RESULT_OF_SEND = re.compile(r"(?:[=(!<&|]|\breturn\b)\s*[\w>.-]+\bENsend\b")
#: The number of undelivered messages at which we treat the course's network as full. It is below
#: the capacity, because messages in transit need space too, and the count varies with the seed.
_NEARLY_FULL = wire.MAX_SENT * 9 // 10


def explain_official_runs(
    live: Standing,
    scenarios: Mapping[str, Scenario],
    official: OfficialRuns,
    program: SeededProgram,
    report: CrashReport | None,
) -> Standing:
    """Return the provisional grade `live`, with advice that explains the `official` runs.

    Args:
        official: The finished runs with the course's own main program.
        program: The built solution, which is run again to find memory errors.
        report: The result of `trace_crash`.
    """
    failure = _choose_failure(live, official)
    if failure is None:
        return _with_free_crash(live, official, report)
    explained = _explain_failure(live, failure, scenarios, official, report)
    return with_memory_error(explained, failure, scenarios[failure.scenario], official, program)


def trace_crash(
    live: Standing, official: OfficialRuns, program: SeededProgram
) -> CrashReport | None:
    """Repeat an `official` run that has crashed, to find the lines of the student's code.

    Returns None if no run has crashed, or if the memory checker finds no such line.
    """
    failure = _choose_failure(live, official)
    runs = [failure, *official] if failure else list(official)
    for name, seed, run in runs:
        if run.crashed:
            return program.find_crash(name, seed, run.last_tick)
    return None


def is_own_crash(report: CrashReport | None) -> bool:
    """Return whether `report` shows that the student's code has caused its crash."""
    if report is None:
        return False
    fatal = report.fatal
    # The course's template lacks this `return`, which makes some compilers crash at the exit.
    is_of_template = fatal and "finishUpThisNode" in fatal.function and "returning" in fatal.error
    return not is_of_template and bool(fatal or report.find_culprit())


def _explain_failure(
    live: Standing,
    failure: SeededRun,
    scenarios: Mapping[str, Scenario],
    official: OfficialRuns,
    report: CrashReport | None,
) -> Standing:
    name, _, run = failure
    if not run.crashed:  # The report is about another run.
        report = None
    known = live.next if live.next and live.next.kind != "build" else None
    if known and known.id == FLOOD and run.full_tick is not None:
        finding = (
            f"{known.finding} But with the course's driver, the network is full at about tick "
            f"{run.full_tick} of {name}, and then refuses new messages."
        )
        return replace(live, next=replace(known, finding=finding))
    if known and _fail_in_same_scenario(live, official, scenarios) and not is_our_limit(known):
        if report:
            live = _with_crash_report(live, known, report, scenarios[name])
        if network := _find_measured_network_cause(failure):
            return replace(live, warnings=(network, *live.warnings))
        return live
    return _with_new_cause(live, known, failure, report, scenarios[name])


def _fail_in_same_scenario(
    live: Standing, official: OfficialRuns, scenarios: Mapping[str, Scenario]
) -> bool:
    losing = {scenario.name for scenario in live.scenarios if scenario.points < scenario.max}
    losing.add(live.scenario)
    return any(scenarios[failed.scenario].name in losing for failed in official.failures)


def _with_new_cause(
    live: Standing,
    known: Cause | None,
    failure: SeededRun,
    report: CrashReport | None,
    scenario: Scenario,
) -> Standing:
    """Explain an official `failure` for which the cause `known` from the live runs is no reason."""
    name, seed, run = failure
    # The live cause has cost no official points, so it is not the first thing to fix.
    kept = [known] if known else []
    if network := _find_network_cause(failure, scenario):
        network = replace(network, finding=f"In {name}: {network.finding}")
        errors = [_memory_warning(line) for line in report.damaging] if report else []
        return replace(live, next=network, scenario="", warnings=(*errors, *kept))
    if report:
        return replace(live, next=_crash_cause(report), scenario="", warnings=kept)
    if other := _find_failing_seed(scenario, live.seed):
        if known and other.next and other.next.id == known.id:
            kept = []
        return replace(other, scenarios=live.scenarios, warnings=(*other.warnings, *kept))
    cause = list_defects_to_fix(run.section.checks)[0].cause
    cause = replace(
        cause, finding=f"In an official run of {name} with seed {seed}: {cause.finding}"
    )
    return replace(live, next=cause, scenario="", warnings=(*live.warnings, *kept))


def describe_driver_differences(
    scenarios: Sequence[Scenario], sources: NodeSources
) -> Iterator[str]:
    """Yield notes on code that behaves differently with Ringscope's driver and the course's.

    The only known case is code that uses the result of `ENsend` in a scenario with message loss.
    """
    if not any(scenario.drop_messages for scenario in scenarios):
        return
    for file, text in sorted(sources.modules.items()):
        code = without_comments(text) if basename(file) in SUBMITTED_FILES else ""
        if found := _RESULT_OF_SEND.search(code):
            line = code.count("\n", 0, found.end()) + 1
            yield (
                f"{file}:{line} uses the result of ENsend. ENsend returns 0 for a lost message "
                "with the course's driver, but not with Ringscope's driver."
            )


def point_to_log(live: Standing, official: OfficialRuns, program: SeededProgram) -> Iterator[str]:
    """Yield a note with the log of the official run to explain, if the live run has done better."""
    failure = _choose_failure(live, official)
    if failure is None or failure.run.stopped or not failure.run.digest:
        return
    name, seed, run = failure
    points = {scenario.name: scenario.points for scenario in live.scenarios}
    is_shown_live = points.get(name, 0) <= run.section.total and not is_our_limit(live.next)
    if not is_shown_live and (path := program._save_log(name, seed, run.digest)):
        yield f"The log of the official run of {name} with seed {seed} is {path}"


def _choose_failure(live: Standing, official: OfficialRuns) -> SeededRun | None:
    """Choose which failed run in `official` to explain, or return None if none failed.

    A crash is preferred, and then a run of the scenario that the advice in `live` is about.
    """
    advised = None if is_our_limit(live.next) else live.scenario
    return min(
        official.failures,
        key=lambda failure: (not failure.run.crashed, failure.scenario != advised),
        default=None,
    )


def _with_free_crash(
    live: Standing, official: OfficialRuns, report: CrashReport | None
) -> Standing:
    """Add advice to `live` on a crash in the `official` runs that has cost no points.

    Such a crash costs no points in the first assignment (MP1), but costs all points in the second.
    """
    crashed = next((seeded.run for seeded in official if seeded.run.crashed), None)
    if crashed is None or (live.next and live.next.kind == "crash" and not is_our_limit(live.next)):
        return live
    if report:
        cause = _crash_cause(report)
    else:
        cause = defects.CRASHES.cause(f"The program ends with {crashed.ended}.")
    finding = (
        f"{cause.finding} The MP1 grading script ignores a crash, but the MP2 script gives no "
        "points after a crash."
    )
    cause = replace(cause, finding=finding)
    if not is_own_crash(report):
        return replace(live, warnings=(cause, *live.warnings))
    kept = [live.next] if live.next else []
    return replace(live, next=cause, scenario="", warnings=(*kept, *live.warnings))


def _with_crash_report(
    live: Standing, known: Cause, report: CrashReport, crashed: Scenario
) -> Standing:
    """Combine the cause `known` from the live runs with the `report` on an official crash."""
    culprit = report.find_culprit()
    is_same_scenario = crashed.name == live.scenario
    if culprit and is_same_scenario and _leads_to(culprit, known, report, crashed):
        cause = replace(_blame(culprit, report), tick=known.tick, peer=known.peer)
        if known.kind != "crash":
            finding = f"{cause.finding} It may also explain this: {known.finding}"
            cause = replace(cause, finding=finding)
        elif culprit.harm != Harm.AFTER_ERASE and known.shows_at != cause.shows_at:
            cause = replace(cause, finding=f"{cause.finding} The crash: {known.finding}")
        return replace(live, next=cause)
    if known.kind != "crash":
        fatal = str(report.fatal or "The memory checker does not find the line of the crash.")
        known = with_crash_note(known, fatal, f"with the course's driver, in {crashed.name}")
    errors = map(_memory_warning, report.damaging)
    return replace(live, next=known, warnings=(*errors, *live.warnings))


def _leads_to(error: FaultyLine, known: Cause, report: CrashReport, scenario: Scenario) -> bool:
    """Return whether there is evidence that the memory `error` comes before the cause `known`."""
    if known.kind == "crash":
        # A crash has a line to change if the code shows its cause, such as a missing `return`.
        # The memory errors then follow from that cause.
        return error.harm == Harm.AFTER_ERASE or not known.place
    if known.kind:
        return False
    known_locations = {known.place, known.shows_at} - {""}
    if error.location in known_locations or error.freed_at in known_locations:
        return True
    # An error's tick comes from the log's last line, so it may be too early unless a crash follows.
    is_earlier = known.tick is not None and error.tick <= known.tick
    # The membership does not depend on the store, so there the order of events proves nothing.
    is_in_other_layer = is_about_mp1(known) and is_in_store(error.freed_at or error.location)
    if error.harm == Harm.LIKELY and is_earlier and not is_in_other_layer:
        return True
    # The sanitizer keeps an error from doing damage. If that repairs the step, the error broke it.
    return has_passed(ProgramTest(scenario).grade(BytesIO(report.log)))


def _memory_warning(line: FaultyLine) -> Cause:
    finding = f"{quote_code(line.source)} {line.error}. {MAY_BE_UNRELATED}"
    return defects.MEMORY_ERROR.cause(finding, place=line.location)


def _blame(culprit: FaultyLine, report: CrashReport) -> Cause:
    """Return the advice for the memory error `culprit` of the `report`."""
    defect = defects.MEMORY_ERROR
    suspects = (line for line in report.damaging if line.harm != Harm.UNLIKELY)
    certainty = "is probably" if culprit.harm <= Harm.LIKELY else "may be"
    finding = f"{culprit} This {certainty} why the program crashes with the course's driver."
    if culprit.harm == Harm.AFTER_ERASE:
        defect = defects.ERASED_IN_LOOP
        finding += f" {HOW_TO_ERASE}"
    elif others := [str(line) for line in suspects if line != culprit]:
        finding += f" The cause may also be one of the other memory errors. {' '.join(others)}"
    # The mistake is more likely in the line that frees the memory than in the line that uses it.
    location = culprit.freed_at or culprit.location
    return defect.cause(finding, place=location, shows_at=culprit.location, kind="crash")


def _crash_cause(report: CrashReport) -> Cause:
    if culprit := report.find_culprit():
        return _blame(culprit, report)
    line = report.fatal or report.damaging[0]
    return defects.CRASHES.cause(
        f"The program crashes with the course's driver. {report.text}",
        shows_at=line.location,
        function=line.function.rpartition("::")[2],
        kind="crash",
    )


def _find_network_cause(failure: SeededRun, scenario: Scenario) -> Cause | None:
    """Return a diagnosis if the run failed because undelivered messages filled the network.

    Otherwise the result is None.
    """
    measured = _find_measured_network_cause(failure)
    if find_refusal(scenario):
        return measured
    counted = find_full_network(RunInputs.of(scenario, failure.seed))
    if counted is None:
        return measured
    if measured or counted.tick is None:
        return counted
    # MP2 has two networks, and `msgcount.log` has the counts of only one.
    is_store = failure.scenario in STORE_TESTS
    return counted if is_store and failure.run.last_tick >= counted.tick else None


def _find_measured_network_cause(failure: SeededRun) -> Cause | None:
    for check in failure.run.section.checks:
        if check.passed or not check.explanation:
            continue
        for cause in check.explanation.defects:
            if cause.id == defects.FULL_NETWORK.id:
                return cause
    return None


def _find_failing_seed(scenario: Scenario, first_seed: int) -> Standing | None:
    for seed in range(first_seed, first_seed + _LIVE_SEEDS):
        report = grade_seed([scenario], seed)
        if any(map(is_missing_run, report.properties)):
            return None
        if verdict_of([report]) == "failed":
            current_grade = current_grade_in([scenario], report)
            if is_our_limit(current_grade.next):
                return None
            return with_named_branch(current_grade, [scenario])
    return None


# Find the messages with which a solution fills the course's network. Ringscope's network drops a
# message to a failed peer, but the course's network keeps it forever. We count such messages in a
# run with Ringscope's driver, which shows their kinds and who sends them.


def find_full_network(inputs: RunInputs) -> Cause | None:
    """Run a C++ solution, and predict whether undelivered messages fill the course's network.

    If so, the result names the most frequent of these messages. Otherwise it is None.
    """
    code = cast(CppCode, inputs.scenario.code)
    backlog: Counter[tuple[str, bytes]] = Counter()  # Keyed by (kind, sender's call stack).
    running: set[int] = set()
    failed: set[int] = set()

    def count(call: CppCall) -> None:
        backlog.update((sent.kind, sent.stack) for _, target, sent in call.sent if target in failed)
        for kind, *fields in call.records:
            if kind == wire.REFUSED and 0 <= fields[1] <= wire.MAX_PAYLOAD:
                backlog[UNNAMED[0], fields[2]] += 1

    with deferred_gc(), closing(inputs.cluster()) as cluster:
        host = cast(CppHost, cluster.hosting)
        host.watched = range(inputs.ticks)
        host.watcher = count
        host.splits_mp1 = False
        while not cluster.finished and backlog.total() < wire.MAX_SENT:
            cluster.step()
            running.update(host.running_peers())
            failed.update(running.difference(host.running_peers()))
        tick = cluster.tick - 1
    if backlog.total() < _NEARLY_FULL:
        return None
    [((kind, stack), most)] = backlog.most_common(1)
    messages = "messages" if kind in UNNAMED else f"{kind} messages"
    details = f"{most / backlog.total():.0%} of them are {messages}"
    locations = code.lines.of(stack)
    details += f" sent in {code.lines.origin(stack)}." if locations else "."
    # The innermost line is often a helper for all messages, and its caller chooses the target.
    chooser = next(
        (location for location in locations if "send" not in location.function.lower()), None
    )
    return replace(
        full_network_cause(tick, details), place=str(chooser or "".join(map(str, locations[:1])))
    )
