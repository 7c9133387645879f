"""The table of the settings that a `.conf` can have.

To add a setting, add a field to `ScenarioSettings` whose default is today's behaviour. The parser,
the editor and `Scenario` pick it up from there, and `make test` names the lists that still lack it.
Existing runs keep their ids, and a node's constant of the same name keeps its meaning.

Never change the default of a released setting or the order of the fields. Stored runs rely on both.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, fields
from typing import Any, NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.param_types import MAX_TICKS
from ringscope.simulation.scenario.rules import NEWEST_RULES, OLDEST_RULES
from ringscope.support.intake.values import (
    UnreadableError,
    read_choice,
    read_flag,
    read_probability,
    read_whole,
)

MAX_PEERS = 30_000
#: The maximum number of peers that can run a user's node, which is executed as plain Python.
MAX_NODE_PEERS = 1_000
MAX_KEYS = 1_000_000
MAX_REPLICAS = 100
MAX_VIRTUAL_NODES = 256
#: The maximum number of positions on a ring. It is low because each member list needs its own ring.
MAX_POSITIONS = 10_000
MAX_SEED = 2**63 - 1
MAX_POINTS = 10_000

#: Accepted aliases of settings. Some versions of the course's files use `NODES`.
OTHER_NAMES = {"NODES": "MAX_NNB", "PEERS": "MAX_NNB", "MSG_DROP_PROBABILITY": "MSG_DROP_PROB"}


class Setting(NamedTuple):
    """The description of one setting of a `.conf`.

    Attributes:
        name: The key in the file, such as `MAX_NNB`.
        field: The attribute of `Scenario` that holds the value, such as `peers`.
        reader: Parses a value, or raises `UnreadableError`.
        example: A valid value, for error messages and for the editor.
        meaning: A sentence that explains the setting to users.
    """

    name: str
    field: str
    reader: Callable[[str], Any]
    example: str
    meaning: str

    def read(self, word: str) -> Any:
        """Parse `word` as a value of this setting, or raise `ScenarioError` if it is invalid."""
        try:
            return self.reader(word)
        except UnreadableError as error:
            advice = "" if error.meant else f"; write for example {self.name}: {self.example}"
            raise ScenarioError(f"{self.name} {error}{advice}") from None


# --- how values are read --------------------------------------------------------------------------


def _whole(low: int, high: int) -> Callable[[str], int]:
    return lambda word: read_whole(word, low, high)


def _one_of(words: Callable[[], Iterable[str]]) -> Callable[[str], str]:
    return lambda word: read_choice(word, words())


def _protocols() -> Iterable[str]:
    # This import is deferred because it loads the kernels, which parsing does not need.
    from ringscope.peers.membership.registry import PROTOCOLS

    return PROTOCOLS


def _stores() -> Iterable[str]:
    from ringscope.peers.store.buggy_stores import STORES

    return STORES


def read_assumption_names(text: str) -> str:
    """Parse the value of `ALLOW`, and return the assumption names in a standard form.

    The result is comma-separated, in lower case and in a fixed order. "all" expands to every name.
    """
    from ringscope.peers.python.assumptions import ASSUMPTION_NAMES

    known = [*ASSUMPTION_NAMES, "all"]
    words = text.replace(",", " ").split() or [text]
    named = {read_choice(word, known).lower() for word in words}
    return ",".join(name for name in ASSUMPTION_NAMES if name in named or "all" in named)


# --- the table ------------------------------------------------------------------------------------


def setting(
    default: Any, reader: Callable[[str], Any], example: str, meaning: str, name: str = ""
) -> Any:
    """Declare a field of `ScenarioSettings`. The arguments after `default` are as in `Setting`.

    `name` defaults to the field's name in upper case. The field is not a constructor argument: only
    the parser sets it, so a scenario cannot differ from its text.
    """
    metadata = {"name": name, "reader": reader, "example": example, "meaning": meaning}
    return field(default=default, init=False, metadata=metadata)


@dataclass(frozen=True, kw_only=True)
class ScenarioSettings:
    """The values of the settings of a `.conf`. Times are in ticks."""

    peers: int = setting(0, _whole(1, MAX_PEERS), "10", "Number of peers.", "MAX_NNB")
    single_failure: bool | None = setting(
        None,
        read_flag,
        "1",
        "Which peers crash at tick 100: the value 1 crashes one random peer, and 0 crashes "
        "half of the group.",
    )
    drop_messages: bool = setting(
        False,
        read_flag,
        "1",
        "Whether messages can be lost in ticks 51 to 300: yes (1) or no (0).",
        "DROP_MSG",
    )
    drop_probability: float = setting(
        0.0,
        read_probability,
        "0.1",
        "Probability, from 0 to 1, that a message is lost when DROP_MSG is 1.",
        "MSG_DROP_PROB",
    )
    crud_test: str | None = setting(
        None, _one_of(lambda: ("CREATE", "READ", "UPDATE", "DELETE")), "READ",
        "Which of the course's store tests to run: CREATE, READ, UPDATE or DELETE.",
    )  # fmt: skip
    seed: int = setting(
        425, _whole(0, MAX_SEED), "425", "Determines all random choices in the run."
    )
    ticks: int = setting(
        700, _whole(1, MAX_TICKS), "700",
        "Length of the run in ticks. The default is 700, plus the extra "
        "time that a large group needs to become stable.",
    )  # fmt: skip
    starts_per_tick: int = setting(
        4, _whole(1, MAX_PEERS), "4",
        "How many peers start in each tick, in order of their numbers.",
    )  # fmt: skip
    membership: str = setting(
        "GOSSIP", _one_of(_protocols), "ALL_TO_ALL",
        "The membership protocol: GOSSIP, ALL_TO_ALL (heartbeats go to all members), or NODE (the "
        "node's own code).",
    )  # fmt: skip
    store: str = setting(
        "SOUND", _one_of(_stores), "CASE-1",
        "Which store the peers run: the correct store (SOUND), or a buggy store such as CASE-1, "
        "which ignores one rule of the protocol.",
    )  # fmt: skip
    node: str | None = setting(
        None, str, "raft", "A node written in Python, which all peers run instead of the store."
    )
    allow: str | None = setting(
        None, read_assumption_names, "loss",
        "Which of the node's assumptions the run may break, separated by commas, or ALL.",
    )  # fmt: skip
    fanout: int = setting(
        3, _whole(1, MAX_PEERS), "3", "Number of members that a peer gossips to in each tick."
    )
    t_fail: int = setting(
        10, _whole(1, MAX_TICKS), "10",
        "Ticks without a new heartbeat after which a member is suspected.",
    )  # fmt: skip
    t_cleanup: int = setting(
        20, _whole(2, MAX_TICKS), "20",
        "Ticks without a new heartbeat after which a member is removed. Must be more than T_FAIL.",
    )  # fmt: skip
    replicas: int = setting(3, _whole(1, MAX_REPLICAS), "3", "Number of copies of each key.")
    virtual_nodes: int = setting(
        1, _whole(1, MAX_VIRTUAL_NODES), "8",
        "Number of positions that each peer has on the ring. More "
        "positions spread the keys more evenly.",
    )  # fmt: skip
    read_quorum: int = setting(
        2,
        _whole(1, MAX_REPLICAS),
        "2",
        "Number of replicas that must answer for a read to succeed. Must be at most REPLICAS.",
    )
    write_quorum: int = setting(
        2, _whole(1, MAX_REPLICAS), "2",
        "Number of replicas that must answer for a create, update or "
        "delete to succeed. Must be at most REPLICAS.",
    )  # fmt: skip
    keys: int = setting(100, _whole(1, MAX_KEYS), "100", "Number of keys that a CRUD test creates.")
    operation_timeout: int = setting(
        10,
        _whole(2, MAX_TICKS),
        "10",
        "Ticks after which a coordinator stops waiting and the operation times out.",
    )
    rules: int = setting(
        NEWEST_RULES, _whole(OLDEST_RULES, NEWEST_RULES), str(NEWEST_RULES),
        "Version of the simulation rules that the run uses. The default is the newest version.",
    )  # fmt: skip
    points: int | None = setting(
        None, _whole(0, MAX_POINTS), "20",
        "Points that a store earns if all expectations hold. In a suite, the default is 1.",
    )  # fmt: skip


#: All built-in settings, by their key in a `.conf`.
SETTINGS: dict[str, Setting] = {}
for _field in fields(ScenarioSettings):
    _name = _field.metadata["name"] or _field.name.upper()
    SETTINGS[_name] = Setting(**{**_field.metadata, "name": _name, "field": _field.name})
#: The settings that existed when a scenario could first set a node's constants. Never extend this
#: table: users may already have any other name as a constant, or in the free text of a `.conf`.
RESERVED_SETTINGS = {
    name: SETTINGS[name]
    for name in (
        "MAX_NNB", "SINGLE_FAILURE", "DROP_MSG", "MSG_DROP_PROB", "CRUD_TEST", "SEED", "TICKS",
        "STARTS_PER_TICK", "MEMBERSHIP", "STORE", "NODE", "ALLOW", "FANOUT", "T_FAIL", "T_CLEANUP",
        "REPLICAS", "VIRTUAL_NODES", "READ_QUORUM", "WRITE_QUORUM", "KEYS", "OPERATION_TIMEOUT",
        "RULES",
    )
}  # fmt: skip
#: Lower-case names that a node's constant cannot use as a setting, because they are already
#: settings or keyword arguments of the library.
_RESERVED_NAMES = {
    *(entry.field for entry in RESERVED_SETTINGS.values()),
    *map(str.lower, (*RESERVED_SETTINGS, *OTHER_NAMES)),
    "at", "executor", "name", "resume", "scenario", "seeds", "timeline",
}  # fmt: skip


def is_free_name(name: str) -> bool:
    """Return whether a node's constant `name` can become a setting without a name clash."""
    return name.lower() not in _RESERVED_NAMES


def word_of(value: object) -> str:
    """Format `value` as it is written in a `.conf`. Booleans become 1 and 0."""
    return str(int(value) if isinstance(value, bool) else value)
