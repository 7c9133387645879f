"""The benchmark of the search draws fresh mutants from a seed."""

from dataclasses import replace
from itertools import islice

import pytest

from ringscope.benchmarks import bugs
from ringscope.benchmarks.bugs import mutants_of
from ringscope.benchmarks.measure import QUICK
from ringscope.benchmarks.planted import SOUND, planted_source
from ringscope.benchmarks.suite import run_suite

SOURCE = """class Voter(rs.Node):
    def start(self):
        self.term = self.disk.setdefault("é", 0)

    def on_ask(self, sender, term):
        if term != self.term:
            return
        self.say("yes")
        self.send(sender,
                  term + 1)

    def invariant(nodes):
        return len(nodes) > 0

class Model(rs.Workload):
    def put(self, value):
        self.value = value
"""


def test_a_mutant_has_one_edit_in_the_protocol_and_keeps_its_lines():
    edits = {
        (mutant.line, mutant.source.split("\n")[mutant.line - 1].strip())
        for mutant in mutants_of(SOURCE)
    }
    assert edits == {
        (3, "self.term = (self.disk.pop('é', None), self.disk.setdefault('é', 0))[1]"),
        (6, "if False:"),
        (6, "if (term) == (self.term):"),
        (9, "pass"),
        (10, "(term + 1 + 1))"),
        (10, "(term + 1 - 1))"),
    }
    assert {mutant.source.count("\n") for mutant in mutants_of(SOURCE)} == {SOURCE.count("\n")}


@pytest.mark.slow
@pytest.mark.parametrize("node", SOUND)
def test_every_mutant_is_valid_python(node):
    sources = {mutant.source for mutant in mutants_of(planted_source(node))}
    assert len(sources) > 30
    assert planted_source(node) not in sources
    for source in sources:
        compile(source, node, "exec")


@pytest.mark.slow
def test_the_seed_chooses_the_mutants_and_the_survivors_are_named(monkeypatch):
    def drawn(seed):
        return [mutant[:2] for mutant in islice(bugs.fresh_mutants(seed), 4)]

    times = iter([0.1, None, 0.3, 0.0])
    monkeypatch.setattr(bugs, "seconds_to_find", lambda *arguments: next(times))
    [figure] = run_suite(["mutants"], replace(QUICK, mutants=4, mutant_seed=7)).figures
    name, survivor = (seven := drawn(7))[1]
    assert figure.median == 75
    assert "--seed 7" in figure.note
    assert figure.note.endswith(f"missed: {name}.py:{survivor.line} ({survivor.kind})")
    assert seven != drawn(8)
