"""Finding a solution in a folder or zip, and building it."""

import os
import shutil
from pathlib import Path

import pytest
from tests.peers.cpp.conftest import READ, SOLUTION, edited, line_of

from ringscope.peers.cpp import jobs
from ringscope.peers.cpp.compiler_errors import BuildError
from ringscope.peers.cpp.makefile import make_flags
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.with_node import node_code

pytestmark = pytest.mark.slow


def test_sources_and_headers_may_have_folders_of_their_own(tmp_path: Path) -> None:
    edited(tmp_path / "src", "Makefile", "-std=c++11", "-std=c++17 -DFAST=1 # -std=c++98")
    (tmp_path / "include").mkdir()
    (tmp_path / "src/Framework.h").rename(tmp_path / "include/Framework.h")
    (tmp_path / "src/Makefile").rename(tmp_path / "Makefile")
    sources = node_code(tmp_path).sources
    assert sources.main == "src/MP1Node.cpp"
    assert "include/Framework.h" in sources.modules
    assert make_flags(sources, tmp_path)[sources.main] == ["-std=c++17", "-DFAST=1"]


def test_a_build_leaves_the_folder_alone_and_compiles_only_what_changed(tmp_path, monkeypatch):
    node_code(SOLUTION).prepare()
    folder = edited(tmp_path / "mine", "MP1Node.cpp", "TREMOVE = 20", f"TREMOVE = {os.getpid()}")
    before, commands, start = sorted(folder.iterdir()), [], jobs.subprocess.Popen
    monkeypatch.setattr(
        jobs.subprocess,
        "Popen",
        lambda words, **more: commands.append(words) or start(words, **more),
    )
    node_code(folder).prepare()
    assert [command[-3] for command in commands if command[-4] == "-c"] == ["MP1Node.cpp"]
    assert sorted(folder.iterdir()) == before


@pytest.mark.parametrize(
    ("old", "new", "line", "error"),
    [
        (READ, "", None, "MP2Node::clientRead is declared, but never defined"),
        ("ring.clear();", "vector<Address> all; sort(all.begin(), all.end());", "sort(all", ""),
    ],
)  # fmt: skip
def test_an_error_of_the_compiler_names_the_line(tmp_path, old, new, line, error) -> None:
    folder = edited(tmp_path / "mine", old=old, new=new)
    with pytest.raises(ScenarioError) as raised:
        node_code(folder).prepare()
    where = f"MP2Node.cpp:{line_of(folder, line)}" if line else None
    where = where or f"MP2Node.h:{line_of(folder, 'clientRead', 'MP2Node.h')}"
    assert str(raised.value).startswith(f"{where}: {error}")
    assert "\n" not in str(raised.value)


@pytest.mark.parametrize(
    ("new", "line", "flaw"),
    [
        (
            "void logDeleteFail(Address *, int, int, string);",
            "logDeleteFail",
            "different arguments",
        ),
        ("", "class Log", "lacks logDeleteFail"),
    ],
)
def test_incompatible_log_class_is_reported_with_a_suggested_fix(
    tmp_path: Path, new, line, flaw
) -> None:
    old = "void logDeleteFail(Address *, bool, int, string);"
    folder = edited(tmp_path / "mine", "Framework.h", old, new)
    for file in folder.glob("MP2Node.*"):
        file.write_text(file.read_text("utf-8").replace("logDeleteFail", "logReadFail"), "utf-8")
    with pytest.raises(BuildError, match=f"{flaw}.*Copy Log.h") as raised:
        node_code(folder).prepare()
    assert raised.value.errors[0][:2] == ("Framework.h", line_of(folder, line, "Framework.h"))


def test_rewritten_framework_is_refused_with_a_pointer_to_grade_program(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", "MP2Node.h", "void recvLoop", "void receive")
    with pytest.raises(
        ScenarioError, match=r"changed the course's framework .*recvLoop.*grade-program"
    ):
        node_code(folder).prepare()


def test_all_errors_are_shown_with_their_lines(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", old="ring.clear();", new="rink.clear();")
    edited(folder, "MP1Node.cpp", "free(gossip);", "free(gosip);")
    with pytest.raises(BuildError) as raised:
        node_code(folder).prepare()
    assert sorted(error[:2] for error in raised.value.errors) == [
        ("MP1Node.cpp", line_of(folder, "gosip", "MP1Node.cpp")),
        ("MP2Node.cpp", line_of(folder, "rink")),
    ]
    assert "`rink.clear();`" in str(raised.value)
    assert "`free(gosip);`" in str(raised.value)


@pytest.mark.skipif(not shutil.which("make"), reason="needs make")
@pytest.mark.parametrize(
    ("tail", "flags"),
    [
        ("norepair: CFLAGS += -DNO_REPAIR\nnorepair: Application", "-std=c++11"),
        ("Application: CFLAGS += -DUSED", "-std=c++11 -DUSED"),
        ("CFLAGS += -std=c++14 -DRATE=0.5 -D SPACED", "-std=c++14 -DRATE=0.5 -DSPACED"),
        ("ifdef DEBUG\nCFLAGS += -DDEBUG\nendif\nUNUSED = -DUNUSED", "-std=c++11"),
        ("MP1Node.o: CFLAGS += -DONLY_THERE", "-std=c++11"),
        ("include more.mk", "-std=c++11 -DMORE"),
        ("CFLAGS = -O2", "-std=gnu++17"),
        ("X := $(shell touch ran)\nMP2Node.o: first\nfirst:\n\t+touch ran", "-std=c++11"),
    ],
)
def test_compiler_flags_equal_the_flags_of_a_plain_make(
    tmp_path: Path, tail: str, flags: str
) -> None:
    folder = edited(tmp_path / "mine", "Makefile", "%.o:", f"{tail}\n%.o:")
    (folder / "more.mk").write_text("CFLAGS += -DMORE\n")
    (sources := node_code(folder).sources).write(copy := tmp_path / "copy")
    assert make_flags(sources, copy)["MP2Node.cpp"] == flags.split()
    assert not (copy / "ran").exists()
