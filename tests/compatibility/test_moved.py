"""After a move, one line in `compat.MOVED` keeps the old path of a module or a package."""

import pickle
import runpy
import sys
from importlib import import_module, reload
from pathlib import Path
from zipfile import ZipFile

import pytest

import ringscope
from ringscope.compat.names import ALIASES, MOVED

#: The package `old` after the moves of `LINES`.
FILES = {
    "old/__init__.py": "",
    "old/history/__init__.py": "",
    "old/exports/__init__.py": "",
    "old/exports/tables.py": "class Table: pass\nname = __name__",
    "old/why/__init__.py": "from old.why.explain import explain",
    "old/why/explain.py": "def explain(): pass",
    "old/why/handlers.py": "",
    "old/why/deep/__init__.py": "",
    "old/why/deep/cause.py": "class Cause: pass",
}
LINES = {
    "old.history.tables": "old.exports.tables",
    "old.history.why": "old.why",
    "old.history.why.calls": "old.why.handlers",
    "old.tables": "old.history.tables",  # of an earlier move
}


@pytest.fixture(params=["in a folder", "in a zip, as on the static site"])
def moved(request, tmp_path, monkeypatch):
    with ZipFile(tmp_path / "packages.zip", "w") as archive:
        for name, text in FILES.items():
            archive.writestr(name, text)
        archive.extractall(tmp_path)
    monkeypatch.syspath_prepend(tmp_path / "packages.zip" if "zip" in request.param else tmp_path)
    for old, new in LINES.items():
        monkeypatch.setitem(MOVED, old, new)
    yield
    for name in [name for name in sys.modules if name.split(".")[0] == "old"]:
        del sys.modules[name]


@pytest.mark.parametrize(
    ("then", "today"),
    [
        ("from old.history import tables as it", "import old.exports.tables as it"),
        ("from old.tables import Table as it", "from old.exports.tables import Table as it"),
        ("import old.history.why.deep.cause as it", "import old.why.deep.cause as it"),
        ("from old.history.why import calls as it", "import old.why.handlers as it"),
        ("from old.history.why.deep import cause as it", "import old.why.deep.cause as it"),
        ("from old.history.why.explain import explain as it", "from old.why import explain as it"),
    ],
)
@pytest.mark.parametrize("order", [1, -1])
def test_old_import_path_gives_the_same_object(moved, then, today, order):
    found = [{}, {}]
    for line, names in zip([then, today][::order], found, strict=True):
        exec(line, names)
    assert found[0]["it"] is found[1]["it"]


def test_aliases_reach_only_their_own_module_and_survive_a_reload(moved, monkeypatch):
    monkeypatch.setitem(ALIASES, "old.why.explain", {"tell": "explain"})
    module = reload(import_module("old.history.why.explain"))
    assert module.tell is module.explain
    assert not hasattr(import_module("old.why.handlers"), "tell")


def test_an_old_pickle_loads(moved):
    cause = pickle.loads(b"cold.history.why.deep.cause\nCause\n)R.")
    assert type(cause) is import_module("old.why.deep.cause").Cause


def test_moved_module_runs_as_main_under_its_old_path(moved):
    assert runpy.run_module("old.history.tables", run_name="__main__")["name"] == "__main__"


def test_unknown_module_under_a_moved_package_is_not_found(moved):
    with pytest.raises(ModuleNotFoundError, match=r"old\.history\.why\.never"):
        import_module("old.history.why.never")


@pytest.mark.slow
def test_each_moved_path_is_unused_and_imports_its_new_module():
    for old, new in MOVED.items():
        place = Path(ringscope.__file__).parents[1].joinpath(*old.split("."))
        assert not place.with_suffix(".py").exists(), f"{old} is hidden"
        assert not (place / "__init__.py").exists(), f"{old} is hidden"
        assert import_module(old) is import_module(new)
