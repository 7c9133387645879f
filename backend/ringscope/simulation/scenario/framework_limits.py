"""Find the client operations that the course's C++ framework cannot handle.

A student cannot submit changes to `Message`, `Entry`, `HashTable`, `EmulNet` or `Log`, and the
course's tests never use such operations. So they say nothing about the student's code.

New input is refused by the `check_` functions. The parser itself accepts these lines, because
stored runs and links may contain them. The result of such a run names the limit instead.

These functions also refuse a value after the key of a read or delete, for peers of any kind. It has
no effect, but it looks like an expected answer.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.operations import ClientOperation, Create, Delete, Read
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.ineffective_lines import is_driver_value
from ringscope.simulation.scenario.scenario import Scenario, load_scenario, parse_scenario
from ringscope.support.phrasing import clip
from ringscope.support.testcases import shipped

#: The most bytes in a key and its value together. The network carries 3,983 bytes, and `Message`
#: and `Entry` add about 50.
MAX_TEXT_BYTES = 3900
_SHOWN_CHARACTERS = 60
#: Matches the setting that every saved run has.
_RULES_LINE = re.compile(r"^RULES:", re.MULTILINE)


class FrameworkLimit(NamedTuple):
    """Something that the framework cannot do, and how to avoid it. Both texts are clauses."""

    fact: str
    advice: str


EXISTING_KEY = FrameworkLimit(
    "the key may already exist, and the course's HashTable reports success for such a create but "
    "keeps the old value",
    "use UPDATE or another key, or DELETE the key first",
)
_CHARACTER_LIMITS = {
    ":": FrameworkLimit(
        "the course's Message and Entry classes split their text at colons",
        "use a key and a value without “:”",
    ),
    "%": FrameworkLimit(
        "the course's Log class reads “%” as a format of printf",
        "use a key and a value without “%”",
    ),
}


def has_framework(scenario: Scenario) -> bool:
    """Return whether the peers are a store in the course's C++ framework."""
    offered = scenario.capabilities
    return offered.store_delay is not None and offered.has_clients


def find_start_limit(scenario: Scenario, tick: int) -> FrameworkLimit | None:
    """Return the limit that an operation in `tick` exceeds by being too early, or None."""
    first = scenario.first_client_tick
    if tick >= first:
        return None
    return FrameworkLimit(
        f"the course's framework does not start the store until tick {first}",
        f"send the operation at tick {first} or later",
    )


def find_text_limit(key: str, value: str | None) -> FrameworkLimit | None:
    """Return the limit that an operation's texts exceed, or None. `value` is the value to store."""
    if value == "":
        return FrameworkLimit(
            "the course's HashTable takes an empty value for a missing key",
            "use a value that is not empty",
        )
    text = key + (value or "")
    for character, limit in _CHARACTER_LIMITS.items():
        if character in text:
            return limit
    size = len(text.encode(errors="replace"))
    if size > MAX_TEXT_BYTES:
        return FrameworkLimit(
            f"a message in the course's network has room for {MAX_TEXT_BYTES:,} bytes of key and "
            f"value, and this operation has {size:,}",
            "use a shorter key or value",
        )
    return None


def show_operation(text: str) -> str:
    """Return the text of an operation in quotes, shortened for a message."""
    return f"“{clip(text, _SHOWN_CHARACTERS)}”"


def fit_shipped(scenario: Scenario) -> Scenario:
    """Return `scenario`, with its first creates moved to the store's start if it is a shipped one.

    Most of our scenarios create their keys a few ticks too early for C++. They stay as they are if
    anything else happens that early, because the order of their actions would change.
    """
    if not (has_framework(scenario) and scenario.name in shipped()) or _is_saved(scenario):
        return scenario
    first = scenario.first_client_tick
    early = [action for action in scenario.timeline if action.tick < first]
    if not (early and all(isinstance(action, Create) for action in early)):
        return scenario
    if scenario.timeline != load_scenario(shipped()[scenario.name]).timeline:
        return scenario  # This is a user's file with the same name.
    text = scenario.text
    for tick in {action.tick for action in early}:
        text = re.sub(rf"(?m)^AT {tick} ", f"AT {first} ", text)
    return parse_scenario(text, scenario.name)


def list_errors(scenario: Scenario) -> list[ScenarioError]:
    """Return an error for each line of `scenario` that the framework cannot handle."""
    errors: dict[int, ScenarioError] = {}  # By line, because a series has many operations.
    unsupported = _list_unsupported(scenario, scenario.seed, scenario.timeline)
    extra = _list_extra_values(scenario.timeline, is_saved=_is_saved(scenario))
    for index, error in (*extra, *unsupported):
        line = scenario.lines[index]
        if line not in errors:
            errors[line] = error.with_location(f"{scenario.name}.conf", line)
    return list(errors.values())


def check_scenario(scenario: Scenario, known: Scenario | None = None) -> None:
    """Raise `ScenarioError` for the first line of `scenario` that the framework cannot handle.

    `known` is a scenario that has been accepted, and that `scenario` was made from. An error that
    it has too is ignored, so that users can still add faults to a stored run.
    """
    accepted = {error.reason for error in list_errors(known)} if known else set()
    for error in list_errors(scenario):
        if error.reason not in accepted:
            raise error


def check_unless_saved(scenario: Scenario) -> None:
    """Call `check_scenario`, except for the text of a stored run, a recording or a link."""
    if not _is_saved(scenario):
        check_scenario(scenario)


def _is_saved(scenario: Scenario) -> bool:
    return _RULES_LINE.search(scenario.text) is not None


def check_added(
    scenario: Scenario, seed: int, done: Sequence[Action], added: Sequence[Action]
) -> None:
    """Raise `ScenarioError` if the framework cannot handle `added`, after the injected `done`.

    An added create is also refused if the scenario creates the same key later.
    """
    if not any(isinstance(action, ClientOperation) for action in added):
        return
    for _, error in _list_extra_values(added, is_saved=False):
        raise error
    if not has_framework(scenario):
        return
    # Only an earlier create or delete of the same key can affect an added operation.
    keys = {action.key for action in added if isinstance(action, ClientOperation)}
    earlier = [
        action
        for action in (*scenario.timeline, *done)
        if isinstance(action, (Create, Delete)) and action.key in keys
    ]
    accepted = {index for index, _ in _list_unsupported(scenario, seed, earlier)}
    for index, error in _list_unsupported(scenario, seed, [*earlier, *added]):
        if index not in accepted:
            raise error


def _list_extra_values(
    actions: Sequence[Action], *, is_saved: bool
) -> Iterator[tuple[int, ScenarioError]]:
    """Yield the index and the error of each read or delete that has a value."""
    for index, action in enumerate(actions):
        if not isinstance(action, Read | Delete) or action.value is None:
            continue
        # Ringscope writes such values when it saves a course test as `AT` lines.
        if not (is_saved and is_driver_value(action.value)):
            yield index, action.extra_text_error(action.value)


class _Numbered(NamedTuple):
    """An operation, and its index among the user's actions, or None in the course's own test."""

    operation: ClientOperation
    position: int | None


def _list_unsupported(
    scenario: Scenario, seed: int, actions: Sequence[Action]
) -> Iterator[tuple[int, ScenarioError]]:
    """Yield the index and the error of each of `actions` that the framework cannot handle."""
    if not (has_framework(scenario) and actions):
        return
    created: dict[str, _Numbered] = {}  # By key, the create since which there was no delete.
    for numbered in _list_operations(course_timeline(scenario, seed), actions):
        operation, position = numbered
        limit = find_start_limit(scenario, operation.tick)
        limit = limit or find_text_limit(operation.key, operation.result)
        if limit is None and isinstance(operation, Delete):
            created.pop(operation.key, None)
        elif limit is None and isinstance(operation, Create):
            first = created.setdefault(operation.key, numbered)
            if first is not numbered:
                limit = EXISTING_KEY
                if position is None:  # The user has to change the create that came first.
                    position = first.position
        if limit and position is not None:
            shown = show_operation(str(operation))
            yield position, ScenarioError(f"C++ cannot run {shown}: {limit.fact}; {limit.advice}")


def _list_operations(test: Iterable[Action], actions: Iterable[Action]) -> list[_Numbered]:
    """Return the operations of the course's `test` and of `actions`, in the order of the run."""
    operations = [_Numbered(action, None) for action in test if isinstance(action, ClientOperation)]
    for position, action in enumerate(actions):
        if isinstance(action, ClientOperation):
            operations.append(_Numbered(action, position))
    return sorted(operations, key=attrgetter("operation.tick"))
