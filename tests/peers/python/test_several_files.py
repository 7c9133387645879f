"""What works in plain Python works in a node, and its other files travel with it."""

import pickle
import shutil
import subprocess
import sys
from contextlib import nullcontext
from hashlib import sha256
from pathlib import Path

import pytest

import ringscope as rs
from ringscope.peers.python.loading.code import LOADED
from ringscope.peers.python.loading.files import FOLDERS_VARIABLE, find_node, has_node, load_node

NODE = """import ringscope as rs
SCENARIO = "MAX_NNB: 2\\nTICKS: 5"
{head}
class Mine(rs.Node):
    def start(self):
        {start}
"""
HERE = "from pathlib import Path; HERE = Path(__file__).parent\n"
#: By spelling: the head of `own/mine.py`, its handler, and the other files; 15 is the limit.
SPELLINGS = {
    "from": ("from timing import LIMIT", "self.limit = LIMIT", {"timing.py": "LIMIT = 15"}),
    "as": ("import timing as t", "self.limit = t.LIMIT", {"timing.py": "LIMIT = 15"}),
    "star": ("from timing import *", "self.limit = LIMIT", {"timing.py": "LIMIT = 15"}),
    "late": ("", "import timing; self.limit = timing.LIMIT", {"timing.py": "LIMIT = 15"}),
    "relative": ("from . import timing", "self.limit = timing.LIMIT", {"timing.py": "LIMIT = 15"}),
    "like a library": ("from queue import N", "self.limit = N", {"queue.py": "N = 15"}),
    "package": (
        "import lib.deep.timing",
        "self.limit = lib.deep.timing.LIMIT + lib.ZERO",
        {
            "lib/__init__.py": "from .zero import ZERO",
            "lib/zero.py": "ZERO = 0",
            "lib/deep/timing.py": "from ..zero import ZERO\nLIMIT = ZERO + 15",
        },
    ),
    "all of a package": (
        "from lib import *",
        "self.limit = timing.LIMIT",
        {"lib/__init__.py": "__all__ = ['timing']", "lib/timing.py": "LIMIT = 15"},
    ),
    "own package": (
        "from own.timing import LIMIT",
        "self.limit = LIMIT",
        {"__init__.py": "", "timing.py": "LIMIT = 15"},
    ),
    "circle": (
        "import timing",
        "self.limit = timing.limit()",
        {"timing.py": "import mine\ndef limit(): return 15 * len([mine.Mine])"},
    ),
    "computed": (
        "import importlib\ntry: t = importlib.import_module('tim' + 'ing')\nexcept Exception: pass",
        "self.limit = t.LIMIT",
        {"timing.py": "LIMIT = 15"},
    ),
    "search path": (
        HERE + "import sys; sys.path.insert(0, str(HERE.parent / 'common')); import timing",
        "self.limit = timing.LIMIT",
        {"../common/timing.py": "LIMIT = 15"},
    ),
    "data of a handler": (
        HERE,
        "with open(HERE.parent / 'limit.txt') as file: self.limit = int(file.read())",
        {"../limit.txt": "15"},
    ),
    "data": (
        HERE + "LIMIT = int((HERE / 'data' / 'limit.txt').read_text())",
        "self.limit = LIMIT",
        {"data/limit.txt": "15"},
    ),
}
#: The beginning of a program that can play a scenario, for the limit of its first peer.
WORKER = """import pickle, sys
from ringscope.simulation.inputs import RunInputs
def value(scenario): return RunInputs.of(scenario).run().nodes[0].node.limit
"""


def write(folder, head="", start="pass", others=(), newline="\n"):
    for name, text in {"mine.py": NODE.format(head=head, start=start), **dict(others)}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, "utf-8", newline=newline)
    return folder / "mine.py"


def limit_of(run):
    return {*run.attributes["value"]}


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_run_id_depends_on_the_content_of_helper_files_but_not_their_folder(spelling, tmp_path):
    head, start, others = SPELLINGS[spelling]
    search_path = [*sys.path]
    first = rs.run(write(tmp_path / "own", head, start, others))
    changed = {name: text.replace("15", "16") for name, text in others.items()}
    second = rs.run(write(tmp_path / "own", head, start, changed))
    moved = rs.run(write(tmp_path / "elsewhere" / "own", head, start, others))
    assert (limit_of(first), limit_of(second)) == ({15}, {16})
    assert moved.id == first.id != second.id
    assert sys.path == search_path
    assert not {"timing", "lib", "own", "mine"} & {*sys.modules}


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("spelling", "digest"),
    [("package", "97605c89ab0a"), ("search path", "d249d14ab884"), ("data", "4095db23bf3c")],
)
def test_a_node_digest_does_not_depend_on_path_or_line_ends(spelling, digest, newline, tmp_path):
    path = write(tmp_path / "Zoë's files" / "own", *SPELLINGS[spelling], newline)
    assert load_node(path).reference == f"mine@{digest}"


@pytest.mark.slow
def test_a_pickled_scenario_carries_its_helper_files_to_another_process(tmp_path):
    scenarios = [rs.load(write(tmp_path / name / "own", *spec)) for name, spec in SPELLINGS.items()]
    shutil.rmtree(tmp_path)
    program = WORKER + "for one in pickle.load(sys.stdin.buffer): print(value(one))"
    output = subprocess.check_output([sys.executable, "-c", program], input=pickle.dumps(scenarios))
    assert output.split() == [b"15"] * len(SPELLINGS)


def test_the_digest_of_a_single_file_node_ignores_neighbouring_files(tmp_path):
    others = {"unused.py": "1 / 0", "queue.py": NODE, "json/notes.txt": "", "time.py": "1 / 0"}
    path = write(tmp_path, HERE + "import json, queue, time", "queue.Queue, json.loads", others)
    assert load_node(path).reference == f"mine@{sha256(path.read_bytes()).hexdigest()[:12]}"
    assert load_node(path).cls.start.__globals__["HERE"] == tmp_path


def test_a_base_class_and_the_classes_of_messages_may_be_in_other_files(tmp_path):
    (tmp_path / "base.py").write_text(
        "from dataclasses import dataclass\nfrom ringscope import Node as Peer\n"
        "@dataclass\nclass Note:\n    text: str\n"
        "class Base(Peer):\n    def start(self): self.send(1, 'note', note=Note('hi'))\n"
    )
    (path := tmp_path / "derived.py").write_text(
        "import base\nclass D(base.Base):\n    def on_note(self, sender, note): self.n = note.text"
    )
    assert has_node(path)
    assert limit_of(rs.run(path)) == {"hi"}


@pytest.mark.parametrize(
    ("helper", "message"),
    [
        ("\nLIMIT = = 1", "lib/timing.py:2: SyntaxError"),
        ("\n\n1 / 0", "lib/timing.py:3: ZeroDivisionError"),
        ("", "mine.py:3: ImportError: cannot import name 'LIMIT' from 'lib.timing'"),
        (
            "LIMIT = 1\n#" + "." * 999_900,
            "larger than 1,000,000 bytes, and the largest is lib/timing.py",
        ),
    ],
    ids=["syntax", "exception", "name", "size"],
)
def test_a_mistake_in_a_helper_is_named_with_its_file(helper, message, tmp_path):
    with pytest.raises(rs.ScenarioError, match=message):
        load_node(write(tmp_path, "from lib.timing import LIMIT", others={"lib/timing.py": helper}))


@pytest.mark.slow
def test_an_exception_in_a_helper_is_named_with_its_file(tmp_path):
    helper = {"lib/timing.py": "def wait():\n    while True: pass"}
    path = write(tmp_path, "from lib.timing import wait", "self.id == 1 and wait()", helper)
    assert "lib/timing.py:2: RuntimeError: this loop" in rs.run(path).properties.text[0]


def test_a_node_is_found_by_name_full_digest_or_main_file_digest(tmp_path, monkeypatch):
    path = write(tmp_path, "", "import timing  # is found by digest", {"timing.py": ""})
    alone = f"mine@{sha256(path.read_bytes()).hexdigest()[:12]}"  # as release 0.8 had it
    del LOADED[whole := load_node(path).reference]
    monkeypatch.setenv(FOLDERS_VARIABLE, str(tmp_path))
    assert [find_node(name).reference for name in (whole, "mine", alone)] == [whole, whole, alone]


def test_a_stored_node_copy_cannot_write_outside_its_folder(tmp_path):
    text = load_node(write(tmp_path, *SPELLINGS["data"])).sources.text
    Path(tmp_path, "copy.py").write_text(text.replace("data/limit.txt", "../limit.txt"))
    with pytest.raises(rs.ScenarioError, match="this saved copy of a node's code is damaged"):
        load_node(tmp_path / "copy.py")


@pytest.mark.release
def test_a_pickled_notebook_class_carries_its_imported_modules(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "my_timing.py").write_text("LIMIT = 15")
    write(tmp_path, "import my_timing", "self.limit = my_timing.LIMIT").rename(tmp_path / "my.py")
    cls = __import__("my").Mine
    first = rs.load(cls)
    sys.modules["my_timing"].LIMIT = 16  # as after a reload, of which a worker knows nothing
    second = rs.load(cls)
    assert first.node != second.node
    program = WORKER + "print(value(pickle.load(sys.stdin.buffer)))"
    command, sent = [sys.executable, "-c", program], pickle.dumps(second)
    del sys.modules["my"], sys.modules["my_timing"]
    for folder in tmp_path, tmp_path.parent:  # with other versions of the files, and without any
        assert subprocess.check_output(command, input=sent, cwd=folder).split() == [b"16"]


@pytest.mark.parametrize(
    ("default", "text", "read", "is_refused"),
    [
        ("cp1252", "Grüße", "open(DATA).close()", True),
        ("cp1252", "Grüße", "DATA.read_text()", True),
        ("cp1252", "Grüße", "DATA.read_text('utf-8')", False),
        ("cp1252", "Grüße", "DATA.read_bytes()", False),
        ("cp1252", "Hello", "DATA.read_text()", False),
        ("UTF-8", "Grüße", "DATA.read_text()", False),
    ],
)
def test_non_ascii_data_read_with_a_default_code_page_is_refused(
    default, text, read, is_refused, tmp_path, monkeypatch
):
    monkeypatch.setattr("locale.getpreferredencoding", lambda _: default)
    monkeypatch.setattr("io.text_encoding", lambda given: given or "locale")  # not in UTF-8 mode
    head = (
        f"from pathlib import Path\nDATA = Path(__file__).with_name('a.txt')\n{read}  # {default}"
    )
    node = write(tmp_path, head)
    node.with_name("a.txt").write_text(text, "utf-8")
    refusal = pytest.raises(rs.ScenarioError, match=r'a\.txt: .* as cp1252; add encoding="utf-8"')
    with refusal if is_refused else nullcontext():
        _ = rs.run(node).history
