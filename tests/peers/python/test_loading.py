"""Loading a node from a text, a file, a name or a class, and the reference that it gets."""

import os
import pickle
import sys
from functools import partial
from hashlib import sha256
from unittest.mock import patch

import pytest

import ringscope as rs
from ringscope.peers.python.loading import files
from ringscope.peers.python.loading.code import (
    EARLIER_CLASS_REFERENCES,
    LOADED,
    find_loaded,
    from_class,
    from_source,
    import_again,
    in_place_of_loaded,
    reference_of,
)
from ringscope.peers.python.loading.frozen_class import (
    freeze,
    is_compiled_from,
    without_default_assumptions,
)
from ringscope.peers.python.loading.old_rules import NodeVersions, find_versions
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.testcases import LEGACY_NODES_DIR, NODES_DIR

NODE = "import ringscope as rs\nclass Mine(rs.Node): pass\n"


@pytest.fixture(autouse=True)
def new_process():
    """Forget the loaded nodes and the folders of nodes, for the time of one test."""
    with patch.dict(LOADED, clear=True), patch.dict(os.environ):
        for name in [name for name in os.environ if name.endswith("_NODES")]:
            del os.environ[name]
        yield


def save(path, text):
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(text.encode())
    return path


@pytest.mark.parametrize(
    ("name", "word"),
    [("my_node-2", "my_node-2"), ("(my  node)", "my-node"), ("é", "node"), ("x" * 41, "x" * 40)],
)
def test_reference_is_a_safe_name_and_a_digest_of_the_text(name, word):
    assert reference_of(name, "text") == f"{word}@{sha256(b'text').hexdigest()[:12]}"


def test_same_source_is_loaded_once_and_its_last_node_class_counts():
    source = NODE + "class Last(Mine): pass\nclass Helper: pass"
    code = from_source("mine", source)
    assert code.cls.__name__ == "Last"
    assert from_source("mine", source) is pickle.loads(pickle.dumps(code)) is code


def test_node_class_may_be_imported_from_another_file_of_the_user():
    modules = {"m.py": "from b import Mine, Last\nfrom ringscope import Node"}
    modules["b.py"] = NODE + "class Last(Mine): pass"
    assert from_source("m", NodeSources("m.py", modules, {"b": "b"}).text).cls.__name__ == "Last"


def test_package_takes_precedence_over_a_main_file_of_the_same_name():
    modules = {"m.py": NODE + "import m\nMine.X = m.X", "m/__init__.py": "X = 5"}
    assert from_source("m", NodeSources("m.py", modules, {"m": "m"}).text).cls.X == 5


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("from ringscope import Node", "has no class derived"),
        ("def f():\n 1 / 0\nf()", "mine.py:2: ZeroDivisionError"),
        ("\n\nx = (", "mine.py:3: SyntaxError"),
        ("\nimport json; json.loads('')", "mine.py:2: JSONDecodeError"),
        (NODE + "SCENARIO = 5", "SCENARIO must be a string"),
    ],
)
def test_source_that_cannot_be_loaded_is_refused_and_leaves_no_module(source, message):
    with pytest.raises(rs.ScenarioError, match=message):
        from_source("mine", source)
    assert reference_of("mine", source) not in sys.modules


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("def store(self): pass", "rename the method store"),
        ("now = property(print)", "rename the method now"),
        ("async def tick(self): pass", "handler tick"),
        ("def read(self, client, key): yield", "handler read"),
        ("def on_tick(self): pass", "did you mean tick"),
    ],
)
def test_method_that_cannot_work_is_refused_at_loading(load, body, message):
    with pytest.raises(rs.ScenarioError, match=message):
        load(body)


def test_message_kinds_and_operations_follow_from_the_handlers(load):
    code = load("""
        members = property(print)
        delete = None
        def on_tick(self, sender): pass
        def read(self, client, key): pass
        def helper(self): yield
    """)
    assert (code.kinds, code.operations) == (((), ["tick"]), ("read",))


@pytest.mark.parametrize(
    ("body", "after", "scenario"),
    [
        ("SCENARIO = 'inner'", "SCENARIO = 'outer'", "inner"),
        ("scenario = 'MAX_NNB: 3'", "SCENARIO = 'outer'", "outer"),
        ("scenario = 'sunny'", "Scenario = 'max_nnb: 3'", "max_nnb: 3"),
        ("scenario = 5", "", None),
    ],
)
def test_scenario_comes_from_the_class_or_else_the_module(load, body, after, scenario):
    assert load(body, after).scenario == scenario


@pytest.mark.parametrize(
    ("body", "checks_itself"),
    [
        ("def tick(self): pass", False),
        ("properties = []", True),
        ("def tick(self): assert self.id", True),
        ("def tick(self): assert self.id\n@staticmethod\ndef agree(nodes): return nodes", False),
    ],
)
def test_assertions_are_the_check_of_a_node_unless_it_expects_more(load, body, checks_itself):
    assert load(body)._checks_itself() == checks_itself


def test_first_mistake_and_each_distinct_doubt_are_kept_with_their_line(load):
    code = load("def tick(self): pass")
    compiled = code.cls.tick.__code__
    for sentence, line in ("a", 0), ("b", 9), ("a", 0):
        code.blame(compiled, sentence, line)
        code._doubt(compiled, sentence, line)
    assert (code.mistake, code._doubts) == ("mine.py:3: a", ["mine.py:3: a", "mine.py:9: b"])


def test_node_that_is_imported_again_has_its_own_globals_and_can_stand_in(tmp_path):
    code = files.load_node(save(tmp_path / "again.py", NODE + "Mine.token = object()"))
    copy = import_again(code)
    assert copy.cls.token is not code.cls.token
    assert (copy.reference, copy._is_from_users_file) == (code.reference, True)
    with in_place_of_loaded(copy):
        assert files.find_node(code.reference) is copy
    assert {code.reference: code} == LOADED


def test_folders_of_nodes_are_searched_before_the_examples(tmp_path):
    first, second, served = (tmp_path / name for name in "abc")
    os.environ["RINGSCOPE_NODES"] = f"{first}{os.pathsep}{second}"
    usual = [first, second, NODES_DIR, LEGACY_NODES_DIR]
    with files.offering(served, only=False):
        assert files.node_folders() == [served, *usual]
    with files.offering(served, only=True):
        assert files.node_folders() == [served]
    assert files.node_folders() == usual


def test_public_server_offers_only_the_nodes_in_its_folder_even_if_others_are_loaded(tmp_path):
    loaded = from_source("private", NODE)
    save(tmp_path / "served.py", NODE)
    with files.offering(tmp_path, only=True):
        assert files.find_node("served")._is_from_users_file
        with pytest.raises(rs.ScenarioError, match="does not offer the node private"):
            files.find_node(loaded.reference)


def test_old_version_is_found_only_under_its_digest(tmp_path):
    old = reference_of("kept", NODE + "# old")
    save(tmp_path / f"{old}.py", NODE + "# old")
    with files.offering(tmp_path, only=False):
        code = files.find_node(old)
        assert (code.reference, code._is_from_users_file) == (old, False)
        with pytest.raises(rs.ScenarioError, match="was not found"):
            files.find_node("kept")
        save(tmp_path / "kept.py", NODE)
        assert files.find_node("kept").source == NODE
        with pytest.raises(rs.ScenarioError, match="has changed"):
            files.find_node("kept@" + "0" * 12)
        with pytest.raises(rs.ScenarioError, match="was not found"):
            files.find_node("raft@" + "0" * 12)


@pytest.mark.parametrize(
    ("text", "has_node"),
    [
        (NODE + "1 / 0", True),
        (NodeSources("m.py", {"m.py": NODE, "n.py": ""}).text, True),
        ("class Helper: pass", False),
    ],
)
def test_file_is_recognised_as_a_node_without_executing_it(tmp_path, text, has_node):
    assert files.has_node(save(tmp_path / "m.py", text)) == has_node


def test_source_is_written_and_read_in_the_encoding_that_it_names(tmp_path):
    source = "# coding: latin-1\nx = 'é'\n"
    path = tmp_path / "new" / "m.py"
    files.write_source(path, "")
    files.write_source(path, source)
    assert [file.read_bytes() for file in path.parent.iterdir()] == [source.encode("latin-1")]
    assert files.read_source(path) == source


def test_missing_or_too_large_source_is_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(files, "MAX_SOURCE", 4)
    assert files.read_source(save(tmp_path / "m.py", "pass")) == "pass"
    with pytest.raises(rs.ScenarioError, match="larger than 4 bytes"):
        files.read_source(save(tmp_path / "m.py", "pass\n"))
    with pytest.raises(rs.ScenarioError, match="cannot be read"):
        files.read_source(tmp_path / "missing.py")


def test_only_the_unchanged_example_has_earlier_versions():
    example = files.load_node(NODES_DIR / "counter.py")
    edited = from_source("counter", NODE)
    assert not example._is_from_users_file
    assert (find_versions(edited), files.before_workloads(edited)) == (None, edited)
    versions = find_versions(example)
    assert versions.current == example.reference
    assert files.before_workloads(example).reference == versions.since(7)[0] != example.reference


@pytest.mark.parametrize(("rules", "since"), [(7, "abc"), (8, "bc"), (10, "bc"), (11, "c")])
def test_rules_select_the_version_that_was_released_with_them(rules, since):
    assert NodeVersions([(7, "a"), (10, "b")], "c").since(rules) == list(since)


def cell(source):
    """Execute `source` like a cell of a notebook, and return its globals."""
    names = {"__name__": "notebook", "rs": rs, "partial": partial}
    exec(source, names)
    return names


CLASS = "class Mine(rs.Node):\n "


@pytest.mark.parametrize(
    "source",
    [
        CLASS + "WAIT = {}",
        CLASS + "name{} = 0",
        CLASS + "def tick(self): return '{}'",
        CLASS + "def tick(self): self.name{}",
        CLASS + "def tick(self): return lambda: {}",
        CLASS + "def tick(self, wait={}): pass",
        CLASS + "def tick(self, *, wait={}): pass",
        CLASS + "@staticmethod\n def invariant(nodes): return {}",
        CLASS + "@property\n def wait(self): return {}",
        CLASS + "def tick(self): WAIT\nWAIT = [{}]",
        CLASS + "def tick(self): helper()\ndef helper(): helper({})",
        CLASS + "def tick(self): Helper\nclass Helper:\n def f(self): Helper({})",
        CLASS + "def tick(self): lib\nlib = type(rs)('own_library')\nlib.WAIT = {}",
        CLASS + "ring = rs.RingLayout(size=9, peer=partial(max, {}), key=len)",
        "def make(wait): return lambda self: wait\n" + CLASS + "tick = make({})",
        "def wrap(f): return lambda self: f()\n" + CLASS + "tick = wrap(lambda: {})",
        "class Base(rs.Node):\n def tick(self): return {}\nclass Mine(Base):\n def tick(self): 0",
    ],
)
def test_reference_of_a_class_depends_on_all_code_and_values_that_it_uses(source):
    first, same, other = (from_class(cell(source.format(n))["Mine"]) for n in (1, 1, 2))
    assert first is same
    assert first.reference != other.reference


def test_reference_of_a_class_ignores_unused_globals_and_line_numbers():
    source = CLASS + "def tick(self): pass"
    assert freeze(cell(source)["Mine"])[1:] == freeze(cell("UNUSED = 1\n" + source)["Mine"])[1:]


def test_frozen_class_keeps_its_behaviour_when_later_cells_change_its_globals():
    names = cell("""
WAITS = [1]
def helper(): return WAITS[0]
class Mine(rs.Node):
    "A node."
    log = []
    def wait(self, a=10, *, b=100): return helper() + a + b
    def forget(self): self.log.append("deleted")
    leader = property(wait, lambda self, value: self.log.append(value), forget)
""")
    frozen = freeze(names["Mine"])[0]
    names["WAITS"][0] = 2
    names["helper"] = None
    names["Mine"].log.append("later")
    node = frozen()
    node.leader = 5
    del node.leader
    assert (node.leader, node.log, frozen.__doc__) == (111, [5, "deleted"], "A node.")


def test_class_that_is_no_node_is_refused():
    with pytest.raises(rs.ScenarioError, match="dict is not a node class"):
        from_class(dict)


def test_class_is_stored_for_another_process_with_its_reference_and_scenario(tmp_path):
    code = from_class(cell(CLASS + "SCENARIO = 'MAX_NNB: 2'\n def wait(self): return 5")["Mine"])
    path = save(tmp_path / "Mine.py", files.stored_text_of(code))
    assert files.has_node(path)
    assert import_again(code) is code
    LOADED.clear()
    with files.offering(tmp_path, only=False):
        copy = files.find_node(code.reference)
    assert copy is not code
    assert (copy.reference, copy.scenario, copy.cls().wait()) == (code.reference, "MAX_NNB: 2", 5)


def test_class_with_assumptions_is_also_found_under_its_reference_of_rules_10():
    plain = from_class(cell(CLASS + "pass")["Mine"])
    code = from_class(cell(CLASS + "assumes = rs.Assumptions(loss=False)")["Mine"])
    earlier = EARLIER_CLASS_REFERENCES[code.reference]
    assert find_versions(plain) is find_loaded("Mine@" + "0" * 12) is None
    assert find_versions(code) == NodeVersions([(10, earlier)], code.reference)
    assert (find_loaded(earlier).reference, find_loaded(earlier).cls) == (earlier, code.cls)


def test_fingerprint_loses_only_default_assumptions_that_are_not_kept():
    text = "Assumptions(loss=True, delay=None, skew=2, peers=(1, 2), reliable=())"
    shorter = "Assumptions(loss=True, delay=None, skew=2, peers=(1, 2))"
    assert without_default_assumptions(text, ["delay"]) == shorter


@pytest.mark.parametrize(
    ("source", "is_origin"),
    [
        ("def f(a): return a.x + 1  # edited", True),
        ("def f(a): return a.x - 1", False),
        ("def f(a): return a.y + 1", False),
        ("\ndef f(a): return a.x + 1", False),
        ("def f(", False),
    ],
)
def test_function_is_matched_with_its_source_by_line_names_and_operators(source, is_origin):
    function = cell("def f(a): return a.x + 1")["f"]
    assert is_compiled_from(function.__code__, source) == is_origin


def test_only_the_requested_version_of_a_node_with_helpers_is_found(tmp_path):
    save(tmp_path / "helper.py", "")
    reference = files.load_node(save(tmp_path / "mine.py", NODE + "import helper")).reference
    LOADED.clear()
    os.environ["RINGSCOPE_NODES"] = str(tmp_path)
    assert files.find_node(reference).reference == reference
    for digit in "0f":
        with pytest.raises(rs.ScenarioError, match="has changed"):
            files.find_node("mine@" + digit * 12)


def test_module_that_only_a_handler_imports_by_a_computed_name_belongs_to_the_node(tmp_path):
    save(tmp_path / "late.py", "")
    source = "import ringscope as rs\n" + CLASS + "def start(self): __import__('la' + 'te')"
    assert files.load_node(save(tmp_path / "m.py", source)).sources.names == {"late": "late"}


@pytest.mark.parametrize(("edit", "is_guarded"), [("< 5", True), ("> 5", False)])
def test_loop_in_a_class_is_guarded_unless_its_source_has_changed(tmp_path, edit, is_guarded):
    source = CLASS + "def tick(self):\n  while self.now < 5: pass"
    path = save(tmp_path / "cell.py", source.replace("< 5", edit))
    frozen = freeze(cell(compile(source, str(path), "exec"))["Mine"])[0]
    assert ("RuntimeError" in frozen.tick.__code__.co_names) == is_guarded
