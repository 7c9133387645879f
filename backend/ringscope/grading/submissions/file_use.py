"""Account for every submitted file: it was used for the grade, or it has a reason why not.

One rule covers misnamed, misplaced and surplus files. If a student lost points while some of their
own work was not used, staff are told. If that work may be the solution, the grade is in doubt.
"""

import msgspec


class FileUse(msgspec.Struct, frozen=True, omit_defaults=True):
    """What the grader did with one submitted file.

    Attributes:
        path: The path in the student's folder. Archives are shown like folders.
        reason: The role of a used file, or why the file was not used.
        is_own_work: Whether an unused file is a source or a log that might change the points. A
            copy of a used file or of the skeleton's file is not.
    """

    path: str
    is_used: bool
    reason: str
    is_own_work: bool = False
