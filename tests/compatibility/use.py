"""Do what users do with their own material, which is in `users/`, and record what comes of it.

Run it like `store.py`, with the same folder.  A new line of `users/lines.toml` is recorded with
each release that took it, never with today's code.
"""

import json
import shlex
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator, Sequence
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

USERS = Path(__file__).with_name("users")
PROGRAMS = {"ringscope": [sys.executable, "-m", "ringscope.cli"], "python": [sys.executable]}


class Use(NamedTuple):
    """An entry of `users/lines.toml`."""

    line: str
    fields: Sequence[str] = ()
    files: Sequence[str] = ()
    not_in: str = ""


def uses_of(stored: Path) -> list[Use]:
    """Return the lines that worked in the release which has stored this folder."""
    release = stored.name.removeprefix("stored-")
    listed = tomllib.loads((USERS / "lines.toml").read_text("utf-8"))
    known = [*listed][: [*listed].index(release) + 1]
    uses = (Use(**entry) for since in known for entry in listed[since])
    return [use for use in uses if use.not_in != release]


def outcome(use: Use, stored: Path, added: str = "") -> tuple[dict[str, Any], str]:
    """Return what counts of a line, and its standard error; each scenario gets the `added` text."""
    program, *words = (word.format(stored=stored) for word in shlex.split(use.line))
    with TemporaryDirectory() as temporary:
        folder = Path(shutil.copytree(USERS, Path(temporary, "users")))
        shutil.copytree(USERS.parents[1] / "cpp/solution", folder / "my-mp2")
        for conf in folder.glob("*.conf"):
            conf.write_text(conf.read_text("utf-8") + added, "utf-8")
        command = [*PROGRAMS[program], *words]
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        assert "Traceback" not in done.stderr, done.stderr  # it ends with 1, like a failed check
        found: dict[str, Any] = {"exit code": done.returncode}
        for path in use.fields:
            steps = [*filter(None, path.split("."))]
            found[path or "printed"] = [
                pick(document, *steps) for document in documents(done.stdout)
            ]
        for file in filter(Path.exists, map(folder.joinpath, use.files)):
            found[file.name] = sha256(file.read_bytes()).hexdigest()[:16]
    return found, done.stderr


def documents(text: str) -> Iterator[Any]:
    """Yield the JSON values that follow each other in a text."""
    while text := text.strip():
        value, end = json.JSONDecoder().raw_decode(text)
        yield value
        text = text[end:]


def pick(value: Any, *path: str) -> Any:
    """Return the part of a JSON value at `path`."""
    if not path:
        return value
    first, *rest = path
    return [pick(item, *rest) for item in value] if first == "*" else pick(value[first], *rest)


if __name__ == "__main__":
    folder = Path(sys.argv[1]).absolute()
    used = {use.line: outcome(use, folder)[0] for use in uses_of(folder)}
    rows = ",\n".join(f" {json.dumps(line)}: {json.dumps(found)}" for line, found in used.items())
    (folder / "used.json").write_text(f"{{\n{rows}\n}}\n")
