"""The course of these tests, whose few distinct programs are built and run only once."""

import pytest
from tests.grading.books.terms.course import set_up

from ringscope.grading.submissions.programs import batch
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.result_cache import compute_work_key, hash_files
from ringscope.grading.submissions.programs.sandbox import Sandboxes

_RESULTS = {}


@pytest.fixture
def in_course(tmp_path, monkeypatch):
    set_up(tmp_path)
    monkeypatch.chdir(tmp_path)


def identify_program(grader, submission, files, _folder):
    options = grader._options
    assert (options.keep, options.logs) == (None, None), "a remembered run would save no logs"
    rules = options._replace(skeleton=None, results=None, secrets=(), staff_mp1=None)
    return compute_work_key(submission, files), repr(rules)


def identify_trial(_grader, files, should_run):
    return hash_files(files), should_run


@pytest.fixture(autouse=True)
def remember_sandbox_results(monkeypatch):
    """Share the results of sandboxed commands between all gradings in this process.

    These commands take most of a grading's time, but the subject here is the grade book. The book's
    own cache of results works as usual, and a server's worker processes remember nothing.
    """

    def remember(owner, name, identify):
        compute = getattr(owner, name)

        def look_up(*arguments):
            key = name, identify(*arguments)
            if key not in _RESULTS:
                _RESULTS[key] = compute(*arguments)
            return _RESULTS[key]

        monkeypatch.setattr(owner, name, look_up)

    remember(Sandboxes, "_test_bubblewrap", lambda *_: None)
    remember(batch, "compiler_in", lambda *_: None)
    remember(Batch, "_try_files", identify_trial)
    remember(Batch, "_try_program", identify_program)
