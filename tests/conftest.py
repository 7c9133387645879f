"""What all tests share: examples that are the same everywhere, and the option ``--quick``."""

import gc
import signal
import sys
from collections.abc import Generator
from multiprocessing.process import BaseProcess

import pytest
from hypothesis import HealthCheck, settings

settings.register_profile(
    "ringscope",
    deadline=None,
    derandomize=True,
    database=None,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("ringscope")

# A shell that runs the tests in the background has them ignore Ctrl-C, and whatever they start:
# but some tests press it.
signal.signal(signal.SIGINT, signal.default_int_handler)

#: What Python reports to audit hooks when a process starts or a socket is connected.
NOT_QUICK = frozenset(
    {"subprocess.Popen", "os.posix_spawn", "os.fork", "os.exec", "socket.bind", "socket.connect"}
)


class QuickRun:
    """Lets no test start a process or connect a socket, and skips those that fail without.

    So a test is marked as slow only if it takes long by itself.
    """

    def __init__(self) -> None:
        self.active = False
        self.refused = False
        sys.addaudithook(self.refuse)
        start = BaseProcess.start  # which tells audit hooks nothing
        BaseProcess.start = lambda process: self.refuse("os.fork", ()) or start(process)

    def refuse(self, event: str, _: object) -> None:
        if self.active and event in NOT_QUICK:
            self.refused = True
            raise OSError(f"a quick run refuses {event}")

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_setup(self) -> Generator[None]:
        self.active, self.refused = True, False
        yield from self.skip_if_refused()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self) -> Generator[None]:
        yield from self.skip_if_refused()

    def skip_if_refused(self) -> Generator[None]:
        note = "not quick: it starts a process or connects a socket"
        try:
            yield
        except (Exception, pytest.fail.Exception) as error:
            if self.refused:
                error.add_note(note)  # a shared fixture raises the same exception in later tests
            if note in getattr(error, "__notes__", ()):
                pytest.skip(note)
            raise


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option of `make quick`."""
    help = "run only tests that are not slow, start no process and open no connection"
    parser.addoption("--quick", action="store_true", help=help)


def pytest_collection_finish() -> None:
    """Modules and tests are no garbage; each full collection would visit them for half a second."""
    gc.freeze()


def pytest_configure(config: pytest.Config) -> None:
    """Select the quick tests, if only they are wanted."""
    if config.option.quick:
        config.option.markexpr = "not slow"
        for folder in "browser", "server":
            config.addinivalue_line("norecursedirs", folder)
        # a test that ends halfway leaves things open
        config.addinivalue_line("filterwarnings", "ignore::ResourceWarning")
        config.pluginmanager.register(QuickRun())
