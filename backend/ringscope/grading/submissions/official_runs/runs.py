"""Collect a solution's runs with the course's own driver, and summarise their results."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ringscope.checking.course.report import Section
from ringscope.grading.submissions.programs.program import ProgramRun
from ringscope.support.phrasing import join_words, verb

#: The minimum number of runs per scenario. A solution that fails half of its runs passes all of
#: them with a chance of 1 in 256.
MIN_RUNS = 8
#: The number of runs that a scenario must pass if it lost points with Ringscope's driver.
MIN_RUNS_IF_DOUBTED = 24
#: The number of runs that a scenario of MP1 must pass. It is the smallest number that finds a
#: failure in one run of ten with a chance of 95 %, because 0.9 ** 29 is 0.047.
THOROUGH_RUNS = 29


class SeededRun(NamedTuple):
    """A run with the course's own driver, and the scenario and seed that repeat it."""

    scenario: str
    seed: int
    run: ProgramRun


def has_passed(section: Section) -> bool:
    """Return whether all checks of a run have passed."""
    return all(check.passed for check in section.checks)


def is_flawless(run: ProgramRun) -> bool:
    """Return whether `run` has passed all checks, and its program has exited normally."""
    return run.ended_well and has_passed(run.section)


def pad_seeds(seeds: Sequence[int], count: int) -> list[int]:
    """Extend `seeds` to at least `count` items, by counting up from the last seed."""
    return [*seeds, *range(seeds[-1] + 1, seeds[-1] + 1 + count - len(seeds))]


class OfficialRuns:
    """The runs of one C++ solution with the course's own driver.

    Attributes:
        runs: The finished runs, indexed by scenario name and then by seed.
        skipped: The number of runs that were left out to save time, after a run had failed.
    """

    def __init__(self) -> None:
        self.runs: dict[str, dict[int, ProgramRun]] = defaultdict(dict)
        self.skipped = 0

    def __len__(self) -> int:
        return sum(map(len, self.runs.values()))

    def __iter__(self) -> Iterator[SeededRun]:
        """Iterate over the runs in the order of scenarios and seeds."""
        for name, by_seed in self.runs.items():
            for seed, run in by_seed.items():
                yield SeededRun(name, seed, run)

    @property
    def failures(self) -> list[SeededRun]:
        """The runs that have lost points, in the order of scenarios and seeds."""
        return [seeded for seeded in self if not has_passed(seeded.run.section)]

    def list_seeds(self) -> list[int]:
        """Return the seeds that any scenario has run with, in ascending order."""
        return sorted({seed for runs in self.runs.values() for seed in runs})

    def is_unreliable(self, scenario: str) -> bool:
        """Return whether a scenario passes with some seeds and fails with others."""
        return len({has_passed(run.section) for run in self.runs[scenario].values()}) > 1

    def describe_passes(self) -> str:
        """Say that all runs have passed, with how many seeds, and whether those are too few."""
        names_by_count: dict[int, list[str]] = defaultdict(list)
        for name, by_seed in self.runs.items():
            names_by_count[len(by_seed)].append(name)
        fewest = min(names_by_count)
        if len(self.runs) == 1:
            seeds = f"{fewest} seeds"
        elif len(names_by_count) == 1:
            seeds = f"{fewest} seeds for each scenario"
        else:
            groups = names_by_count.items()
            seeds = "; ".join(f"{count} seeds for {join_words(names)}" for count, names in groups)
        text = f"All {len(self)} runs with the course's driver earn full points ({seeds})."
        if crashes := sum(seeded.run.crashed for seeded in self):
            return f"{text} But the program crashes in {crashes} of them."
        if fewest < THOROUGH_RUNS:
            text += f" To look for rarer failures, grade with --seeds 1-{THOROUGH_RUNS}."
        return text

    def worst_sections(self, seeds: Sequence[int]) -> Mapping[str, Section]:
        """Find the seed in `seeds` that loses the most points, and return its results by scenario.

        For a scenario that did not run with that seed, the result of `seeds[0]` is used.
        """

        def sections_at(seed: int) -> dict[str, Section]:
            return {name: runs[seed].section for name, runs in self.runs.items() if seed in runs}

        def loss(seed: int) -> tuple[float, bool]:
            sections = sections_at(seed).values()
            return sum(s.max - s.total for s in sections), not all(map(has_passed, sections))

        return sections_at(seeds[0]) | sections_at(max(seeds, key=loss))

    def describe_failures(self) -> str:
        """Describe the failed runs, as in "read fails in 4 of 8 runs (for example with seed 7)"."""
        groups: dict[tuple[bool, str], list[str]] = defaultdict(list)
        for name, by_seed in self.runs.items():
            if failed := [failure for failure in self.failures if failure.scenario == name]:
                often = "every run"
                if len(failed) < len(by_seed):
                    often = (
                        f"{len(failed)} of {len(by_seed)} runs (for example with seed "
                        f"{failed[0].seed})"
                    )
                groups[all(failure.run.crashed for failure in failed), often].append(name)
        clauses = []
        for (crashes, often), names in groups.items():
            forms = ("crashes", "crash") if crashes else ("fails", "fail")
            clauses.append(f"{join_words(names)} {verb(len(names), *forms)} in {often}")
        if self.skipped:
            clauses.append(
                "the runs were slow, so some were skipped, and the counts depend on this "
                "machine's speed"
            )
        return "; ".join(clauses)
