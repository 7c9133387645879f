"""What all kinds of jobs share, in virtual time and without a process."""

import pytest
from msgspec.structs import replace

from ringscope.server.jobs.job import Jobs
from ringscope.server.problems import INTERNAL_ERROR, ProblemError, invalid, not_found
from ringscope.server.runtime import ClientDisconnectedError
from ringscope.server.wire.hunts import Hunt


class Counts(Jobs):
    """Jobs that count through `numbers`, and raise those that are errors."""

    def __init__(self, time):
        super().__init__(time.runtime)
        self.stored, self.released, self.has_capacity = {}, [], True

    def start(self, numbers, job="a"):
        first = Hunt(job, "running", "counting")

        def states():
            for number in numbers:
                if isinstance(number, Exception):
                    raise number
                yield replace(first, tried=number)

        self._launch(first, states(), lambda: self.released.append(job))

    def _store(self, ended):
        if self.has_capacity:
            self.stored[ended.job] = ended
        return self.has_capacity

    def _load(self, job):
        if job not in self.stored:
            raise not_found(f"there is no count {job}", "unknown-count")
        return self.stored[job]


@pytest.fixture
def jobs(time):
    return Counts(time)


def ending(jobs):
    found = jobs.find("a")
    assert jobs.released == ["a"]
    return found.state, found.tried, found.error


@pytest.mark.parametrize(
    ("numbers", "expected"),
    [
        ([1, 2], ("done", 2, None)),
        ([1, invalid("it is too hard")], ("failed", 1, "It is too hard.")),
    ],
)
def test_a_job_ends_with_its_last_progress(jobs, time, numbers, expected):
    jobs.start(numbers)
    time.run()
    assert ending(jobs) == expected


def test_cancelling_a_job_that_has_ended_succeeds_and_changes_nothing(jobs, time):
    jobs.start([1, 2])
    time.run()
    jobs.cancel("a")
    assert ending(jobs) == ("done", 2, None)


def test_cancelling_an_unknown_job_is_an_error(jobs):
    with pytest.raises(ProblemError, match="no count a"):
        jobs.cancel("a")


def test_unexpected_exception_fails_the_job_and_is_raised_again(jobs, time):
    jobs.start([1, ZeroDivisionError()])
    with pytest.raises(ZeroDivisionError):
        time.run()
    assert ending(jobs) == ("failed", 1, INTERNAL_ERROR.detail)


def test_job_is_cancelled_permanently_when_its_client_disconnects(jobs, time):
    jobs.start([1, 2])
    with pytest.raises(ClientDisconnectedError):
        jobs.wait("a", 10, wanted=lambda: False)
    time.run()
    assert ending(jobs) == ("cancelled", 0, None)


def test_a_job_that_ends_on_a_full_disk_is_stored_later(jobs, time):
    jobs.start([1])
    jobs.has_capacity = False
    time.run()
    assert (ending(jobs), jobs.stored) == (("done", 1, None), {})
    jobs.has_capacity = True
    jobs.cleanup()
    assert jobs.stored == {"a": jobs.find("a")}


def test_only_the_latest_jobs_stay_in_memory(jobs, time):
    jobs.has_capacity = False
    for number in range(101):
        jobs.start([], str(number))
    time.run()
    assert jobs.find("1").state == "done"
    with pytest.raises(ProblemError, match="no count 0"):
        jobs.find("0")
