"""What the page shows about a run as a whole."""

from collections.abc import Mapping, Sequence
from typing import Literal

import msgspec

from ringscope.actions.action import Action
from ringscope.faults.fault import Fault, LastingFault
from ringscope.protocol.ring import FULL_CIRCLE
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.capabilities import features_under
from ringscope.scenario.rules import NEWEST_RULES
from ringscope.scenario.settings import ScenarioSettings
from ringscope.scenario.with_node import can_be_graded
from ringscope.simulation.inputs import RunInputs
from ringscope.why.deeds import deed_before_peers, deed_of, peers_of
from ringscope.workloads.declared import DeclaredWorkload

RunState = Literal["running", "paused", "finished", "broken"]
RunOrigin = Literal["run", "log"]


class WorkloadInfo(msgspec.Struct, frozen=True):
    """What the clients of a node ask instead of the store's operations.

    `rule`: what it demands. `forms`: the lines that the node handles, such as `WRITE key value`.
    `choices`: by operation, for each word after its verb, the only ones that it may be, if any.
    """

    name: str
    rule: str
    forms: Sequence[str]
    choices: Mapping[str, Sequence[Sequence[str]]] = {}

    @classmethod
    def of(cls, workload: DeclaredWorkload) -> "WorkloadInfo":
        """Return what the page has to know of `workload`."""
        key, kinds = [()] * workload.has_keys, workload.handled
        choices = {
            kind: [*key, *(one.choices for one in workload.operations[kind].arguments)]
            for kind in kinds
        }
        return cls(workload.name, workload.rule, [*map(workload.usage, kinds)], choices)


class NodeInfo(msgspec.Struct, frozen=True):
    """The node of a user that all peers run; `reference` is its `name@digest`.

    `operations`, `messages`: the kinds that it handles. `uses_ring`: it places keys on the ring.
    `lists`: who keeps the member lists, the node or a protocol beneath it; null: there are none.
    `gossip`: the kinds of its own messages in the membership layer.
    `source`, `title`: as in `PeerWords`. `shows_variables`, `writes_log`, `uses_disk`,
    `has_steps`: as in `Capabilities`.
    `tick_ms`: the milliseconds of a tick on the clocks of an ordinary program; else null.
    `can_be_graded`: some of the course's scenarios apply to it.
    `ring_size`: the positions of its `RingLayout`; null: it has none.
    """

    name: str
    reference: str
    operations: Sequence[str]
    messages: Sequence[str]
    uses_ring: bool
    lists: Literal["node", "protocol"] | None
    workload: WorkloadInfo | None = None
    language: str = "Python"
    gossip: Sequence[str] = ()
    source: str = ""
    title: str = ""
    shows_variables: bool = True
    writes_log: bool = False
    tick_ms: int | None = None
    can_be_graded: bool = False
    uses_disk: bool = False
    has_steps: bool = False
    ring_size: float | None = None


class ActionInfo(msgspec.Struct, frozen=True, gc=False):
    """An action in parts, so that no client has to parse its line.

    `verb`: the words that its line begins with, such as `FAIL` or `PARTITION HALVES`. `peers`:
    those that it names. `text`: its line without the tick. `until`: the tick at which a lasting
    fault ends by itself. `is_fault`: otherwise it is a client's operation.

    `words`: what was done, to follow "You", such as "crashed peer 3". `deed`: the same without the
    peers, to join several actions as in "crashed peers 3 and 5"; empty if they cannot be joined.
    """

    tick: int
    verb: str
    peers: Sequence[int]
    words: str
    deed: str
    text: str
    until: int | None
    is_fault: bool


def action_info(action: Action) -> ActionInfo:
    """Return the parts of `action`."""
    tick, text, peers, words = action.tick, action.text, peers_of(action), deed_of(action)
    if not isinstance(action, Fault):  # a workload's requests share one class, so ask the line
        return ActionInfo(tick, text.split()[0], peers, words, "", text, None, False)
    deed = deed_before_peers(action)
    until = action.end_tick if isinstance(action, LastingFault) else None
    return ActionInfo(tick, action.verb(), peers, words, deed, text, until, True)


class RunInfo(msgspec.Struct, frozen=True):
    """A run as a whole. `tick`: the live tick; `ticks`: its length; `speed`: ticks per second, 0
    for as fast as possible. `actions`: the injected actions so far, as lines with their ticks;
    `injected`: the same in parts. `faults`: those of the scenario's own timeline, in parts.

    `scenario`: its text, and `conf`: the whole run as one `.conf`, with its seed and the injected
    actions. These two and `faults` are empty in lists of runs, which would be too long with them.
    `tested_key`: the key that the scenario uses most; null also in lists. `notes`: on the words of
    the scenario that have no effect; empty in lists.

    `id` is an address on this server. `run_id` identifies the run anywhere: it is a hash of
    scenario, seed, actions and engine. `parent`: the run that it branched off after `forked_at`
    ticks. `label`: its name, given by a user. `error`: why it broke, or why the server paused it.
    `of_lesson`: a lesson has started and labelled it.

    `rules`: number of the rules that it is played by, `newest_rules`: today's. An older run keeps
    its own. `node`: null for the built-in store; `store`: which one that is, `SOUND` or one with a
    planted bug.

    `origin`: `log` for the replay of a log that the grading `grading` graded. A replay has ended
    and cannot be changed. Its `scenario` is empty, and its `seed`, `fanout`, `t_fail` and
    `t_cleanup` are 0, because a log does not contain them.
    """

    id: str
    name: str
    scenario: str
    seed: int
    peers: int
    tick: int
    ticks: int
    state: RunState
    speed: float
    fanout: int
    t_fail: int
    t_cleanup: int
    replicas: int
    read_quorum: int
    write_quorum: int
    actions: Sequence[str]
    created: str
    error: str | None = None
    origin: RunOrigin = "run"
    grading: str | None = None
    run_id: str = ""
    conf: str = ""
    parent: str | None = None
    forked_at: int | None = None
    label: str = ""
    rules: int = NEWEST_RULES
    newest_rules: int = NEWEST_RULES
    node: NodeInfo | None = None
    store: str = "SOUND"
    injected: Sequence[ActionInfo] = ()
    faults: Sequence[ActionInfo] = ()
    tested_key: str | None = None
    of_lesson: bool = False
    notes: Sequence[str] = ()


def run_info(
    inputs: RunInputs,
    id: str,
    tick: int,
    state: RunState,
    *,
    speed: float = 0.0,
    created: str = "",
    error: str | None = None,
    parent: str | None = None,
    forked_at: int | None = None,
    label: str = "",
    of_lesson: bool = False,
    with_text: bool = True,
) -> RunInfo:
    """Return the info of the run `inputs`, called `id`, after `tick` ticks.

    Text that is not valid any more leaves its fields at the defaults. Without `with_text`,
    `scenario`, `conf` and `faults` are empty.
    """
    try:
        settings: ScenarioSettings = inputs.scenario
        run_id, conf = inputs.run_id, inputs.conf if with_text else ""
        node, injected = _node_info(inputs.scenario), inputs.actions
        timeline = inputs.scenario.timeline if with_text else ()
        tested_key = inputs.tested_key if with_text else None
        notes = inputs.scenario.idle_words if with_text else ()
    except ScenarioError:  # opening the run reports it
        settings, run_id, conf, node = ScenarioSettings(), "", "", None
        injected, timeline, tested_key, notes = (), (), None, ()
    return RunInfo(
        id=id,
        name=inputs.name,
        scenario=inputs.text if with_text else "",
        seed=inputs.seed,
        peers=settings.peers,
        tick=tick,
        ticks=settings.ticks,
        state=state,
        speed=speed,
        fanout=settings.fanout,
        t_fail=settings.t_fail,
        t_cleanup=settings.t_cleanup,
        replicas=settings.replicas,
        read_quorum=settings.read_quorum,
        write_quorum=settings.write_quorum,
        actions=list(inputs.lines),
        created=created,
        error=error,
        run_id=run_id,
        conf=conf,
        parent=parent,
        forked_at=forked_at,
        label=label,
        of_lesson=of_lesson,
        rules=settings.rules,
        node=node,
        store=settings.store,
        injected=[action_info(action) for action in injected],
        faults=[action_info(action) for action in timeline if isinstance(action, Fault)],
        tested_key=tested_key,
        notes=notes,
    )


def _node_info(scenario: Scenario) -> NodeInfo | None:
    code = scenario.code
    if code is None:
        return None
    one, features = scenario.workload, features_under(code, scenario.rules)
    return NodeInfo(
        code.name,
        code.reference,
        code.operations,
        scenario.capabilities.messages or (),
        features.uses_ring,
        "protocol" if scenario.membership != "NODE" else "node" if features.keeps_members else None,
        WorkloadInfo.of(one) if one else None,
        code.language,
        scenario.capabilities.gossip,
        scenario.capabilities.words.source,
        scenario.capabilities.words.title,
        scenario.capabilities.shows_variables,
        scenario.capabilities.writes_log,
        scenario.capabilities.tick_ms,
        can_be_graded(scenario),
        scenario.capabilities.uses_disk,
        scenario.capabilities.has_steps,
        float(min(code.layout.size, FULL_CIRCLE)) if code.layout else None,
    )
