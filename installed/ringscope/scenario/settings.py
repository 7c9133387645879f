"""The settings of a `.conf`, one entry each.

To add one, write an entry in `ScenarioSettings`: parser, editor, scenario and run id follow.
`docs/scenarios.md` has a table for readers.
"""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, fields
from difflib import get_close_matches
from typing import Any, NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.param_types import MAX_TICKS
from ringscope.scenario.rules import NEWEST_RULES, OLDEST_RULES

MAX_PEERS = 30_000
#: Peers that run a user's node, in plain Python.
MAX_NODE_PEERS = 1_000
MAX_KEYS = 1_000_000
MAX_REPLICAS = 100
MAX_VIRTUAL_NODES = 256
#: Limit for all positions on one ring: each different member list needs a ring.
MAX_POSITIONS = 10_000
MAX_SEED = 2**63 - 1

_WHOLE = re.compile(r"[+-]?[0-9]{1,40}")
_DECIMAL = re.compile(r"[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?")
_HEX = "[0-9a-fA-F]"
#: The course's program accepts hexadecimal probabilities.
_HEXADECIMAL = re.compile(
    rf"[+-]?0[xX]({_HEX}{{1,16}}\.?{_HEX}{{0,16}}|\.{_HEX}{{1,16}})([pP][+-]?\d\d?)?", re.ASCII
)


class Setting(NamedTuple):
    """One setting of a `.conf`.

    field: of the scenario; reader: parses a word or raises `_WrongError`; example: a value to begin
    with.
    """

    name: str
    field: str
    reader: Callable[[str], Any]
    example: str
    meaning: str

    def read(self, word: str) -> Any:
        """Return the value of `word`; raises `ScenarioError` if it is invalid."""
        try:
            return self.reader(word)
        except _WrongError as wrong:
            found = word if len(word) <= 40 else word[:40] + "…"
            raise ScenarioError(
                f"{self.name} must be {wrong.expected}, found {found!r}; "
                f"write for example {self.name}: {wrong.example}"
            ) from None


# --- how values are read --------------------------------------------------------------------------


class _WrongError(ValueError):
    def __init__(self, expected: str, example: object) -> None:
        self.expected, self.example = expected, example


def _whole(low: int, high: int) -> Callable[[str], int]:
    def read(word: str) -> int:
        if _WHOLE.fullmatch(word) and low <= int(word) <= high:
            return int(word)
        number = re.match(r"[+-]?[0-9]{1,18}", word)
        meant = int(number[0]) if number else 10
        raise _WrongError(f"a whole number from {low} to {high}", min(max(meant, low), high))

    return read


def _flag(word: str) -> bool:
    if _WHOLE.fullmatch(word) and int(word) in (0, 1):
        return int(word) == 1
    yes = word.lower() in ("true", "yes", "on") or word.strip("0") > "0"
    raise _WrongError("0 (no) or 1 (yes)", int(yes))


def _probability(word: str) -> float:
    if _DECIMAL.fullmatch(word) and 0 <= float(word) <= 1:
        return float(word)
    if _HEXADECIMAL.fullmatch(word) and 0 <= float.fromhex(word) <= 1:
        return float.fromhex(word)
    percent = re.fullmatch(r"([0-9]{1,2})%?", word)
    raise _WrongError("a probability from 0 to 1", int(percent[1]) / 100 if percent else 0.1)


def _one_of(words: Callable[[], Iterable[str]]) -> Callable[[str], str]:
    def read(word: str) -> str:
        known = list(words())
        if word in known:
            return word
        close = get_close_matches(word.upper(), known, n=1)
        raise _WrongError(f"one of {', '.join(known)}", close[0] if close else known[0])

    return read


def _protocols() -> Iterable[str]:
    # imported late: it loads the kernels, which parsing does not need
    from ringscope.protocol.membership.registry import PROTOCOLS

    return PROTOCOLS


def _stores() -> Iterable[str]:
    from ringscope.protocol.buggy_stores import STORES

    return STORES


# --- the table ------------------------------------------------------------------------------------


def setting(
    default: Any, reader: Callable[[str], Any], example: str, meaning: str, name: str = ""
) -> Any:
    """Return the field of a setting; its name is that of the field in capitals unless given.

    Only the parser sets it, so a scenario cannot differ from its text.
    """
    said = {"name": name, "reader": reader, "example": example, "meaning": meaning}
    return field(default=default, init=False, metadata=said)


@dataclass(frozen=True, kw_only=True)
class ScenarioSettings:
    """The settings of a `.conf`; times are in ticks, peers are numbered from 1."""

    peers: int = setting(0, _whole(1, MAX_PEERS), "10", "Number of peers.", "MAX_NNB")
    single_failure: bool | None = setting(
        None, _flag, "1", "At tick 100 one random peer crashes (1), or half of the group (0)."
    )
    drop_messages: bool = setting(
        False, _flag, "1", "Messages are lost in ticks 51 to 300 (1), or are not (0).", "DROP_MSG"
    )
    drop_probability: float = setting(
        0.0, _probability, "0.1", "How likely each of them is lost, from 0 to 1.", "MSG_DROP_PROB"
    )
    crud_test: str | None = setting(
        None, _one_of(lambda: ("CREATE", "READ", "UPDATE", "DELETE")), "READ",
        "What the course's driver does with the store: CREATE, READ, UPDATE or DELETE.",
    )  # fmt: skip
    seed: int = setting(425, _whole(0, MAX_SEED), "425", "Decides all chance in the run.")
    ticks: int = setting(
        700, _whole(1, MAX_TICKS), "700",
        "Length of the run; without it 700, or as much longer as a large group takes to settle.",
    )  # fmt: skip
    starts_per_tick: int = setting(
        4, _whole(1, MAX_PEERS), "4",
        "How many peers start in each tick, in order of their numbers.",
    )  # fmt: skip
    membership: str = setting(
        "GOSSIP", _one_of(_protocols), "ALL_TO_ALL",
        "How peers learn who is there: by GOSSIP, by heartbeats ALL_TO_ALL, or as the NODE does.",
    )  # fmt: skip
    store: str = setting(
        "SOUND", _one_of(_stores), "CASE-1",
        "Which store the peers run: the SOUND one, or one of the cases that lack a rule.",
    )  # fmt: skip
    node: str | None = setting(
        None, str, "raft", "A node written in Python, which all peers run instead of the store."
    )
    fanout: int = setting(
        3, _whole(1, MAX_PEERS), "3", "Members that a peer gossips to in each tick."
    )
    t_fail: int = setting(
        10, _whole(1, MAX_TICKS), "10",
        "Ticks without a new heartbeat after which a member is suspected.",
    )  # fmt: skip
    t_cleanup: int = setting(
        20, _whole(2, MAX_TICKS), "20",
        "Ticks without a new heartbeat after which a member is removed; more than T_FAIL.",
    )  # fmt: skip
    replicas: int = setting(3, _whole(1, MAX_REPLICAS), "3", "Copies of each key.")
    virtual_nodes: int = setting(
        1, _whole(1, MAX_VIRTUAL_NODES), "8",
        "Positions of each peer on the ring; the more, the more evenly keys are spread.",
    )  # fmt: skip
    read_quorum: int = setting(
        2, _whole(1, MAX_REPLICAS), "2", "Answers that make a read succeed; at most REPLICAS."
    )
    write_quorum: int = setting(
        2, _whole(1, MAX_REPLICAS), "2",
        "Answers that make a create, update or delete succeed; at most REPLICAS.",
    )  # fmt: skip
    keys: int = setting(100, _whole(1, MAX_KEYS), "100", "Keys that a CRUD test creates.")
    operation_timeout: int = setting(
        10, _whole(2, MAX_TICKS), "10", "Ticks after which a coordinator gives up."
    )
    rules: int = setting(
        NEWEST_RULES, _whole(OLDEST_RULES, NEWEST_RULES), str(NEWEST_RULES),
        "Number of the rules that the run is played by; without it the newest.",
    )  # fmt: skip


#: Every key by its name.
SETTINGS: dict[str, Setting] = {}
for _field in fields(ScenarioSettings):
    _name = _field.metadata["name"] or _field.name.upper()
    SETTINGS[_name] = Setting(**{**_field.metadata, "name": _name, "field": _field.name})
