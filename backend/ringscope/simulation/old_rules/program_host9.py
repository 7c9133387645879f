"""Run a program with sockets under rules 9 and earlier, to replay old runs."""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Sequence

from ringscope.peers.programs.old_rules import Incarnation9
from ringscope.peers.programs.runner import ProgramRunner
from ringscope.simulation.hosts.program_host import ProgramHost


class ProgramHost9(ProgramHost):
    """Runs a program as in rules 9 and earlier.

    The machine of a program that has ended no longer answers, and bytes are not reported.
    """

    make_incarnation = Incarnation9

    def _exits_by_itself(self, runner: ProgramRunner) -> bool:
        return False

    def end_tick(self, now: int) -> Sequence[int]:
        self.bytes_sent = 0
        return super().end_tick(now)
