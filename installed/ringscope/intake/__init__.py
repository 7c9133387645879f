"""The one way in for the files of users, behind shell, REST, page and library.

Text: `read_file` or `decode`, then `unwrap`.  Folders and archives: `open_tree` or `uploaded_tree`,
then `by_student`.  Each step returns notes that say what it assumed, or raises `IntakeError`.
"""

from ringscope.intake.archives import ZipLimits, is_archive
from ringscope.intake.decoding import NotedText, decode, read_file
from ringscope.intake.files import DiskFile, IntakeError, UserFile
from ringscope.intake.students import by_student
from ringscope.intake.trees import FileTree, Student, open_tree, uploaded_tree
from ringscope.intake.unwrapping import normalize, unwrap

__all__ = [
    "DiskFile",
    "FileTree",
    "IntakeError",
    "NotedText",
    "Student",
    "UserFile",
    "ZipLimits",
    "by_student",
    "decode",
    "is_archive",
    "normalize",
    "open_tree",
    "read_file",
    "unwrap",
    "uploaded_tree",
]
