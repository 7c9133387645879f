"""What a finding needs, in the terms of assumptions."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from ringscope.events import AnyEvent, MessagesSent
from ringscope.faults.breaches import effect_of, lateness
from ringscope.faults.fault import Fault
from ringscope.faults.peers import Skew
from ringscope.history.breaches import BreachTracker
from ringscope.nodes.assumptions import ASSUMPTION_NAMES, Assumptions
from ringscope.phrasing import join_words, pluralize
from ringscope.scenario import Scenario
from ringscope.simulation.inputs import RunInputs

POWER_CUT = "a power cut"


class Need(NamedTuple):
    """Something that happens in a finding.

    name, value: an assumption that rules it out; noun: what it is, as in "a lost message".
    is_dropped: the node declares an assumption against it, which the scenario has dropped.
    tried: how many schedules under that assumption violated nothing; see `need_trials`.
    is_refuted: a run under it has the same violation.
    """

    name: str
    value: Any
    noun: str
    is_dropped: bool
    tried: int = 0
    is_refuted: bool = False


def needs_of(scenario: Scenario, seed: int, tick: int) -> list[Need]:
    """Return what happens in a run, as far as its node has not declared that it copes with it.

    In a shrunk run all of it is needed for the violation in `tick`.
    """
    size, declared = scenario.peers, scenario.capabilities.assumptions
    perfect = Assumptions(
        loss=False, duplication=False, delay=0, crashes=0, restarts=False, skew=0, peers=size,
        partial_steps=False,
    )  # fmt: skip
    happened, breached, order = (
        BreachTracker(perfect, size),
        BreachTracker(declared, size),
        _Order(),
    )
    RunInputs.of(scenario, seed).play([happened, breached, order], trace=True)
    faults = [one for one in scenario.timeline if isinstance(one, Fault)]
    names = {*happened.breaches}
    if order.is_changed or any(effect_of(one).overtaken for one in faults):
        names.add("reordering")
    late = max((min(lateness(one), max(1, tick - one.tick)) for one in faults), default=0)
    skew = max((abs(one.by) for one in faults if isinstance(one, Skew)), default=0)
    down = happened.most_crashed
    known: dict[str, tuple[Any, str]] = {
        "loss": (False, "a lost message"),
        "duplication": (False, "a message that arrives twice"),
        "reordering": (False, "a message that overtakes another on its link"),
        "delay": (
            int(late) - 1,
            f"a message or peer that is up to {pluralize(int(late), 'tick')} late",
        ),
        "crashes": (down - 1, "a crash" if down == 1 else f"{down} peers that are down together"),
        "power_cuts": (False, POWER_CUT),
        "restarts": (False, "a restart"),
        "partial_steps": (False, "a crash within a step"),
        "skew": (skew - 1, f"a clock that is wrong by {pluralize(skew, 'tick')}"),
        "peers": (
            size,
            "a group that changes its size" if "peers" in names else f"a group of {size}",
        ),
    }
    if "reordering" in names or all(effect_of(one).copies for one in faults if lateness(one)):
        names.discard("delay")  # the point of such a delay is the overtaking, or the second copy
    if "partial_steps" in names and down == 1:
        names.discard("crashes")  # that goes without saying
    names = (names - {*declared.declared}) | {*breached.breaches}
    known["reliable"] = declared.reliable, "the crash or departure of a reliable peer"
    return [
        Need(name, *known[name], name in breached.breaches)
        for name in ASSUMPTION_NAMES
        if name in names
    ]


def describe_needs(scenario: Scenario, needs: Sequence[Need]) -> Iterator[str]:
    """Yield what a run needs, and which assumptions are known not to rule the violation out.

    It never suggests an assumption.  A few dozen schedules without a violation do not show that the
    node is correct under it, and an author who declares it may hide a real bug.

    Args:
        needs: As `tried_needs` returns them.
    """
    if not needs:
        return
    name, declared = scenario.capabilities.name, scenario.capabilities.assumptions
    said = f"This run needs {join_words([one.noun for one in needs])}"
    if needs[0].is_dropped:
        assumed = join_words([declared.describe(one.name) for one in needs])
        said += f". The search has dropped what {name} assumes: that {assumed}."
        if needs[0].is_refuted:
            said += " But another run violates the same within its assumptions, so it has a bug."
        elif tried := min(one.tried for one in needs):
            said += f" Within its assumptions, {pluralize(tried, 'schedule')} violated nothing."
        yield said
        return
    said += f", which the assumptions of {name} allow."
    if refuted := [f"{one.name}={one.value!r}" for one in needs if one.is_refuted]:
        it = "it" if len(refuted) == 1 else "each"
        said += (
            f" It would not help to assume {' or '.join(refuted)}: under {it}, another run "
            "violates the same property."
        )
    yield said


class _Order:
    """Finds out whether a message has overtaken another one on its link."""

    def __init__(self) -> None:
        self.handlers = {MessagesSent: self.on_event}
        self.is_changed = False
        self._last: dict[tuple[int, int], int] = {}  # by link, the latest arrival so far

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, MessagesSent) and event.layer == "store":
            # A copy that a fault has added is no overtaking, however late it comes.
            originals = len(event.sources) - len(event.copies)
            arrivals = event.arrivals[:originals]
            for source, target, arrival in zip(
                event.sources, event.targets, arrivals, strict=False
            ):
                if arrival > 0:  # else it is lost, or waits in order on a clogged link
                    last = self._last.get((source, target), 0)
                    self.is_changed |= arrival < last
                    self._last[source, target] = max(arrival, last)
