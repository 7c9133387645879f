"""Logs of a few lines, in memory, which show just enough to identify their scenario."""

from io import BytesIO
from typing import NamedTuple

from ringscope.grading.submissions.logs.log_scenarios import identify_folder_logs
from ringscope.support.intake.trees import parent_of

MP1 = ["singlefailure", "multifailure", "msgdropsinglefailure"]
MP2 = ["create", "delete", "read", "update"]


class MemoryFile(NamedTuple):
    data: bytes

    @property
    def size(self):
        return len(self.data)

    def open(self):
        return BytesIO(self.data)


class FailingFile(NamedTuple):
    error: Exception
    size: int = 1

    def open(self):
        raise self.error


def line(tick, message, peer=1):
    return f"\n {peer}.0.0.0:0 [{tick}] {message}"


def log_of(*lines):
    return MemoryFile("".join(["131\n", line(0, "APP"), line(0, "APP", 2), *lines]).encode())


def operation(kind, key="a", tick=151):
    return line(tick, f"{kind.upper()} OPERATION KEY: {key} at time: {tick}")


def failure(peer=1):
    return line(100, "Node failed at time=100", peer)


def runs_of(*logs):
    return MemoryFile(b"".join(log.data for log in logs))


def found(files):
    """Return the logs in `files`, each grouped under the folder that contains it."""
    logs = []
    for folder in dict.fromkeys(map(parent_of, files)):
        inside = {path: file for path, file in files.items() if parent_of(path) == folder}
        logs += identify_folder_logs(folder, inside)
    return [log._replace(submitted_as=log.path) for log in logs]


def candidates_of(log_set):
    """Return the names of the candidate logs of each scenario that has any."""
    return {
        test: sorted(log.name for log in evidence.logs)
        for test, evidence in log_set.evidence.items()
        if evidence.logs
    }


CREATE = log_of(operation("create"))
DELETE = log_of(operation("delete"))
READ = log_of(operation("read"))
OTHER_READ = log_of(operation("read", "b"))
UPDATE = log_of(operation("update"))
SINGLE = log_of(failure())
OTHER_SINGLE = log_of(failure(2))
MULTI = log_of(failure(), failure(2))
#: The log of a program that stopped early. It fits any scenario.
STOPPED = log_of(line(5, "Trying to join...", 2))
EMPTY = MemoryFile(b"")
TEXT = MemoryFile(b"hello\n")
PDF = MemoryFile(b"%PDF-1.4")
