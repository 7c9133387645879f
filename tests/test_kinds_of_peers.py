"""What differs between kinds of peers is asked of their capabilities, host and search profile."""

import pytest

from kind_conditions import by_package, conditions

#: By package, the conditions on the kind of peer that it may have.  Lower these; never raise one.
ALLOWED = {
    "cli": 7, "course": 1, "events.py": 2, "exports": 2, "faults": 2, "history": 10,
    "hunting": 11, "nodes": 8, "notebook": 3, "runs": 4, "scenario": 12, "server": 13,
    "simulation": 7, "teaching": 5, "why": 6,
}  # fmt: skip


@pytest.mark.slow
def test_conditions_on_the_kind_of_peer_do_not_spread():
    grown = {name: count for name, count in by_package().items() if count > ALLOWED.get(name, 0)}
    assert not grown, "`python tests/kind_conditions.py` lists them; see docs/architecture.md"


@pytest.mark.parametrize(
    ("line", "count"),
    [
        ("a = 1 if scenario.code else 2", 1),
        ("a = code.language == 'C++' or offered.kind == 'store'", 2),
        ("a = isinstance(host, CppHost)", 1),
        ("a = TABLE[scenario.capabilities.kind]", 0),
        ("a = scenario.code.name if offered.has_clients else ''", 0),
    ],
)
def test_what_counts_as_such_a_condition(tmp_path, line, count):
    (tmp_path / "module.py").write_text(line)
    assert len([*conditions(tmp_path)]) == count
