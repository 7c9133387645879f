"""Remember that a C++ solution has passed, so that unchanged code does not have to run again.

Only a pass is remembered, so a failure of the machine or a timeout is never repeated. And a pass is
recalled only if a second run of each scenario has given the same logs, so that nondeterministic
code runs each time. The entries are in the cache of builds, and end when Ringscope's code changes.
"""

from collections.abc import Sequence
from typing import NamedTuple, cast

import msgspec

from ringscope.checking.course.report import Report
from ringscope.peers.cpp import cache
from ringscope.peers.cpp.code import CppCode
from ringscope.simulation.scenario import Scenario

#: The decoder is created at import, because msgspec crashes if two threads decode a class for the
#: first time simultaneously.
_decode_report = msgspec.json.Decoder(Report).decode


def mark_as_repeatable(code: CppCode) -> None:
    """Record that the official runs of `code` have passed, and that their logs repeat."""
    cache.remember("yes", "repeatable", code.program())


class LiveRuns(NamedTuple):
    """The live runs of one C++ solution in the course's `scenarios`, with `seed`."""

    scenarios: Sequence[Scenario]
    seed: int

    def recall(self) -> Report | None:
        """Return the remembered report, or None if the runs have to be made."""
        if cache.recall("repeatable", self._code.program()) and (text := cache.recall(self._key)):
            return _decode_report(text)
        return None

    def remember(self, report: Report) -> None:
        """Remember the `report` on these runs, if all of its checks have passed."""
        checks = [*report.mp1.checks, *report.mp2.checks]
        checks += (check for check in report.properties if check.applies)
        if all(check.passed for check in checks) and not self._code.has_run_away:
            cache.remember(msgspec.json.encode(report).decode(), self._key)

    @property
    def _code(self) -> CppCode:
        return cast(CppCode, self.scenarios[0].code)

    @property
    def _key(self) -> tuple[object, ...]:
        # The program's path is a hash of the sources, the Makefile, the compiler and the driver.
        code = self._code
        tests = [(scenario.name, scenario.text, scenario.rules) for scenario in self.scenarios]
        return "live runs", code.program(), code.reference, code._solution_path, tests, self.seed
