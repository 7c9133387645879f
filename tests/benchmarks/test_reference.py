"""The reference is somebody else's program: whatever it does becomes a sentence."""

import os
from pathlib import Path

import pytest
from tests.benchmarks.conftest import LOGS, FakeClock, Program

from ringscope.benchmarks.reference import Reference, ReferenceFailedError, rebuild, recognise


def test_reference_runs_create_conf_in_its_working_folder(program: Program, tmp_path: Path) -> None:
    reference = Reference(program('cp "$1" seen; inserts=7' + LOGS))
    assert reference.run(100, tmp_path / "work", FakeClock(step=1.5)) == 1.5
    assert (tmp_path / "work/seen").read_text() == "MAX_NNB: 100\nCRUD_TEST: CREATE\n"
    assert reference.created(tmp_path / "work") == 7


@pytest.mark.parametrize(
    ("body", "complaint"),
    [
        ("exit 3", "the reference ended with exit code 3 when run with 10 peers"),
        ("kill -ABRT $$", "the reference was killed by SIGABRT when run with 10 peers"),
        (":", "the reference did not write dbg.log when run with 10 peers"),
    ],
)
def test_failing_reference_raises_a_clear_error(
    body: str, complaint: str, program: Program, tmp_path: Path
) -> None:
    (tmp_path / "dbg.log").touch()  # an old log does not count
    with pytest.raises(ReferenceFailedError) as failure:
        Reference(program(body)).run(10, tmp_path, FakeClock())
    assert str(failure.value) == complaint


def test_hanging_reference_is_stopped_with_its_child_processes(
    program: Program, tmp_path: Path
) -> None:
    os.mkfifo(tmp_path / "alive")
    with open(os.open(tmp_path / "alive", os.O_RDONLY | os.O_NONBLOCK), "rb") as alive:
        reference = Reference(program("sleep 60 > alive & wait"), patience=0.3)
        with pytest.raises(ReferenceFailedError, match=r"running after 0\.3 s and was stopped"):
            reference.run(10, tmp_path, FakeClock())
        os.set_blocking(alive.fileno(), True)
        assert alive.read() == b""  # ends with the last that holds it open


@pytest.mark.parametrize(
    ("name", "complaint"),
    [
        ("missing", "does not exist; pass the path of the Application that you built"),
        (".", "is a folder; pass the program in it"),
        ("notes.txt", "cannot be executed; pass the path of the compiled Application"),
        ("text", "the reference cannot be started"),
        ("true", "did not write dbg.log"),
        ("empty", "has not logged a single create; check that it is the course's Application"),
    ],
)
def test_other_program_is_refused_as_the_reference(
    name: str, complaint: str, program: Program, tmp_path: Path
) -> None:
    folder = program(":", "true").parent
    program("inserts=0" + LOGS, "empty")
    (folder / "notes.txt").write_text("hello")
    (folder / "text").write_text("hello")
    (folder / "text").chmod(0o755)
    with pytest.raises(ReferenceFailedError, match=complaint):
        recognise(folder / name, tmp_path / "work", FakeClock())


def test_valid_reference_is_recognised(program: Program, tmp_path: Path) -> None:
    good = program("inserts=100" + LOGS)
    assert recognise(good, tmp_path / "work", FakeClock()) == Reference(good)


# --- Built again with another number of creates, with a compiler that glues shell -----------------

COMPILER = r"""
echo "$@" >> "$(dirname "$0")/calls"
case "$1" in
-c) for last; do :; done; grep -q broken "$last" && { echo "$last: broken" >&2; exit 1; }
    cp "$last" "${last%.cpp}.o";;
-o) shift; target=$1; shift; { echo '#!/bin/sh'; cat "$@"; } > "$target"; chmod +x "$target";;
esac
"""
UNIT = 'inserts=$(sed -n "s/#define NUMBER_OF_INSERTS //p" "$(dirname "$0")/Application.h")\n'


@pytest.fixture
def home(program: Program, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder with the user's program, its sources, and nothing else to compile with."""
    compiler = program(COMPILER, "c++")
    monkeypatch.setenv("PATH", f"{compiler.parent}:/usr/bin:/bin")
    home = tmp_path / "assignment"
    home.mkdir()
    (home / "Makefile").write_text("Application: Log.o Application.o\n\tg++ -o Application *.o\n")
    (home / "Application.h").write_text("#define RF 3\n#define NUMBER_OF_INSERTS 100\n")
    (home / "Application.cpp").write_text(UNIT + LOGS)
    (home / "Log.cpp").write_text(": log\n")
    (home / "Unused.cpp").write_text("broken")
    (home / "Application").write_text("the user's own")
    return home


def test_rebuilt_reference_performs_the_requested_number_of_creates(
    home: Path, tmp_path: Path
) -> None:
    before = {path.name: path.read_bytes() for path in home.iterdir()}
    few, many = rebuild(home / "Application", (100, 300), tmp_path / "built")
    for reference, number in (few, 100), (many, 300):
        reference.run(10, tmp_path / f"run-{number}", FakeClock())
        assert (reference.inserts, reference.created(tmp_path / f"run-{number}")) == (
            number,
            number,
        )
    calls = (tmp_path / "program/calls").read_text().splitlines()
    assert sorted(calls[:2]) == [
        "-c -O2 -std=c++11 -w Application.cpp",
        "-c -O2 -std=c++11 -w Log.cpp",
    ]
    assert calls[2] == "-o Application Log.o Application.o"
    assert {path.name: path.read_bytes() for path in home.iterdir()} == before


@pytest.mark.parametrize("absent", ["Makefile", "Application.h"])
def test_rebuilding_without_sources_raises_a_clear_error(
    absent: str, home: Path, tmp_path: Path
) -> None:
    (home / absent).unlink()
    with pytest.raises(
        ReferenceFailedError, match="Makefile and its source files with NUMBER_OF_INSERTS"
    ):
        rebuild(home / "Application", (100,), tmp_path / "built")


def test_reference_that_does_not_compile_raises_a_clear_error(
    home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (home / "Log.cpp").write_text("broken")
    with pytest.raises(ReferenceFailedError, match=r"could not be built: Log\.cpp: broken"):
        rebuild(home / "Application", (100,), tmp_path / "built")
    monkeypatch.setenv("PATH", str(home))
    with pytest.raises(ReferenceFailedError, match=r"there is no C\+\+ compiler"):
        rebuild(home / "Application", (100,), tmp_path / "built")
