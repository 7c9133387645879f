"""The forms in which people bring texts and archives."""

import json
import re
import tarfile
import textwrap
import zipfile
from collections.abc import Callable, Mapping
from io import BytesIO
from pathlib import Path

Copy = Callable[[str], str]


def golden(test: str) -> str:
    """Return a log with full marks."""
    return (Path(__file__).parents[2] / "golden" / f"{test}.log").read_text()


def each_line(change: Callable[[str], str]) -> Copy:
    return lambda text: "\n".join(map(change, text.split("\n")))


def framed(form: str) -> Copy:
    """Return a copy in which `form` has the number and the text of each line."""
    return lambda text: "\n".join(form.format(*line) for line in enumerate(text.split("\n"), 1))


def folded(width: int) -> Copy:
    return each_line(lambda line: "\n".join(re.findall(f".{{1,{width}}}", line)))


#: Of any text.
COPIES: dict[str, Copy] = {
    "colours": framed("\x1b[32m{1}\x1b[0m"),
    "cat -n": framed("{:6}\t{}"),
    "grep -n": framed("{}:{}"),
    "bat": framed("{:4}   │ {}"),
    "docker logs -t": framed("2025-03-01T10:15:07.{:09}Z {}"),
    "less": framed("ESC[32m{1}ESC[0m"),
    "cat -A": framed("{1}^M$"),
    "diff": framed("+{1}"),
    "macOS": lambda text: f"Anns-Mac:mp2 ann$ cat file\n{text}\nAnns-Mac:mp2 ann$ ",
    "Git Bash": lambda text: f"ann@PC MINGW64 ~/mp2 (main)\n$ cat file\n{text}\n$ ",
    "mail": framed("> {1}"),
    "cells": each_line(lambda line: '"' + line.replace('"', '""') + '"'),
    "chat": lambda text: f"```text\n{text}\n```\n",
    "terminal": lambda text: f"ann@lab:~/mp2$ cat file\n{text}\nann@lab:~/mp2$ ",
}
LOG_COPIES: dict[str, Copy] = COPIES | {
    "grep --color": lambda log: log.replace("success", "\x1b[01;31m\x1b[Ksuccess\x1b[m\x1b[K"),
    "grep -Hn": framed("mp2/dbg.log:{}:{}"),
    "compose": framed("app-1  | {1}"),
    "journal": framed("Mar 01 10:15:07 lab Application[4242]: {1}"),
    "table": framed("| {} | {} |"),
    "indented": framed("    {1}"),
    "padded": framed("{1:120}"),
    "empty cells": framed("{1},,"),
    "semicolons": lambda log: log.replace(",", ";"),
    "JSON lines": each_line(lambda line: json.dumps({"log": f"{line}\n", "stream": "stdout"})),
    "trimmed": each_line(str.strip),
    "tabs": lambda log: log.replace(" ", "\t"),
    "no-break spaces": lambda log: log.replace(" ", "\xa0"),
    "zero-width spaces": lambda log: log.replace("=", "=\u200b").replace(".", ".\u200b"),
    "Windows": lambda log: log.replace("\n", "\r\n"),
    "Windows twice": lambda log: log.replace("\n", "\r\r\n"),
    "old Mac": lambda log: log.replace("\n", "\r"),
    "Word": lambda log: log.replace("\n", "\v"),
    "Emacs": each_line(lambda line: "\\\n".join(re.findall(".{1,79}", line))),
    "one line": lambda log: " ".join(log.split()),
    "80 columns": folded(80),
    "80 columns, trimmed": lambda log: each_line(str.rstrip)(folded(80)(log)),
    "cat -n in 80 columns": lambda log: folded(80)(COPIES["cat -n"](log).expandtabs()),
    "wrapped mail": lambda log: COPIES["mail"](each_line(textwrap.fill)(log)),
}
ENCODINGS = ("utf-8", "utf-8-sig", "utf-16", "utf-32")


def _bytes(content: str | bytes) -> bytes:
    return content.encode() if isinstance(content, str) else content


def zipped(files: Mapping[str, str | bytes]) -> bytes:
    out = BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for name, content in files.items():
            archive.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED)
    return out.getvalue()


def tarred(files: Mapping[str, str | bytes], links: Mapping[str, str] = {}) -> bytes:
    out = BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(_bytes(content))
            archive.addfile(member, BytesIO(_bytes(content)))
        for name, target in links.items():
            member = tarfile.TarInfo(name)
            member.type, member.linkname = tarfile.SYMTYPE, target
            archive.addfile(member)
    return out.getvalue()


def written(folder: Path, files: Mapping[str, str | bytes]) -> Path:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(_bytes(content))
    return folder
