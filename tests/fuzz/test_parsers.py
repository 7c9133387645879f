"""A short turn of the fuzzer, whose timer needs a process of its own."""

import subprocess
import sys
from pathlib import Path

import pytest


@pytest.mark.slow
def test_no_parser_breaks_on_damaged_input(tmp_path):
    command = [sys.executable, "-m", "fuzz.parsers", "500", str(tmp_path)]
    done = subprocess.run(command, cwd=Path(__file__).parents[1], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert ": 0 inputs" not in done.stdout
