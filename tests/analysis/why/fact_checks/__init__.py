"""For each kind of fact, what the events of its run have to show; a false fact fails an assertion.

A check gets the fact, the `SimulatedRun` run, and the messages that its step refers to.  The
reasons that only a peer's memory shows, such as a lease, are checked for their visible part: who
received what, and who sent nothing.

Each module checks the facts of the module with the same name in `ringscope.analysis.why.facts`.
`check_headline(explanation, run)` checks the headline of a whole explanation.
"""

# Importing a module registers its checks.
from tests.analysis.why.fact_checks import (  # noqa: F401
    clients,
    code,
    counterfactuals,
    incidents,
    keys,
    membership,
    messages,
    programs,
    store,
    verdicts,
)
from tests.analysis.why.fact_checks.common import check
from tests.analysis.why.fact_checks.headlines import check_headline

__all__ = ["check", "check_headline"]
