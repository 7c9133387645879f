"""Generate the actions that the course's test driver performs: operations, crashes and loss.

The ticks are the same as in the course. If a cluster is too large to have finished joining when the
keys are inserted, the whole schedule is delayed. With four peers starting per tick, this happens
above 200 peers.
"""

import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.simulation.faults.network import Drop
from ringscope.simulation.faults.peers import FailBystander, FailHalf, FailRandom, FailReplicas
from ringscope.simulation.scenario.rules import UNCOUNTED_OPERATIONS
from ringscope.simulation.scenario.scenario import INSERT_TICK, Scenario
from ringscope.support.randomness import draw_many, stream_key

#: The peer to which all other peers send their join requests.
INTRODUCER = 1
#: The first tick in which `DROP_MSG` loses messages, and the first in which it no longer does.
LOSS_TICKS = (51, 301)
CRASH_TICK = 100
TEST_TICKS = (150, 175, 225, 275, 285)

CONSONANTS, VOWELS = (np.frombuffer(letters, np.uint8) for letters in (b"lmnrstkbdfv", b"aeiou"))
VALUES = [f"value{number}" for number in range(100)]
INVALID_KEY = "invalidKey"
#: Above this many keys, we use seven letters, because five-letter keys would soon run out.
FEW_KEYS = 10_000
#: Words that appear in the log and that could contain a generated key as a substring.
LOGGED_WORDS = f"coordinator delete removed {INVALID_KEY}"


def test_pairs(scenario: Scenario, seed: int) -> list[tuple[str, str]]:
    """Generate the distinct (key, value) pairs of the course's CRUD test, sorted by key.

    Keys are pronounceable, such as *kadom*. They have five letters as in the course, or seven if
    there are many. The course's grader searches whole log lines for keys and tick numbers. So keys
    contain no digits, and a key that is part of another word in the log is replaced.
    """
    length = 5 if scenario.keys <= FEW_KEYS else 7
    pairs: dict[str, str] = {}
    first = 1
    while (missing := scenario.keys - len(pairs)) > 0:
        drawn = draw_many(stream_key(seed, "keys"), first, missing * (length + 1))
        first += len(drawn)
        *letters, values = drawn.reshape(missing, length + 1).T
        for index, numbers in enumerate(letters):
            alphabet = VOWELS if index % 2 else CONSONANTS
            letters[index] = alphabet[numbers * len(alphabet) >> 32]
        keys = np.column_stack(letters).view(f"S{length}").ravel().tolist()
        for key, value in zip(map(bytes.decode, keys), (values * 100 >> 32).tolist(), strict=True):
            if key not in LOGGED_WORDS:
                pairs[key] = VALUES[value]
    return [(key, pairs[key]) for key in sorted(pairs)]


def course_timeline(scenario: Scenario, seed: int) -> list[Action]:
    """Return the operations and faults that the course's driver performs in this scenario.

    They follow from the settings `CRUD_TEST`, `DROP_MSG` and `SINGLE_FAILURE`. The list is not
    sorted by tick, but the actions of any one tick are in the order in which they apply.
    """
    delay = scenario.schedule_delay
    actions: list[Action] = []
    if scenario.crud_test is not None:
        pairs = test_pairs(scenario, seed)
        actions += [Create(INSERT_TICK + delay, key, value, None) for key, value in pairs]
        actions += _crud_test(scenario.crud_test, pairs, delay)
    offered = scenario.capabilities
    # These peers are not a key-value store. They may be just a failure detector, for example.
    if offered.workload or not offered.has_clients:
        actions = [action for action in actions if not isinstance(action, ClientOperation)]
    if scenario.drop_messages:
        first, end = LOSS_TICKS
        actions.append(Drop(first + delay, scenario.drop_probability, until=end + delay))
    if scenario.single_failure is not None:
        crash = FailRandom if scenario.single_failure else FailHalf
        actions.append(crash(CRASH_TICK + delay))
    return actions


def list_counted_operations(scenario: Scenario, test: list[Action]) -> set[tuple[str, str]] | None:
    """Return the (kind, key) pairs whose log lines are graded, or None if all lines are.

    `test` is the scenario's `course_timeline`. If a store test sends no operation itself, as to a
    node with a workload, its rules apply to the operations in the scenario's lines.
    """
    if scenario.rules < UNCOUNTED_OPERATIONS:
        return None
    counted = {(action.kind, action.key) for action in test if isinstance(action, ClientOperation)}
    if scenario.single_failure is None and not counted:
        return None
    return counted


def course_conf(scenario: Scenario) -> str:
    """Return the scenario's settings in the text format that the course's `Params` class reads."""
    if scenario.capabilities.has_clients:
        return f"MAX_NNB: {scenario.peers}\nCRUD_TEST: {scenario.crud_test or 'CREATE'}\n"
    is_single_failure = scenario.single_failure is not False  # None means that it is not set.
    return (
        f"MAX_NNB: {scenario.peers}\n"
        f"SINGLE_FAILURE: {is_single_failure:d}\n"
        f"DROP_MSG: {scenario.drop_messages:d}\n"
        f"MSG_DROP_PROB: {scenario.drop_probability}\n"
        "CRUD_TEST: CREATE\n"
    )


def _crud_test(test: str, pairs: list[tuple[str, str]], delay: int) -> list[Action]:
    if test == "DELETE":
        return _deletes(pairs, TEST_TICKS[0] + delay)
    if test == "READ":
        key, value = pairs[0] if pairs else (INVALID_KEY, None)
        return _failing_replicas(Read, key, value, None, delay)
    if test == "UPDATE":
        key = pairs[min(1, len(pairs) - 1)][0] if pairs else INVALID_KEY
        return _failing_replicas(Update, key, "newValue", "invalidValue", delay)
    return []


def _deletes(pairs: list[tuple[str, str]], tick: int) -> list[Action]:
    """Return deletes for the 2nd to the 51st key, followed by one for a key that does not exist."""
    valid = [Delete(tick, *pair) for pair in pairs[1:51]]
    return [*valid, Delete(tick, INVALID_KEY)]


def _failing_replicas(
    kind: type[ClientOperation], key: str, value: str | None, invalid_value: str | None, delay: int
) -> list[Action]:
    """Return the course's READ or UPDATE test, which uses `key` while its replicas crash.

    The last operation uses a missing key and `invalid_value`. All ticks are shifted by `delay`.
    """
    first, second, third, repaired, last = (tick + delay for tick in TEST_TICKS)

    def operate(tick: int) -> Action:
        return kind(tick, key, value)

    return [
        operate(first),
        FailReplicas(second, 1, key),
        operate(second),
        FailReplicas(third, 2, key),
        operate(third),
        operate(repaired),
        FailBystander(last, key),
        operate(last),
        kind(last, INVALID_KEY, invalid_value),
    ]
