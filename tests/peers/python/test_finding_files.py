"""Which files belong to a node, and how they are packed into one text."""

from posixpath import dirname

import pytest

import ringscope as rs
from ringscope.peers.python.loading import whole_folder
from ringscope.peers.python.loading.files import read_source
from ringscope.peers.python.loading.folder import MoreFiles, NodeFolder
from ringscope.peers.python.loading.outline import Outline
from ringscope.peers.python.loading.sources import NodeSources, is_packed
from ringscope.peers.python.loading.whole_folder import read_folder


def outline_of(files):
    """Return the outline of the first of `files`, which maps paths to texts."""

    def listing(folder):
        inside = (path for path in files if path.startswith(f"{folder}/") or not folder)
        return {path.removeprefix(folder).lstrip("/").partition("/")[0] for path in inside}

    return Outline(next(iter(files)), listing, files.__getitem__)


NODE = "import ringscope as rs\nclass Base(rs.Node): pass\n"
LIBRARY = {
    "a/one.py": "import two",
    "a/two.py": "import one",
    "a/pkg.py": "",
    "a/pkg/__init__.py": "",
    "a/pkg/inner.py": "from . import leaf",
    "a/pkg/leaf.py": "",
    "a/pkg/up.py": "from ..two import x",
    "a/plain/tool.py": "",
    "a/json/data.py": "",
    "a/queue.py": NODE,
    "a/heapq.py": "",
    "a/sys.py": "",
    "a/os.py": "",
    "a/ringscope.py": "",
    "a/base.py": NODE,
}


@pytest.mark.parametrize(
    ("main", "imported"),
    [
        ("import one", "one two"),
        ("def f():\n from two import x", "one two"),
        ("import pkg", "pkg/__init__"),
        ("from pkg import *", "pkg/__init__"),
        ("from pkg import missing", "pkg/__init__"),
        ("from pkg.inner import Timer", "pkg/__init__ pkg/inner pkg/leaf"),
        ("import pkg.up as up", "one pkg/__init__ pkg/up two"),
        ("import plain.tool", "plain/tool"),
        ("import heapq, base", "base heapq"),
        ("import json.data, queue, sys, os, ringscope, missing", ""),
        ("import one\n(", ""),
    ],
)
def test_imports_are_resolved_like_in_python_but_never_hide_a_library(main, imported):
    modules = outline_of({"a/main.py": main} | LIBRARY).modules
    assert sorted([*modules][1:]) == [f"a/{name}.py" for name in imported.split()]


def test_file_in_a_package_can_import_its_neighbours_and_its_package():
    files = {"a/p/q/main.py": "import near, p.far", "a/p/q/near.py": "", "a/p/far.py": ""}
    outline = outline_of(files | {"a/p/__init__.py": "", "a/p/q/__init__.py": ""})
    assert outline.roots == [dirname(outline.main), "a"]
    assert outline.names == {"near": "a/p/q/near", "p": "a/p"}


def test_file_that_is_named_like_a_standard_module_does_not_import_itself():
    assert outline_of({"a/queue.py": "import queue"}).names == {}


@pytest.mark.parametrize(
    ("main", "lineage"),
    [
        ("from ringscope import Node as N\nclass A(N): pass\nclass Other: pass", "main"),
        ("import ringscope as r\nclass A(object, r.Program): pass", "main"),
        ("from ringscope import *\nB = Program\nclass A(B[int]): pass", "main"),
        ("import base\nclass A(base.Base): pass", "main base"),
        ("import base as b\nc = b\nclass A(c.Base): pass", "main base"),
        ("try:\n from base import *\nexcept: pass\nif 1:\n class A(Base): pass", "main base"),
        ("import base, ringscope\nclass A(base.Base): pass\nclass B(ringscope.Node): pass", "main"),
        ("import ringscope\nclass A(ringscope.Node): (", "main"),
        ("from tree import Node\nclass A(Node): pass", ""),
        ("from ringscope import Workload\nclass A(Workload): pass", ""),
        ("from .ringscope import Program\nclass A(Program): pass", ""),
        ("import base\nclass A(B): pass\nclass B(A): pass", ""),
    ],
)
def test_lineage_has_the_files_of_the_last_node_class_and_its_bases(main, lineage):
    found = outline_of({"a/main.py": main} | LIBRARY).lineage()
    assert found == [f"a/{name}.py" for name in lineage.split()]


MAIN = {"m.py": "x = 1"}


@pytest.mark.parametrize(
    ("sources", "packs"),
    [
        (NodeSources("m.py", MAIN), False),
        (NodeSources("m.py", MAIN | {"n.py": ""}), True),
        (NodeSources("m.py", MAIN, names={"m": "m"}), True),
        (NodeSources("m.py", MAIN, data={"d/x": b"\xff"}), True),
        (NodeSources("m.py", MAIN, folders={"folder": "."}, listed=["logs/"]), True),
        (NodeSources("MP1Node.cpp", {"MP1Node.cpp": ""}), True),
    ],
)
def test_all_but_a_single_python_file_are_packed_without_loss(sources, packs):
    assert is_packed(sources.text) == packs
    assert NodeSources.of("m.py", sources.text) == sources


@pytest.mark.parametrize("path", ["/x", "a/../x", "a\\x", "C:x"])
def test_packed_path_must_stay_inside_the_folder_of_the_node(path):
    for damaged in (
        NodeSources("m.py", MAIN | {path: ""}),
        NodeSources("m.py", MAIN, data={path: b""}),
        NodeSources("m.py", MAIN, folders={"folder": path}),
        NodeSources("m.py", MAIN, folders={"folder": "."}, listed=[path]),
        NodeSources("missing.py", MAIN, folders={"folder": "."}),
    ):
        with pytest.raises(rs.ScenarioError, match="damaged"):
            NodeSources.of("m.py", damaged.text)


@pytest.mark.parametrize(
    ("main", "data", "has_assertion"),
    [
        ("if x: assert y", {}, True),
        ("", {"a.py": b"  raise AssertionError"}, True),
        ("# assert y", {"a.txt": b"assert y"}, False),
    ],
)
def test_assertions_are_found_in_all_python_files(main, data, has_assertion):
    assert NodeSources("m.py", {"m.py": main}, data=data).has_assertion() == has_assertion


def write(folder, files):
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(text.encode())


def names_in(folder, paths):
    return [path.removeprefix(f"{folder.as_posix()}/") for path in paths]


def test_sources_are_written_with_their_data_and_empty_folders(tmp_path):
    NodeSources("m.py", MAIN, data={"a/b/x": b"1"}, listed=["c/d/", "big"]).write(tmp_path)
    written = sorted(path.as_posix() for path in tmp_path.rglob("*"))
    assert names_in(tmp_path, written) == ["a", "a/b", "a/b/x", "c", "c/d", "m.py"]


def test_folder_is_read_without_hidden_files_output_scenarios_and_tools(tmp_path):
    skipped = [".env", ".git/x", "a.log", "a.py~", "runs/x", "env/pyvenv.cfg", "__pycache__/x"]
    write(tmp_path, dict.fromkeys(skipped, "") | {"test.conf": "max_nnb: 3"})
    write(tmp_path, {"app.conf": "port", "notes.txt": "MAX_NNB", "lib/a.py": "12345678"})
    content = read_folder(tmp_path, 100)
    assert names_in(tmp_path, content.files) == ["lib/a.py", "app.conf", "notes.txt"]
    assert names_in(tmp_path, content.listed) == ["", "lib/"]


@pytest.mark.parametrize(
    ("capacity", "read"), [(0, []), (12, ["z"]), (13, ["z", "y"]), (999, ["z", "y", "x"])]
)
def test_python_files_are_always_read_and_then_the_smallest_that_fit(
    tmp_path, monkeypatch, capacity, read
):
    monkeypatch.setattr(whole_folder, "MAX_DATA", 5)
    write(tmp_path, {"a.py": "." * 10, "w": "." * 6, "x": "." * 5, "y": "..", "z": "."})
    content = read_folder(tmp_path, capacity)
    assert names_in(tmp_path, content.files) == ["a.py", *read]
    assert set(names_in(tmp_path, content.listed)) == {"", *"wxyz"} - set(read)


def test_folder_with_too_many_files_and_directories_is_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(whole_folder, "MAX_FILES", 4)
    write(tmp_path, {"a": "", "d/b": ""})
    assert len(read_folder(tmp_path, 9).paths) == 4
    write(tmp_path, {"c": ""})
    with pytest.raises(rs.ScenarioError, match="more than 4 files"):
        read_folder(tmp_path, 9)


def test_included_folder_restarts_loading_once_and_is_watched_for_changes(tmp_path):
    write(tmp_path, {"app/m.py": "import later", "app/x.txt": "1", "lib/y.py": "2"})
    watched = set()
    folder = NodeFolder(tmp_path / "app/m.py", read_source, watched, 1000)
    with pytest.raises(MoreFiles):
        folder.include([".", "../lib"])
    folder.include(["."])
    assert folder.sources() == NodeSources(
        "app/m.py",
        {"app/m.py": "import later"},
        data={"app/x.txt": b"1", "lib/y.py": b"2"},
        folders={".": "app", "../lib": "lib"},
        listed=("app/", "lib/"),
    )
    with pytest.raises(rs.ScenarioError, match="there is no folder"):
        folder.include(["missing"])
    for path in "app/m.py", "app/later.py", "app/missing", "lib/y.py":
        assert tmp_path / path in watched


def test_included_data_may_fill_two_thirds_of_the_size_limit(tmp_path):
    write(tmp_path, {"m.py": "", "a/x": "." * 1000, "b/y": "." * 1000, "c/z": "."})
    folder = NodeFolder(tmp_path / "m.py", read_source, set(), 3000)
    with pytest.raises(MoreFiles):
        folder.include("abc")
    assert [*folder.sources().data] == ["a/x", "b/y"]


def test_files_that_are_too_large_together_are_refused_with_the_largest(tmp_path):
    write(tmp_path, {"m.py": "import big", "big.py": "#" * 99})

    def sources(name, max_bytes):
        return NodeFolder(tmp_path / name, read_source, set(), max_bytes).sources()

    size = len(sources("m.py", 1000).text)
    assert len(sources("m.py", size).modules) == 2
    assert sources("big.py", 1).is_one_file
    with pytest.raises(rs.ScenarioError, match=r"largest is big\.py; make that file smaller"):
        sources("m.py", size - 1)


def test_only_data_that_is_read_in_or_beside_the_folder_of_the_node_is_collected(tmp_path):
    read = ["top/app/x", "top/beside/y", "top/app/.hidden/z", "top/site-packages/z", "far"]
    write(tmp_path, dict.fromkeys(["top/app/m.py", *read], ""))
    watched = set()
    folder = NodeFolder(tmp_path / "top/app/m.py", read_source, watched, 1000)

    def use_files():
        with folder.watching():
            for path in "top/app/m.py", *read:
                (tmp_path / path).read_bytes()
            (tmp_path / "top/app/written").write_bytes(b"")

    before = open
    with pytest.raises(MoreFiles):
        use_files()
    use_files()
    assert open is before
    assert [*folder.sources().data] == ["app/x", "beside/y"]
    assert tmp_path / "top/app/x" in watched


@pytest.mark.parametrize(
    ("default", "content", "given", "are_misread"),
    [
        ("cp1252", "é".encode(), None, [True]),
        ("cp1252", "é".encode("cp1252"), None, [False]),
        ("cp1252", b"e", None, []),
        ("cp1252", "é".encode(), "utf-8", []),
        ("UTF-8", "é".encode(), None, []),
    ],
)
def test_non_ascii_data_without_an_encoding_is_doubtful_unless_the_default_is_utf_8(
    tmp_path, monkeypatch, default, content, given, are_misread
):
    monkeypatch.setattr("locale.getpreferredencoding", lambda _: default)
    write(tmp_path, {"m.py": ""})
    (tmp_path / "data").write_bytes(content)
    folder = NodeFolder(tmp_path / "m.py", read_source, set(), 1000)
    with pytest.raises(MoreFiles), folder.watching():
        open(tmp_path / "data", encoding=given).close()
    assert [is_misread for _, is_misread in folder.find_default_encodings()] == are_misread
