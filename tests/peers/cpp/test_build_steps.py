"""What a build and a review ask of the compiler, which is imitated here, and what they conclude."""

import os
import pickle
import signal
import subprocess
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock, Mock

import pytest
from tests.peers.cpp.conftest import sources_of

from ringscope.peers.cpp import build, cache, code, jobs, review
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.compiler import Compiler
from ringscope.peers.cpp.compiler_errors import BuildError, Diagnostic
from ringscope.peers.cpp.jobs import CompilerError, Job, run_jobs
from ringscope.peers.cpp.restoring import Edit
from ringscope.peers.cpp.review import Obstacle, Review, describe_untested_edits
from ringscope.simulation.scenario import ScenarioError

MP1 = {"MP1Node.cpp": '#include "MP1Node.h"', "MP1Node.h": ""}
MP2 = {"MP2Node.cpp": '#include "MP2Node.h"', "MP2Node.h": ""}
ERROR = 1, "MP1Node.cpp:1:1: error: bad\n"
FINE = 0, ""
NEVER = "in no command"


class FakeCompiler:
    """Replaces `Popen`. `respond` gives the exit code and the output for a command line."""

    def __init__(self):
        self.commands = []
        self.respond = lambda line: FINE

    def __call__(self, words, cwd, **_):
        self.folder = cwd
        self.commands.append(" ".join(words[:-2]))
        status, printed = self.respond(self.commands[-1])
        Path(words[-1]).touch(0o700)
        process = MagicMock(returncode=status)
        process.communicate.return_value = printed.encode(), None
        process.poll.return_value = status
        return process

    def fail_if(self, *words, unless=NEVER, result=ERROR):
        def respond(line):
            return result if all(word in line for word in words) and unless not in line else FINE

        self.respond = respond

    def take_compiled(self):
        """Return the names of the files that were compiled since the last call."""
        names = [line.rpartition(" ")[2] for line in self.commands if " -c " in line]
        self.commands.clear()
        return " ".join(sorted(map(os.path.basename, names)))

    def command_for(self, file):
        return next(line.split() for line in self.commands if line.endswith(file))


@pytest.fixture
def cc(tmp_path, monkeypatch):
    isolation = SimpleNamespace(
        wrap=lambda words, *_: list(map(str, words)), exit_code=lambda status, _: status
    )
    monkeypatch.setenv(cache.CACHE_VARIABLE, str(tmp_path / "cache"))
    monkeypatch.setattr(jobs, "cpp_isolation", lambda: isolation)
    monkeypatch.setattr(build, "check_compiler_in_sandbox", Mock())
    monkeypatch.setattr(build, "spare_root", lambda: tmp_path / "spare")
    monkeypatch.setattr(code, "LOADED", {})
    monkeypatch.setattr("ringscope.peers.python.loading.code.LOADED", code.LOADED)
    for module in build, review:
        monkeypatch.setattr(module, "find_compiler", lambda: Compiler(["cc"], "clang version 18"))
    monkeypatch.setattr(subprocess, "Popen", FakeCompiler())
    return subprocess.Popen


def solution(files):
    return CppCode("mine@0", sources_of(files))


# --- jobs -----------------------------------------------------------------------------------------


def test_a_job_runs_until_it_succeeds_and_then_gives_its_stored_output(cc, tmp_path):
    results = {"a": (0, "warning "), "b": (1, "error "), "c": (2, "")}
    cc.respond = results.get
    all_jobs = [Job(tmp_path / name, [name]) for name in results]
    with pytest.raises(CompilerError, match=r"^error the compiler ended with code 2"):
        run_jobs(all_jobs, tmp_path)
    assert sorted(os.listdir(tmp_path)) == ["a", "a.seal"]
    results.update(b=FINE, c=(0, "note"))
    assert run_jobs(all_jobs, tmp_path) == "warning note"
    assert cc.commands == ["a", "b", "c", "b", "c"]


def test_a_fault_of_the_machine_ends_the_jobs_at_once_and_leaves_no_file(cc, tmp_path, monkeypatch):
    monkeypatch.setattr(os, "cpu_count", lambda: 2)
    cc.respond = lambda line: (-signal.SIGKILL, "")
    with pytest.raises(OSError, match="killed"):
        run_jobs([Job(tmp_path / name, [name]) for name in "abc"], tmp_path)
    assert (cc.commands, os.listdir(tmp_path)) == (["a", "b"], [])


def test_a_compiler_that_takes_too_long_is_killed(cc, tmp_path, monkeypatch):
    process = MagicMock(pid="its group", **{"poll.return_value": None})
    process.communicate.side_effect = subprocess.TimeoutExpired("cc", 1)
    monkeypatch.setattr(subprocess, "Popen", lambda *_, **__: process)
    monkeypatch.setattr(os, "killpg", Mock())
    with pytest.raises(CompilerError, match="did not finish"):
        run_jobs([Job(tmp_path / "a", ["a"])], tmp_path)
    os.killpg.assert_called_once_with("its group", signal.SIGKILL)


# --- builds ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("change", "compiled"),
    [
        ({}, ""),
        ({"MP1Node.cpp": "int a;"}, "MP1Node.cpp"),
        ({"MP2Node.h": "int a;"}, "MP2Node.cpp glue.cpp"),
        ({"CMakeLists.txt": "add_definitions(-DA)"}, "MP1Node.cpp MP2Node.cpp glue.cpp prelude.h"),
    ],
)
def test_a_second_build_compiles_only_what_a_change_affects(cc, change, compiled):
    first = build.build("mine", sources_of(MP1 | MP2))
    assert cc.take_compiled() == "MP1Node.cpp MP2Node.cpp driver.cpp glue.cpp prelude.h"
    second = build.build("mine", sources_of(MP1 | MP2 | change))
    assert cc.take_compiled() == compiled
    assert (first.program == second.program) == (not change)


@pytest.mark.parametrize(("files", "mp1", "store"), [(MP1, 1, 0), (MP2, 0, 1), (MP1 | MP2, 1, 1)])
def test_the_glue_knows_which_nodes_exist_and_all_objects_are_linked(cc, files, mp1, store):
    build.build("mine", sources_of(files))
    expected = {f"-DRINGSCOPE_MP1={mp1}", f"-DRINGSCOPE_STORE={store}", "-std=c++11", "-I.", "-O0"}
    assert expected <= set(cc.command_for("glue.cpp"))
    linking = next(line for line in cc.commands if "-pthread" in line)
    assert (linking.count("/driver.o"), linking.count("/unit.o")) == (1, 1 + mp1 + store)


def test_each_file_is_compiled_after_the_prelude_of_the_driver(cc):
    build.build("mine", sources_of(MP1))
    words = cc.command_for("MP1Node.cpp")
    prelude = Path(words[words.index("-include") + 1])
    assert prelude.read_bytes() == (build.DRIVER / "prelude.h").read_bytes()


def test_a_program_that_may_not_be_run_is_no_error_of_the_code(cc):
    for _ in "cache", "spare folder":
        build.build("mine", sources_of(MP1)).program.chmod(0o600)
    with pytest.raises(ScenarioError, match="running programs is not allowed"):
        build.build("mine", sources_of(MP1))


def test_a_debug_build_has_variables_and_the_paths_of_the_students_folder(cc):
    build.build("mine", sources_of(MP1))
    assert "-g2" not in cc.command_for("MP1Node.cpp")
    cc.commands.clear()
    build.build("mine", sources_of(MP1), Path("/ann"))
    expected = {"-g2", "-fstandalone-debug", f"-fdebug-prefix-map={cc.folder}=/ann"}
    assert expected <= set(cc.command_for("MP1Node.cpp"))
    assert cc.take_compiled() == "MP1Node.cpp driver.cpp glue.cpp"


def test_headers_are_searched_first_next_to_the_main_file():
    sources = sources_of({"src/A.cpp": "", "lib/B.h": "", "C.h": ""})
    assert build.include_flags(sources) == ["-Isrc", "-I.", "-Ilib"]


def test_a_failed_build_falls_back_to_cpp11_only_if_no_standard_is_named(cc):
    cc.fail_if("MP1Node.cpp", unless="-std=c++11")
    assert solution({**MP1, "CMakeLists.txt": ""}).built().flags == {"MP1Node.cpp": ["-std=c++11"]}
    with pytest.raises(BuildError, match=r"MP1Node.cpp:1: bad"):
        solution({**MP1, "CMakeLists.txt": "set(CMAKE_CXX_STANDARD 14)"}).built()
    build.check_compiler_in_sandbox.assert_called_once()


def test_a_stale_precompiled_header_is_renewed(cc):
    failures = [(1, "error: the precompiled header is old")]
    cc.respond = lambda line: failures.pop() if failures and "MP1Node.cpp" in line else FINE
    build.build("mine", sources_of(MP1))
    assert cc.take_compiled() == "MP1Node.cpp MP1Node.cpp driver.cpp glue.cpp prelude.h prelude.h"


def test_a_full_disk_moves_the_build_to_a_spare_folder_and_is_no_error_of_the_code(cc, tmp_path):
    cc.fail_if("c++-header", result=(1, "No space left on device"))
    assert build.build("mine", sources_of(MP1)).program.is_relative_to(tmp_path / "spare")
    cc.fail_if(result=(1, "No space left on device"))
    with pytest.raises(ScenarioError, match="this machine cannot build mine"):
        build.build("mine", sources_of(MP2))


def test_a_solution_reports_its_compiler_its_hazards_and_its_suspects(cc):
    printed = "MP1Node.h:1: warning: [-Wuninitialized]\nMP1Node.h:2: warning: [-Wempty-body]\n"
    cc.fail_if("-c MP1Node.cpp", result=(0, printed))
    mine = solution(MP1 | MP2)
    assert mine.describe_build() == "mine is built with clang 18 and -std=c++11."
    assert [warning[:12] for warning in mine.warnings()] == ["MP1Node.h:1:"]
    assert [suspect.line for suspect in mine.review.suspects] == [1, 2]
    assert mine.obstacles() == []


def test_a_program_that_was_evicted_from_the_cache_is_built_again(cc):
    mine = solution(MP1)
    assert mine.built() is mine.built()
    mine.program().unlink()
    assert mine.program().is_file()


@pytest.mark.parametrize(
    ("printed", "unless", "is_refused"),
    [
        ("MP1Node.cpp:1: error: redefinition", "-fsyntax-only", True),
        ("MP1Node.cpp:1: error: redefinition", NEVER, False),
        ("MP1Node.cpp:1: error: bad", "-fsyntax-only", False),
        ("Log.h:1: error: redefinition", "-fsyntax-only", False),
        ("glue.cpp:1: error: bad", "-fsyntax-only", True),
    ],
)
def test_a_conflict_with_the_driver_is_a_refusal_that_can_still_be_reviewed(
    cc, printed, unless, is_refused
):
    cc.fail_if("MP1Node.cpp", unless=unless, result=(1, printed))
    mine = solution({"MP1Node.cpp": '#include "Log.h"', "Log.h": ""})
    for _ in range(2):
        cc.commands.clear()
        with pytest.raises(BuildError) as raised:
            mine.prepare()
        assert ("cannot simulate" in str(raised.value)) == is_refused
    if is_refused:
        assert cc.commands == []
        assert mine.obstacles() == []
    else:
        with pytest.raises(BuildError):
            mine.obstacles()


def test_a_solution_is_sent_to_a_worker_as_its_files_and_is_reused_there(cc):
    mine = code.from_sources("mine", sources_of(MP1))
    assert pickle.loads(pickle.dumps(mine)) is mine


# --- reviews --------------------------------------------------------------------------------------


def kinds_in(result):
    lists = result.errors, result.hand_in, result.changes
    return tuple(" ".join(issue.kind for issue in issues) for issues in lists)


@pytest.mark.parametrize(
    ("files", "unless", "expected"),
    [
        ({}, "cc", ("", "", "")),
        ({}, "stdint.h", ("", "hand-in", "")),
        ({}, NEVER, ("error", "", "")),
        ({"Makefile": "FLAGS = -include all.h"}, NEVER, ("", "", "")),
        ({**MP2, "CMakeLists.txt": "MP1Node.cpp", "A.h": "MP1Node"}, "cc", ("error", "", "")),
        ({"CMakeLists.txt": "MP1Node.cpp"}, "cc", ("", "", "")),
        ({**MP2, "CMakeLists.txt": "MP1Node.cpp MP2Node.cpp"}, "cc", ("", "", "")),
    ],
)
def test_a_review_tells_a_failing_make_from_a_missing_stdint(cc, files, unless, expected):
    cc.fail_if(unless=unless)
    assert kinds_in(review.review(sources_of(MP1 | files), None)) == expected


@pytest.mark.parametrize(
    ("log", "failing", "expected"),
    [
        ("int a; int needed;", "MP1Node.cpp", ("", "error", "")),
        ("int a; int needed;", "Log.h", ("", "", "hand-in")),
        ("int a; int other;", "MP1Node.cpp", ("error", "", "")),
        ("long needed;", "MP1Node.cpp", ("", "", "hand-in")),
    ],
)
def test_an_edit_of_the_framework_is_a_proven_obstacle_if_submitted_code_needs_it(
    cc, publish, monkeypatch, log, failing, expected
):
    monkeypatch.setattr(review, "make_flags", lambda *_: {"MP1Node.cpp": []})
    publish(ours={"stdincludes.h": "", "Log.h": "int a;"})
    error = 1, f"{failing}:1: error: bad"
    cc.respond = lambda line: FINE if "needed" in (cc.folder / "Log.h").read_text() else error
    files = {"MP1Node.cpp": '#include "Log.h"', "stdincludes.h": "", "Log.h": log, "Node.cpp": ""}
    result = review.review(sources_of(files), None)
    assert kinds_in(result) == expected
    assert all("changes in Log.h:1." in obstacle.text for obstacle in result.hand_in)


PROVEN = Diagnostic("MP1Node.cpp", 1, "error", "A")
SUSPECTED = Diagnostic("MP1Node.cpp", 2, "hand-in", "B")


def test_the_main_obstacle_is_the_first_proven_one_or_else_the_first():
    assert Review(errors=[PROVEN]).main_obstacle is None
    assert Review(hand_in=[SUSPECTED, PROVEN]).main_obstacle == (PROVEN, True)
    assert Review(changes=[SUSPECTED]).main_obstacle == (SUSPECTED, False)


def test_only_a_proven_obstacle_is_stated_as_a_fact():
    messages = Review([PROVEN], [PROVEN, SUSPECTED], [SUSPECTED]).obstacles
    expected = "`make` fails", "does not build", "may not build", "may behave differently"
    assert all(words in message for words, message in zip(expected, messages, strict=True))


@pytest.mark.parametrize(
    ("file", "is_used"), [("Log.h", True), ("src/Log.cpp", False), ("read.conf", False)]
)
def test_live_runs_use_a_changed_file_unless_the_driver_replaces_it(file, is_used):
    obstacle = Obstacle(SUSPECTED._replace(file=file), is_proven=False)
    assert Review(changes=[obstacle.diagnostic]).is_used_by_live_runs(obstacle) == is_used
    assert not Review(hand_in=[obstacle.diagnostic]).is_used_by_live_runs(obstacle)


@pytest.mark.parametrize(
    ("files", "named"), [("aabcd", "a, b, c and d"), ("abcde", "a, b, c and other files")]
)
def test_untested_edits_are_one_obstacle_that_names_at_most_four_files(files, named):
    [obstacle] = describe_untested_edits([Edit(file, line) for line, file in enumerate(files, 5)])
    assert obstacle[:3] == ("a", 5, "hand-in")
    assert f"in {named} from" in obstacle.text


@pytest.mark.parametrize(
    ("files", "words"),
    [(["Makefile"], "Makefile:2. Write code"), (["Makefile", "My.h"], "Makefile:2 and My.h. Move")],
)
def test_needed_flags_and_needed_code_get_different_advice(files, words):
    assert words in review.describe_needed_edits(PROVEN, [Edit(file, 2) for file in files]).text
