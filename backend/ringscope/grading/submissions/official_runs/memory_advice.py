"""Put a memory error first in the advice, if an experiment shows that it costs the points.

Many solutions with full points have memory errors. So it is not enough to see an error: the first
lost check must also pass when the error can do no damage. There are three such experiments:

1. A line is repaired in a copy of the code, and the official runs are repeated. This works for an
   oversized `memcpy`, for the unset `success` of a READREPLY, and for a `delete` whose memory
   AddressSanitizer sees used later.
2. Live runs are repeated with different bytes in uninitialised memory. If the byte decides the
   check, valgrind or the sanitizer lists the lines that use such memory. The experiment does not
   tell which of them matters, so a line leads only if no other line can be the cause.
3. For the sanitizer's other errors, the official runs are repeated with the sanitizer, which pads
   buffers and keeps freed memory. If the check is still lost, an error leads only if it begins
   in the step at which the problem shows, and at which scrambled memory first changes the run.

An error that may be harmless is only a warning, and the earlier advice stays. If an experiment has
made several errors harmless together, they lead, but the heading names none of their lines.

These take seconds, so they need a sign of memory trouble: the code has one of the first two
mistakes, the peers act differently with scrambled memory, or no live run reproduces the failure.
"""

import math
from collections.abc import Iterable, Sequence
from contextlib import closing, suppress
from itertools import chain
from typing import NamedTuple, cast

from msgspec.structs import replace

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.checking.course.report import Cause, Section
from ringscope.events import NodeFailed
from ringscope.grading.advice import defects
from ringscope.grading.advice.crash_notes import HOW_TO_ERASE
from ringscope.grading.advice.layers import is_about_mp1, is_in_mp1, is_in_store
from ringscope.grading.advice.summary import in_fixing_order
from ringscope.grading.submissions.current_grade import Standing
from ringscope.grading.submissions.official_runs.runs import OfficialRuns, SeededRun, pad_seeds
from ringscope.grading.submissions.programs.crash import MAX_ERRORS, FaultyLine, Harm
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.grading.submissions.programs.silent_errors import READS_PAST_TEXT
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.memory_repairs import (
    Repair,
    apply_repairs,
    find_oversized_copies,
    find_removal_of_free,
    find_success_reads,
)
from ringscope.peers.cpp.process import Launch
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation import cpp_memory
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.support.intake.files import IntakeError

#: With these bytes, an unset `bool` is false or true, and an unset number is zero or huge.
_JUNK_BYTES = 0, 1
#: The byte must decide the check with this many seeds. If it only changes random choices, it
#: decides a check with at most one seed in four.
_JUNK_SEEDS = 4
#: An experiment gets so many official runs that they would all pass by chance at most this often.
_CHANCE_OF_COINCIDENCE = 0.02
_MIN_SEEDS = 2
_MAX_SEEDS = 16
#: Each repair that is tested on its own needs a build.
_MAX_SINGLE_REPAIRS = 5
#: The damage of an error shows at most this many ticks after the step that the advice is about.
_DAMAGE_TICKS = 10
#: A request and its reply take this many ticks, so events that close belong to one step.
_SAME_STEP_TICKS = 2
#: The course's scenarios have no operations or faults after this tick.
_LAST_STEP_TICK = 300
#: How often a crashed run is repeated. If half of such runs crash, we notice that 15 times in 16.
_REPEATED_RUNS = 4
#: The first operation of a store starts in this tick. Its log is silent for a long time before.
_FIRST_OPERATION_TICK = 100
MAY_BE_UNRELATED = "This may be unrelated to the lost points."
_SETTLED = defects.MEMORY_ERROR.id, defects.ERASED_IN_LOOP.id, defects.FULL_NETWORK.id
_USES_UNSET_SUCCESS = (
    "uses `success`, which the course's `Message` sets in a REPLY, but leaves unset in a READREPLY"
)


class _Suspect(NamedTuple):
    """A memory error that may cost the points.

    Attributes:
        location: The `file:line` to change, such as the line that frees the memory.
        shows_at: The `file:line` that uses the memory.
        text: Sentences that quote the line and say what it does wrong.
        tick: The tick in which the error first happens, or -1 if that is unknown.
        repair: An edit that makes the error harmless, if one is known.
    """

    location: str
    shows_at: str
    text: str
    tick: int = -1
    repair: Repair | None = None
    defect: defects.Defect = defects.MEMORY_ERROR


class _Diagnosis(NamedTuple):
    """The result of an experiment that has earned the lost points.

    Attributes:
        suspects: The errors that the experiment has made harmless, the most likely cause first.
            There are none if the experiment does not show which line matters.
        evidence: A sentence that describes the experiment.
        unproven: The errors that tools have seen, but that may be harmless.
    """

    suspects: Sequence[_Suspect]
    evidence: str
    unproven: Sequence[_Suspect] = ()


def with_memory_error(
    current_grade: Standing,
    failure: SeededRun,
    scenario: Scenario,
    official: OfficialRuns,
    program: SeededProgram,
) -> Standing:
    """Return `current_grade` with a memory error as its advice, if that explains the `failure`.

    Args:
        current_grade: The grade with the best advice that is known so far.
        scenario: The scenario of the `failure`, with the student's code.
    """
    known = current_grade.next
    if known is None or failure.run.stopped or not _may_follow_from_memory_error(known):
        return current_grade
    diagnosis = None
    # If the machine prevents an experiment, the known advice is still valid.
    with suppress(GraderError, IntakeError, OSError, ScenarioError):
        diagnosis = _Experiments(current_grade, failure, scenario, official, program).diagnose()
    if diagnosis is None:
        return current_grade
    if not diagnosis.suspects:
        warned = {warning.place for warning in current_grade.warnings}
        unproven = [suspect for suspect in diagnosis.unproven if suspect.location not in warned]
        warnings = (*current_grade.warnings, *map(_as_warning, unproven[:MAX_ERRORS]))
        return replace(
            current_grade, next=_with_unlocated_error(known, diagnosis), warnings=warnings
        )
    locations = {suspect.location for suspect in diagnosis.suspects}
    locations |= {suspect.shows_at for suspect in diagnosis.suspects}
    repeating = defects.WARNED.id, defects.MEMORY_ERROR.id
    warnings = tuple(
        warning
        for warning in current_grade.warnings
        if not (warning.id in repeating and warning.place in locations)
    )
    return replace(current_grade, next=_blame(diagnosis, known), warnings=warnings)


def _may_follow_from_memory_error(known: Cause) -> bool:
    if known.id in _SETTLED:
        return False
    # A crash has a line to change if the code shows its cause, such as a missing `return`.
    return not known.kind or (known.kind == "crash" and not known.place)


def _as_warning(suspect: _Suspect) -> Cause:
    text = suspect.text.removeprefix(f"{suspect.location}: ")
    return defects.MEMORY_ERROR.cause(f"{text} {MAY_BE_UNRELATED}", place=suspect.location)


def _blame(diagnosis: _Diagnosis, known: Cause) -> Cause:
    culprit, *others = diagnosis.suspects[:MAX_ERRORS]
    finding = f"{culprit.text} {diagnosis.evidence}"
    location = culprit.location
    if others:
        texts = " ".join(suspect.text for suspect in others)
        finding += f" So the cause is probably this error, or one of the following errors. {texts}"
        location = ""  # Any one of the errors may be harmless.
    else:
        finding += " So this error is probably the cause."
    finding += f" Its likely consequence is this: {known.finding}"
    return culprit.defect.cause(
        finding,
        place=location,
        shows_at=culprit.shows_at,
        kind=known.kind,
        tick=known.tick,
        peer=known.peer,
        line=known.line,
        key=known.key,
    )


def _with_unlocated_error(known: Cause, diagnosis: _Diagnosis) -> Cause:
    finding = (
        f"{known.finding} {diagnosis.evidence} So look for a variable or a field that is used "
        "before it is set."
    )
    if not cpp_memory._has_valgrind():
        finding += " If you install valgrind, Ringscope may be able to show the line."
    # The reasons were guesses about the logic, which the experiment has ruled out.
    return replace(known, finding=finding, reasons=())


class _Experiments:
    """Tests whether a memory error costs the first lost check of an official run.

    See `with_memory_error` for the arguments.
    """

    def __init__(
        self,
        current_grade: Standing,
        failure: SeededRun,
        scenario: Scenario,
        official: OfficialRuns,
        program: SeededProgram,
    ) -> None:
        self._failure = failure
        self._official = official
        self._program = program
        self._code = cast(CppCode, scenario.code)
        self._texts = cast(NodeSources, self._code.sources).modules
        self._files = [file for file in self._texts if self._code.lines.own(file, 1)]
        checks = in_fixing_order(failure.run.section.checks)
        self._check = next(check.id for check in checks if not check.passed)
        self._is_reproduced = current_grade.scenario == scenario.name
        self._scenario = scenario.with_(
            seed=current_grade.seed if self._is_reproduced else failure.seed
        )
        known = cast(Cause, current_grade.next)
        self._last_tick = _LAST_STEP_TICK if known.tick is None else known.tick
        # The first tick in which scrambled memory changes the run, once that is known.
        self._differs_at: int | None = None
        self._is_about_store = failure.scenario in STORE_TESTS and not is_about_mp1(known)

    def diagnose(self) -> _Diagnosis | None:
        """Return the result of the first experiment that earns the check, or None if none does."""
        visible = self._list_success_reads(only_for_read_reply=True), self._list_oversized_copies()
        for suspects in visible:
            if diagnosis := self._try_repairs(suspects):
                return diagnosis
        had_run_away = self._code.has_run_away
        try:
            if not self._has_sign_of_trouble():
                return None
            if (junk := self._find_losing_junk()) is not None:
                return self._locate_unset_value(junk)
            if self._failure.run.crashed and (diagnosis := self._explain_unrepeatable_crash()):
                return diagnosis
        finally:
            # Junk can make a loop endless, which must not count against the normal runs.
            self._code.has_run_away = had_run_away
        return self._run_sanitizer()

    def _earns_check(self, section: Section) -> bool:
        return any(check.id == self._check and check.passed for check in section.checks)

    def _always_earns_check(self, sections: Iterable[Section]) -> bool:
        """Return whether there are `sections`, and all earn the check. Stops at the first loss."""
        has_run = False
        for section in sections:
            if not self._earns_check(section):
                return False
            has_run = True
        return has_run

    def _choose_seeds(self) -> list[int]:
        """Return the seeds of the official runs for an experiment, first those that have failed."""
        runs = self._official.runs[self._failure.scenario]
        failed = [seed for seed, run in runs.items() if not self._earns_check(run.section)]
        pass_rate = 1 - len(failed) / len(runs)
        count = _MIN_SEEDS
        if pass_rate:
            count = max(count, math.ceil(math.log(_CHANCE_OF_COINCIDENCE, pass_rate)))
        seeds = dict.fromkeys([*failed, *pad_seeds(sorted(runs), _MAX_SEEDS)])
        return list(seeds)[: min(count, _MAX_SEEDS)]

    def _rank(self, suspects: Iterable[_Suspect]) -> list[_Suspect]:
        """Return one of the `suspects` for each line, the most likely cause first."""

        def unlikeliness(suspect: _Suspect) -> tuple[bool, bool, int]:
            is_too_late = suspect.tick > self._last_tick
            # The longer the program has worked despite an error, the more likely it is harmless.
            distance = abs(self._last_tick - suspect.tick)
            return self._is_in_other_layer(suspect), is_too_late, distance

        by_location: dict[str, _Suspect] = {}
        for suspect in suspects:
            by_location.setdefault(suspect.location, suspect)
        return sorted(by_location.values(), key=unlikeliness)

    def _is_in_other_layer(self, suspect: _Suspect) -> bool:
        """Return whether `suspect` is in MP1 although the store goes wrong, or the reverse."""
        if self._is_about_store:
            return is_in_mp1(suspect.location)
        return is_in_store(suspect.location)

    def _describe(self, location: CodeLocation, does: str, tick: int = -1) -> _Suspect:
        text = f"{location}: {self._code.lines.quote(location)} {does}."
        return _Suspect(str(location), str(location), text, tick)

    # --- 1. Repaired lines ------------------------------------------------------------------------

    def _list_oversized_copies(self) -> list[_Suspect]:
        return [
            self._describe(copy.location, copy.does)._replace(repair=copy.repair)
            for copy in find_oversized_copies(self._texts, self._files)
        ]

    def _list_success_reads(self, *, only_for_read_reply: bool) -> list[_Suspect]:
        if self._failure.scenario != "read":
            return []
        return [
            self._describe(read.location, _USES_UNSET_SUCCESS)._replace(repair=read.repair)
            for read in find_success_reads(self._texts, self._files)
            if read.is_for_read_reply or not only_for_read_reply
        ]

    def _try_repairs(self, suspects: Sequence[_Suspect]) -> _Diagnosis | None:
        """Test all `suspects` together, and if that earns the check, the first few on their own."""
        if not (suspects and self._passes_with_repairs(suspects)):
            return None
        if len(suspects) > 1:
            for suspect in suspects[:_MAX_SINGLE_REPAIRS]:
                if self._passes_with_repairs([suspect]):
                    suspects = [suspect]
                    break
        errors = "this error" if len(suspects) == 1 else "such errors"
        evidence = (
            f"In a copy of your code without {errors}, the check {self._check} passes with each of "
            f"{len(self._choose_seeds())} seeds."
        )
        return _Diagnosis(suspects, evidence)

    def _passes_with_repairs(self, suspects: Sequence[_Suspect]) -> bool:
        repairs = [suspect.repair for suspect in suspects if suspect.repair]
        edits = apply_repairs(self._texts, repairs)
        runs = self._program.run_edited(edits, self._failure.scenario, self._choose_seeds())
        return self._always_earns_check(run.section for run in runs)

    # --- 2. Uninitialised memory ------------------------------------------------------------------

    def _has_sign_of_trouble(self) -> bool:
        # Then live runs take seconds each, or are impossible.
        if self._code.has_run_away or self._code._find_refusal():
            return False
        if not self._is_reproduced:
            return True
        until = min(self._last_tick + _DAMAGE_TICKS, self._scenario.ticks)
        try:
            self._differs_at = cpp_memory._find_first_difference(self._scenario, _JUNK_BYTES, until)
        except cpp_memory._RunawayError:  # Only a scrambled run can exceed a limit here.
            return True
        return self._differs_at is not None

    def _find_losing_junk(self) -> int | None:
        """Return the junk byte that always loses the check, if the other byte always earns it."""
        losing: set[int] = set()
        first_seed = self._scenario.seed
        for seed in range(first_seed, first_seed + _JUNK_SEEDS):
            losers = {junk for junk in _JUNK_BYTES if not self._passes_with_junk(junk, seed)}
            losing |= losers
            if not losers or len(losing) > 1:
                return None
        return losing.pop()

    def _passes_with_junk(self, junk: int, seed: int) -> bool:
        scenario = self._scenario
        log = DebugLog(store=scenario.crud_test is not None)
        with deferred_gc(), closing(RunInputs.of(scenario, seed).cluster()) as cluster:
            assert isinstance(cluster.hosting, CppHost)
            cluster.hosting.launch = Launch(is_scrambled=True, junk=junk)
            while not cluster.finished:
                for event in cluster.step():
                    if isinstance(event, NodeFailed):
                        return False
                    log.on_event(event)
        return any(map(self._earns_check, grade_run(scenario, log.lines)))

    def _locate_unset_value(self, losing_junk: int) -> _Diagnosis:
        if diagnosis := self._try_repairs(self._list_success_reads(only_for_read_reply=False)):
            return diagnosis
        evidence = (
            f"The contents of uninitialised memory decide the check {self._check}. With each of "
            f"{_JUNK_SEEDS} seeds, it passes with one content and fails with another."
        )
        found = self._run_valgrind(losing_junk, self._last_tick + _DAMAGE_TICKS)
        if self._is_about_store:  # The live run has shown that the membership works.
            found = [suspect for suspect in found if not is_in_mp1(suspect.location)]
        if not found and losing_junk != 0:  # A zero would end a text.
            found = self._find_unterminated_texts()
        return self._blame_if_alone(found, evidence)

    def _blame_if_alone(self, found: Iterable[_Suspect], evidence: str) -> _Diagnosis:
        """Blame the only error in `found`. The `evidence` cannot choose between several errors."""
        suspects = self._rank(found)
        if len(suspects) == 1 and not self._is_in_other_layer(suspects[0]):
            return _Diagnosis(suspects, evidence)
        return _Diagnosis([], evidence, unproven=suspects)

    def _explain_unrepeatable_crash(self) -> _Diagnosis | None:
        """Blame an unset value if the same seed sometimes crashes, and sometimes does not.

        A local variable often holds a part of an old address, which no junk byte replaces.
        """
        name, seed, run = self._failure
        may_depend_on_addresses = self._official.is_unreliable(name) and not self._is_reproduced
        if self._program.has_real_time or not may_depend_on_addresses:
            return None
        if all(self._program.run(name, seed).crashed for _ in range(_REPEATED_RUNS)):
            return None
        until = max(run.last_tick + _DAMAGE_TICKS, _FIRST_OPERATION_TICK)
        # The program has survived the errors that begin before the last line of its log.
        suspects = [
            suspect
            for suspect in self._run_valgrind(_JUNK_BYTES[0], until)
            if suspect.tick >= run.last_tick
        ]
        evidence = (
            f"Runs with seed {seed} crash only sometimes, and the use of an unset value begins at "
            "about the time of the crash."
        )
        return self._blame_if_alone(suspects, evidence) if suspects else None

    def _run_valgrind(self, junk: int, until: int) -> list[_Suspect]:
        """Return the uses of unset values before tick `until`. Without valgrind, there are none."""
        launch = Launch(is_scrambled=True, junk=junk)
        errors = cpp_memory._run_valgrind(self._scenario, launch, min(until, self._scenario.ticks))
        return [
            self._describe(error.location, error.does, error.tick)
            for error in errors
            if error.does == cpp_memory._USES_UNSET_VALUE
        ]

    def _find_unterminated_texts(self) -> list[_Suspect]:
        name, seed, _ = self._failure
        return [
            self._describe_sanitizer_error(error)
            for run in self._program.run_sanitized(name, [seed])
            for error in run.errors
            if error.error.endswith(READS_PAST_TEXT)
        ]

    # --- 3. Freed and overrun memory --------------------------------------------------------------

    def _run_sanitizer(self) -> _Diagnosis | None:
        seeds = self._choose_seeds()
        runs = self._program.run_sanitized(self._failure.scenario, seeds)
        first = next(runs, None)
        if first is None:
            return None
        suspects = self._rank(map(self._describe_sanitizer_error, first.errors))
        if diagnosis := self._try_repairs([suspect for suspect in suspects if suspect.repair]):
            return diagnosis
        # The sanitizer also moves all variables, so its runs are weaker evidence than a repair.
        # They do not count against an error in a layer that seems to work.
        untested = [
            suspect
            for suspect in suspects
            if not (suspect.repair or self._is_in_other_layer(suspect))
        ]
        if not (untested and self._always_earns_check(run.section for run in chain([first], runs))):
            return self._blame_simultaneous(suspects)
        evidence = (
            f"When the memory checker keeps such errors from doing damage, the check {self._check} "
            f"passes with each of {len(seeds)} seeds."
        )
        return _Diagnosis(untested, evidence)

    def _blame_simultaneous(self, suspects: Sequence[_Suspect]) -> _Diagnosis | None:
        """Blame the errors that begin just when the problem shows and memory changes the run.

        Making such an error harmless may not be enough, as when the code reads an erased element.
        """
        tick = self._differs_at
        if tick is None or abs(tick - self._last_tick) > _SAME_STEP_TICKS:
            return None
        step = range(tick - _SAME_STEP_TICKS, tick + _SAME_STEP_TICKS + 1)
        # The sanitizer's ticks come from the log's last line, but those of valgrind are exact.
        until = min(step.stop, self._scenario.ticks)
        errors = cpp_memory._run_valgrind(self._scenario, Launch(is_scrambled=True), until)
        locations = {str(error.location) for error in errors if error.tick in step}
        found = [error for error in suspects if error.tick in step or error.shows_at in locations]
        if not self._is_about_store:  # The membership does not depend on the store.
            found = [error for error in found if not is_in_store(error.location)]
        evidence = (
            f"The error begins at about tick {tick}. From that tick on, what the peers do depends "
            "on the contents of freed or uninitialised memory."
        )
        return _Diagnosis(found, evidence) if found else None

    def _describe_sanitizer_error(self, error: FaultyLine) -> _Suspect:
        # The mistake is more likely where the memory is freed than where it is used.
        suspect = _Suspect(error.freed_at or error.location, error.location, str(error), error.tick)
        if error.harm == Harm.AFTER_ERASE:
            return suspect._replace(text=f"{error} {HOW_TO_ERASE}", defect=defects.ERASED_IN_LOOP)
        file, _, line = error.freed_at.rpartition(":")
        if file and (freeing := self._code.lines.own(file, int(line))):
            return suspect._replace(repair=find_removal_of_free(self._texts, freeing))
        return suspect
