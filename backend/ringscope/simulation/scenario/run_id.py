"""Compute the id of a run, and write a run as a `.conf` or as a link.

A run is identified by its scenario, seed, rules and injected actions. Every run, even an
interactive one, can be written as one `.conf` that has the same id.
"""

__lazy_modules__ = ["base64", "zlib"]

from base64 import urlsafe_b64encode
from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import fields
from functools import lru_cache
from hashlib import sha256
from operator import attrgetter
from typing import NamedTuple
from zlib import MAX_WBITS, compressobj

from ringscope.actions.action import Action
from ringscope.actions.line_parser import BARE_WORD, in_quotes, tokenize
from ringscope.peers.python.assumptions import ASSUMPTION_NAMES
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.simulation.scenario.rules import MORE_ASSUMPTIONS, engine_name
from ringscope.simulation.scenario.scenario import Scenario
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.support.yielding import in_slices

#: The number of hexadecimal digits in a run id.
DIGITS = 16
#: What `ALLOW: all` meant up to rules 9. The ids of those runs are hashed from this text.
_ALL_OF_RULES_9 = "loss,duplication,reordering,delay,crashes,restarts,skew,peers"
#: The settings of release 0.6. Any later one is hashed only if it differs from its default.
_ALWAYS_HASHED = {
    "peers", "single_failure", "drop_messages", "drop_probability", "crud_test", "ticks",
    "starts_per_tick", "membership", "fanout", "t_fail", "t_cleanup", "replicas", "virtual_nodes",
    "read_quorum", "write_quorum", "keys", "operation_timeout", "rules",
}  # fmt: skip
#: The comment that precedes the injected actions in a saved `.conf`.
INJECTED_COMMENT = "# by hand"


class RunIdentity(NamedTuple):
    """The lines from which the id of a run is hashed.

    Attributes:
        settings: The lines for the rules version, the seed and the settings.
        actions: A line for each action, in the order in which they apply.
        ticks: The tick of each of `actions`.
    """

    settings: tuple[str, ...]
    actions: tuple[str, ...]
    ticks: tuple[int, ...]

    @classmethod
    def of(cls, scenario: Scenario, seed: int, by_hand: Iterable[Action] = ()) -> "RunIdentity":
        """Return the lines for the run of `scenario` with the injected actions `by_hand`."""
        actions = all_actions(scenario, by_hand)
        lines = tuple(map(_hashed_line, in_slices(actions)))
        ticks = tuple(map(attrgetter("tick"), actions))
        return cls(_hashed_settings(scenario, seed), lines, ticks)

    def with_action(self, action: Action) -> "RunIdentity":
        """Return the lines with one more injected action, without formatting the others again."""
        index = bisect_right(self.ticks, action.tick)
        lines = (*self.actions[:index], _hashed_line(action), *self.actions[index:])
        ticks = (*self.ticks[:index], action.tick, *self.ticks[index:])
        return RunIdentity(self.settings, lines, ticks)

    def digest(self) -> str:
        """Return the id of the run."""
        return sha256("\n".join(self.settings + self.actions).encode()).hexdigest()[:DIGITS]


def run_id(scenario: Scenario, seed: int, by_hand: Iterable[Action] = ()) -> str:
    """Return the id of the run of `scenario` with this `seed` and the injected actions `by_hand`.

    The id is a hash of everything that determines the run: the values of the settings, the seed,
    the rules version, and all actions in the order in which they apply. It does not depend on how
    the file is formatted, or on whether an action was injected or is a line of the file.
    """
    return RunIdentity.of(scenario, seed, by_hand).digest()


def _hashed_settings(scenario: Scenario, seed: int) -> tuple[str, ...]:
    values = {field.name: getattr(scenario, field.name) for field in fields(ScenarioSettings)}
    del values["seed"]
    del values["points"]  # Like the expectations, they do not change the run.
    # Runs made before these settings existed keep their ids.
    for name in values.keys() - _ALWAYS_HASHED:
        if values[name] == getattr(ScenarioSettings, name):
            del values[name]
    if scenario.rules < MORE_ASSUMPTIONS and scenario.allow == ",".join(ASSUMPTION_NAMES):
        values["allow"] = _ALL_OF_RULES_9
    engine = engine_name(values.pop("rules"))
    settings = [f"{name}={value!r}" for name, value in values.items()]
    settings += (f"{name}={value!r}" for name, value in scenario.changed_constants.items())
    return f"engine={engine}", f"seed={seed}", *settings


def _hashed_line(action: Action) -> str:
    """Return the action's line without needless quotes, so that they do not affect the run id."""
    line = str(action)
    if '"' not in line:
        return line
    return " ".join(
        in_quotes(text) if quoted and not BARE_WORD.fullmatch(text) else text
        for text, quoted in tokenize(line)
    )


def all_actions(scenario: Scenario, by_hand: Iterable[Action]) -> list[Action]:
    """Return the scenario's timeline and the injected actions `by_hand`, sorted by tick.

    Within a tick, the timeline comes first.
    """
    return sorted([*scenario.timeline, *by_hand], key=lambda action: action.tick)


def run_to_conf(text: str, seed: int, rules: int, lines: Sequence[str] = ()) -> str:
    """Return the `.conf` `text` with `SEED` and `RULES` set, and the injected `lines` appended."""
    conf = with_value(with_seed(text, seed), "RULES", str(rules))
    if not lines:
        return conf
    comment = [] if INJECTED_COMMENT in conf.splitlines() else [INJECTED_COMMENT]
    return conf + "\n".join([*comment, *lines]) + "\n"


def run_link(name: str, conf: str, tick: int, run: str) -> str:
    """Return a URL path that contains a whole run, to be appended to a server's address.

    Args:
        name: The name of the scenario.
        conf: The run as a `.conf` text.
        tick: The last tick that the dashboard shows when the link is opened.
        run: The run id.
    """
    from json import dumps

    shared = {"name": name, "conf": conf, "view": f"tick={tick}", "run_id": run}
    deflate = compressobj(wbits=-MAX_WBITS)
    packed = deflate.compress(dumps(shared).encode()) + deflate.flush()
    return "/play#" + urlsafe_b64encode(packed).decode().rstrip("=")


@lru_cache(maxsize=128)
def with_seed(text: str, seed: int) -> str:
    """Return the `.conf` `text` with its `SEED` replaced or appended. `text` must be valid."""
    return with_value(text, "SEED", str(seed))
