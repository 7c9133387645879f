"""A bug after a scenario's own fault is found, although it no longer shows at the end."""

import pytest
from tests.checking.audit.made_up import (
    MadeUpRun,
    OffRing,
    OnRing,
    added,
    intact,
    lost,
    operation,
    removed,
    status,
    written,
)

from ringscope.checking.audit.earlier_bugs import find_earlier_bug
from ringscope.checking.audit.finding import DAMAGED_KEYS

CRASH = "AT 40 FAIL 2"
OVERWRITE = written(150, "black", kind="update")
BUG = lost("tea", limit=None)


def earlier_bug(*parts, recovered=(), node=OnRing, settings=CRASH, audit=BUG):
    audits = {41: audit, 152: intact()}
    run = MadeUpRun(
        written(10), removed(60, 2), *parts, node=node, settings=settings, audits=audits
    )
    finding = find_earlier_bug(run.checked, recovered)
    return finding and finding.kind


@pytest.mark.parametrize(
    ("parts", "options", "kind"),
    [
        ([CRASH, OVERWRITE], {}, DAMAGED_KEYS),
        ([CRASH, OVERWRITE], {"audit": lost("tea")}, None),
        ([CRASH, OVERWRITE], {"audit": intact()}, None),
        ([CRASH, OVERWRITE], {"node": None}, None),
        ([CRASH, OVERWRITE], {"node": OffRing}, None),
        ([added(CRASH), OVERWRITE], {}, None),
        ([OVERWRITE], {"settings": ""}, None),
        # The audit at the end of the run sees the damage that no later write can have replaced.
        ([CRASH, operation(150, "read", "green")], {}, None),
        ([CRASH, written(41, "black", kind="update")], {}, None),
        ([CRASH], {"recovered": ["agreement"]}, None),
    ],
)
def test_store_on_the_ring_is_audited_before_a_write_can_hide_its_bug(parts, options, kind):
    assert earlier_bug(*parts, **options) == kind


@pytest.mark.parametrize(("recovered", "kind"), [("invariant", "invariant"), ("agreement", None)])
def test_violation_after_a_fault_is_reported_here_only_if_it_has_ended(recovered, kind):
    violation = status(45, "invariant") + status(170, "invariant", "holds")
    assert earlier_bug(CRASH, violation, recovered=[recovered]) == kind
