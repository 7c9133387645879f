"""Classes in a notebook or script get the digests that release 0.15 gave them.

Such a digest is computed from objects in memory, so a move or an edit of Ringscope's own code can
change it. Saved runs and interrupted sweeps would then no longer be recognised. Never renew the
records. Release 0.15.0 made them in `stored-0.15/notebook`, with these commands:

    python nodes.py > nodes.json
    python sweeps.py sweeps.jsonl 1-2
"""

import json
import shutil
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

FOLDER = Path(__file__).parent / "stored-0.15/notebook"

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.version_info[:2] != (3, 15), reason="digests depend on the bytecode"),
]


def run_script(name: str, *arguments: str | Path) -> str:
    command = [sys.executable, FOLDER / name, *arguments]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def count_rows_by_measure(file: Path) -> Counter[str]:
    return Counter(json.loads(line)[0][0] for line in file.read_text("utf-8").splitlines())


def test_node_classes_keep_their_references_and_run_ids():
    recorded = json.loads((FOLDER / "nodes.json").read_text("utf-8"))
    assert json.loads(run_script("nodes.py")) == recorded


def test_interrupted_sweeps_with_own_measures_open_and_repeat_runs_of_unknown_inputs(tmp_path):
    file = Path(shutil.copy(FOLDER / "sweeps.jsonl", tmp_path))
    before = count_rows_by_measure(file)
    run_script("sweeps.py", file, "1-3")
    added = count_rows_by_measure(file) - before
    del added["inputs"]
    assert added == dict.fromkeys(before, 3)
