"""The recipes of CONTRIBUTING.md, followed to the letter in a copy of the project."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent
TEXT = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
#: The blocks of code whose first line names a file: language, path and the other lines.
STEPS = re.findall(r"^```(\w+)\n(?:#|<!--) (\S+/\S+)(?: -->)?\n(.*?)^```$", TEXT, re.S | re.M)

#: By recipe, a program that uses what it has added.
USES = {
    "a fault": """
from ringscope.checking.course.debug_log import DebugLog
from ringscope.simulation.faults.palette import palette
from ringscope.simulation.inputs import RunInputs

log = DebugLog(store=False)
RunInputs.of(rs.load("deaf")).run([log], until=89, trace=True)
removals = [line for line in log.text().splitlines() if "removed" in line]
assert len(removals) == 5, removals
assert all(line.startswith(" 3.0.0.0:0") for line in removals), removals
assert "Deaf peer" in [form.title for form in palette()]
""",
    "an operation": """
from ringscope.checking.history.operations import OperationTracker
from ringscope.simulation.inputs import RunInputs

lines = ["20 CREATE tea hot", "30 SWAP tea hot iced", "40 SWAP tea hot warm", "50 READ tea"]
swaps = rs.run("MAX_NNB: 5\\nTICKS: 60\\n" + "".join(f"AT {line}\\n" for line in lines))
RunInputs.of(swaps.scenario).run([tracker := OperationTracker()], trace=True)
ends = [(one.outcome, one.value) for one in tracker.operations.values()]
assert ends[1:] == [("success", "iced"), ("failure", "warm"), ("success", "iced")], ends
assert {one.name: one.standing for one in rs.judge_run(swaps.scenario)}["consistency"] == "holds"
lines = ["20 APPEND tea a", "30 APPEND tea b VIA 1", "30 APPEND tea b VIA 2", "50 READ tea"]
appends = rs.run("MAX_NNB: 5\\nTICKS: 60\\n" + "".join(f"AT {line}\\n" for line in lines))
RunInputs.of(appends.scenario).run([tracker := OperationTracker()], trace=True)
assert tracker.operations[4].value == "abb"
assert {one.name: one.standing for one in rs.judge_run(appends.scenario)}["consistency"] == "holds"
assert any("The key had the value 'iced'" in step.text for step in swaps.why(3).steps)
""",
    "a membership protocol": """
from ringscope.server.static_site.javascript import all_kernels, translate

cluster = rs.Cluster(rs.load("deaf").with_(membership="CHAIN", timeline=[]))
while not cluster.finished:
    cluster.step()
    if cluster.tick == 40:
        cluster.fail(3)
assert [peer.known_by for peer in cluster.snapshot().peers] == [4, 4, 0, 4, 4, 4]
assert "membership.chain.turn" in translate(all_kernels())
""",
    "a property": """
from ringscope.analysis.search.guarantees import first_violation

assert {one.name: one.standing for one in rs.judge_run(rs.load("read"))}["validity"] == "holds"

class Liar(rs.Node):
    properties = ["validity"]

    def read(self, client, key):
        self.reply(client, "invented")

lied = rs.run("MAX_NNB: 3\\nTICKS: 30\\nAT 20 READ tea", node=Liar).scenario
assert first_violation(lied, 1).text == "No client has sent 'invented'."
""",
    "a command of the shell": """
from click.testing import CliRunner
from ringscope.cli import main

assert CliRunner().invoke(main, ["size", "read"]).output == "10\\n"
""",
    "a command of the server": """
from pathlib import Path
from tempfile import TemporaryDirectory
from ringscope.server.web.factory import Config, create_app

with TemporaryDirectory() as folder:
    app = create_app(Config(Path(folder)))
    client = app.test_client()
    body = {"text": "MAX_NNB: 3", "speed": 10, "paused": True}
    run = client.post("/api/runs", json=body).json["id"]
    assert client.post(f"/api/runs/{run}/slow-down", json={}).json["speed"] == 5
    refused = client.post(f"/api/runs/{run}/slow-down", json={"times": 0.5})
    assert refused.status_code == 400, refused.json
    app.extensions["ringscope"].close()
""",
}


def patched(text: str, diff: str) -> str:
    """Return `text` with a diff that adds lines, or words within one line.

    It needs little context, so that it still fits when contributors have added their own entries.
    """
    before, after = (
        "".join(f"{line[1:]}\n" for line in diff.splitlines() if line[:1] != other)
        for other in "+-"
    )
    if diff.startswith("-"):
        at = next(index for index, letter in enumerate(before) if after[index] != letter)
        before, after = before[at - 12 : at], after[at - 12 : at + len(after) - len(before)]
    if after in text:
        return text
    assert text.count(before) == 1, f"a recipe expects this once:\n{before}"
    return text.replace(before, after)


def changed_files() -> dict[str, str]:
    """Return by path the text of each file after the recipes; a step may have been done already."""
    files = {path: "" for _, path, _ in STEPS}
    files |= {path: (ROOT / path).read_text("utf-8") for path in files if (ROOT / path).exists()}
    for language, path, block in STEPS:
        if language == "diff":
            files[path] = patched(files[path], block)
        elif block not in files[path]:
            files[path] = f"{files[path]}\n\n{block}".lstrip("\n")
    return files


def follow_recipes(copy: Path) -> None:
    """Copy the project to `copy`, and change it there."""

    def left_out(folder: str, names: list[str]) -> set[str]:
        """Leave out, too, what other workers write meanwhile: it may vanish before it is copied."""
        caches = {".hypothesis", ".mypy_cache", ".pytest_cache", ".ruff_cache"}
        local = {".git", ".venv", "build", "dist", "instance", "runs", *caches}
        half_written = {name for name in names if ".pyc." in name or ".tmp." in name}
        return local if Path(folder) == ROOT else {"node_modules", *half_written}

    shutil.copytree(ROOT, copy, ignore=left_out, dirs_exist_ok=True)
    (copy / "frontend/node_modules").symlink_to(ROOT / "frontend/node_modules")
    for path, text in changed_files().items():
        (copy / path).parent.mkdir(exist_ok=True)
        (copy / path).write_text(text, "utf-8")


@pytest.fixture(scope="module")
def copy(tmp_path_factory: pytest.TempPathFactory) -> Path:
    follow_recipes(folder := tmp_path_factory.mktemp("recipes"))
    return folder


def execute(copy: Path, *command: str) -> str:
    """Run a command on the code of the copy; return what it prints."""
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    env = os.environ | {"PYTHONPATH": str(copy / "backend"), "PATH": path}
    done = subprocess.run(command, cwd=copy, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-6000:]
    return done.stdout


def python(copy: Path, *arguments: str) -> str:
    return execute(copy, sys.executable, *arguments)


def test_the_recipes_fit_the_code() -> None:
    assert len(changed_files()) >= 2 * len(USES)


@pytest.mark.slow
def test_features_added_by_the_recipes_work(copy: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NUMBA_DISABLE_JIT", "1")  # compiling takes longer than these small runs
    python(copy, "-c", "import ringscope as rs\n" + "".join(USES.values()))


#: The fast tests in these places go through all faults, operations, protocols, properties, views,
#: detectors or commands.  All of `make test` would take minutes.
ENUMERATING = [
    "tests/actions", "tests/cli/test_group.py", "tests/cli/test_run.py", "tests/simulation/faults",
    "tests/checking/properties/test_properties.py", "tests/simulation/scenario/test_words.py",
    "tests/server/static_site",
    "tests/test_contributing.py", "tests/test_manuals.py", "tests/test_page_architecture.py",
    "tests/test_shown_faults.py", "tests/grading/advice/test_registry.py",
]  # fmt: skip
#: What `make manual` does, without running the manual's examples.
RENEW_TABLES = """
import runpy

tool = runpy.run_path("docs/tools/generate.py")
for page in tool["PAGES"]:
    page.write_text(tool["renewed"](page.read_text("utf-8")), "utf-8")
"""


@pytest.mark.release
def test_lint_and_tests_pass_after_following_the_recipes(copy: Path) -> None:
    # Without a compiler, only the new kernels are compiled: the copy has the others' machine code.
    compiles = "from ringscope.cli import main; main(['compile'])"
    python(copy, "-c", f"import os; os.environ['CC'] = 'false'; {compiles}")
    types = python(copy, "-m", "ringscope.server.web.typescript")
    (copy / "frontend/src/wire.ts").write_text(types, "utf-8")
    with (copy / "frontend/.prettierignore").open("a") as ignored:  # all that no recipe changes
        changed = (f"!{path.removeprefix('frontend')}" for path in changed_files())
        print("*.*", *changed, sep="\n", file=ignored)
    execute(copy, "npm", "--prefix", "frontend", "run", "--silent", "check")
    python(copy, "-c", RENEW_TABLES)
    python(copy, "-m", "ruff", "check", "backend")
    tests = "-m", "pytest", "--disable-plugin-autoload"
    python(copy, *tests, "-m", "not slow and not release", *ENUMERATING)
    of_demo = (
        "tests/test_course.py",
        "tests/test_shown_faults.py",
        "tests/simulation/test_faults.py",
    )
    python(
        copy, *tests, *of_demo, "tests/server/web/test_every_route.py", "-k", "deaf or slow-down"
    )
