"""Check the files that staff supply, so that defects in them cost students no points.

These are the skeleton (the assignment's starter code) and the staff's membership protocol (MP1).
"""

import re
from collections.abc import Callable, Mapping, Sequence

from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.programs.program import Build
from ringscope.grading.submissions.programs.submission import SOLUTION, Files, Skeleton, Submission
from ringscope.grading.submissions.programs.workspace import MemoryFile, source_text
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES
from ringscope.support.intake.files import IntakeError

#: A function that builds files, and runs the program once if its second argument is true. It
#: returns the build and the last lines that the run printed.
type TryFiles = Callable[[Files, bool], tuple[Build, Sequence[str]]]

#: Matches a build error in the code that students write, which a skeleton may leave unfinished.
_ERROR_IN_STUDENT_CODE = re.compile(r"MP[12]Node(\.cpp|::|['’])")
_UPDATE_RING = re.compile(r"(?m)^\s*void\s+MP2Node::updateRing\s*\([^)]*\)\s*\{")
_NO_RING = "ringscope: no ring"
_RING = "ringscope: ring"
#: C++ that replaces the behaviour of `updateRing`, to print whether MP1 has found enough members.
#: The keys are created at tick 100, and each needs three replicas.
_PROBE = f"""
if (par->getcurrtime() >= 99 && memberNode->memberList.size() < 3) {{
    fputs("{_NO_RING}\\n", stderr); exit(0);
}}
if (par->getcurrtime() >= 100) {{ fputs("{_RING}\\n", stderr); exit(0); }}
return;
"""
#: Without a skeleton, the staff's MP1 is tested with the framework files of this many students.
_MAX_FRAMEWORKS = 3


def check_assignment(
    kind: Assignment | None, maxima: Mapping[Assignment, int], skeleton: Skeleton
) -> None:
    """Check that the assignment `kind` can be graded, and raise `IntakeError` if not.

    It must have tests, which means that its full marks in `maxima` are above 0. The starter code in
    `skeleton`, if any, must be for the same assignment.
    """
    kinds = [kind] if kind else [named for named in skeleton if named]
    if kinds and not any(maxima[named] for named in kinds):
        raise IntakeError(
            f"--tests has no test for {kinds[0].upper()}; add a test, or change --kind"
        )
    if kind and skeleton and skeleton.keys().isdisjoint((kind, None)):
        raise IntakeError(
            f"the folder passed to --skeleton is not the skeleton of {kind.upper()}; pass that "
            "assignment's folder"
        )


def check_staff_files(
    submissions: Sequence[Submission], skeleton: Skeleton, staff_mp1: Files, try_files: TryFiles
) -> None:
    """Raise `IntakeError` if a trial build or run shows a defect in the staff's files.

    The starter code `skeleton` must build, apart from errors in the files that students complete.
    The staff's membership code `staff_mp1` must build with it, and must fill the member list.
    """
    programs = [work for work in submissions if work.files and not work.is_node]
    if programs:
        for files in skeleton.values():
            _check_skeleton(files, try_files)
    if not staff_mp1:
        return
    if defect := _find_mp1_defect(programs, skeleton, staff_mp1, try_files):
        raise IntakeError(
            f"the code passed to --staff-mp1 {defect}, so nobody was graded; pass another MP1"
        )


def _check_skeleton(files: Files, try_files: TryFiles) -> None:
    built, _ = try_files(files, False)
    why = built.error or built.reason
    if built.built or _ERROR_IN_STUDENT_CODE.search(why):
        return
    left_to_students = [name for name in SUBMITTED_FILES if name not in files]
    if not any(name in why for name in left_to_students):
        raise IntakeError(
            f"the code passed to --skeleton does not build ({why}), so nobody was graded; "
            "pass the assignment's complete folder"
        )


def _find_mp1_defect(
    programs: Sequence[Submission], skeleton: Skeleton, staff_mp1: Files, try_files: TryFiles
) -> str:
    """Describe why stores cannot use `staff_mp1`, or return "" if no trial shows a defect."""
    if "mp2" in skeleton:
        frameworks = [skeleton["mp2"]]
    else:
        stores = [work.files for work in programs if SOLUTION["mp2"] in work.files]
        frameworks = stores[:_MAX_FRAMEWORKS]
    defect = ""
    for files in frameworks:
        built, printed = try_files({**files, **staff_mp1, **_probe(files)}, True)
        if _RING in printed:
            return ""
        file_with_error = built.error.removeprefix("./").partition(":")[0]
        if _NO_RING in printed:
            defect = "does not keep its members in memberNode->memberList, which a store needs"
        # Without a skeleton, the student's changes to the framework may be to blame.
        elif skeleton and file_with_error in staff_mp1:
            defect = f"does not build with the skeleton ({built.error})"
    return defect


def _probe(files: Files) -> Files:
    """Return a changed MP2Node.cpp that tests whether the membership code (MP1) works.

    Its `updateRing` only prints whether MP1 has found enough members. The result is empty if
    `files` contain no `updateRing`.
    """
    name = SOLUTION["mp2"]
    code = source_text(files[name]) if name in files else ""
    probed = _UPDATE_RING.sub(lambda found: found[0] + _PROBE, code)
    return {name: MemoryFile(probed.encode())} if probed != code else {}
