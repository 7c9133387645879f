"""Check that `ringscope grade` passes no C++ solution that the course would fail.

The tool plants a mistake in each of many copies of correct solutions, and compares the exit code of
`grade` with a reference. Each phase saves its results, and continues where it was interrupted:

    cd tests
    python -m grading.advice.cpp.mutants generate OUT SOLUTION... --count 150 --seed 1
    python -m grading.advice.cpp.mutants reference OUT --script MP1_SCRIPT --script MP2_SCRIPT
    python -m grading.advice.cpp.mutants grade OUT
    python -m grading.advice.cpp.mutants report OUT

With `generate --framework`, the mutants change files that are not submitted. Each SOLUTION must
then have a clean template, because the reference builds only the submitted files in it.

Without `--script`, the reference runs the program with the shipped scenarios, and applies the
official rules to its logs. The output folder holds:

    mutants/NAME/     the sources, as a student would hand them in
    results/NAME/     mutation.json, the built Application, reference.json and grade.json
    builds/           the objects of the unchanged solutions
"""

import argparse
import json
import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from tests.grading.advice.cpp.mutation_operators import (
    FRAMEWORK_OPERATORS,
    OPERATORS,
    Mutation,
    is_submitted,
    list_mutations,
    read_source,
    write_source,
)

from ringscope.checking.course import official
from ringscope.simulation.scenario import load_scenario, shipped
from waiting import wait_until

FULL_POINTS = 90
DEFAULT_PROCESSOR_SECONDS = 20
DEFAULT_RINGSCOPE = Path(sys.executable).with_name("ringscope")
_RUNS, _RUNS_IF_TOTALS_DIFFER = 3, 5
_IGNORE_PRODUCTS = shutil.ignore_patterns(".git", "*.o", "*.log", "Application")
#: A shell reports death by a signal as this number plus the number of the signal.
_SIGNAL_EXIT_BASE = 128
#: It takes the place of `Application`, and runs the real program with limits on processor time,
#: memory (2 GB) and file size (100 MB). If the program reaches the first or the last limit, the
#: total is 0, so the remaining scenarios are skipped.
_LIMITED_APPLICATION = """#!/bin/bash
[ -e endless ] && exit 1
(ulimit -c 0; ulimit -S -t {seconds}; ulimit -f 100000; ulimit -v 2000000; exec {program} "$@")
status=$?
echo $status >> exit-codes
if [ $status = {out_of_time} ] || [ $status = {out_of_space} ]; then
  touch endless
  rm -f dbg.log
fi
exit $status
"""
#: The course's scripts rebuild everything for each scenario, which would take most of the time.
_STUB_MAKE = """#!/bin/sh
if [ "$1" = clean ]; then rm -f dbg.log msgcount.log stats.log machine.log; fi
"""
_SCRIPT_TOTAL = re.compile(r"^(?:Final grade|.*(?:TOTAL|OVERALL) GRADE:) (\d+)", re.MULTILINE)


@dataclass(frozen=True)
class Mutant:
    """A changed solution in an output folder, with its saved results."""

    out: Path
    name: str

    @property
    def folder(self) -> Path:
        return self.out / "mutants" / self.name

    @property
    def program(self) -> Path:
        return self.out / "results" / self.name / "Application"

    @property
    def assignment(self) -> official.Assignment:
        return "mp2" if (self.folder / "MP2Node.cpp").exists() else "mp1"

    @property
    def mutation(self) -> Mutation:
        return Mutation(**self.find_result("mutation"))

    def read_changed_line(self) -> str:
        mutation = self.mutation
        return read_source(self.folder / mutation.file).split("\n")[mutation.line - 1].strip()

    def find_result(self, label: str) -> Any:
        """Return the result that was saved under a label, or None if there is none yet."""
        path = self.program.with_name(f"{label}.json")
        return json.loads(path.read_text("utf-8")) if path.exists() else None

    def save_result(self, label: str, result: Any) -> None:
        """Save a result as JSON. An interruption leaves no partial result."""
        partial = self.program.with_name(f"{label}.partial")
        partial.write_text(json.dumps(result, indent=1), "utf-8")
        partial.replace(partial.with_suffix(".json"))


def list_mutants(out: Path) -> list[Mutant]:
    """Return the mutants whose generation is complete."""
    return [Mutant(out, path.parent.name) for path in sorted(out.glob("results/*/mutation.json"))]


def _run_make(folder: Path) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(["make"], cwd=folder, capture_output=True, check=False)


def _list_dependent_files(folder: Path, file: str) -> set[str]:
    """Return `file` and all files that include it, directly or not.

    The course's Makefiles omit some of these dependencies, since its scripts rebuild everything.
    """
    includes = {
        path.name: set(re.findall(r'#\s*include\s*"([^"]+)"', read_source(path)))
        for path in (*folder.glob("*.h"), *folder.glob("*.cpp"))
    }
    dependent = {file}
    while added := {name for name in includes if includes[name] & dependent} - dependent:
        dependent |= added
    return dependent


def _rebuild(folder: Path, edited: set[str]) -> bool:
    for file in {file for name in edited for file in _list_dependent_files(folder, name)}:
        if file.endswith(".cpp"):
            (folder / file).with_suffix(".o").unlink(missing_ok=True)
    (folder / "Application").unlink()
    return not _run_make(folder).returncode


def create_mutant(mutant: Mutant, base: Path, mutation: Mutation) -> bool:
    """Build a solution with a mutation, and save it as `mutant`.

    Returns False, and saves nothing, if the code does not compile or if the program is identical
    to that of `base`. Raises `RuntimeError` if `base` itself does not compile.
    """
    # Objects contain the name of their folder, so only builds in the same folder can be identical.
    scratch, base_build = mutant.out / "builds/scratch", mutant.out / "builds/bases" / base.name
    shutil.rmtree(scratch, ignore_errors=True)
    if not base_build.exists():
        shutil.copytree(base, scratch, ignore=_IGNORE_PRODUCTS)
        if (built := _run_make(scratch)).returncode:
            raise RuntimeError(f"{base} does not compile:\n{built.stderr.decode(errors='replace')}")
        base_build.parent.mkdir(exist_ok=True)
        scratch.rename(base_build)
    shutil.copytree(base_build, scratch)
    write_source(scratch / mutation.file, mutation.apply(read_source(scratch / mutation.file)))
    edited = {mutation.file, mutation.moved_to} - {""}
    if mutation.moved_to:
        header, anchor = scratch / mutation.moved_to, "using namespace"
        write_source(header, read_source(header).replace(anchor, f"{mutation.old}\n{anchor}", 1))
    program, lost = scratch / "Application", {file for file in edited if not is_submitted(file)}
    if not _rebuild(scratch, edited):
        return False
    if not lost and program.read_bytes() == (base_build / program.name).read_bytes():
        return False
    shutil.copytree(scratch, mutant.folder, ignore=_IGNORE_PRODUCTS, dirs_exist_ok=True)
    for file in lost:
        shutil.copy(base / file, scratch)
    if lost and not _rebuild(scratch, lost):
        _write_executable(program, "#!/bin/sh\nexit 127\n")
    mutant.program.parent.mkdir(parents=True, exist_ok=True)
    program.replace(mutant.program)
    mutant.save_result("mutation", asdict(mutation))
    return True


def shuffle_mutations(base: Path, operator: str, seed: int) -> list[Mutation]:
    """Return an operator's mutations of a solution, in the order in which to try them."""
    generator = random.Random(f"{seed} {base.name} {operator}")
    mutations = list_mutations(base, operator)
    count_by_file = Counter(mutation.file for mutation in mutations)

    def draw_rank(mutation: Mutation) -> float:
        # We weigh files instead of lines, so that a header's few timeouts are not lost among the
        # many zeros and ones of the code. In a store, the files of MP2 matter most.
        file_weight = 3 if mutation.file.startswith("MP2") else 1
        return generator.expovariate(file_weight / count_by_file[mutation.file])

    return sorted(mutations, key=draw_rank)


def generate(
    out: Path, bases: Sequence[Path], count: int, seed: int, *, of_framework: bool = False
) -> Iterator[Mutant]:
    """Create and yield those of the first `count` mutants that `out` does not have yet.

    Solutions and operators take turns. If an operator has no mutation left for a solution, the next
    operator is used. Raises `RuntimeError` if no operator has any left.
    """
    operators = list(FRAMEWORK_OPERATORS if of_framework else OPERATORS)
    tried: set[tuple[Path, Mutation]] = set()
    for index in range(count):
        round_number, base_index = divmod(index, len(bases))
        base = bases[base_index]
        mutant = Mutant(out, f"{index + 1:03}-{base.name}")
        if mutant.find_result("mutation"):
            tried.add((base, mutant.mutation))
            continue
        first = (round_number + base_index) % len(operators)
        candidates = (
            mutation
            for operator in operators[first:] + operators[:first]
            for mutation in shuffle_mutations(base, operator, seed)
            if (base, mutation) not in tried
        )
        for mutation in candidates:
            tried.add((base, mutation))
            if create_mutant(mutant, base, mutation):
                yield mutant
                break
        else:
            raise RuntimeError(f"{base} has no further mutations. Use a smaller --count.")


def _write_executable(path: Path, text: str) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_text(text, "utf-8")
    path.chmod(0o755)


def _score_with_script(folder: Path, script: Path) -> int:
    _write_executable(folder / "stubs/make", _STUB_MAKE)
    output = subprocess.run(
        ["bash", script.resolve()],
        cwd=folder,
        env={**os.environ, "PATH": f"{folder / 'stubs'}{os.pathsep}{os.environ['PATH']}"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
    ).stdout.decode(errors="replace")
    if not (totals := _SCRIPT_TOTAL.findall(output)):
        raise RuntimeError(f"{script} has printed no total:\n{output}")
    return int(totals[-1])


def _score_with_rules(folder: Path, assignment: official.Assignment) -> int:
    total, log = 0, folder / "dbg.log"
    (folder / "testcases").mkdir(exist_ok=True)
    for test in official.TESTS[assignment]:
        conf = shutil.copyfile(shipped()[test], folder / f"testcases/{test}.conf")
        log.unlink(missing_ok=True)
        exit_code = subprocess.call(
            ["./Application", f"testcases/{test}.conf"],
            cwd=folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        # The course's script for MP1 ignores a crash.
        if log.exists() and not (assignment == "mp2" and exit_code > _SIGNAL_EXIT_BASE):
            results = official.evaluate_rules(
                load_scenario(conf), official.read_log(read_source(log))
            )
            total += sum(result.check.points for result in results)
    return total


def _run_reference_once(mutant: Mutant, script: Path | None, seconds: int) -> dict[str, Any]:
    with tempfile.TemporaryDirectory(prefix="mutant-") as temporary:
        folder = shutil.copytree(mutant.folder, Path(temporary, mutant.name))
        wrapper = _LIMITED_APPLICATION.format(
            seconds=seconds,
            program=shlex.quote(str(mutant.program.resolve())),
            out_of_time=_SIGNAL_EXIT_BASE + signal.SIGXCPU,
            out_of_space=_SIGNAL_EXIT_BASE + signal.SIGXFSZ,
        )
        _write_executable(folder / "Application", wrapper)
        if script:
            total = _score_with_script(folder, script)
        else:
            total = _score_with_rules(folder, mutant.assignment)
        is_endless = (folder / "endless").exists()
        return {
            "total": 0 if is_endless else total,
            "exit_codes": [int(code) for code in read_source(folder / "exit-codes").split()],
            "is_endless": is_endless,
        }


def _wait_for_next_second() -> None:
    second = int(time.time())
    wait_until(lambda: int(time.time()) != second, "the next second began")


def run_reference(
    mutant: Mutant, script: Path | None = None, seconds: int = DEFAULT_PROCESSOR_SECONDS
) -> None:
    """Score a mutant three times, or five times if the totals differ, and save the runs.

    Args:
        script: The course's script for the mutant's assignment; None applies the official rules.
        seconds: The processor time after which a scenario counts as endless, for a total of 0.
    """
    runs = [_run_reference_once(mutant, script, seconds)]
    while len(runs) < (_RUNS_IF_TOTALS_DIFFER if len({r["total"] for r in runs}) > 1 else _RUNS):
        _wait_for_next_second()  # The program's random seed is the current second.
        runs.append(_run_reference_once(mutant, script, seconds))
    mutant.save_result("reference", {"script": script and script.name, "runs": runs})


def run_grade(mutant: Mutant, ringscope: Path = DEFAULT_RINGSCOPE, label: str = "grade") -> None:
    """Run `ringscope grade` on a mutant, and save its exit code and output under `label`."""
    graded = subprocess.run(
        [ringscope, "grade", mutant.folder, "--json"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        check=False,
    )
    result = {"exit_code": graded.returncode, "stdout": graded.stdout, "stderr": graded.stderr}
    mutant.save_result(label, result)


def list_totals(mutant: Mutant) -> list[int]:
    """Return the points of each saved run of the reference."""
    return [run["total"] for run in mutant.find_result("reference")["runs"]]


def is_failed_by_reference(mutant: Mutant) -> bool:
    """Return whether the mutant has lost points in most runs of the reference."""
    totals = list_totals(mutant)
    return 2 * sum(total < FULL_POINTS for total in totals) > len(totals)


def build_report(mutants: Sequence[Mutant], label: str = "grade") -> tuple[str, bool]:
    """Return the comparison of the saved results as text, and whether it has a false pass."""
    compared = [
        mutant
        for mutant in mutants
        if mutant.find_result("reference") and mutant.find_result(label)
    ]
    exit_codes = {mutant: mutant.find_result(label)["exit_code"] for mutant in compared}

    def select(*, grade_fails: bool, reference_fails: bool) -> list[Mutant]:
        return [
            mutant
            for mutant in compared
            if (exit_codes[mutant] != 0) == grade_fails
            and is_failed_by_reference(mutant) == reference_fails
        ]

    lines = [f"{'':12}  reference passes  reference fails"]
    for title, grade_fails in (("grade passes", False), ("grade fails", True)):
        passed = select(grade_fails=grade_fails, reference_fails=False)
        failed = select(grade_fails=grade_fails, reference_fails=True)
        lines.append(f"{title:12}  {len(passed):16}  {len(failed):15}")
    false_passes = select(grade_fails=False, reference_fails=True)
    for title, listed in (
        ("False passes", false_passes),
        ("Failed only by grade", select(grade_fails=True, reference_fails=False)),
        # These count as failed above, but grade may have broken down instead of giving a verdict.
        ("Exit codes other than 0 and 1", [m for m in compared if exit_codes[m] not in (0, 1)]),
    ):
        lines += ["", f"{title}: {len(listed)}"]
        for mutant in listed:
            lines.append(f"  {mutant.name}: {mutant.mutation.describe()}")
            lines.append(f"    line now: {mutant.read_changed_line()}")
            lines.append(f"    reference {list_totals(mutant)}, exit code {exit_codes[mutant]}")
    lines += ["", f"{len(compared)} of {len(mutants)} mutants have both results."]
    return "\n".join(lines), bool(false_passes)


def _get_script(scripts: Sequence[Path], assignment: official.Assignment) -> Path:
    scenario = f"{official.TESTS[assignment][0]}.conf"
    for script in scripts:
        if scenario in read_source(script):
            return script
    sys.exit(f"No script runs {scenario}. Add a --script for {assignment.upper()}.")


def _parse_arguments(words: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    phases = parser.add_subparsers(dest="phase", required=True)
    generation = phases.add_parser("generate", help="Create and build the mutants.")
    reference = phases.add_parser("reference", help="Score the mutants as the course does.")
    grade = phases.add_parser("grade", help="Run `ringscope grade` on the mutants.")
    report = phases.add_parser("report", help="Compare both; exit with 1 after a false pass.")
    for phase in (generation, reference, grade, report):
        phase.add_argument("out", type=Path, help="The output folder.")
    generation.add_argument("bases", type=Path, nargs="+", help="Folders of correct solutions.")
    generation.add_argument("--count", type=int, default=150, help="Stop at this many mutants.")
    generation.add_argument("--seed", type=int, default=1, help="Choose mutations by this seed.")
    generation.add_argument(
        "--framework", action="store_true", help="Change files that are not submitted."
    )
    reference.add_argument(
        "--script",
        type=Path,
        action="append",
        help="Use this script of the course. Repeat the option for the other assignment.",
    )
    reference.add_argument(
        "--seconds",
        type=int,
        default=DEFAULT_PROCESSOR_SECONDS,
        help="Stop a scenario after this much processor time, and give 0 points.",
    )
    grade.add_argument(
        "--ringscope", type=Path, default=DEFAULT_RINGSCOPE, help="Run this executable."
    )
    for phase in (grade, report):
        phase.add_argument("--label", default="grade", help="Keep grade's results in LABEL.json.")
    return parser.parse_args(words)


def main(words: Sequence[str] | None = None) -> int:
    """Run a phase, and return the exit code."""
    arguments = _parse_arguments(words)
    out = arguments.out.resolve()
    if arguments.phase == "generate":
        bases = [base.resolve() for base in arguments.bases]
        if len({base.name for base in bases}) < len(bases):
            sys.exit("Two solutions have the same folder name. Rename or omit one of them.")
        for mutant in generate(
            out, bases, arguments.count, arguments.seed, of_framework=arguments.framework
        ):
            print(f"{mutant.name}: {mutant.mutation.describe()}", flush=True)
        return 0
    if not (mutants := list_mutants(out)):
        sys.exit(f"{out} has no mutants. Run the phase `generate` first.")
    if arguments.phase == "report":
        text, has_false_pass = build_report(mutants, arguments.label)
        print(text)
        return int(has_false_pass)
    for mutant in mutants:
        if arguments.phase == "reference" and not mutant.find_result("reference"):
            script = _get_script(arguments.script, mutant.assignment) if arguments.script else None
            run_reference(mutant, script, arguments.seconds)
            print(f"{mutant.name}: totals {list_totals(mutant)}", flush=True)
        elif arguments.phase == "grade" and not mutant.find_result(arguments.label):
            run_grade(mutant, arguments.ringscope, arguments.label)
            exit_code = mutant.find_result(arguments.label)["exit_code"]
            print(f"{mutant.name}: exit code {exit_code}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
