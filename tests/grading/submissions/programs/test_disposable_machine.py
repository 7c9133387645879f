"""Without bubblewrap, a class runs only on a machine that staff have called disposable."""

import zipfile
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.programs.conftest import LIMITS, MakeSubmission

from ringscope.grading.submissions.programs import batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.sandbox import Sandboxes
from ringscope.support.system.disposable import DISPOSABLE_VARIABLE
from shortcuts import find_submissions

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def without_bubblewrap(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv(DISPOSABLE_VARIABLE)
    monkeypatch.setattr(batch, "Sandboxes", lambda base, _, *rest: Sandboxes(base, False, *rest))


def test_class_is_refused_until_the_machine_is_disposable(
    invoke: Invoke, submission: MakeSubmission, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    submission("ann")
    submission("bob")
    command = "grade-program", "class", "--runs=1", "--book=book"
    refused = invoke(*command)
    assert refused.exit_code == 2
    assert "pass --disposable-machine" in refused.stderr
    assert not (tmp_path / "book").exists()

    assert invoke(*command, "--disposable-machine").exit_code == 0
    monkeypatch.delenv(DISPOSABLE_VARIABLE)  # The next command is another process.
    assert invoke(*command).exit_code == 2


def test_own_folder_is_no_class(invoke: Invoke, submission: MakeSubmission) -> None:
    result = invoke("grade-program", str(submission("ann")), "--runs=1")
    assert result.exit_code == 0, result.output


def test_shared_server_needs_bubblewrap_even_on_a_disposable_machine(
    submission: MakeSubmission, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(DISPOSABLE_VARIABLE, "1")
    options = BatchOptions(None, 1, LIMITS, LIMITS, needs_isolation=True)
    with pytest.raises(GraderError, match="only in the bubblewrap sandbox"):
        batch.Batch(find_submissions([submission("ann")], None), options, 1)


def test_autograder_says_that_its_machine_is_disposable(invoke: Invoke, tmp_path: Path) -> None:
    assert invoke("autograder", "--seed=7").exit_code == 0
    with zipfile.ZipFile(tmp_path / "autograder.zip") as package:
        assert {"--disposable-machine", "--seed=7"} <= set(
            package.read("grade.sh").decode().split()
        )
