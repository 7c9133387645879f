"""Recognise the edition of the course from the grading scripts in a skeleton.

Students test their work with these scripts, so a class should be graded by the same rules. Staff
rename scripts and edit their comments and messages, so only the commands are compared.

A script rules out some editions: that of MP1 by its checks, and that of MP2 by whether it looks at
the program's exit status. A script that is incomplete, or has rules of its own, rules out nothing.
"""

import re
from collections.abc import Sequence
from itertools import pairwise

from ringscope.checking.course.editions import EDITIONS, NEWEST_EDITION, Edition, EditionName
from ringscope.grading.submissions.programs.submission import Files, Skeleton
from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import head_of
from ringscope.support.lazy import lazy_pattern

#: The longest script of the course has 27 kB.
_MAX_SCRIPT_BYTES = 1 << 17
#: A script may have any name, but these files at most quote one.
_OTHER_ENDINGS = (".c", ".conf", ".cpp", ".h", ".html", ".log", ".md", ".o", ".pdf", ".py", ".rst")
#: Matches quoted text (group 1), or else a comment or a semicolon.
_QUOTE_OR_END = lazy_pattern(r"""("(?:[^"\\]|\\.)*"|'[^']*'|\\.)|(?<![^\s;])#.*|;""")
_HERE_DOCUMENT = lazy_pattern(r"(?<!<)<<-? ?\\?([A-Za-z_]\w*)")
_MESSAGE = lazy_pattern(r"(echo|printf)\b(?!.*[|`(])")

_MP1_TEST = lazy_pattern(r"\b(single|multi|msgdropsingle)failure\.conf")
_FAILURE_SEARCH = lazy_pattern(r"grep (?:-\w+ )*(Node failed at time|failed) ")
_ADDED_POINTS = lazy_pattern(r"\+=? ?(\d\d)\b")
_ACCURACY_CHECK = lazy_pattern(r"grep (-\w+ )*removed .*grep -v")
_UNSORTED_REMOVALS = lazy_pattern(r"grep (-\w+ )*removed [^|\n]*\| ?uniq")
_JOINS_OF_OTHERS = lazy_pattern(r"grep (-\w+ )*joined .*grep -v")

_MP2_RESULTS = ("create success", "delete success", "read success", "update success")
_RUN = lazy_pattern(r"\bApplication\b|\.conf\b")
#: After these commands, `$?` is not the status of the student's program.
_NO_RUN = lazy_pattern(r"(make|cd|g\+\+|then|else)( |$)")
_CONDITION = lazy_pattern(r"^(if|elif|while|until|!) |\|\||&&")
#: A shell reports death by a signal as a status above 128.
_SIGNAL_CHECK = lazy_pattern(r"(-gt|>) ?128\b|(-ge|>=) ?12[89]\b")
#: These commands can react to a crash without `$?`, or do so in another file.
_OTHER_CRASH_CHECK = lazy_pattern(
    r"^(set -\w*e|set -o errexit|trap .*\bERR|source |\. )|PIPESTATUS"
    r"|(\[|test|!) -[efs] \S*dbg\.log"
)


def find_script_edition(skeleton: Skeleton) -> EditionName | None:
    """Return the edition that gives the same points as the grading scripts in `skeleton`.

    If several editions do, this is the one that differs least from the default. Returns None if no
    script is recognised, or if the scripts contradict each other.
    """
    evidence: list[set[EditionName]] = []
    for kind, files in skeleton.items():
        for commands in _read_scripts(files):
            # The folder of MP2 often has a leftover script of MP1, which does not grade it.
            if kind != "mp2":
                evidence.append(_match_mp1_script(commands))
            if kind != "mp1":
                evidence.append(_match_mp2_script(commands))
    evidence = [editions for editions in evidence if editions]
    if not evidence:
        return None
    return min(set.intersection(*evidence), key=_count_differences_from_default, default=None)


def _count_differences_from_default(name: EditionName) -> int:
    rules = zip(EDITIONS[name], EDITIONS[NEWEST_EDITION], strict=True)
    return sum(rule != default for rule, default in rules)


def _read_scripts(files: Files) -> list[list[str]]:
    """Return the commands of each file that may be a grading script."""
    scripts = []
    for path, file in files.items():
        if path.lower().endswith(_OTHER_ENDINGS) or file.size > _MAX_SCRIPT_BYTES:
            continue
        text = decode_leniently(head_of(file, _MAX_SCRIPT_BYTES))
        if "grep" in text and "\0" not in text:
            scripts.append(_list_commands(text))
    return scripts


def _list_commands(script: str) -> list[str]:
    """Return a script's commands, without comments, messages, quotes and extra white space."""
    commands = []
    document_end = None
    for line in "\n".join(script.splitlines()).replace("\\\n", " ").split("\n"):
        if document_end is not None:
            if line.strip() == document_end:
                document_end = None
            continue
        for part in _QUOTE_OR_END.sub(lambda found: found[1] or "\n", line).split("\n"):
            command = " ".join(re.sub("[\"']", "", part).split())
            command = command.removeprefix("then ").removeprefix("else ").removeprefix("do ")
            if document := _HERE_DOCUMENT.search(command):
                document_end = document[1]
            if command and not _MESSAGE.match(command):
                commands.append(command)
    return commands


def _match_mp1_script(commands: Sequence[str]) -> set[EditionName]:
    """Return the editions whose MP1 has the rules of this script. There may be none."""
    checks = _split_by_mp1_test(commands)
    if len(checks) < 3 or not all("joined" in text for text in checks.values()):
        return set()
    single = checks["single"]
    drop = checks["msgdropsingle"]
    failure = _FAILURE_SEARCH.search(single)
    drop_points = _ADDED_POINTS.search(drop)
    if not failure or not drop_points:
        return set()
    rules = Edition(
        failure=failure[1],
        drop_points=int(drop_points[1]),
        drop_accuracy=bool(_ACCURACY_CHECK.search(drop)),
        is_capped="break" in checks["multi"].split(),
        sorts=not _UNSORTED_REMOVALS.search(single),
        needs_own_join=not _JOINS_OF_OTHERS.search(single),
    )
    return {
        name for name, known in EDITIONS.items() if known._replace(punishes_crash=False) == rules
    }


def _split_by_mp1_test(commands: Sequence[str]) -> dict[str, str]:
    """Return the commands that follow the run of each test, by the start of its file's name."""
    checks: dict[str, str] = {}
    test = None
    for command in commands:
        if run := _MP1_TEST.search(command):
            test = run[1]
        if test:
            checks[test] = f"{checks.get(test, '')}{command}\n"
    return checks


def _match_mp2_script(commands: Sequence[str]) -> set[EditionName]:
    """Return the editions that treat a crash of MP2 like this script. There may be none."""
    text = "\n".join(commands)
    if "Application" not in text or not all(result in text.lower() for result in _MP2_RESULTS):
        return set()
    can_see_crash = _can_see_crash(commands)
    if can_see_crash and not _SIGNAL_CHECK.search(text):
        return set()
    return {name for name, known in EDITIONS.items() if known.punishes_crash == can_see_crash}


def _can_see_crash(commands: Sequence[str]) -> bool:
    for previous, command in pairwise(["", *commands]):
        reads_status = "$?" in command and not _NO_RUN.match(previous)
        is_run_tested = _RUN.search(command) and _CONDITION.search(command)
        if reads_status or is_run_tested or _OTHER_CRASH_CHECK.search(command):
            return True
    return False
