"""What all tests share: repeatable examples, the lane of each test, and what Windows skips.

CONTRIBUTING.md describes the lanes. A test without a marker runs in `make test`.
"""

import gc
import os
import signal
from collections import Counter
from collections.abc import Generator
from pathlib import Path
from unittest.mock import patch

import pytest
from hypothesis import HealthCheck, settings

from ringscope.peers.cpp.cache import CACHE_VARIABLE
from ringscope.support.system import IS_WINDOWS
from ringscope.support.system.disposable import DISPOSABLE_VARIABLE

pytest_plugins = ["tests.failures", "tests.sampling", "tests.skips"]

settings.register_profile(
    "ringscope",
    deadline=None,
    derandomize=True,
    database=None,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("ringscope")
# Hypothesis also draws the literals of whichever modules are loaded, and has no setting against it.
# A test's examples would then depend on the tests before it, and on edits of unrelated code.
patch("hypothesis.internal.conjecture.providers.is_local_module_file", lambda _: False).start()

# Commands then start no further processes, unless a test asks for them with `--jobs`.
os.environ["LOKY_MAX_CPU_COUNT"] = "1"

# Bubblewrap may not work on this machine. The tests of the refusal delete this variable.
os.environ[DISPOSABLE_VARIABLE] = "1"

# A shell that runs the tests in the background has them ignore Ctrl-C, and whatever they start:
# but some tests press it.
signal.signal(signal.SIGINT, signal.default_int_handler)

BENCHMARKS = ("tests/benchmarks/", "tests/cli/test_bench.py")
#: All tests in these places are marked as slow, unless they are `WORTH_THE_WAIT`.
SLOW_BY_PATH = ("tests/browser/", *BENCHMARKS)
#: What the tests in these places need and Windows lacks; it cannot even import some of them.  A
#: single test says so with `@pytest.mark.posix("what it needs")`.
POSIX_BY_PATH = {
    "C++": ("tests/peers/cpp/",),
    "programs with sockets": ("tests/peers/programs/",),
    "the sandbox": tuple(
        f"tests/grading/submissions/programs/test_{name}.py"
        for name in ("machine_failures", "object_cache", "program", "sandbox")
    ),
    "sh and flock": ("tests/test_package.py",),
    "Wine": ("tests/windows/",),
    "the benchmarks": BENCHMARKS,
}
#: `make test` runs the unmarked tests of these files however long they take: the main job in a
#: browser, the other end-to-end tests, and the independent models.
WORTH_THE_WAIT = (
    "tests/test_end_to_end.py",
    "tests/browser/test_main_job.py",
    "tests/emulnet/test_network_model.py",
    "tests/peers/membership/test_gossip_model.py",
)
#: Tests of over 0.2 seconds belong in the slow lane. We name only those well above that, because
#: a test may also pay for an import, or share its core.
SLOW_SECONDS = 1
#: Each worker begins with one of these groups. They take minutes, so at the end they would leave
#: the other cores idle, and two workers that shared a group would both do its set-up.
JOURNEYS = (
    ("tests/windows/", "tests/browser/test_main_job.py"),
    ("tests/browser/test_site", "tests/test_end_to_end.py"),
    ("tests/test_package.py",),
)


@pytest.fixture(scope="session", autouse=True)
def share_cpp_cache(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Give all tests, workers and servers one new cache of compiled C++.

    A developer who sets the variable keeps the cache from one session to the next.
    """
    base = tmp_path_factory.getbasetemp()
    shared = base.parent if "PYTEST_XDIST_WORKER" in os.environ else base
    os.environ.setdefault(CACHE_VARIABLE, str(shared / "cpp-cache"))


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """In the quick lane, save the time for importing files that have only slow tests."""
    is_quick = config.getoption("markexpr") in ("not slow", "not slow and not release")
    if not (is_quick and collection_path.match("test_*.py")):
        return None
    is_marked = b"pytestmark = pytest.mark.slow" in collection_path.read_bytes().splitlines()
    path = Path(os.path.relpath(collection_path, config.rootpath)).as_posix()
    return is_marked or is_slow_by_path(path) or None  # False would override --ignore.


def is_slow_by_path(path: str) -> bool:
    return path.startswith(SLOW_BY_PATH) and not path.startswith(WORTH_THE_WAIT)


def pytest_make_collect_report(collector: pytest.Collector) -> pytest.CollectReport | None:
    """On Windows, skip the files that need POSIX by their place."""
    if IS_WINDOWS and isinstance(collector, pytest.Module):
        for need, locations in POSIX_BY_PATH.items():
            if collector.nodeid.startswith(locations):
                reason = str(collector.path), 1, f"needs POSIX, for {need}"
                return pytest.CollectReport(collector.nodeid, "skipped", reason, [])
    return None


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """On Windows, skip the tests that need POSIX by their marker."""
    if IS_WINDOWS and (posix := item.get_closest_marker("posix")):
        pytest.skip(f"needs POSIX, for {posix.args[0]}")


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark the tests that are slow by their place."""
    if is_slow_by_path(item.nodeid):
        item.add_marker("slow")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--shard", metavar="K/N", help="Run only part K of N of the selected tests.")


def select_shard(items: list[pytest.Item], shard: str) -> list[pytest.Item]:
    """Return the tests of every Nth file. Files stay whole, because their tests share fixtures."""
    number, _, count = shard.partition("/")
    if not (number.isdecimal() and count.isdecimal() and 1 <= int(number) <= int(count)):
        raise pytest.UsageError(f"--shard must be a part such as 2/4, found {shard!r}")
    files = {*sorted({item.path for item in items})[int(number) - 1 :: int(count)]}
    return [item for item in items if item.path in files]


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Apply `--shard`, and move each group of journeys to the start of a worker's share."""
    if shard := config.getoption("shard"):
        items[:] = select_shard(items, shard)
    groups = [
        [item for item in items if item.nodeid.startswith(locations)] for locations in JOURNEYS
    ]
    share = -(-len(items) // int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", len(groups))))
    items[:] = [item for item in items if not item.nodeid.startswith(sum(JOURNEYS, ()))]
    for number, group in enumerate(groups):
        items[number * share : number * share] = group


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Modules and tests are no garbage; each full collection would visit them for half a second."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Name the slow tests that lack their marker.  They pass: time depends on the machine."""
    seconds: Counter[str] = Counter()
    for report in *terminalreporter.stats.get("", ()), *terminalreporter.stats.get("passed", ()):
        if {"slow", "release"}.isdisjoint(report.keywords):
            seconds[report.nodeid] += report.duration
    slow = [
        f"{took:5.1f} s  {test}"
        for test, took in seconds.most_common()
        if took > SLOW_SECONDS and not test.startswith(WORTH_THE_WAIT)
    ]
    if slow:
        terminalreporter.section("slow, but without @pytest.mark.slow", yellow=True)
        terminalreporter.line("\n".join(slow))


@pytest.fixture(scope="module")
def notebook_server():
    """Stop the server that `rs.serve` starts, after the last test of a file."""
    from ringscope.notebook.serving import process

    yield
    if process._server and process._server.is_running():
        process._server.stop()
