"""The tools that find shared state, the real clock and unseeded randomness in a node's code."""

import io
import logging
import sys
from array import array
from collections import deque
from functools import cache
from itertools import count
from random import Random
from types import CellType, SimpleNamespace

import numpy as np
import pytest

from ringscope.events import NodePrinted
from ringscope.peers.python import printing
from ringscope.peers.python.inspection.complaints import (
    class_state_warnings,
    outside_complaint,
    sharing_complaint,
)
from ringscope.peers.python.inspection.containers import (
    Label,
    LibraryNamespace,
    Namespace,
    mutable_parts_of,
)
from ringscope.peers.python.inspection.outside import OutsideCall, only_prints
from ringscope.peers.python.inspection.own_code import is_own, library_of
from ringscope.peers.python.inspection.shared import SharedState
from ringscope.peers.python.inspection.tracing import silence, tracing


class Slotted:
    __slots__ = ("first", "second")

    def __init__(self):
        self.first = 1


@pytest.mark.parametrize(
    ("make", "change"),
    [
        (lambda: [1, 2], "x.reverse()"),
        (lambda: {"a": 1, "b": 2}, "x['b'] = 3"),
        (lambda: {"a": 1}, "x['c'] = 3"),
        (lambda: {1, 2}, "x.add(3)"),
        (lambda: deque([1]), "x.append(2)"),
        (lambda: array("i", [1]), "x.append(2)"),
        (lambda: [1], "x[0] = np.zeros(2)"),
        (lambda: CellType(1), "x.cell_contents = 2"),
        (CellType, "x.cell_contents = 2"),
        (lambda: Random(1), "x.random()"),
        (lambda: cache(abs), "x(1)"),
        (lambda: np.zeros(2), "x[0] = 1"),
        (lambda: SimpleNamespace(a=1), "x.a = x.b = 2"),
        (Slotted, "x.first = x.second = 2"),
    ],
)
def test_change_of_a_mutable_object_is_detected_and_undone(make, change):
    value = make()
    part = next(iter(mutable_parts_of(value, Label("x"))))
    saved = part.read()
    assert (part.can_be_written, part.is_endless, part.differs(saved)) == (True, False, False)
    exec(change, {"x": value, "np": np})
    assert part.differs(saved)
    part.write(saved)
    assert not part.differs(saved)


@pytest.mark.parametrize(
    ("make", "step", "is_endless"),
    [
        (count, next, True),
        (lambda: iter([1, 2]), next, False),
        (lambda: (n for n in [1, 2]), next, False),
        (lambda: np.random.default_rng(1), lambda generator: generator.random(), True),
    ],
)
def test_step_of_an_iterator_is_detected_but_cannot_be_undone(make, step, is_endless):
    value = make()
    [part] = mutable_parts_of(value, Label("x"))
    saved = part.read()
    assert (part.can_be_written, part.is_endless, part.differs(saved)) == (False, is_endless, False)
    step(value)
    assert part.differs(saved)


def test_namespace_with_selected_names_leaves_the_others_alone():
    variables = {"kept": 1, "changed": 1, "other": 1}
    namespace = Namespace(variables, Label("", "mine"), only=["kept", "changed", "new"])
    saved = namespace.read()
    variables.update(changed=2, new=2, other=2)
    assert namespace.label_of_change(saved) == Label("changed", "mine", "changed")
    namespace.write(saved)
    assert variables == {"kept": 1, "changed": 1, "other": 2}


SHARING = """
    log = []
    def tick(self, limit=1, seen=[], *, votes={}): pass
"""


def test_shared_state_is_as_loaded_only_inside_the_block(load):
    code = load(SHARING)
    cls = code.cls
    cls.log.append("earlier run")
    with code.shared.as_loaded():
        assert cls.log == []
        cls.added = 1
    assert (cls.log, hasattr(cls, "added")) == (["earlier run"], False)
    changed = code.shared.changed()
    assert [mutable.label.name for mutable in changed] == ["Mine.log"]
    assert code.shared.changed(ignored=changed) == []


@pytest.mark.parametrize(
    ("label", "change", "start"),
    [
        (Label("seen", word="seen"), None, "mine.py:6: the node changes seen, "),
        (Label("seen", word="seen", near=4), None, "mine.py:4: the node changes seen, "),
        (Label("log", word="log"), ("mine.py", 3), "mine.py:3: this line changes log, "),
        (Label("log", word="log"), ("mine.py", 9),
         "mine.py:9: this line changes log (from mine.py:3)"),
        (Label("other", word="other"), None, "mine: the node changes other, "),
    ],
)  # fmt: skip
def test_shared_object_is_reported_where_it_is_changed_or_else_defined(load, label, change, start):
    code = load(SHARING, "\nseen = []")
    label = label._replace(module=code.cls.__module__)
    assert sharing_complaint(code, label, change).startswith(start)


@pytest.mark.parametrize(
    ("body", "after", "may_reach_outside"),
    [
        ("pass", "import math, pathlib, sys; from collections import deque", False),
        ("pass", "import time", True),
        ("pass", "from datetime import date", True),
        ("pass", "from uuid import uuid4", True),
        ("pass", "from random import random", True),
        ("def tick(self): import secrets", "", True),
        ("def tick(self): eval('1')", "", True),
    ],
)
def test_only_code_with_an_impure_library_may_reach_a_clock(load, body, after, may_reach_outside):
    assert load(body, after).shared.may_reach_outside == may_reach_outside


@pytest.mark.parametrize(
    ("line", "clocks"),
    [
        ("time.monotonic()", ["time.monotonic()"]),
        ("datetime.date.today()", ["date.today()"]),
        ("time.sleep(0); os.getcwd()", []),
        ("os.urandom(1)", [""]),
        ("random.choice([1, 2])", [""]),
        ("random.Random()", [""]),
        ("random.Random(1).random()", []),
        ("random.seed(1); random.random()", []),
        ("random.seed(1); random.seed(); random.random()", [""]),
        ("logging.makeLogRecord({})", []),
    ],
)
def test_clock_and_unseeded_randomness_are_recorded_while_a_file_is_loaded(load, line, clocks):
    code = load("pass", f"import datetime, logging, os, random, time\n{line}")
    assert [*code.outside] == [OutsideCall("mine.py", 5, clock) for clock in clocks]


def test_complaint_lists_up_to_five_other_lines_of_the_same_kind_and_file(load):
    code = load("def tick(self): print(0)")
    printed, first = (OutsideCall("mine.py", line, "time.time()") for line in (3, 20))
    others = [OutsideCall("mine.py", 9, ""), OutsideCall("other.py", 8, "time.time()")]
    later = [first._replace(line=line) for line in range(16, 10, -1)]
    assert outside_complaint(code, [printed]) is None
    assert "mine.py:9: this line uses randomness" in outside_complaint(code, others)
    assert "(also in line 16)" in outside_complaint(code, [first, *others, later[0]])
    assert outside_complaint(code, [printed, first, *others, *later]).startswith(
        "mine.py:20: time.time() reads the real clock (also in lines 11, 12, 13, 14 and 15)"
    )


@pytest.mark.parametrize(
    ("source", "is_printed"),
    [
        ("print(CLOCK)", True),
        ("print(\n CLOCK,\n 1)", True),
        ("send(CLOCK)", False),
        ("self.t = CLOCK", False),
        ("t = CLOCK\nt = t + 1\nu = t\nlogger.info(u)", True),
        ("t = CLOCK\nu = t\nprint(t)\nsend(u)", False),
        ("if CLOCK:\n print(1)", True),
        ("if CLOCK:\n print(1)\nelse:\n send(1)", False),
        ("while 1:\n print(CLOCK)\n send(1)", True),
        ("print(CLOCK); send(1)", False),
        ("def f():\n t = CLOCK\ndef g():\n send(t)", True),
        ("def f():\n global t\n t = CLOCK", False),
        ("def f(t=CLOCK):\n print(t)", False),
        ("t = CLOCK\nsend(module.t)", False),
        ("shared = CLOCK", False),
        ("def f():\n shared = CLOCK", True),
        ("def log(self, text):\n self.file.write(text)\nself.log(CLOCK)", True),
        ("def log(self, text):\n print(text)\n self.t = text\nself.log(CLOCK)", False),
        ("self.log = self.entries.append\nself.log(CLOCK)", False),
        ("self.log = print\nself.log(CLOCK)", True),
        ("def info(t):\n send(t)\nlogger = logging.getLogger()\nlogger.info(CLOCK)", True),
        ("helper.debug(CLOCK)", False),
        ("file.write(CLOCK)", False),
        ("# CLOCK", False),
    ],
)
def test_clock_is_harmless_only_if_its_value_is_just_printed(source, is_printed):
    line = source.partition("CLOCK")[0].count("\n") + 1
    assert only_prints(source, line, "def debug(text): send(text, shared)") == is_printed


def test_trusted_name_counts_as_output_whatever_its_function_does():
    assert only_prints("log(CLOCK)\ndef log(text): send(text)", 1, trusts_names=True)


@pytest.mark.parametrize(
    ("module", "library", "is_users"),
    [
        ("__main__", "__main__", True),
        ("raft@0123.timing", "raft@0123", True),
        ("_heapq", "heapq", False),
        ("os.path", "os", False),
        ("ringscope.events", "ringscope", False),
        ("numpy", "numpy", False),
    ],
)
def test_own_code_is_neither_standard_nor_installed(module, library, is_users):
    assert (library_of(module), is_own(module)) == (library, is_users)


def test_tracing_reports_lines_of_wanted_functions_and_again_when_their_calls_return():
    names = {}
    exec("def outer():\n inner()\n other()\ndef inner():\n pass\ndef other():\n pass", names)
    wanted = names["outer"].__code__, names["inner"].__code__
    lines = []
    before = sys.gettrace()
    with tracing(wanted.__contains__, lambda frame: lines.append(frame.f_lineno)):
        names["outer"]()
    assert (lines, sys.gettrace()) == ([2, 5, 2, 3], before)


def test_logging_works_again_after_two_threads_have_overlapped_in_silence(monkeypatch, caplog):
    for stream in "stdout", "stderr":  # The second block restores the streams of the first.
        monkeypatch.setattr(sys, stream, getattr(sys, stream))
    first = silence()
    second = silence()
    first.__enter__()
    second.__enter__()
    first.__exit__(None, None, None)
    second.__exit__(None, None, None)
    logging.getLogger("silenced").error("later")
    assert caplog.messages == ["later"]


def test_silence_discards_output_and_new_log_handlers_but_a_kept_stream_works_later(capsys, caplog):
    logger = logging.getLogger("silenced")
    with silence():
        kept = sys.stdout
        logger.addHandler(logging.NullHandler())
        print("printed")
        print("printed", file=sys.stderr)
        logger.warning("logged")
    print("later", file=kept, flush=True)
    logger.warning("later")
    assert (*capsys.readouterr(), caplog.messages) == ("later\n", "", ["later"])
    assert logger.handlers == []


@pytest.mark.parametrize("terminal", [io.StringIO, lambda: None], ids=["terminal", "none"])
@pytest.mark.parametrize(("text", "lines"), [("c", ["ab", "c"]), ("cd", ["ab", "cd", "…"])])
def test_printed_text_is_cut_only_above_the_limit(monkeypatch, terminal, text, lines):
    monkeypatch.setattr(printing, "MAX_CHARACTERS", 5)
    monkeypatch.setattr(sys, "stdout", terminal())
    events = []
    with printing.reporting_prints(7, 2, events.append):
        print("ab", text, sep="\n", flush=True)
    assert events[0] == NodePrinted(7, 2, "ab")
    assert [event.text.split()[0] for event in events] == lines


@pytest.mark.parametrize(
    ("change", "names"),
    [
        ("Mine.tick.__defaults__[1].append(1)", ["the default of seen in tick"]),
        ("Mine.tick.__kwdefaults__['votes'][1] = 1", ["the default of votes in tick"]),
        ("Mine.tick.calls = 1", ["tick.calls"]),
        ("Mine.term = 1", ["Mine.term"]),
        ("BOX.items[0].append(1)", ["BOX.items"]),
        ("BOX = None", ["BOX"]),
        ("Mine.remember(1)", []),
    ],
)
def test_changed_shared_object_is_named_and_gets_a_warning_if_it_is_in_the_class(
    load, change, names
):
    body = SHARING + "    remember = __import__('functools').cache(lambda self: 0)"
    code = load(body, "from types import SimpleNamespace\nBOX = SimpleNamespace(items=([],))")
    exec(change, vars(sys.modules[code.reference]))
    changed = code.shared.changed()
    assert [found.label_of_change(code.shared.initial[found]).name for found in changed] == names
    assert len([*class_state_warnings(code, changed)]) == names.count("Mine.term")


def test_class_of_a_notebook_shares_only_the_globals_that_it_uses():
    names = {"__name__": "notebook", "used": 1, "unused": 1}
    exec("class Mine:\n def tick(self): return used", names)
    shared = SharedState(names["Mine"])
    names["unused"] = 2
    assert shared.changed() == []
    names["used"] = 2
    shared.reset(shared.changed())
    assert (names["used"], names["unused"]) == (1, 2)


def test_functions_and_modules_that_a_library_adds_are_no_shared_state():
    namespace = LibraryNamespace({"function": print, "module": sys, "value": 1}, Label("library"))
    assert namespace.read() == {"value": 1}


def test_functions_that_run_at_import_are_recorded(load):
    code = load("def tick(self): pass", "def setup(): pass\nsetup()")
    assert {line for file, line in code.entered_at_import if file == "mine.py"} == {4}
