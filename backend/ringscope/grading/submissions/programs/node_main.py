"""Run a student's Python node like the course's C++ program. Use this only inside a sandbox.

The arguments determine what is written to dbg.log:

    node_main                           nothing; this only checks that Python starts
    node_main NODE                      the assignments that the node solves
    node_main NODE SEED CONF            the log of a run
    node_main NODE SEED CONF DEMANDS    a `NodeReport` as JSON
"""

import signal
import sys
from functools import partial
from pathlib import Path
from types import FrameType

import msgspec

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.grading.submissions.programs.node_report import Demands, NodeReport
from ringscope.peers.python.assumptions import Recovery
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.files import load_node
from ringscope.simulation.determinism import check_after_run, check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.with_node import default_scenario, parse_with_node

#: The exit code after an error in the node. The course's tester treats it as a crash.
_CRASH_EXIT_CODE = 255


def run_node(node: str, seed: str = "", conf: str = "", demanded: str = "") -> None:
    """Load the student's Python class from the file `node`, and write the file dbg.log.

    Args:
        conf: The scenario file to run and log. If it is empty, dbg.log instead lists the
            assignments that the class implements, such as "mp1 mp2".
        demanded: The requirements of a staff-written test, as JSON. If given, dbg.log gets the
            test's results as JSON instead of the log.

    Raises:
        ScenarioError: The student's code has an error.
    """
    code = load_node(Path(node))
    written = Path("dbg.log")
    code.has_limits = False  # Only the limits of the sandbox may cost points.
    signal.signal(signal.SIGXCPU, partial(_report_line, code))
    if not conf:
        # A node with its own workload does not count, because it would check its own answers.
        is_store = bool(code.operations) and not code.workload
        if kinds := "mp1 " * code.features.keeps_members + "mp2" * is_store:
            check_determinism(default_scenario(code))
        written.write_text(kinds)
        return
    if demanded:
        demands = msgspec.json.decode(demanded, type=Demands)
        code.cls.properties = demands.properties
        code.recovery = Recovery(demands.tolerates, demands.recovers_within)
    scenario = parse_with_node(Path(conf).read_text("utf-8"), Path(conf).stem, conf, code)
    if demanded:
        report = NodeReport.of(scenario, int(seed))
        check_after_run(scenario, int(seed))
        written.write_bytes(msgspec.json.encode(report))
        return
    log = DebugLog(store=scenario.crud_test is not None)
    errors = NodeErrors()
    RunInputs.of(scenario, int(seed)).run([log, errors])
    check_after_run(
        scenario, int(seed)
    )  # If this raises, no log is written and there are no points.
    written.write_text(log.text(), "utf-8")
    if errors.events:
        raise ScenarioError(errors.text)


def _report_line(code: NodeCode, number: int, frame: FrameType | None) -> None:
    """Handle SIGXCPU: print which line of the node is executing, and then exit by that signal."""
    if frame and (callers := code.callers(frame)):
        caller = callers[0]
        # While a handler runs, `sys.stderr` collects what the node prints.
        print(f"error: {caller.file}:{caller.line}: stopped here", file=sys.__stderr__, flush=True)
    signal.signal(number, signal.SIG_DFL)
    signal.raise_signal(number)


if __name__ == "__main__" and sys.argv[1:]:
    try:
        run_node(*sys.argv[1:])
    except ScenarioError as error:
        print("error:", *str(error).split(), file=sys.stderr)
        sys.exit(_CRASH_EXIT_CODE)
