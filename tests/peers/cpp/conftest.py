"""Solutions in C++, written for these tests against the course's interface, and built once."""

import shutil
from collections.abc import Iterable
from pathlib import Path

import pytest

from ringscope.peers.cpp import editions
from ringscope.peers.python.loading.code import LOADED
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import node_code, parse_with_node

SOLUTION = Path(__file__).with_name("solution")
READ = 'void MP2Node::clientRead(string key) { ask(READ, key, ""); }'


@pytest.fixture(autouse=True)
def compiler(request: pytest.FixtureRequest) -> None:
    """Skip a test if there is no compiler. The quick tests of this folder need none."""
    if request.path.parent == SOLUTION.parent and not request.node.get_closest_marker("slow"):
        return
    if not any(map(shutil.which, ("g++", "clang++"))):
        pytest.skip("needs a C++ compiler")


@pytest.fixture(autouse=True)
def forget_runaways() -> None:
    """Tests share loaded solutions, and one that has run away would be examined no more."""
    for code in LOADED.values():
        vars(code).pop("has_run_away", None)


@pytest.fixture
def publish(tmp_path: Path, monkeypatch):
    """A function that replaces the known editions of the course's framework."""

    def publish(**texts_by_edition: dict[str, str]) -> None:
        (table := tmp_path / "editions.txt").write_text(editions.format_editions(texts_by_edition))
        monkeypatch.setattr(editions, "_TABLE", table)

    return publish


def each_host(names: Iterable[str]) -> list:
    """Return these kinds of peers as the parameters of a test, with what they need."""
    needs = pytest.mark.posix("C++ and programs with sockets")
    return [
        pytest.param(name, marks=needs if "C++" in name or name == "program" else ())
        for name in names
    ]


def edited(folder: Path, file: str = "MP2Node.cpp", old: str = "", new: str = "") -> Path:
    """Return a copy of the solution in `folder`, with one change."""
    if not folder.exists():
        shutil.copytree(SOLUTION, folder)
    text = (folder / file).read_text("utf-8")
    assert old in text
    (folder / file).write_text(text.replace(old, new, 1), "utf-8")
    return folder


@pytest.fixture(scope="session")
def faulty(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The solution in which the key of a read chooses a mistake."""
    mistakes = SOLUTION.with_name("mistakes.inc").read_text("utf-8")
    return edited(tmp_path_factory.mktemp("cpp") / "faulty", old=READ, new=mistakes)


def sources_of(files: dict[str, str]) -> NodeSources:
    """Return a solution that has only `files`. The first one is its main file."""
    return NodeSources(next(iter(files)), files)


def scenario_of(folder: Path, timeline: str = "", ticks: int = 80, peers: int = 5):
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\nT_CLEANUP: 40\n{timeline}\n"
    return parse_with_node(text, "test", "test", node_code(folder))


def events_of(scenario, *kinds: type, seed: int | None = None, trace: bool = False) -> list:
    cluster, events = RunInputs.of(scenario, seed).cluster(trace), []
    cluster.hosting.reports_prints = True
    while not cluster.finished:
        events += cluster.step()
    return [event for event in events if not kinds or isinstance(event, kinds)]


def assert_heading(cause, folder: Path, file: str, expected: str) -> None:
    """`expected` has words of the line to change, `::name` for only a function, or is empty."""
    if expected and not expected.startswith("::"):
        assert cause.place == f"{file}:{line_of(folder, expected, file)}", cause.finding
    else:
        assert (cause.place, cause.function) == ("", expected.removeprefix("::")), cause.finding


def line_of(folder: Path, text: str, file: str = "MP2Node.cpp") -> int:
    lines = (folder / file).read_text("utf-8").splitlines()
    return next(number for number, line in enumerate(lines, 1) if text in line)
