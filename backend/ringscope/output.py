"""Output files: a file that Ringscope did not write is never replaced.

Most outputs are known by their first or last bytes.  Logs look like those of a student's program,
so their digests are kept beside them.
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

from ringscope.system.files import move_over

#: What a file has at its beginning or end that Ringscope wrote, now or in an earlier release.
_SIGNS: dict[str, bytes] = {
    "autograder": rb"(?s)\APK.*ringscope autograder\Z",
    "canvas": rb'\AStudent,ID,Section,[^\n]*(MP[12]|\(\d+\)"?)\n(?!\s*Points Possible|,)',
    "conf": rb"\A# \w+ is violated at tick \d",
    "csv": (
        rb"\A(id,tick,layer,kind|transaction,kind,key,value|tick,sent,received,lost"
        rb"|path,kind,total,max|student,id,late,total,max|(\w+,)*seed,"
        rb"(most|hops|suspected|false_suspicions|messages|success|reads|membership_bytes)),"
    ),
    "excel": rb"\A\xef\xbb\xbf(path,kind,total,max|student,id,late,total,max),",
    "github": rb"::notice title=Autograding report::.*\n\Z",
    "gradescope": rb'(?s)"extra_data": \{\s*"path": \[.*?\],\s*"max_score": \d+\s*\}\s*\}\s*\Z',
    "html": rb"<title>[^<]* \xc2\xb7 Ringscope</title>|>\d+ log sets?, graded by Ringscope<",
    "json": rb'\A\{"path":"(\\.|[^"\\])*","(kind|name)":',
    "jsonl": rb'\A\{"event":"\w+","tick":\d',
    "junit": rb'<testsuites name="ringscope ',
    "markdown": (
        rb"\A# \d+ log sets\n\n\| submission \|"
        rb"|\A## .*\n\n(Not graded: |.*, (official|strict) rubric: \*\*\d)"
    ),
    "moodle": rb"\A([^,\n]+,){3}[^,\n]+(\)|\xef\xbc\x89)\n([^,\d\n]+\d+,|\Z)",  # in any language
    "plot": rb'\A<svg class="main-svg"|<div id="ringscope-plot"',
    "prairielearn": rb'\A\{\s*"grader": "ringscope",',
    "shiviz": rb"\A\(\?<host>\\S\+\) \(\?<clock>\\\{\[\^\}\]\*\\\}\) \(\?<event>\.\*\)\n",
    "sweep": (  # a whole line, or the first one as far as it was written
        rb'(?m)^\[\[("[^"\n]*",?)*\],"[0-9a-f]{16}",\{'
        rb'|\A\[\[("[^"\n]*",?)*\],?("[0-9a-f]*"?,?)?\n?\Z'
    ),
    "text": (
        rb"\A\s*\d+ log sets\s+\xe2\x94\x8f"
        rb"|\A.*\n\s*\S.*, (official|strict) rubric\s+\xe2\x94\x8f"
        rb"|No\s+protection\s+from\s+an\s+attacker\.\s*\Z"
    ),
    "trace": rb'\A\{"displayTimeUnit":"ms",(?:"otherData":\{"run_id":"[0-9a-f]{16}","conf":|'
    rb'"traceEvents":\[\s*\{"ph":"M","name":"process_name")',
}
#: Bytes that are compared at each end of a file; the longest beginning is a page with its styles.
_END = 1 << 16
#: The hidden folder with the digests of the logs beside it.
_DIGESTS = ".ringscope"


def check_output(path: PathLike[str] | str, kind: str, text: str = "") -> None:
    """Raise `FileExistsError` if `path` is a file that Ringscope did not write as this kind.

    text: of a `.conf` to be written; it may replace a file that differs in seed and rules only.  A
    missing or empty file, and one that is no regular file, such as /dev/stdout, may be written.
    """
    file = Path(path)
    if not file.is_file() or (kind == "log" and _is_own_log(file)):
        return
    with file.open("rb") as stream:
        ends = stream.read(_END)
        if len(ends) == _END:
            stream.seek(max(_END, file.stat().st_size - _END))
            ends += stream.read()
    if not ends or (kind != "log" and re.search(_SIGNS[kind], ends)):
        return
    if text and _scenario_lines(file.read_text("utf-8", "replace")) == _scenario_lines(text):
        return
    why = "exists already, and Ringscope did not write it; choose another name, or delete it"
    raise FileExistsError(errno.EEXIST, why, str(file))


@contextmanager
def writing_log(file: Path) -> Iterator[None]:
    """Note that Ringscope writes this log inside, so that a later run may replace it."""
    record = _record_of(file, "mmh3")
    record.parent.mkdir(parents=True, exist_ok=True)
    with record.open("wb", buffering=0) as noted:  # stays empty if the process is killed
        _record_of(file, "sha256").unlink(missing_ok=True)
        try:
            yield
        finally:
            with suppress(OSError):
                noted.write(_digest(file, mmh3.mmh3_x64_128) if file.is_file() else b"none")


def replace_file(file: Path, content: bytes) -> None:
    """Write a file whole or not at all, also if the disk fills or the process is killed."""
    draft = file.with_name(f".{file.name}.{os.getpid()}.{id(content)}.unfinished")
    try:
        draft.write_bytes(content)
        move_over(draft, file)
    finally:
        draft.unlink(missing_ok=True)


def _is_own_log(file: Path) -> bool:
    # Release 0.8 noted SHA-256, which takes several times as long; nobody forges these digests.
    for name, hasher in (("mmh3", mmh3.mmh3_x64_128), ("sha256", sha256)):
        record = _record_of(file, name)
        if record.is_file() and record.read_bytes() in (b"", _digest(file, hasher)):
            return True
    return False


def _record_of(file: Path, algorithm: str) -> Path:
    return file.parent / _DIGESTS / f"{file.name}.{algorithm}"


def _digest(file: Path, hasher: Callable[[], Any]) -> bytes:
    with file.open("rb", buffering=0) as stream:
        return file_digest(stream, hasher).digest().hex().encode()


def _scenario_lines(text: str) -> list[str]:
    """Return the lines of a `.conf` that are the same for every seed and rules."""
    return [line for line in text.splitlines() if not re.match(r"(SEED|RULES): ", line)]
