"""In CI, a skipped test fails unless its reason is listed here.

Otherwise a missing compiler or sandbox would remove hundreds of tests from a green run. On a
developer's machine any skip is allowed, and pytest prints its reason.
"""

import os
import sys
from collections.abc import Generator

import pytest

_ONLY_ON_WINDOWS = ("POSIX replaces an open file", "only Windows lacks the modules of POSIX")
_ONLY_ON_LINUX = (
    "bubblewrap is not installed",
    "needs a device that is always full",
    "the virtual system stands for Linux",
    "this machine has no setpriv",
)
#: For each system, how the reasons begin for which a test cannot run there.
_EXPECTED_BY_SYSTEM = {
    "linux": _ONLY_ON_WINDOWS,
    "darwin": (*_ONLY_ON_WINDOWS, *_ONLY_ON_LINUX, "macOS does not limit memory"),
    "win32": (
        *_ONLY_ON_LINUX,
        "needs POSIX",
        "no extension",
        "there are no such limits on Windows",
    ),
}
_EXPECTED_AS_ROOT = ("nothing is forbidden to root",)
_EXPECTED_AS_USER = ("only root has users", "the kernel counts all processes of an ordinary user")


def _is_expected(reason: str) -> bool:
    is_root = hasattr(os, "geteuid") and os.geteuid() == 0
    for_user = _EXPECTED_AS_ROOT if is_root else _EXPECTED_AS_USER
    return reason.startswith((*_EXPECTED_BY_SYSTEM.get(sys.platform, ()), *for_user))


def _fail_unexpected_skip(report: pytest.TestReport | pytest.CollectReport) -> None:
    if os.environ.get("CI") and report.skipped:
        # An expected failure counts as skipped, too, but has no such tuple.
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else "expected to fail"
        if not _is_expected(reason := reason.removeprefix("Skipped: ")):
            report.outcome = "failed"
            report.longrepr = (
                f"CI does not expect this skip: {reason}\n"
                "Install what the test needs in .ci, or list the reason in tests/skips.py."
            )
            vars(report).pop("wasxfail", None)  # With it, pytest would not count the failure.


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    _fail_unexpected_skip(report)
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    _fail_unexpected_skip(report)
    return report
