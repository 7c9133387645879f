"""Describe which kinds of faults it takes to show a bug, such as lost messages or restarts."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from ringscope.checking.history.breaches import BreachTracker
from ringscope.events import AnyEvent, MessagesSent
from ringscope.peers.python.assumptions import ASSUMPTION_NAMES, Assumptions
from ringscope.simulation.faults.breaches import effect_of, lateness
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Skew
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import join_words, pluralize

POWER_CUT = "a power cut"


class Need(NamedTuple):
    """A kind of fault that occurs in a failing run, and the assumption that would rule it out.

    Attributes:
        name: The name of the assumption that a node can declare, such as "loss".
        value: The value of the assumption that forbids the fault, such as False.
        noun: The fault in words, such as "a lost message".
        is_dropped: Whether the node declares the assumption, but the run had the fault anyway.
        tried: How many extra runs without this kind of fault have passed; see `need_trials`.
        is_refuted: Whether the same violation also occurred without this kind of fault.
    """

    name: str
    value: Any
    noun: str
    is_dropped: bool
    tried: int = 0
    is_refuted: bool = False


def needs_of(scenario: Scenario, seed: int, tick: int) -> list[Need]:
    """Run a shrunk `scenario` and return the kinds of faults in it, such as loss or restarts.

    Shrinking has removed unnecessary faults, so the violation at `tick` seems to need these kinds.
    A kind is left out if it stays within a bound that the node declares, such as a maximum delay.
    """
    size = scenario.peers
    declared = scenario.capabilities.assumptions
    perfect = Assumptions(
        loss=False, duplication=False, delay=0, crashes=0, restarts=False, skew=0, peers=size,
        partial_steps=False,
    )  # fmt: skip
    happened = BreachTracker(perfect, size)
    breached = BreachTracker(declared, size)
    order = _ReorderDetector()
    RunInputs.of(scenario, seed).run([happened, breached, order], trace=True)
    faults = [action for action in scenario.timeline if isinstance(action, Fault)]
    names = set(happened.breaches)
    if order.is_changed or any(effect_of(fault).overtaken for fault in faults):
        names.add("reordering")
    down = happened.most_crashed
    known = _describe_assumptions(faults, tick, down)
    if "peers" in names:
        known["peers"] = size, "a group that changes its size"
    else:
        known["peers"] = size, f"a group of {pluralize(size, 'peer')}"
    known["reliable"] = declared.reliable, "a peer that is declared reliable but crashes or leaves"

    if "reordering" in names or all(effect_of(fault).copies for fault in faults if lateness(fault)):
        names.discard("delay")  # The delay only serves to reorder or duplicate a message.
    if "partial_steps" in names and down == 1:
        names.discard("crashes")  # A crash within a step already implies one crash.
    names = (names - set(declared.declared)) | set(breached.breaches)
    return [
        Need(name, *known[name], name in breached.breaches)
        for name in ASSUMPTION_NAMES
        if name in names
    ]


def _describe_assumptions(
    faults: Sequence[Fault], tick: int, down: int
) -> dict[str, tuple[Any, str]]:
    """Map the name of an assumption to the value that rules out `faults`, and the fault in words.

    Args:
        tick: The tick of the violation. A delay counts only up to this tick.
        down: The largest number of peers that were down at the same time.
    """
    delays = (min(lateness(fault), max(1, tick - fault.tick)) for fault in faults)
    late = int(max(delays, default=0))
    skew = max((abs(fault.by) for fault in faults if isinstance(fault, Skew)), default=0)
    crashes = "a crash" if down == 1 else f"{down:,} peers that are down at the same time"
    reordering = "two messages from one peer to another that arrive in the wrong order"
    return {
        "loss": (False, "a lost message"),
        "duplication": (False, "a message that arrives twice"),
        "reordering": (False, reordering),
        "delay": (late - 1, f"a message or peer that is up to {pluralize(late, 'tick')} late"),
        "crashes": (down - 1, crashes),
        "power_cuts": (False, POWER_CUT),
        "restarts": (False, "a restart"),
        "partial_steps": (False, "a crash in the middle of a step"),
        "skew": (skew - 1, f"a clock that is wrong by {pluralize(skew, 'tick')}"),
    }


def describe_needs(scenario: Scenario, needs: Sequence[Need]) -> Iterator[str]:
    """Yield sentences such as "This violation needs a crash.", or nothing without `needs`.

    A fault is left out if the bug also occurred without it. Assumptions are named only if the node
    declares them, and the user has switched them off.
    """
    if nouns := [need.noun for need in needs if not need.is_refuted]:
        yield f"This violation needs {join_words(nouns)}."
    if not needs or not needs[0].is_dropped:
        return
    declared = scenario.capabilities.assumptions
    assumed = join_words([declared.describe(need.name) for need in needs])
    name = scenario.capabilities.name
    text = f"{name} assumes that {assumed}, but the search ignored what the node assumes."
    if needs[0].is_refuted:
        text += " Another run violates the same property within the node's assumptions."
    elif tried := min(need.tried for need in needs):
        text += (
            f" Within the node's assumptions, the search tried {pluralize(tried, 'schedule')} "
            "without a violation."
        )
    yield text


class _ReorderDetector:
    """Detects whether a message of the store has overtaken an earlier one on the same link.

    Duplicates, and messages that are held in a clogged link, do not count.
    """

    def __init__(self) -> None:
        self.handlers = {MessagesSent: self.on_event}
        self.is_changed = False
        self._last: dict[tuple[int, int], int] = {}  # The latest arrival tick on each link.

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, MessagesSent) and event.layer == "store":
            # A duplicate does not count as reordering, however late it arrives.
            originals = len(event.sources) - len(event.copies)
            arrivals = event.arrivals[:originals]
            for source, target, arrival in zip(
                event.sources, event.targets, arrivals, strict=False
            ):
                if arrival > 0:  # Otherwise the message is lost, or queued on a clogged link.
                    last = self._last.get((source, target), 0)
                    self.is_changed |= arrival < last
                    self._last[source, target] = max(arrival, last)
