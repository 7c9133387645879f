"""Nodes among the files of a class: which file is graded, and which others travel with it."""

import zipfile

import pytest

from shortcuts import find_submissions

NODE = "import ringscope as rs\nclass D(rs.Node): pass\n"
STORE = "\n    def read(self, client, key): pass\n"


def found(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return find_submissions([folder], None)


def files_of(folder, files):
    return [
        (submission.student.name, *submission.files)
        for submission in found(folder, files)
        if submission.is_node
    ]


@pytest.mark.parametrize(
    "source",
    [
        "from ringscope import Node as Peer\nclass D(Peer): pass",
        "from ringscope import *\nclass D(\n    Node,\n): pass",
        "import ringscope.peers.python.node as n\nBase = n.Node\nclass D(Mixin, Base): pass",
        "try:\n    from ringscope import Node as N\nexcept ImportError: pass\nclass D(N): pass",
        "from lib import Peer\nclass D(Peer): pass",
        "from lib import *\nclass D(Peer): pass",
        "import lib\nclass D(lib.Peer): pass",
        "import ringscope\nclass D(ringscope.Node): syntax error",
    ],
)
def test_a_node_is_recognised_in_any_spelling(source, tmp_path):
    files = {"d.py": source, "lib.py": "from ringscope import Node as Peer", "Makefile": ""}
    files["plot.py"] = "import ringscope\nfrom tree import Node as N\nclass P(N): pass"
    [(_, main, *_)] = files_of(tmp_path, files)
    assert main == "d.py"


def test_submission_includes_only_helper_files_of_the_same_student(tmp_path):
    files = {
        "ann/d.py": "import timing, lib.a\nfrom bob import secret\n" + NODE,
        "ann/__init__.py": "",
        "ann/timing.py": "",
        "ann/lib/a.py": "from . import b",
        "ann/lib/b.py": "",
        "ann/unused.py": "",
        "bob/d.py": "import timing\nopen(__file__ + '.json')\n" + NODE,
        "bob/d.py.json": "",
        "bob/secret.py": "",
    }
    assert [(name, main, {*rest}) for name, main, *rest in files_of(tmp_path, files)] == [
        ("ann", "d.py", {"timing.py", "lib/a.py", "lib/b.py"}),
        ("bob", "d.py", {"d.py.json", "secret.py"}),
    ]


def test_the_derived_class_is_graded_and_not_its_base_or_its_test(tmp_path):
    derived = "from base import D\nclass Mine(D): pass"
    files = {"ann/base.py": NODE, "ann/mine.py": derived, "ann/test_it.py": derived, "bob.py": NODE}
    ann, _ = found(tmp_path, files)
    assert [*ann.files] == ["mine.py", "base.py"]
    assert ann.notes == (
        "mine.py is graded, together with the code that it inherits from base.py.",
    )


def test_node_that_is_imported_but_not_subclassed_is_graded_too(tmp_path):
    store = "import ringscope, d\nclass S(ringscope.Node):" + STORE
    assert files_of(tmp_path, {"ann/d.py": NODE, "ann/s.py": store, "bob.py": NODE}) == [
        ("ann", "d.py"), ("ann", "s.py", "d.py"), ("bob", "bob.py"),
    ]  # fmt: skip


def test_no_student_vanishes_because_another_derives_from_their_node(tmp_path):
    files = {"ann.py": "import bob\nclass A(bob.D): pass", "bob.py": NODE, "cy.py": NODE}
    assert [name for name, *_ in files_of(tmp_path, files)] == ["ann", "bob", "cy"]


def test_nodes_in_a_download_are_found_despite_helpers_makefiles_and_import_aliases(tmp_path):
    with zipfile.ZipFile(tmp_path / "mp1.zip", "w") as bob:
        bob.writestr("Makefile", "test:")
        bob.writestr("detector.py", NODE)
    with zipfile.ZipFile(tmp_path / "class.zip", "w") as download:
        download.writestr("ann_48211_9910021_detector.py", "from timing import LIMIT\n" + NODE)
        download.writestr("ann_48211_9910022_timing.py", "LIMIT = 15")
        download.write(tmp_path / "mp1.zip", "bob_48212_9910023_mp1.zip")
        download.writestr(
            "cy_48213_9910024_detector.py", "from ringscope import Node as P\nclass D(P): pass"
        )
        download.writestr("di_48214_9910025_detector-1.py", "import timing\n" + NODE)
        download.writestr("di_48214_9910026_timing-1.py", "LIMIT = 15")
    nodes = [
        submission
        for submission in find_submissions([tmp_path / "class.zip"], None)
        if submission.is_node
    ]
    assert [(node.student.name, *node.files) for node in nodes] == [
        ("ann", "detector.py", "timing.py"), ("bob", "detector.py"), ("cy", "detector.py"),
        ("di", "detector.py", "timing.py"),
    ]  # fmt: skip


def test_cpp_submission_with_a_python_node_file_is_graded_as_cpp(tmp_path):
    [submission] = found(tmp_path, {"Makefile": "", "MP1Node.cpp": "", "sketch.py": NODE})
    assert not submission.is_node
