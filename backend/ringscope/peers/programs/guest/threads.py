"""Run a program's threads as greenlets in simulated time.

Only one thread runs at a time, and the run's seed decides which. Computing takes no simulated time.
The clock advances when threads wait, and by a tiny step for actions such as a thread switch.
"""

import sys
from collections.abc import Callable
from math import inf
from random import Random
from typing import Any

from greenlet import getcurrent, greenlet

from .journal import observe, user_location

#: The simulated seconds that a thread switch takes, and that reading the clock takes.
SWITCH = 1e-5
CLOCK_READ_SECONDS = 1e-6
#: The seconds after which a note reports a long wait, such as for a lock or for a first packet.
LONG = 10


class Task(greenlet):
    """A virtual thread. It may run again when `ready()` is true or the time reaches `deadline`.

    Attributes:
        title: The name of the function that the thread runs.
        started_at: The `file:line` that started the thread.
        loops: For each `while` loop by location, its iterations since the last wait and a snapshot
            of its variables. This is used to detect polling.
    """

    ready: Callable[[], object] | None = None
    deadline = 0.0
    thread: Any = None
    title = ""

    def __init__(self, run: Callable[[], None], parent: greenlet) -> None:
        super().__init__(run, parent)
        self.loops: dict[str, list[Any]] = {}
        self.started_at = user_location()


class Scheduler:
    """Runs the virtual threads of one peer. All times are simulated seconds since the run began.

    Attributes:
        until: The end of the current tick.
        skew: The offset of the peer's wall clock.
        updates: Counts the events that may end a polling loop, such as the arrival of a packet.
        ran: The titles of the threads that have run in the current step.
        hub: The greenlet in which the scheduler itself runs.
        on_error: Called with a thread's uncaught exception and the thread's title.
    """

    on_error: Callable[[BaseException, str], None]

    def __init__(self) -> None:
        self.now = self.until = self.skew = self._busy = 0.0
        self.tasks: list[Task] = []
        self.ran: dict[str, None] = {}
        self.random = Random(0)
        self.hub = getcurrent()
        self.updates = 0

    def clock(self) -> float:
        """Advance the simulated time slightly and return it, so that no two readings are equal."""
        self.now += CLOCK_READ_SECONDS
        return self.now

    def busy_clock(self) -> float:
        """Return the simulated processor time in seconds, as for `time.process_time`.

        It grows while a thread is in a busy-waiting loop, and by a tiny step with each call.
        """
        self._busy += CLOCK_READ_SECONDS
        self.now += CLOCK_READ_SECONDS
        return self._busy

    def spawn(self, function: Callable[[], object], thread: object, title: str) -> Task:
        """Create a virtual thread that will run `function`. `thread` is its `threading.Thread`."""

        def run() -> None:
            try:
                function()
            except SystemExit:
                pass
            except BaseException as error:
                self.on_error(error, title)
            self.tasks.remove(task)
            self.updates += 1

        task = Task(run, self.hub)
        task.thread = thread
        task.title = title
        self.tasks.append(task)
        return task

    def wait(self, ready: Callable[[], object] | None = None, timeout: float | None = None) -> bool:
        """Block the current thread until `ready()` is true. Return False on a timeout.

        Without `ready`, this is a sleep. `timeout` is in simulated seconds, and None means no
        limit.
        """
        if ready and ready():
            return True
        task: Any = getcurrent()
        if timeout is not None and timeout <= 0:
            self.now += SWITCH
            if task is self.hub or (ready and self.now < self.until):
                return False
        elif task is self.hub:
            raise RuntimeError(
                "this method must not block (for example, by waiting for a lock); read the "
                "program's variables directly"
            )
        else:
            task.loops.clear()
            self.updates += 1
        self._suspend(task, ready, inf if timeout is None else self.now + timeout)
        return bool(ready and ready())

    def doze(self) -> None:
        """Suspend a thread that is busy-waiting, until something may have changed.

        It resumes when a packet or input arrives, another thread waits or ends, or the tick ends.
        """
        updates = self.updates
        since = self.now
        self._suspend(
            getcurrent(),
            lambda: self.updates > updates,
            max(self.now, self.until + CLOCK_READ_SECONDS),
        )
        self._busy += self.now - since

    def _suspend(self, task: Any, ready: Callable[[], object] | None, deadline: float) -> None:
        task.ready = ready
        task.deadline = deadline
        self.hub.switch()

    def run(self, until: float, once: bool = False) -> float:
        """Run threads until the simulated time `until`. With `once`, stop after one thread has run.

        Returns the time at which a thread may need to run next, or infinity if none has a deadline.
        """
        while (now := self.now) < until:
            due = [
                task for task in self.tasks if task.deadline <= now or (task.ready and task.ready())
            ]
            if due:
                task = self.random.choice(due) if due[1:] else due[0]
                self.now = now + SWITCH
                self.ran[task.title] = None
                task.switch()
                if once:
                    return now
            elif (soonest := min([task.deadline for task in self.tasks], default=inf)) < until:
                self.now = soonest
            else:
                return soonest
        return now


SCHEDULER = Scheduler()
wait = SCHEDULER.wait


def note_progress() -> None:
    """Record that the current thread did useful work, so that it does not count as busy-waiting."""
    getattr(getcurrent(), "loops", {}).clear()


def _check_timeout(blocking: bool, timeout: float) -> None:
    if not (blocking and timeout >= 0):
        raise ValueError("a timeout must be positive, and the call blocking")


class Lock:
    """The virtual `threading.Lock`, on which Python's own `Condition` and `Queue` are built."""

    _holder: Any = None
    _taken_at = ""

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Acquire the lock. Return False on a timeout, or if it is held and `blocking` is False."""
        if timeout != -1:
            _check_timeout(blocking, timeout)
        if self._holder is not None:
            if not blocking:
                limit: float | None = 0
            elif timeout < 0:
                limit = None
            else:
                limit = timeout
            # Report a long wait, except in `Condition.wait`, where waiting for a long time is
            # normal.
            if limit is None and sys._getframe(1).f_code.co_qualname != "Condition.wait":
                if not wait(self._is_free, LONG):
                    self._report_long_wait()
            if not wait(self._is_free, limit):
                return False
        self._holder = getcurrent()
        self._taken_at = user_location()
        return True

    def release(self, *_: object) -> None:
        """Release the lock. Any thread may do this, not only the one that acquired it."""
        if self._holder is None:
            raise RuntimeError("release unlocked lock")
        self._holder = None

    def locked(self) -> bool:
        """Return whether the lock is held."""
        return self._holder is not None

    def _is_free(self) -> bool:
        return self._holder is None

    def _report_long_wait(self) -> None:
        holder = self._holder
        took = f" at {self._taken_at}" if self._taken_at else ""
        if holder is getcurrent():
            who = f"this same thread has already acquired{took}"
        else:
            waits_at = holder.gr_frame and user_location(holder.gr_frame)
            state = "has ended" if holder.dead else f"is waiting at {waits_at or 'another place'}"
            who = (
                f"the thread {getattr(holder, 'title', 'main')} acquired{took}. The thread that "
                f"holds the lock {state}"
            )
        title = getattr(getcurrent(), "title", "")
        observe("lock", f"The thread {title} has waited {LONG} s for a lock that {who}.")

    def _at_fork_reinit(self) -> None:
        self._holder = None

    __enter__ = acquire
    __exit__ = release
