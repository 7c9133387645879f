"""Record the results that a release gets from its own examples.

Run this from the top folder, with the environment of that release:

    old/.venv/bin/python -m tests.upgrade.record
"""

import json
import os
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.upgrade.examples import (
    RECORD,
    RELEASE,
    ROOT,
    extract_release,
    list_examples,
    run_example,
)

import ringscope


def _is_promise(step: str, result: dict[str, Any]) -> bool:
    """Return False for a fragment of Python, and for grading a file that has no test."""
    return result["exit code"] != "traceback" and (step, result["exit code"]) != ("grade", 2)


def main() -> None:
    if Path(ringscope.__file__).is_relative_to(ROOT / "backend"):
        sys.exit("This is today's code. Use the Python of the release that you want to record.")
    os.environ["LOKY_MAX_CPU_COUNT"] = "1"  # As in the tests.
    if ringscope.__version__.removesuffix(".0") != RELEASE.name:
        sys.exit(f"This is release {ringscope.__version__}. Use the Python of {RELEASE.name}.")
    lines = []
    with TemporaryDirectory() as temporary:
        source = extract_release(RELEASE, Path(temporary))
        for example in list_examples(source):
            print(example, file=sys.stderr)
            with TemporaryDirectory() as folder:
                results = run_example(RELEASE, source, example, Path(folder))
            steps = [
                f"  {json.dumps(step)}: {json.dumps(result)}"
                for step, result in results.items()
                if _is_promise(step, result)
            ]
            lines.append(f" {json.dumps(example)}: {{\n" + ",\n".join(steps) + "\n }")
    RECORD.write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    main()
