"""Compute the id of a run, and write a run as a `.conf` or as a link.

A run is identified by its scenario, seed, rules and injected actions. Injected actions are
validated as if they were at the end of the scenario's file. So every run, even an interactive one,
can be written as one valid `.conf` that has the same id.
"""

from base64 import urlsafe_b64encode
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import fields
from functools import lru_cache
from hashlib import sha256
from zlib import MAX_WBITS, compressobj

from ringscope.actions.action import Action
from ringscope.actions.line_parser import BARE_WORD, ScenarioError, in_quotes, tokenize
from ringscope.peers.python.assumptions import ASSUMPTION_NAMES
from ringscope.simulation.faults.registry import parse_action, validate
from ringscope.simulation.faults.validation import INJECTED_LINE
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.simulation.scenario.rules import MORE_ASSUMPTIONS, engine_name
from ringscope.simulation.scenario.scenario import Scenario
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.support.yielding import yield_hook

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


def parse_all_injected(
    lines: Iterable[str], tick: int, scenario: Scenario, done: Sequence[Action]
) -> Iterator[Action]:
    """Parse and yield the actions that a user adds to a run at `tick`, after those in `done`.

    Raises `ScenarioError` if a line is invalid or contradicts an earlier action.
    """
    cluster = scenario.validator()
    origins = [*scenario.lines, *(INJECTED_LINE for _ in done)]
    before = zip([*scenario.timeline, *done], origins, strict=True)
    for earlier, at_line in sorted(before, key=lambda pair: pair[0].tick):
        if earlier.tick <= tick:
            # The action was valid in an earlier release, and it has already been applied.
            with suppress(ScenarioError):
                validate(cluster, earlier, at_line)
    for line in lines:
        for action in _parse_injected(line, tick, cluster.peers, scenario):
            validate(cluster, action, INJECTED_LINE)
            yield action


def _parse_injected(line: str, tick: int, peers: int, scenario: Scenario) -> list[Action]:
    try:
        return [parse_action(line, tick, peers, scenario.ticks, scenario.workload)]
    except ScenarioError:
        from ringscope.simulation.scenario.series_edits import parse_as_crashes

        if (crashes := parse_as_crashes(line, tick, peers, scenario)) is None:
            raise
        return crashes


def run_id(scenario: Scenario, seed: int, by_hand: Iterable[Action] = ()) -> str:
    """Return the id of the run of `scenario` with this `seed` and the injected actions `by_hand`.

    The id is a hash of everything that determines the run: the values of the settings, the seed,
    the rules version, and all actions in the order in which they apply. It does not depend on how
    the file is formatted, or on whether an action was injected or is a line of the file.
    """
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
    actions = all_actions(scenario, by_hand)
    run = [f"engine={engine}", f"seed={seed}", *settings]
    pause = yield_hook.get()
    for action in actions:
        pause()
        run.append(_hashed_line(action))
    return sha256("\n".join(run).encode()).hexdigest()[:DIGITS]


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
