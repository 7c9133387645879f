"""What differs between kinds of peers is asked of their capabilities, host and search profile."""

import pytest

from kind_conditions import by_package, conditions, flag_conditions

#: By package, the conditions on the kind of peer that it may have.  Lower these; never raise one.
ALLOWED = {
    "cli": 7, "course": 1, "events.py": 2, "exports": 2, "faults": 2, "history": 10,
    "hunting": 11, "nodes": 8, "notebook": 3, "runs": 4, "scenario": 12, "server": 11,
    "simulation": 7, "teaching": 5, "why": 6,
}  # fmt: skip
#: The conditions on flags of `Capabilities` in all packages.  Lower it; never raise it.
ALLOWED_ON_FLAGS = 72


@pytest.mark.slow
def test_conditions_on_the_kind_of_peer_do_not_spread():
    grown = {
        name: count
        for name, count in by_package(conditions()).items()
        if count > ALLOWED.get(name, 0)
    }
    assert not grown, "`python tests/kind_conditions.py` lists them; see docs/architecture.md"


@pytest.mark.slow
def test_conditions_on_the_flags_of_capabilities_do_not_spread():
    assert len([*flag_conditions()]) <= ALLOWED_ON_FLAGS, "see `python tests/kind_conditions.py`"


@pytest.mark.parametrize(
    ("line", "on_kind", "on_flags"),
    [
        ("a = 1 if scenario.code else 2", 1, 0),
        ("a = code.language == 'C++' or offered.kind == 'store'", 2, 0),
        ("a = isinstance(host, CppHost)", 1, 0),
        ("a = TABLE[scenario.capabilities.kind]", 0, 0),
        ("a = scenario.code.name if offered.has_clients else ''", 0, 1),
        ("a = offered.is_remote and not offered.uses_ring", 0, 2),
        ("a = Info(offered.uses_ring) if offered.gossip else None", 0, 0),
    ],
)
def test_conditions_on_kind_and_on_flags_are_recognized_in_source_code(
    tmp_path, line, on_kind, on_flags
):
    (tmp_path / "module.py").write_text(line)
    assert len([*conditions(tmp_path)]) == on_kind
    assert len([*flag_conditions(tmp_path)]) == on_flags
