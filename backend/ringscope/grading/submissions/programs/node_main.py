"""Run a student's code on Ringscope's simulator. Use this command only inside a sandbox.

NODE is the file of a Python node, or `solution` for C++ (see `live_driver`). The arguments
determine what is written to dbg.log:

    node_main                           nothing; this only checks that Python starts
    node_main NODE                      the assignments that a Python node solves; C++ is built
    node_main NODE SEED CONF            the log of a run
    node_main NODE SEED CONF RECOVERY   `ExpectationResults` as JSON, if CONF has expectations
"""

import os
import signal
import sys
from functools import partial
from pathlib import Path
from types import FrameType

import msgspec

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.peers.python.assumptions import Recovery
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.files import load_node
from ringscope.simulation.determinism import check_after_run, check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.with_node import default_scenario, parse_with_node

#: The argument that stands for a C++ solution.
CPP_NODE = "solution"
#: The exit code after an error in the node. The course's tester treats it as a crash.
_CRASH_EXIT_CODE = 255


def run_node(node: str, seed: str = "", conf: str = "", recovery: str = "") -> None:
    """Load the student's code `node`, and write the file dbg.log.

    Args:
        conf: The scenario file to run. If it is empty, C++ is built. For a Python node, dbg.log
            then lists the assignments that the class implements, such as "mp1 mp2".
        recovery: The test's `Recovery` as JSON, which replaces the node's own.

    Raises:
        ScenarioError: The student's code has an error.
    """
    written = Path("dbg.log")
    code: NodeCode
    if node == CPP_NODE:
        from ringscope.grading.submissions.programs import live_driver

        # This path is for Python itself. The compiler and its program need the system's libraries.
        os.environ.pop("LD_LIBRARY_PATH", None)
        if not conf:
            live_driver.build_solution()
            return
        code = live_driver.load_solution()
    else:
        code = load_node(Path(node))
    code.has_limits = False  # Only the limits of the sandbox may cost points.
    signal.signal(signal.SIGXCPU, partial(_report_line, code))
    if not conf:
        # A node with its own workload does not count, because it would check its own answers.
        is_store = bool(code.operations) and not code.workload
        if kinds := "mp1 " * code.features.keeps_members + "mp2" * is_store:
            check_determinism(default_scenario(code))
        written.write_text(kinds)
        return
    if recovery:
        code.recovery = msgspec.json.decode(recovery, type=Recovery)
    scenario = parse_with_node(Path(conf).read_text("utf-8"), Path(conf).stem, conf, code)
    content, error = run_test(scenario, int(seed))
    # If this raises, no log is written and there are no points.
    check_after_run(scenario, int(seed))
    written.write_bytes(content)
    if error:
        raise ScenarioError(error)


def run_test(scenario: Scenario, seed: int) -> tuple[bytes, str]:
    """Run `scenario`, and return the content of dbg.log and an error that costs all points, or "".

    If the scenario has expectations, only they decide what an error of the code costs.
    """
    if scenario.expectations:
        # The course's tests do not need this import, and each run is a new process.
        from ringscope.grading.submissions.programs.expectation_results import check_expectations

        return msgspec.json.encode(check_expectations(scenario, seed)), ""
    log = DebugLog(store=scenario.crud_test is not None)
    errors = NodeErrors()
    RunInputs.of(scenario, seed).run([log, errors])
    return log.text().encode(), errors.text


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
