"""Probes record the branches of a user's code, and change nothing else."""

from contextlib import suppress
from textwrap import dedent

import pytest

from ringscope.benchmarks.planted import SOUND, planted_scenario
from ringscope.events import NodeFailed
from ringscope.peers.python.branches.gaps import CodeCoverage, code_coverage, protocol_functions
from ringscope.peers.python.branches.recorder import probing
from ringscope.peers.python.inspection.tracing import tracing
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario.with_node import scenario_of

HEAD = 'import functools\nimport ringscope as rs\nSCENARIO = "MAX_NNB: 3\\nTICKS: 8"\n'


def node(body):
    return from_source("probed", HEAD + dedent(body))


def simulate(scenario):
    """Return the events of a run, and its branches by peer."""
    cluster, events = Cluster(scenario, trace=False), []
    cluster.hosting.record_handlers()
    while not cluster.finished:
        events += cluster.step()
    return events, {peer: {*some} for peer, some in cluster.hosting.taken_branches().items()}


def probed(scenario):
    with probing(scenario.code):
        return simulate(scenario)


def coverage(scenario):
    return code_coverage(scenario.code, frozenset().union(*probed(scenario)[1].values()))


def gaps(body):
    return [(gap.kind, gap.text) for gap in coverage(scenario_of(node(body))).gaps]


EVERY_STATEMENT = '''
    class N(rs.Node):
        def start(self):
            """A docstring."""
            global UNUSED
            self.found = [x if x > 9 else -x for x in self.peers if x and not (x > 7 or x < 0)]
            for x in self.peers:
                if x == self.id:
                    break
            else:
                self.never = 1
            for x in ():
                self.never = 2
            while True:
                if (y := self.id) and y < 9: break
                self.never = 3
            try:
                self.found[9]
            except KeyError:
                self.never = 4
            except IndexError:
                self.error = "é" if "ü" else 0
            else:
                self.never = 5
            finally:
                self.seen = sorted(locals())
            match self.id:
                case 1 if self.now > 5:
                    self.never = 6
                case _:
                    with open(__import__("os").devnull):
                        self.take(lambda: 1 if self.id == 2 else 0)

            def inner():
                "Another."
                self.never = (
                    7
                )

            self.doc = inner.__doc__
            if self.id > 5:
                self.never = 8
            elif self.id:
                return
            self.never = 9

        def take(self, function):
            assert function() < 2
            self.taken = [*self.numbers()]

        def numbers(self):
            yield 1
            return
            self.never = 10
'''


def test_coverage_finds_gaps_in_every_kind_of_statement():
    found = gaps(EVERY_STATEMENT)
    never = [text for kind, text in found if kind == "never-reached"]
    assert never == [f"self.never = {'(' if n == 7 else n}" for n in range(1, 11)]
    assert {text for kind, text in found if kind == "always-true"} == {
        "x", "y := self.id", "y < 9", "self.id",
    }  # fmt: skip
    assert {text for kind, text in found if kind == "always-false"} == {
        "x > 9", "x > 7", "x < 0", "self.now > 5", "self.id > 5",
    }  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("name", ["statements", *SOUND])
def test_probes_leave_events_unchanged_and_agree_with_python_line_tracing(name):
    scenario = planted_scenario(name) if name in SOUND else scenario_of(node(EVERY_STATEMENT))
    code, traced = scenario.code, set()
    with tracing(
        lambda compiled: compiled.co_filename in code.texts,
        lambda frame: traced.add(frame.f_lineno),
    ):
        events, branches = simulate(scenario)
    assert not any(branches.values())
    assert probed(scenario)[0] == events
    never = [gap for gap in coverage(scenario).gaps if gap.kind == "never-reached"]
    missed = {line for gap in never for line in range(gap.line, gap.last_line + 1)}
    assert not missed & traced
    statements = [
        statement for function in protocol_functions(code) for statement in function.statements
    ]
    assert statements
    assert all(
        traced & {*statement.lines} or statement.lines[0] in missed for statement in statements
    )


SPLIT = """
    class N(rs.Node):
        def start(self):
            if self.id == 2:
                self.is_second = self.is_small()

        def is_small(self):
            return self.id < 9

        @staticmethod
        def invariant(nodes):
            return all(one.is_small() for one in nodes)
"""


def test_branches_are_recorded_by_peer_and_separately_for_invariants():
    _, branches = probed(scenario_of(node(SPLIT)))
    assert branches[1] == branches[3] != branches[2]
    assert branches[0] & branches[2]
    assert not branches[0] & branches[1]


def test_probes_are_removed_even_after_an_exception():
    code = node(SPLIT)
    plain = code.cls.start.__code__
    with suppress(KeyError), probing(code):
        assert code.cls.start.__code__ is not plain
        raise KeyError
    assert code.cls.start.__code__ is plain


@pytest.mark.slow
@pytest.mark.parametrize("failing", ["1 / 0", "self.spin()", "Vague()", "Vague() < 1"])
def test_probes_do_not_change_the_line_of_an_error(failing):
    scenario = scenario_of(
        node(f"""
        class Vague:
            __bool__ = None
            def __lt__(self, other):
                return self

        class N(rs.Node):
            def start(self):
                if (
                    self.id == 1
                    and {failing}
                ):
                    pass

            def spin(self):
                while self.id:
                    pass
        """)
    )
    events = simulate(scenario)[0]
    assert NodeFailed in map(type, events)
    assert probed(scenario)[0] == events


def test_import_time_invariant_and_display_code_has_no_coverage_gaps():
    assert gaps("""
        def quorum(peers):
            if peers > 2:
                return peers // 2 + 1
            return peers

        def unusual(node):
            return node.id

        QUORUM, TABLE = quorum(3), 0
        STEPS = {"unusual": unusual}

        def main():
            print("started by hand")

        class N(rs.Node):
            def start(self):
                self.steps = quorum(1), len(STEPS)

            def color(self):
                return "red"

            def _look_(self):
                return rs.Look(color=self.color())

            def __repr__(self):
                return "a node"

            def is_wrong(self):
                if self.id < 0:
                    return True

            @staticmethod
            def invariant(nodes):
                if any(one.is_wrong() for one in nodes):
                    return False

        if __name__ == "__main__":
            main()
        """) == [("never-reached", "return node.id")]


def test_a_cache_hides_no_branch_from_a_later_run():
    scenario = scenario_of(
        node("""
        @functools.cache
        def double(number):
            return 2 * number

        class N(rs.Node):
            def start(self):
                self.twice = double(self.id)
        """)
    )
    simulate(scenario)
    assert probed(scenario) == probed(scenario)
    assert not coverage(scenario).gaps


def test_crlf_and_form_feeds_do_not_shift_the_text_of_a_gap():
    source = HEAD + "# \x0c \u2028\n" + dedent(SPLIT).replace("== 2", "== 7")
    found = coverage(scenario_of(from_source("probed", source.replace("\n", "\r\n")))).gaps
    assert [gap.text for gap in found[:2]] == ["self.id == 7", "self.is_second = self.is_small()"]


def test_coverage_counts_lines_and_conditions_and_lists_unreached_lines_first():
    code = node("""\
        class N(rs.Node):
            def start(self):
                if self.id == 1 or self.id > 0:
                    return
                self.never = [
                    1]
                self.never = [
                    2]
    """)
    found = coverage(scenario_of(code))
    report = [
        "Lines reached: 2 of 4. Conditions that were both true and false: 1 of 2.",
        "  probed.py:8-11 in start, never reached: self.never = [",
        "  probed.py:6 in start, always true: self.id > 0",
    ]
    assert [*found.describe()] == report
    assert [*found.describe(1)] == [*report[:2], "  and 1 more"]
    assert [*CodeCoverage(2, 2).describe()] == ["Lines reached: 2 of 2."]
    assert [*CodeCoverage().describe()] == []


def test_condition_that_was_never_reached_is_not_also_always_false():
    assert gaps("""
        class N(rs.Node):
            def start(self):
                if self.id > 9 and self.now: pass
    """) == [("always-false", "self.id > 9")]
