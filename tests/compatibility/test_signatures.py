"""Every name without an underscore, in every module, works as in each release since 0.11."""

import json
import os
import subprocess
import sys
from types import ModuleType

import pytest
from tests.compatibility import signatures
from tests.compatibility.releases import RELEASES
from tests.upgrade.examples import ROOT, extract_release

from ringscope.compat.aliases import add_aliases

#: These names would need an algorithm that was replaced. The upgrade page lists them.
REMOVED = {
    "0.11": [
        "ringscope.history.properties.order_search.Linearizations",
        "ringscope.history.properties.order_search.extend_with",
        "ringscope.nodes.cpp.own_program.build_program",
        "ringscope.nodes.cpp.own_program.run_program",
        "ringscope.workloads.model_states.find_alike",
    ]
}
SINCE_0_11 = RELEASES[[release.name for release in RELEASES].index("0.11") :]


def run_signatures(*arguments, **environment):
    """Use a new process, because importing an old path can hide a name from other tests."""
    command = [sys.executable, signatures.__file__, *arguments]
    return subprocess.check_output(command, env=os.environ | environment)


@pytest.mark.slow
@pytest.mark.posix("the modules of programs and the sandbox")
@pytest.mark.parametrize(
    "release",
    [*(pytest.param(old, marks=pytest.mark.release) for old in SINCE_0_11[:-1]), RELEASES[-1]],
    ids=lambda release: release.name,
)
def test_released_names_keep_their_signatures(release, tmp_path):
    source = extract_release(release, tmp_path, ["backend/", "testcases/"])
    # Releases up to 0.12 import two classes from a package that is no longer installed.
    (package := source / "backend/flask_openapi3").joinpath("models").mkdir(parents=True)
    (package / "openapi.py").write_text("class OpenAPI: ...")
    (package / "models/info.py").write_text("class Info: ...")
    record = tmp_path / "names.json"
    record.write_bytes(run_signatures(PYTHONPATH=str(source / "backend"), NUMBA_DISABLE_JIT="1"))
    breaks = json.loads(run_signatures(record))
    assert breaks == [[name, "removed"] for name in REMOVED.get(release.name, ())], (
        f"Programs for release {release.name} would break. "
        'Follow "Rename something" in CONTRIBUTING.md.'
    )


@pytest.mark.slow
def test_new_modules_are_internal(tmp_path):
    def list_public_modules(root):
        paths = (path.relative_to(root).as_posix() for path in root.glob("backend/**/*.py"))
        return {path for path in paths if "/_" not in path.replace("/__init__", "")}

    released = list_public_modules(extract_release(RELEASES[-1], tmp_path, ["backend/"]))
    assert list_public_modules(ROOT) - released == set(), (
        "The next release would have to keep every name in these modules. "
        "Begin the name of a new module with an underscore."
    )


def test_upgrade_page_lists_every_removed_name():
    page = (ROOT / "docs/how-to/upgrade.md").read_text("utf-8")
    names = (name.removeprefix("ringscope.") for names in REMOVED.values() for name in names)
    assert [name for name in names if f"`{name}`" not in page] == []


METHOD = "class A:\n def {}(self, a): ..."
ATTRIBUTE = "class A:\n def __init__(self): self.{} = 1"


@pytest.mark.parametrize(
    ("before", "after", "aliases", "reasons"),
    [
        ("def f(a): ...", "def f(a=1, b=2): ...", {}, []),
        ("def _f(): ...\nimport os", "", {}, []),
        ("LIMIT = 1", "", {}, ["removed"]),
        ("def f(): ...", "f = 1", {}, ["cannot be called"]),
        ("def f(a=1): ...", "def f(b=1): ...", {}, ["a is gone"]),
        ("def f(a=1): ...", "def f(b=1): ...", {"f(a)": "b"}, []),
        ("def f(a=1): ...", "def f(b=1): ...", {"f(a)": "typo"}, ["a is gone"]),
        ("def f(a=1): ...", "def f(a): ...", {}, ["a is required"]),
        ("def f(a): ...", "def f(a, b): ...", {}, ["b is required"]),
        ("def f(a): ...", "def f(*, a): ...", {}, ["a has moved"]),
        ("def f(a, b): ...", "def f(b, a): ...", {}, ["a has moved", "b has moved"]),
        ("def f(*a): ...", "def f(): ...", {}, ["a is gone"]),
        (METHOD.format("old"), METHOD.format("new"), {}, ["removed"]),
        (METHOD.format("old"), METHOD.format("new"), {"A.old": "new"}, []),
        (ATTRIBUTE.format("old"), ATTRIBUTE.format("new"), {"A.old": "new"}, []),
        (ATTRIBUTE.format("old"), ATTRIBUTE.format("new"), {"A.old": "typo"}, ["removed"]),
        (ATTRIBUTE.format("old"), "class A: old = property(id)", {}, ["cannot be set"]),
        ("class A: old = property(id)", METHOD.format("old"), {}, ["has become a method"]),
    ],
)
def test_comparison_finds_each_kind_of_break(
    before, after, aliases, reasons, tmp_path, monkeypatch
):
    def load(source):
        module = ModuleType("ringscope.example")
        module.__file__ = str(tmp_path / "example.py")
        (tmp_path / "example.py").write_text(source)
        monkeypatch.setitem(sys.modules, module.__name__, module)
        exec(source, vars(module))
        return module

    released = {"ringscope.example": signatures.describe_module(load(before))}
    add_aliases(load(after), aliases)
    assert [reason for _, reason in signatures.list_breaks(released)] == reasons
