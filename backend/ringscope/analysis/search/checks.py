"""Count how many runs of a failure search have really tested each property.

A search that finds no bug proves little if its runs could not have shown one. For example, they may
all have ended before the peers had to recover. A search therefore reports these counts, and does
not pass if a required property was never tested, or if each of its runs is undecided.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

import msgspec

from ringscope.analysis.search.profiles import profile_of
from ringscope.checking.audit.exemptions.table import LOST_STATE, REASONS
from ringscope.checking.properties.evidence import Requests, find_unproven, missing_invariant
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.nodes import FORMS_ADVICE, Code, Invariant, describe_unchanged
from ringscope.checking.properties.property import IDLE, DueRecord
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import verb

#: The reason that is recorded when a history was too complex for the consistency checker.
TOO_HARD = "too-hard"
#: The properties that count as unchecked while the nodes are idle and change no variable.
NEED_ACTIVITY = ("code", "invariant", "eventually")
_TOO_HARD_CLAUSE = "too many operations were concurrent or got no answer"
_LOST_STATE_CLAUSE = "checking stopped when too many peers had lost their state"
_TOO_HARD_ADVICE = "Use fewer operations per schedule, so that more schedules can be checked."
_PAUSE_WARNING = (
    "Warning: in {count} of the schedules, an invariant was false only because of a paused peer. "
    "This does not count as a violation. To check paused peers too, add a second parameter named "
    "`paused` to the invariant's method."
)


class RunCheck(NamedTuple):
    """Whether one run tested one property, and with what result.

    Attributes:
        name: The name of the property.
        is_checked: Whether the run violated the property or could have violated it.
        is_violated: Whether the run had a violation that the peers are to blame for.
        skipped_for: The name of the reason why checking stopped, such as "too-hard", or "".
        lack: If the run gave the property nothing to check, a sentence that says what was missing.
        due: For a liveness property, whether the run was fault-free for long enough to test it.
        is_decided: Whether the property holds or is violated at the end of the run.
        open_reason: If the run has tested the property without a result, the verdict's text.
        seems_idle: Whether no event showed that the peers do anything. The runs of a search do not
            record changes of variables, so this is not certain.
    """

    name: str
    is_checked: bool = False
    is_violated: bool = False
    skipped_for: str = ""
    lack: str = ""
    due: DueRecord | None = None
    is_decided: bool = False
    open_reason: str = ""
    seems_idle: bool = False


@dataclass
class _Counts:
    """The totals of the `RunCheck` results for one property, as numbers of runs.

    `with_peer_down` counts the checked runs in which a peer was down. It is None for a property
    that does not record this. `held` and `open` count the runs by the property's status at the end,
    whether or not it was due. `undecided` counts the runs that this property kept from passing.
    """

    checked: int = 0
    violated: int = 0
    relapsed: int = 0
    with_peer_down: int | None = None
    skipped: Counter[str] = field(default_factory=Counter)
    lack: str = ""
    has_deadline: bool = False
    held: int = 0
    open: int = 0
    undecided: int = 0
    open_reason: str = ""

    @property
    def is_proven(self) -> bool:
        # A run passes if a condition is true before it is due. Among many runs, a few may do so by
        # chance, for example because only one peer is left. So we require a majority of them.
        return bool(self.checked) or self.held > self.open

    def add_deadline(self, due: DueRecord, *, is_checked: bool) -> None:
        """Count the facts about a liveness property's deadline in one run."""
        self.has_deadline = True
        if due.has_relapsed:
            self.relapsed += 1
        if due.had_peer_down is not None:
            self.with_peer_down = self.with_peer_down or 0
            if is_checked and due.had_peer_down:
                self.with_peer_down += 1

    def add(self, later: "_Counts") -> None:
        self.checked += later.checked
        self.violated += later.violated
        self.relapsed += later.relapsed
        if later.with_peer_down is not None:
            self.with_peer_down = (self.with_peer_down or 0) + later.with_peer_down
        self.skipped += later.skipped
        self.lack = self.lack or later.lack
        self.has_deadline |= later.has_deadline
        self.held += later.held
        self.open += later.open
        self.undecided += later.undecided
        self.open_reason = self.open_reason or later.open_reason


class CheckCounter:
    """Adds up, for each property, how many runs checked, violated or skipped it.

    Attributes:
        paused_runs: The number of runs in which an invariant held only if paused peers were
            ignored.
        has_decided_run: Whether some run passes or fails when it is run on its own.
        requests: The most demanding kind of client requests in any run.
        has_activity: Whether the peers are known to have done something in some run.
    """

    def __init__(self) -> None:
        self.counts: dict[str, _Counts] = {}
        self.paused_runs = 0
        self.requests = Requests.NONE
        self.has_decided_run = self.has_activity = False

    def add_run(self, checks: Iterable[RunCheck]) -> None:
        """Add the results of one run, which has one `RunCheck` for each property."""
        for check in checks:
            counts = self.counts.setdefault(check.name, _Counts())
            if check.is_checked:
                counts.checked += 1
            if check.is_violated:
                counts.violated += 1
            counts.lack = counts.lack or check.lack
            if check.is_decided and not check.skipped_for:
                counts.held += 1
            if check.open_reason and not check.skipped_for:
                counts.open += 1
                counts.open_reason = counts.open_reason or check.open_reason
            self.has_activity |= check.is_violated or not check.seems_idle
            if check.skipped_for:
                counts.skipped[check.skipped_for] += 1
            if check.due is not None:
                counts.add_deadline(check.due, is_checked=check.is_checked)

    def add_verdict(
        self, scenario: Scenario, checks: Sequence[RunCheck], requests: Requests
    ) -> None:
        """Record whether the run with these `checks` is undecided. Call `add_run` first."""
        self.requests = max(self.requests, requests)
        if self.has_decided_run:  # The reasons matter only if every run is undecided.
            return
        decided = {check.name for check in checks if check.is_decided}
        unproven = find_unproven(scenario, [check.name for check in checks], decided, requests)
        undecided = [check for check in checks if check.open_reason or check.name in unproven]
        self.has_decided_run = not undecided or any(check.is_violated for check in checks)
        for check in undecided:
            self.counts[check.name].undecided += 1

    def confirmed_counts(self) -> dict[str, _Counts]:
        """Return `counts`, but with nothing checked that needs active peers if they were idle."""
        idle = () if self.has_activity else NEED_ACTIVITY
        return {
            name: _Counts(lack=counts.lack or IDLE) if name in idle else counts
            for name, counts in self.counts.items()
        }

    def list_lacking(self, scenario: Scenario, promised: Collection[str]) -> list[str]:
        """Return the properties whose lack of evidence keeps the search from passing.

        If each run is undecided, but for different reasons, these are the most common reasons.
        """
        totals = self.confirmed_counts()
        proven = {name for name, counts in totals.items() if counts.is_proven}
        unproven = find_unproven(scenario, totals, proven, self.requests, promised)
        if unproven or self.has_decided_run:
            return unproven
        most = max((counts.undecided for counts in totals.values()), default=0)
        return [name for name, counts in totals.items() if counts.undecided == most]

    def add(self, later: "CheckCounter") -> None:
        """Merge the counts of `later` into this counter."""
        for name, counts in later.counts.items():
            self.counts.setdefault(name, _Counts()).add(counts)
        self.paused_runs += later.paused_runs
        self.has_decided_run |= later.has_decided_run
        self.requests = max(self.requests, later.requests)
        self.has_activity |= later.has_activity


class PropertyCheck(msgspec.Struct, frozen=True):
    """How many runs of a failure search have tested the property `name`.

    Attributes:
        checked: The number of runs that violated the property or could have violated it. For
            liveness, these are the runs that left the peers enough time to recover.
        violated: The number of runs that violated the property.
        skipped: By reason, the number of runs in which the check was skipped or stopped early. The
            usual reason is that the run had worse faults than the peers must survive.
        text: The same in sentences, with any warnings and with advice on how to check more.
    """

    name: str
    checked: int
    violated: int
    skipped: Mapping[str, int]
    text: str


def summarize_checks(
    scenario: Scenario, counter: CheckCounter, schedules: int, unchanged: Sequence[str]
) -> list[PropertyCheck]:
    """Turn the totals in `counter` into a report for each property, with warnings and advice.

    Args:
        schedules: The number of schedules that the search has run.
        unchanged: The invariants whose inputs never changed in any schedule.
    """
    checks = []
    for name, counts in counter.confirmed_counts().items():
        sentences = [_describe_counts(name, counts, schedules)]
        if counts.open and not (counts.is_proven and counter.has_decided_run):
            sentences.append(
                f"It was undecided at the end of {counts.open:,} of the schedules. For "
                f"example: {counts.open_reason}"
            )
        if list(counter.counts) == [Code.name] and not counts.violated:
            from ringscope.checking.result.text import ONLY_CODE_CHECKED  # Few searches need it.

            is_enough = scenario.capabilities.checks_itself()
            sentences.append(ONLY_CODE_CHECKED if is_enough else missing_invariant(scenario).text)
        sentences += _advise(scenario, name, counts, schedules)
        if name == Invariant.name and counter.paused_runs:
            sentences.append(_PAUSE_WARNING.format(count=f"{counter.paused_runs:,}"))
        if name == Invariant.name and unchanged:
            sentences.append(describe_unchanged(unchanged, " in any schedule"))
        skipped = dict(counts.skipped.most_common())
        text = " ".join(sentences)
        checks.append(PropertyCheck(name, counts.checked, counts.violated, skipped, text))
    return checks


def _describe_counts(name: str, counts: _Counts, schedules: int) -> str:
    how = "due" if counts.has_deadline else "checked"
    noun = verb(schedules, "schedule", "schedules")
    text = f"{name}: {how} in {counts.checked:,} of {schedules:,} {noun}"
    if counts.with_peer_down is not None and counts.checked:
        text += f" ({counts.with_peer_down:,} with a peer down)"
    if counts.held and not counts.checked:
        text += f", but true at the end of {counts.held:,}"
    if counts.violated:
        text += f", and violated in {counts.violated:,}"
    clauses = {**REASONS, TOO_HARD: _TOO_HARD_CLAUSE, LOST_STATE: _LOST_STATE_CLAUSE}
    skipped = (
        f"in {count:,} {verb(count, 'schedule', 'schedules')}, {clauses[reason]}"
        for reason, count in counts.skipped.most_common()
    )
    return f"{'; '.join([text, *skipped])}."


def _advise(scenario: Scenario, name: str, counts: _Counts, schedules: int) -> Iterator[str]:
    """Yield hints for the report on property `name`, such as how to test it in more runs."""
    profile = profile_of(scenario)
    if counts.relapsed:
        yield (
            f"Warning: in {counts.relapsed:,} of the schedules, a liveness condition became true "
            f"and then false again, without a fault. {FORMS_ADVICE}"
        )
    if counts.violated:
        return
    for reason in counts.skipped:
        if reason == TOO_HARD:
            yield _TOO_HARD_ADVICE
        elif advice := profile.advise_on_skipped(reason):
            yield advice
    if not counts.checked and counts.skipped.total() < schedules:
        if counts.lack:
            yield counts.lack
        if counts.has_deadline:
            ticks = recovery_ticks(scenario)
            yield (
                f"This property is checked only after {ticks:,} ticks without a fault; a larger "
                "value of TICKS may help."
            )
        if advice := profile.advise_on_unchecked(name):
            yield advice
    if counts.with_peer_down == 0 and (advice := profile.advise_on_tolerance()):
        yield advice
