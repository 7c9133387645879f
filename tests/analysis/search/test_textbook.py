"""The default search finds a classic mistake in each algorithm, and nothing in the correct one."""

from pathlib import Path
from typing import NamedTuple

import pytest

import ringscope as rs
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search

HERE = Path(__file__).parent


class Mistake(NamedTuple):
    """It replaces `right` by `wrong`, and violates the property `broken`."""

    right: str
    wrong: str
    broken: str = "invariant"


def swapped(first, second):
    return f"{first}\n{' ' * 12}{second}", f"{second}\n{' ' * 12}{first}"


MISTAKES = {
    # It runs f rounds for f crashes, instead of f + 1.
    "flooding": Mistake("number > F + 1", "number > F"),
    # Receivers do not forward the message.
    "reliable_multicast": Mistake("self.multicast(name)", "pass", "eventually"),
    # A peer delivers a message before forwarding it.
    "uniform_multicast": Mistake(
        *swapped("self.multicast(name)", "self.delivered.add(name)"), "eventually"
    ),
    # It keeps only FIFO order.
    "causal_multicast": Mistake(" and knows_past", ""),
    # A peer delivers later messages while an earlier message still waits for its final position.
    "total_order": Mistake("break", "continue"),
    # Messages in the channels are not recorded.
    "snapshot": Mistake('cut["total"] += amount', "pass", "consistency"),
    # Requests with equal timestamps are not ordered.
    "mutual_exclusion": Mistake("(self.stamp, self.id) < (stamp, sender)", "self.stamp < stamp"),
    # The timeout is too short.
    "bully": Mistake("2 * ONE_WAY + DELAY + 1", "ONE_WAY"),
    # There is no safety margin for wrong clocks.
    "lease": Mistake(" + 2 * SKEW", ""),
    # A participant aborts when it does not know the decision.
    "two_phase_commit": Mistake('self.send(self.peers, "query")', 'self.outcome = "abort"'),
    # A peer sends its vote before saving it to disk.
    "election_vote": Mistake(
        *swapped('self.disk["vote"] = term, sender', 'self.send(sender, "grant", term=term)'),
    ),
    # An acceptor does not save its promise to disk.
    "synod": Mistake('self.promised = self.disk["promised"] = ballot', "self.promised = ballot"),
}
#: The first schedule that shows a mistake, where many come before it.
FIRST_SHOWN = {
    "flooding": 96, "uniform_multicast": 217, "two_phase_commit": 70, "election_vote": 42,
    "synod": 583,
}  # fmt: skip


def sound(name):
    return HERE / "textbook" / f"{name}.py"


def wrong(name, folder):
    source, (right, wrong, *_) = sound(name).read_text(), MISTAKES[name]
    assert source.count(right) == 1
    (path := folder / f"{name}.py").write_text(source.replace(right, wrong))
    return path


@pytest.mark.slow
@pytest.mark.parametrize("name", MISTAKES)
def test_default_search_finds_the_classic_mistake_in_each_textbook_algorithm(name, tmp_path):
    plan = RandomSchedules(rs.load(wrong(name, tmp_path)))
    first = FIRST_SHOWN.get(name, 0)
    tries = search(plan, findings=0, first=first, schedules=2000 - first)
    violated = next(tried.broken for tried in tries if tried.broken)
    assert MISTAKES[name].broken in {property_name for _, property_name in violated}


@pytest.mark.slow
def test_finding_of_a_crash_within_a_step_does_not_accuse_the_correct_algorithm(tmp_path):
    [finding] = rs.hunt(wrong("reliable_multicast", tmp_path))
    assert finding.broken.property == "eventually"
    assert "partial_steps" in finding.needs
    verdicts = rs.run(finding.conf, node=sound("reliable_multicast")).properties
    assert "violated" not in {*verdicts.standing}


@pytest.mark.slow
@pytest.mark.parametrize("name", MISTAKES)
def test_search_finds_nothing_in_the_correct_textbook_algorithms(name):
    assert not [*rs.hunt(sound(name), schedules=32)]


def test_manual_lists_all_textbook_algorithms():
    manual = (HERE.parents[2] / "docs/reference/assumptions.md").read_text("utf-8")
    assert "has twelve algorithms" in manual
    assert len(MISTAKES) == 12
    assert {path.stem for path in HERE.glob("textbook/*.py")} == {*MISTAKES}
