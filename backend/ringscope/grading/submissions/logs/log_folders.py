"""Group the folders and files of one student into attempts, and account for their files."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.grading.students.owners import is_outside_tools
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.leftovers import is_source
from ringscope.grading.submissions.logs.log_scenarios import FoundLog
from ringscope.support.intake.files import UserFile
from ringscope.support.intake.trees import Student, upwards


class LogFolder(NamedTuple):
    """The logs that one student submitted in one folder or file.

    Attributes:
        origin: The path that the user asked to grade, which contains `path`.
        unread: A sentence about each file that may contain logs but could not be read.
        has_archive: Whether an archive or a linked folder could not be opened.
        is_file: Whether the user asked to grade just this file. If so, the logs of other scenarios
            are not considered missing, unless a roster or a learning platform names the student.
        files: All submitted files. They and `unread` are keyed by the path in the student's folder.
    """

    origin: Path
    path: str
    student: Student
    logs: Sequence[FoundLog] = ()
    unread: Mapping[str, str] = {}
    notes: Sequence[str] = ()
    has_archive: bool = False
    is_file: bool = False
    files: Mapping[str, UserFile] = {}

    def with_full_paths(self) -> "LogFolder":
        """Return a copy whose file names cannot be confused with those of another folder."""

        def expand(name: str) -> str:
            return self.path if self.is_file else f"{self.path}/{name}"

        return self._replace(
            logs=[log._replace(submitted_as=expand(log.submitted_as)) for log in self.logs],
            unread={expand(name): why for name, why in self.unread.items()},
            files={expand(name): file for name, file in self.files.items()},
        )

    def list_unused(self) -> Iterator[FileUse]:
        """Yield each file as unused. A tool's folder, such as `node_modules`, is one entry."""
        logs = {log.submitted_as for log in self.logs}
        for path in {**self.files, **self.unread}:
            if path in self.unread:
                yield FileUse(path, False, self.unread[path], is_own_work=True)
            elif path in logs:
                yield FileUse(path, False, "the log could not be graded", is_own_work=True)
            elif not is_outside_tools(path):
                *_, folder = (up for up in upwards(path) if not is_outside_tools(up))
                yield FileUse(f"{folder}/", False, "a tool's folder")
            else:
                why = "source code, but only logs are graded" if is_source(path) else "not a log"
                yield FileUse(path, False, why)


def group_attempts(parts: Sequence[LogFolder]) -> list[list[LogFolder]]:
    """Split the folders of one student into attempts, each of which is graded whole.

    Folders that only complete each other are one attempt, unless several come from a platform.
    Single files from the same folder always stay together.
    """
    groups: dict[object, list[LogFolder]] = defaultdict(list)
    for part in parts:
        groups[part.origin.parent if part.is_file else part.path].append(part)
    tests = Counter(
        test
        for group in groups.values()
        for test in {log.test for part in group for log in part.logs if log.test}
    )
    has_rivals = any(count > 1 for count in tests.values())
    if has_rivals or sum(bool(part.student.platform) for part in parts) > 1:
        return list(groups.values())
    return [list(parts)]
