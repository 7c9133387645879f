"""Benchmarks of whole runs, the store, grading, start-up, and the time spent in each module.

The *reference* is the course's C++ program. It is timed as a whole process, because the course uses
it that way. Ringscope is mostly timed in a running process after a warm-up, as the server uses it.
Only `cold` and `campaign` include its start-up. In `scenario` and `store`, runs of the two programs
alternate, so that a slow period of the machine affects both.
"""

import cProfile
import os
import pstats
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import count
from pathlib import Path

import ringscope
from ringscope.actions.operations import ClientOperation, Create, Read, Update
from ringscope.analysis.exports.run_folder import write_run
from ringscope.benchmarks.measure import Bench, frozen_gc, in_turns
from ringscope.benchmarks.reference import INSERTS, Reference, ReferenceFailedError, conf, rebuild
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import combine, grade_run, read_log
from ringscope.checking.result.campaign import grade_seed
from ringscope.events import AnyEvent, OperationEnded, TickEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import (
    COURSE_SCENARIOS,
    Scenario,
    load_scenario,
    parse_scenario,
    shipped,
)
from ringscope.support.parallel.start import python_command

SEED = 425


def create(peers: int, extra: str = "FANOUT: 1\n") -> Scenario:
    """Return the course's create.conf for `peers` peers, with the `extra` lines appended.

    The default sets the gossip fan-out to 1, which is what the course's C++ program uses.
    """
    return parse_scenario(conf(peers) + extra, "create")


def _ringscope_timer(bench: Bench, scenario: Scenario, folder: str) -> Callable[[], float]:
    """Return a function that runs `scenario` and returns the seconds taken.

    Each call uses a new seed, and writes its logs to the scratch folder named `folder`.
    """
    log_folder = bench.folder(folder)
    seeds = count(SEED)
    return lambda: bench.time(partial(write_run, scenario, next(seeds), log_folder, recorded=False))


def _reference_timer(bench: Bench, reference: Reference, peers: int) -> Callable[[], float]:
    """Return a function that runs the course's C++ program, and returns the time in seconds."""
    return partial(reference.run, peers, _reference_folder(bench, reference, peers), bench.clock)


def _reference_folder(bench: Bench, reference: Reference, peers: int) -> Path:
    return bench.scratch / f"reference-{reference.inserts}-{peers}"


def scenario(bench: Bench) -> None:
    """Time complete runs of create.conf for several cluster sizes, including writing the logs."""
    for peers in bench.scale.versus:
        _compare_with_reference(bench, peers)
    ticks = bench.scale.ticks
    for peers in dict.fromkeys((*bench.scale.versus, bench.scale.whole_run)):
        folder = bench.folder(f"scenario-{peers}-default")
        work = partial(write_run, create(peers, ""), SEED, folder, recorded=False, until=ticks)
        work()
        with frozen_gc():
            seconds = bench.times(work, max(2, bench.scale.repeats // 2))
        note = f"default fan-out, {ticks} ticks, logs written"
        bench.add(f"scenario.{peers}.default", "s", seconds, note)


def _compare_with_reference(bench: Bench, peers: int) -> None:
    name = f"scenario.{peers}"
    ours = _ringscope_timer(bench, create(peers), name)
    # Small runs are very short, so they need more samples.
    turns = bench.scale.turns * (3 if peers <= 50 else 1)
    pairs: list[tuple[float, float]] = []
    ours()
    with frozen_gc():
        if bench.reference is not None:
            theirs = _reference_timer(bench, bench.reference, peers)
            try:
                theirs()
                pairs = [(ours(), theirs()) for _ in range(turns)]
            except ReferenceFailedError as failure:
                bench.miss(f"ratio.{name}", str(failure))
        seconds = [our_time for our_time, _ in pairs] or [ours() for _ in range(turns)]
    bench.add(name, "s", seconds, "fan-out 1, logs written")
    if pairs:
        bench.add(
            f"reference.{name}", "s", [their_time for _, their_time in pairs], "whole process"
        )
        bench.add(
            f"ratio.{name}", "times", [their_time / our_time for our_time, their_time in pairs]
        )


def store(bench: Bench) -> None:
    """Compare the creates per second of Ringscope's store and of the course's C++ program.

    Both run create.conf with 10 peers, once with 100 creates and once with 9,000, all in one tick.
    The difference in time is the cost of the extra creates. The C++ program is rebuilt for each
    number of creates, unless `--reference-9000` names a suitable build. If `bench` has no C++
    program, nothing is measured.

    The ratio holds only for this C++ solution, because solutions differ severalfold in the time of
    a create. It also falls on a busy machine, where our larger heap suffers more from cache misses.
    """
    if bench.reference is None:
        return
    peers = 10
    many = bench.scale.inserts
    name = f"store.{many}"
    numbers = (INSERTS, many)
    try:
        if bench.reference_9000 is None:
            few, large = rebuild(bench.reference.program, numbers, bench.scratch / "rebuilt")
        else:
            few = bench.reference
            large = bench.reference_9000
        ours = [
            _ringscope_timer(bench, create(peers, f"FANOUT: 1\nKEYS: {n}\n"), f"store-{n}")
            for n in numbers
        ]
        theirs = [_reference_timer(bench, build, peers) for build in (few, large)]
        for warm_up in (*ours, *theirs):
            warm_up()
        done = large.created(_reference_folder(bench, large, peers))
        sides = [partial(_time_difference, timers) for timers in (ours, theirs)]
        with frozen_gc():
            # One turn can take half as long again as the next, so the median needs more samples.
            our_seconds, their_seconds = in_turns(sides, 3 * bench.scale.turns)
    except ReferenceFailedError as failure:
        bench.miss(f"ratio.{name}", str(failure))
        return
    _report_store_rates(bench, name, list(zip(our_seconds, their_seconds, strict=True)), done)


def _report_store_rates(
    bench: Bench, name: str, turns: Sequence[tuple[float, float]], done: int
) -> None:
    """Record the creates per second of Ringscope and of the C++ program, and their ratio.

    Args:
        turns: For each turn, the seconds for the extra creates in Ringscope and in the C++ program.
        done: The number of creates that succeeded in the C++ program's large run.
    """
    many = bench.scale.inserts
    extra_creates = many - INSERTS
    their_extra = max(1, done - INSERTS)
    rates = [
        (extra_creates / our, their_extra / their) for our, their in turns if our > 0 and their > 0
    ]
    if not rates:
        why = (
            f"the timing on this machine was too noisy: {many} creates took no longer than "
            f"{INSERTS} creates"
        )
        bench.miss(f"ratio.{name}", why)
        return
    lost = f"{many - done} of {many} were lost" if done < many else f"all {many} succeeded"
    bench.add(f"{name}.rate", "op/s", [our for our, _ in rates], "creates, logged")
    bench.add(f"reference.{name}.rate", "op/s", [their for _, their in rates], lost)
    bench.add(
        f"ratio.{name}", "times", [our / their for our, their in rates], f"the reference: {lost}"
    )


def _time_difference(few_and_many: Sequence[Callable[[], float]]) -> float:
    few, many = (run() for run in few_and_many)
    return many - few


def campaign(bench: Bench) -> None:
    """Time the command that runs and grades create.conf for many seeds on all cores.

    If `bench` has the course's C++ program, the same number of runs is timed with it. This is done
    once sequentially, as in a shell loop, and once with one process per core.
    """
    runs = bench.scale.campaign
    cores = os.cpu_count() or 1
    ours = bench.time(partial(_run_command, "grade", "create", "--seeds", f"1-{runs}", "--json"))
    note = f"{runs} runs of create.conf, graded, on {cores} cores, whole command"
    bench.add("campaign", "run/s", [runs / ours], note)
    if bench.reference is None:
        return
    in_a_row, at_once = (
        _time_reference_runs(bench, bench.reference, runs, lanes) for lanes in (1, cores)
    )
    bench.add("reference.campaign", "run/s", [runs / in_a_row], "one after another")
    bench.add(
        "ratio.campaign",
        "times",
        [in_a_row / ours],
        "with the reference's processes running one after another",
    )
    note = f"with {cores} of the reference's processes running at a time"
    bench.add("ratio.campaign.parallel", "times", [at_once / ours], note)


def _time_reference_runs(bench: Bench, reference: Reference, runs: int, lanes: int) -> float:
    """Return the seconds needed for `runs` runs of the C++ program, `lanes` at a time."""

    def run_lane(lane: int) -> None:
        for _ in range(lane, runs, lanes):
            reference.run(10, bench.scratch / f"campaign-{lane}", bench.clock)

    with ThreadPoolExecutor(lanes) as pool:
        return bench.time(lambda: list(pool.map(run_lane, range(lanes))))


def _run_command(*arguments: str) -> None:
    command = python_command("ringscope.cli", *arguments)
    subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)


#: The commands whose start-up is timed: the argument and a description, by measurement name.
COLD = {
    "help.cold": ("--help", "ringscope --help"),
    "grade.cold": ("grade", "ringscope grade: the seven scenarios run and graded"),
}


def cold(bench: Bench) -> None:
    """Time `ringscope --help` and `ringscope grade` as new processes.

    Each command runs once beforehand, so that reading and compiling files is not measured.
    """
    for name, (argument, note) in COLD.items():
        _run_command(argument)
        seconds = bench.times(partial(_run_command, argument), bench.scale.repeats)
        bench.add(name, "s", seconds, note)


# --- The store by itself --------------------------------------------------------------------------

#: The tick of the first operations, by which all peers have joined, and the operations per tick.
BEGIN = 50
PER_TICK = 1_000
#: The delay in ticks from a key's create to its read, and from its read to its update.
LATER = 10
KINDS: tuple[type[ClientOperation], ...] = (Create, Read, Update)


class Successes:
    """Counts successful operations. `began` is the `clock` time just before the first operation."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self.count = 0
        self.began = 0.0
        self.handlers = {OperationEnded: self.on_event, TickEnded: self.on_event}
        self._clock = clock

    def on_event(self, event: AnyEvent) -> None:
        """Count a successful operation, or start the timer just before the first operations."""
        if isinstance(event, OperationEnded):
            self.count += event.outcome == "success"
        elif event.tick == BEGIN - 1:
            self.began = self._clock()


def operations(bench: Bench) -> None:
    """Measure the store's operations per second with 10 peers and logging, and count failures."""
    rates = []
    lost = 0
    numbers = bench.scale.operations
    for number in numbers:
        scenario = operations_of(number)
        repeats = bench.scale.repeats if number <= 100_000 else 1
        with frozen_gc():
            timed = [_time_operations(bench, scenario) for _ in range(repeats)]
        worst = min(done for done, _ in timed)
        lost += sum(number - done for done, _ in timed)
        note = "none lost" if worst == number else f"only {worst} succeeded"
        bench.add(f"store.{number}", "op/s", [number / seconds for _, seconds in timed], note)
        rates.append(bench.figures[-1].median)
    bench.add("store.lost", "operations", [lost], "lost in all the runs above")
    note = (
        f"speed with {numbers[-1]} operations divided by speed with {numbers[0]}; 1 means linear "
        "scaling"
    )
    bench.add("store.linear", "times", [rates[-1] / rates[0]], note)


def _time_operations(bench: Bench, scenario: Scenario) -> tuple[int, float]:
    """Run `scenario`. Return the number of successes, and the seconds from the first operation."""
    successes = Successes(bench.clock)
    with open(os.devnull, "w", encoding="utf-8") as nowhere:
        RunInputs.of(scenario, SEED).run([DebugLog(True, nowhere), successes])
    return successes.count, bench.clock() - successes.began


def operations_of(number: int) -> Scenario:
    """Return a scenario with `number` operations: keys are created, later read, then updated."""
    timeline = []
    for index in range(number):
        key, kind = divmod(index, len(KINDS))
        tick = BEGIN + index // PER_TICK + kind * LATER
        timeline.append(KINDS[kind](tick, f"key{key}", f"value{index}"))
    timeline.sort(key=lambda action: action.tick)
    text = f"MAX_NNB: 10\nTICKS: {timeline[-1].tick + 30}\n"  # Let the last operation finish.
    return parse_scenario(text + "".join(f"{action}\n" for action in timeline), "store")


# --- Grading --------------------------------------------------------------------------------------


def course(bench: Bench, name: str) -> list[Scenario]:
    """Load the course's seven scenarios.

    If one is not installed, report the measurement `name` as missing and return an empty list.
    """
    files = shipped()
    if absent := [stem for stem in COURSE_SCENARIOS if stem not in files]:
        bench.miss(name, f"the course's {absent[0]}.conf is not installed")
        return []
    return [load_scenario(files[stem]) for stem in COURSE_SCENARIOS]


def grading(bench: Bench) -> None:
    """Measure the time per seed to run and grade the course's seven scenarios in one process."""
    scenarios = course(bench, "grade.seed")
    if not scenarios:
        return
    grade_seed(scenarios, 0)
    seconds = []
    full = 0
    for seed in range(1, bench.scale.seeds + 1):
        began = bench.clock()
        report = grade_seed(scenarios, seed)
        seconds.append(bench.clock() - began)
        if report.mp1.total == report.mp1.max and report.mp2.total == report.mp2.max:
            full += 1
    note = f"seven scenarios run and graded; full marks for {full} of {len(seconds)} seeds"
    bench.add("grade.seed", "s", seconds, note)


def logs(bench: Bench) -> None:
    """Measure the time to read and grade the logs of the course's seven scenarios."""
    scenarios = course(bench, "grade.logs")
    if not scenarios:
        return
    paths = [bench.folder(f"logs/{scenario.name}") / "dbg.log" for scenario in scenarios]
    for scenario, path in zip(scenarios, paths, strict=True):
        write_run(scenario, SEED, path.parent, recorded=False)

    def grade() -> None:
        texts = (path.read_text(encoding="utf-8") for path in paths)
        combine(SEED, map(grade_run, scenarios, map(read_log, texts), strict=False))

    grade()
    seconds = bench.times(grade, bench.scale.repeats)
    size = sum(path.stat().st_size for path in paths)
    note = f"seven logs, {size / 1e3:.0f} KB, read from disk and graded"
    bench.add("grade.logs", "ms", [1000 * duration for duration in seconds], note)


# --- Where the time of a run goes -----------------------------------------------------------------

_PACKAGE = Path(ringscope.__file__).parent


def stages(bench: Bench) -> None:
    """Profile runs of create.conf, and report the percentage of time spent in each module.

    The profiler slows down calls, so modules with many small functions look a little slower than
    they are. Time in compiled kernels and C functions is attributed to the calling module.
    """
    for peers in bench.scale.profiled:
        folder = bench.folder(f"stages-{peers}")
        run = partial(
            write_run, create(peers, ""), SEED, folder, recorded=False, until=bench.scale.ticks
        )
        run()
        began = time.process_time()
        run()
        cpu = time.process_time() - began
        bench.add(f"cpu.{peers}", "s", [cpu], "CPU time of a run that is not profiled")
        profile = cProfile.Profile()
        for _ in range(1 + int(0.5 / max(cpu, 0.02))):  # A single short run is too noisy.
            profile.runcall(run)
        seconds = _seconds_by_module(profile)
        total = seconds.total()
        small = sum(spent for spent in seconds.values() if spent < total / 50)
        for module, spent in seconds.most_common():
            if spent >= total / 50:
                bench.add(f"stage.{peers}.{module}", "%", [100 * spent / total])
        bench.add(f"stage.{peers}.others", "%", [100 * small / total])


def _seconds_by_module(profile: cProfile.Profile) -> Counter[str]:
    seconds: Counter[str] = Counter()
    functions = pstats.Stats(profile).stats  # type: ignore[attr-defined]
    for (file, _, _), (_, _, self_time, _, callers) in functions.items():
        is_built_in = file == "~"
        if is_built_in and callers:
            for (caller, _, _), (_, _, spent, _) in callers.items():
                seconds[_module_of(caller)] += spent
        else:
            seconds[_module_of(file)] += self_time
    return seconds


def _module_of(file: str) -> str:
    path = Path(file)
    if not path.is_relative_to(_PACKAGE):
        return "Python"
    return path.relative_to(_PACKAGE).with_suffix("").as_posix()
