"""The lectures as a test: the default search convicts each classic mistake, and no sound version.

`docs/reference/assumptions.md` has the same algorithms as a table.
"""

import re
from pathlib import Path
from typing import NamedTuple

import pytest

import ringscope as rs

HERE = Path(__file__).parent


class Mistake(NamedTuple):
    """It replaces `right` by `wrong`, and violates the property `broken`."""

    right: str
    wrong: str
    broken: str = "invariant"
    is_within_step: bool = False


def swapped(first, second):
    return f"{first}\n{' ' * 12}{second}", f"{second}\n{' ' * 12}{first}"


MISTAKES = {
    "flooding": Mistake("number > F + 1", "number > F", is_within_step=True),
    "reliable_multicast": Mistake("self.multicast(name)", "pass", "eventually", True),
    "uniform_multicast": Mistake(
        *swapped("self.multicast(name)", "self.delivered.add(name)"), "eventually", True
    ),
    "causal_multicast": Mistake(" and knows_past", ""),
    "total_order": Mistake("break", "continue"),
    "snapshot": Mistake('cut["total"] += amount', "pass", "consistency"),
    "mutual_exclusion": Mistake("(self.stamp, self.id) < (stamp, sender)", "self.stamp < stamp"),
    "bully": Mistake("2 * ONE_WAY + DELAY + 1", "ONE_WAY"),
    "lease": Mistake(" + 2 * SKEW", ""),
    "two_phase_commit": Mistake('self.send(self.peers, "query")', 'self.outcome = "abort"'),
    "election_vote": Mistake(
        *swapped('self.disk["vote"] = term, sender', 'self.send(sender, "grant", term=term)'),
        is_within_step=True,
    ),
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
    first = FIRST_SHOWN.get(name, 0)
    [finding] = rs.hunt(wrong(name, tmp_path), first=first, schedules=2000 - first)
    assert finding.broken.property == MISTAKES[name].broken
    if MISTAKES[name].is_within_step:
        assert "partial_steps" in finding.needs
    verdicts = rs.run(finding.conf, node=sound(name)).properties
    assert "violated" not in {*verdicts.standing}


@pytest.mark.slow
@pytest.mark.parametrize("name", MISTAKES)
def test_search_finds_nothing_in_the_correct_textbook_algorithms(name):
    assert not [*rs.hunt(sound(name), schedules=64)]


def test_manual_lists_all_textbook_algorithms():
    manual = (HERE.parents[1] / "docs/reference/assumptions.md").read_text("utf-8")
    assert re.findall(r"textbook/(\w+)\.py", manual) == [*MISTAKES]
