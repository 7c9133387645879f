"""Write a run as a test. An expectation needs three agreeing sources.

The specification must promise it, the saved run must have met it, and it must hold when the test
runs on correct stores. Otherwise the test has a comment in its place.
"""

from collections.abc import Callable

from ringscope.analysis.exports.as_test.deadlines import Deadline, list_missed
from ringscope.analysis.exports.as_test.draft import Draft, Line
from ringscope.analysis.exports.as_test.portable import choose_steps, simplify_texts
from ringscope.analysis.exports.as_test.promises import add_promises
from ringscope.analysis.exports.as_test.roles import name_by_role
from ringscope.analysis.exports.as_test.schedule import schedule
from ringscope.analysis.exports.as_test.seen import watch_run
from ringscope.analysis.exports.as_test.steps import SETTLE_TICKS, Step, list_kept
from ringscope.analysis.exports.as_test.trials import SEEDS, try_test
from ringscope.analysis.exports.as_test.words import describe_answer, is_among, quote
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.settings import SETTINGS, ScenarioSettings
from ringscope.support.phrasing import join_words

#: These limits keep the trial runs short.
MAX_PEERS = 50
MAX_ACTIONS = 200
_DEFAULT_POINTS = 10
#: The settings that change what a store does. A test leaves them to each store.
_STORE_SETTINGS = (
    "STORE", "FANOUT", "T_FAIL", "T_CLEANUP", "REPLICAS", "VIRTUAL_NODES", "READ_QUORUM",
    "WRITE_QUORUM", "OPERATION_TIMEOUT",
)  # fmt: skip
_ADVICE = "create a key, crash one or two of its replicas, read the key, and save again"


class NoTestError(ValueError):
    """A run cannot be saved as a test. The message says why, and what to do."""


def write_test(
    inputs: RunInputs, until: int, yield_now: Callable[[], object] = lambda: None
) -> str:
    """Return the text of a test with the actions of a run before the tick `until`.

    Args:
        yield_now: Called regularly, so that a server can handle other requests.

    Raises:
        NoTestError: If the run is too large, is not that of a store, or has nothing to expect.
    """
    scenario = inputs.scenario
    _check_scenario(scenario)
    steps = choose_steps(inputs, watch_run(inputs, until, yield_now))
    _check_steps(steps, until)
    steps = name_by_role(steps, scenario.placement)
    renamed = simplify_texts(steps)
    ticks = schedule(steps, scenario.peers)
    add_promises(steps, scenario.peers)
    draft = Draft(scenario.peers, ticks, scenario.points or _DEFAULT_POINTS, steps)
    _withdraw_unseen_answers(draft, renamed)
    _withdraw_unseen_conditions(draft, inputs, renamed, yield_now)
    stores = _withdraw_what_fails(draft, yield_now)
    draft.remarks = _describe_origin(scenario, stores, has_renamed=bool(renamed))
    return draft.text


def _check_scenario(scenario: Scenario) -> None:
    offered = scenario.capabilities
    if offered.workload or not (offered.has_clients or offered.has_member_lists):
        raise NoTestError(
            "a saved test needs peers with member lists or with the course's operations, and "
            f"{offered.name} has its own protocol; export the run as a .conf, and add EXPECT lines"
        )
    if scenario.peers > MAX_PEERS:
        raise NoTestError(
            f"a run with {scenario.peers} peers is too large to be saved as a test; set MAX_NNB to "
            f"{MAX_PEERS} or less"
        )


def _check_steps(steps: list[Step], until: int) -> None:
    if not steps:
        raise NoTestError(f"the run has no operation and no fault before tick {until}; {_ADVICE}")
    if len(steps) > MAX_ACTIONS:
        tick = steps[MAX_ACTIONS].action.tick
        raise NoTestError(
            f"the run has {len(steps)} actions, but a saved test can have at most {MAX_ACTIONS}; "
            f"save only the ticks before {tick}, with `export --to {tick}`, or in the dashboard "
            "from a branch that you start a little earlier"
        )


def _list_expectations(draft: Draft) -> list[Line]:
    return [line for line in draft.lines if line.step]


def _withdraw_unseen_answers(draft: Draft, renamed: dict[str, str]) -> None:
    for line in _list_expectations(draft):
        if line.step and line.condition is None:
            answer = describe_answer(line.step.seen.answer, renamed)
            if not is_among(answer, line.step.answers):
                line.withdraw(f"the saved run got {answer}. At this tick, a correct store meets it")


def _withdraw_unseen_conditions(
    draft: Draft, inputs: RunInputs, renamed: dict[str, str], yield_now: Callable[[], object]
) -> None:
    lines: dict[Deadline, list[Line]] = {}
    for line in _list_expectations(draft):
        if line.step and line.condition:
            condition = line.condition
            for old, new in renamed.items():
                condition = condition.replace(f"key {quote(new)} has", f"key {quote(old)} has")
            tick = line.step.seen.action.tick
            lines.setdefault(Deadline(condition, tick, tick + SETTLE_TICKS), []).append(line)
    for deadline in list_missed(inputs, list(lines), yield_now):
        for line in lines[deadline]:
            line.withdraw(f"the saved run did not meet it within {SETTLE_TICKS} ticks")


def _withdraw_what_fails(draft: Draft, yield_now: Callable[[], object]) -> list[str]:
    """Change `draft` until correct stores pass it, and return the names of these stores."""
    while _list_expectations(draft):
        lines = draft.lines
        trial = try_test(draft.text, yield_now)
        if trial.has_passed:
            return trial.stores
        for number in sorted(trial.failed_lines):
            lines[number - 1].withdraw("a correct store did not meet it in a trial run")
        if not trial.failed_lines:
            _leave_out_end(draft)
    notes = [note for step in draft.steps for note in step.notes]
    reason = f" ({notes[0].removesuffix('.')})" if notes else ""
    raise NoTestError(
        f"nothing in this run can be expected of every correct store{reason}; in a run without "
        f"message loss or partitions, {_ADVICE}"
    )


def _leave_out_end(draft: Draft) -> None:
    """Leave out the steps after the last expectation, or else the last step."""
    kept = list_kept(draft.steps)
    last = max(index for index, step in enumerate(kept) if step.answers or step.conditions)
    for step in kept[last + 1 :] or kept[last:]:
        step.notes.clear()
        step.leave_out("a correct store did not pass with it in a trial run")


def _describe_origin(scenario: Scenario, stores: list[str], *, has_renamed: bool) -> list[str]:
    """Return the sentences of the comment at the top of the test."""
    sentences = [
        f"Saved from the run {scenario.name}, with ticks that leave time for slower stores.",
        f"Passed by {join_words(stores)}, with {len(SEEDS)} seeds.",
    ]
    changed = []
    for name in _STORE_SETTINGS:
        field = SETTINGS[name].field
        if getattr(scenario, field) != getattr(ScenarioSettings, field):
            changed.append(name)
    if changed:
        sentences.append(f"Each store uses its own {join_words(changed)}.")
    if has_renamed:
        sentences.append("Keys and values that C++ cannot handle are spelled differently.")
    return sentences
