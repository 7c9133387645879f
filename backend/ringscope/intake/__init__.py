"""Read the files and values that users enter, for the command line, the server and the library.

Input is often messy: it may have an unknown encoding, be pasted from a terminal, or be a nested
archive from a learning platform. File readers raise `IntakeError` if the input is unusable, and
return notes if they had to guess.

- Text: call `read_file` or `decode`, and then `unwrap`. Start reading at `decoding`.
- Folders and archives: `open_tree` or `uploaded_tree` returns a `FileTree`. Then `by_student` and
  `owners.Owners` find each file's `Student`, and `call_roll` matches students to a `Roster`.
- Logs: `runs_in` splits a log file into runs.
- Any file: `kind_of` detects what the file contains.
- Numbers, ranges and choices: see `values`.
"""

from typing import TYPE_CHECKING

from ringscope.lazy import lazy_names

if TYPE_CHECKING:
    from ringscope.intake.archives import ARCHIVE_ENDING, ZipLimits, is_archive
    from ringscope.intake.decoding import NotedText, decode, read_file, read_lines
    from ringscope.intake.files import DiskFile, IntakeError, UserFile, head_of, is_of_the_machine
    from ringscope.intake.log_runs import MAX_RESTORED, RestoredLog, runs_in
    from ringscope.intake.recognition import (
        KIND_BYTES,
        KIND_NAMES,
        FileKind,
        clean_name,
        is_log,
        is_recording,
        kind_of,
    )
    from ringscope.intake.roll_call import RosterIndex, call_roll, label_of
    from ringscope.intake.roster import Enrolled, Roster, read_roster
    from ringscope.intake.students import by_student
    from ringscope.intake.trees import (
        FileTree,
        Member,
        Student,
        open_tree,
        parent_of,
        uploaded_tree,
        upwards,
    )
    from ringscope.intake.unwrapping import unwrap

__all__ = [
    "ARCHIVE_ENDING",
    "KIND_BYTES",
    "KIND_NAMES",
    "MAX_RESTORED",
    "DiskFile",
    "Enrolled",
    "FileKind",
    "FileTree",
    "IntakeError",
    "Member",
    "NotedText",
    "RestoredLog",
    "Roster",
    "RosterIndex",
    "Student",
    "UserFile",
    "ZipLimits",
    "by_student",
    "call_roll",
    "clean_name",
    "decode",
    "head_of",
    "is_archive",
    "is_log",
    "is_of_the_machine",
    "is_recording",
    "kind_of",
    "label_of",
    "open_tree",
    "parent_of",
    "read_file",
    "read_lines",
    "read_roster",
    "runs_in",
    "unwrap",
    "uploaded_tree",
    "upwards",
]

#: Names are looked up lazily in these modules, in this order. The most widely needed come first.
_MODULES = (
    "files", "decoding", "unwrapping", "recognition", "archives", "trees", "log_runs", "roster",
    "students", "roll_call",
)  # fmt: skip

if not TYPE_CHECKING:
    __getattr__ = lazy_names(__name__, __all__, _MODULES)
