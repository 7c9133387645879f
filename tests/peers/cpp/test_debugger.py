"""The files and the command with which a debugger repeats a run."""

import json

import pytest

from ringscope.peers.cpp import debugger
from ringscope.peers.cpp.debugger import Replay, Stop, debugger_command, write_replay
from ringscope.support.system import TOOLCHAIN

AT_TURN = "ringscope_tick == 9 && ringscope_peer == 3"


def written(tmp_path, stop):
    (tmp_path / "built").write_text("code")
    (tmp_path / "built.dwarf").write_text("lines")
    replay = Replay(b"requests", -1, "MAX_NNB: 3", stop, ends_loops=True)
    write_replay(replay, tmp_path / "built", tmp_path)
    return {file.name: file.read_text() for file in tmp_path.iterdir()}


def test_a_replay_has_the_program_with_its_input_and_its_settings(tmp_path):
    assert written(tmp_path, Stop(9, 3, "")).items() >= {
        ("peers", "code"),
        ("peers.dSYM", "lines"),
        ("tape", "requests"),
        ("course.conf", "MAX_NNB: 3"),
        ("RINGSCOPE_SEED", str(2**64 - 1)),
        ("RINGSCOPE_SHOWN", "9"),
        ("RINGSCOPE_PATIENT", "0"),
    }


@pytest.mark.parametrize(
    ("stop", "where", "condition"),
    [
        (Stop(9, 3, "A.cpp:7"), "--file 'A.cpp' --line 7", AT_TURN),
        (Stop(9, 3, "A::f", message=0), "--name 'A::f'", f"{AT_TURN} && ringscope_message == 0"),
    ],
)
def test_both_debuggers_and_the_editor_get_the_breakpoint(tmp_path, stop, where, condition):
    files = written(tmp_path, stop)
    gdb = f"tbreak {stop.location} if {condition}"
    lldb = f"breakpoint set {where} --condition '{condition}'"
    assert files["stop.gdb"].splitlines()[1:] == [gdb, "run"]
    assert files["stop.lldb"].splitlines()[:2] == [lldb, "run"]
    first, second = json.loads(files["launch.json"])["configurations"]
    assert (first["setupCommands"][-1], second["preRunCommands"]) == ({"text": gdb}, [lldb])


def test_a_crash_needs_no_breakpoint_and_selects_the_students_function(tmp_path):
    script = written(tmp_path, Stop(9, 3, "", function="A::f"))["stop.gdb"]
    assert script.splitlines()[1:] == ["run", "frame function A::f"]


def test_each_debugger_is_started_with_its_own_script():
    assert debugger_command("gdb") == ["gdb", "-quiet", "-x", "stop.gdb", "./peers"]
    assert debugger_command("lldb") == ["lldb", "--source", "stop.lldb", "./peers"]


@pytest.mark.parametrize(
    ("installed", "chosen"), [({"gdb", "lldb"}, "lldb"), ({"gdb"}, "gdb"), (set(), None)]
)
def test_the_usual_debugger_of_the_system_is_preferred(monkeypatch, installed, chosen):
    monkeypatch.setattr(debugger, "TOOLCHAIN", TOOLCHAIN._replace(debugger="lldb"))
    monkeypatch.setattr(debugger.shutil, "which", lambda name: name in installed)
    assert debugger.installed_debugger() == chosen
