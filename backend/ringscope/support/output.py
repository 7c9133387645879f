"""Helpers that protect users' files from being overwritten by Ringscope's output.

Ringscope recognises most of its own output files by their first or last bytes. Its logs look like
those of a student's program, so it keeps their checksums in a hidden folder next to them.
"""

import errno
import os
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from hashlib import file_digest, sha256
from os import PathLike
from pathlib import Path
from typing import Any

import mmh3

from ringscope.support.system.files import move_over
from ringscope.support.testcases import TESTCASES_DIR

#: The last line of a report in the format "text". Never reword it: it identifies existing files.
REPORT_MARKER = "[ringscope report]"
#: A line of this file has the name of a shipped scenario, and the digests of all its texts.
EDITED_SCENARIOS = TESTCASES_DIR / "edited-scenarios.txt"
#: For each kind of output, a pattern that matches the start or end of a file written by any
#: release.
_OUTPUT_PATTERNS: dict[str, bytes] = {
    "autograder": rb"(?s)\APK.*ringscope autograder\Z",
    "canvas": rb'\AStudent,ID,Section,[^\n]*(MP[12]|\(\d+\)"?)\n(?!\s*Points Possible|,)',
    "conf": rb"\A# \w+ is violated at tick \d",
    "csv": (
        rb"\A(id,tick,layer,kind|transaction,kind,key,value|tick,sent,received,lost"
        rb"|path,kind,total,max|student,id,late,total,max|(\w+,)*seed,"
        rb"(most|hops|suspected|false_suspicions|messages|success|reads|membership_bytes"
        rb"|availability|recovery)),"
    ),
    "excel": rb"\A\xef\xbb\xbf(path,kind,total,max|student,id,late,total,max),",
    "github": rb"::notice title=Autograding report::.*\n\Z",
    "gradescope": rb'(?s)"extra_data": \{\s*"path": \[.*?\],\s*"max_score": \d+\s*\}\s*\}\s*\Z',
    "html": rb"<title>[^<]* \xc2\xb7 Ringscope</title>|>\d+ log sets?, graded by Ringscope<",
    "jenkins": rb'<testsuites name="ringscope ',
    "json": rb'\A\{"path":"(\\.|[^"\\])*","(kind|name)":',
    "jsonl": rb'\A\{"event":"\w+","tick":\d',
    "junit": rb'<testsuites name="ringscope ',
    "markdown": (
        rb"\A# \d+ log sets\n\n(\| submission \||Assignment: )"
        rb"|\A## .*\n\n(Not graded: |.*, (official|strict) rubric: \*\*\d)"
    ),
    "moodle": rb"\A([^,\n]+,){3}[^,\n]+(\)|\xef\xbc\x89)\n([^,\d\n]+\d+,|\Z)",  # in any language
    "plot": rb'\A<svg class="main-svg"|<div id="ringscope-plot"',
    "prairielearn": rb'\A\{\s*"grader": "ringscope",',
    "shiviz": rb"\A\(\?<host>\\S\+\) \(\?<clock>\\\{\[\^\}\]\*\\\}\) \(\?<event>\.\*\)\n",
    "sweep": (  # This matches a complete line, or a first line that was only partly written.
        rb'(?m)^\[\[("[^"\n]*",?)*\],"[0-9a-f]{16}",\{'
        rb'|\A\[\[("[^"\n]*",?)*\],?("[0-9a-f]*"?,?)?\n?\Z'
    ),
    "text": (
        re.escape(REPORT_MARKER.encode()) + rb"\s*\Z"
        # Releases up to 0.12 wrote no marker.
        rb"|\A\s*\d+ log sets\s+\xe2\x94\x8f"
        rb"|\A.*\nWhat to (mend|fix)(?s:.*), (official|strict) rubric\s+\xe2\x94\x8f"
        rb"|\A.*\n\s*\S.*, (official|strict) rubric\s+\xe2\x94\x8f"
        rb"|(No\s+protection\s+from|does\s+not\s+protect\s+against)\s+an\s+attacker\.\s*\Z"
    ),
    "trace": rb'\A\{"displayTimeUnit":"ms",(?:"otherData":\{"run_id":"[0-9a-f]{16}","conf":|'
    rb'"traceEvents":\[\s*\{"ph":"M","name":"process_name")',
}
#: The number of bytes that are searched at each end of a file. The styles of an HTML page need
#: most.
_END = 1 << 16
#: The hidden folder, next to the logs, that holds their digests.
_DIGESTS = ".ringscope"


def check_output(path: PathLike[str] | str, kind: str, text: str = "") -> None:
    """Raise `FileExistsError` if writing to `path` would replace a file that is not Ringscope's.

    A missing file, an empty file and a special file such as /dev/stdout may always be written.

    Args:
        kind: The output format, such as "csv" or "log". An existing file must have this format.
        text: If the output is a scenario, its text. An existing file may then also be replaced if
            it has the same lines, apart from `SEED`, `RULES` and the version of the node. It may
            also be an unedited export of the same shipped scenario by an earlier release.
    """
    file = Path(path)
    if not file.is_file() or (kind == "log" and _is_own_log(file)):
        return
    with file.open("rb") as stream:
        ends = stream.read(_END)
        if len(ends) == _END:
            stream.seek(max(_END, file.stat().st_size - _END))
            ends += stream.read()
    if not ends or (kind != "log" and re.search(_OUTPUT_PATTERNS[kind], ends)):
        return
    why = "already exists, and Ringscope did not write it; choose another name, or delete the file"
    if text:
        existing = file.read_text("utf-8", "replace")
        if _is_same_scenario(existing, text):
            return
        if "MAX_NNB" in existing:  # It may be an export, so we cannot say who wrote it.
            why = (
                "already exists, and has another scenario or other comments; choose another name, "
                "or delete the file"
            )
    raise FileExistsError(errno.EEXIST, why, str(file))


@contextmanager
def writing_log(file: Path) -> Iterator[None]:
    """Mark the log `file`, which the `with` block writes, as Ringscope's own output.

    This saves a checksum of the log, so that later runs are allowed to overwrite it.
    """
    record = _record_of(file, "mmh3")
    record.parent.mkdir(parents=True, exist_ok=True)
    # If the process is killed, the record stays empty, and then matches any log.
    with record.open("wb", buffering=0) as noted:
        _record_of(file, "sha256").unlink(missing_ok=True)
        try:
            yield
        finally:
            with suppress(OSError):
                noted.write(_digest(file, mmh3.mmh3_x64_128) if file.is_file() else b"none")


def replace_file(file: Path, content: bytes) -> None:
    """Write `file` atomically, so that a full disk or a crash leaves no partial content."""
    draft = file.with_name(f".{file.name}.{os.getpid()}.{id(content)}.unfinished")
    try:
        draft.write_bytes(content)
        move_over(draft, file)
    finally:
        draft.unlink(missing_ok=True)


def _is_own_log(file: Path) -> bool:
    # Release 0.8 recorded SHA-256, which is several times slower. Forgery is not a concern here.
    for name, hasher in (("mmh3", mmh3.mmh3_x64_128), ("sha256", sha256)):
        record = _record_of(file, name)
        if record.is_file() and record.read_bytes() in (b"", _digest(file, hasher)):
            return True
    return False


def _record_of(file: Path, algorithm: str) -> Path:
    return file.parent / _DIGESTS / f"{file.name}.{algorithm}"


def _digest(file: Path, hasher: Callable[[], Any]) -> bytes:
    with file.open("rb", buffering=0) as stream:
        digest: bytes = file_digest(stream, hasher).digest()
    return digest.hex().encode()


def _is_same_scenario(existing: str, text: str) -> bool:
    if _scenario_lines(existing) == _scenario_lines(text):
        return True
    # Ignoring all comments would be simpler, but would overwrite a user's notes.
    options = [re.findall(r"(?m)^(?:NODE|MEMBERSHIP): [^@\s]+", conf) for conf in (existing, text)]
    digests = {scenario_digest(existing), scenario_digest(text)}
    lines = EDITED_SCENARIOS.read_text("utf-8").splitlines()
    return options[0] == options[1] and any(digests <= set(line.split()) for line in lines)


def scenario_digest(text: str) -> str:
    """Return a digest of a `.conf`, without the lines that the options of an export can add."""
    lines = (
        line for line in _scenario_lines(text) if not re.match(r"(NODE|MEMBERSHIP): \S+$", line)
    )
    return sha256("\n".join(lines).strip().encode()).hexdigest()[:12]


def _scenario_lines(text: str) -> list[str]:
    """Return the lines of a `.conf`, without `SEED`, `RULES` and the digest of the node."""
    text = re.sub(r"(?m)^(NODE: [\w-]+)@\w+", r"\1", text)
    return [line for line in text.splitlines() if not re.match(r"(SEED|RULES): ", line)]
