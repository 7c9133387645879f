"""Summary data about a run for the dashboard and the REST API, such as its settings and state."""

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Literal

import msgspec

from ringscope.actions.action import Action
from ringscope.analysis.why.action_phrases import deed_before_peers, deed_of, peers_of
from ringscope.checking.course.premises import Premise, list_operation_premises, list_premises
from ringscope.checking.course.subject import Subject, subject_of
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.simulation.faults.fault import Fault, LastingFault
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.node_capabilities import features_under
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.workloads.declared import DeclaredWorkload

RunState = Literal["running", "paused", "finished", "broken"]
RunOrigin = Literal["run", "log"]


class WorkloadInfo(msgspec.Struct, frozen=True):
    """The operations that clients send to a user's node, in place of the store's operations.

    Attributes:
        rule: What the workload requires of the answers.
        forms: The request formats that the node handles, such as `WRITE key value`.
        choices: For each operation, the allowed values of each word after the verb. An empty list
            means that the word is not restricted.
    """

    name: str
    rule: str
    forms: Sequence[str]
    choices: Mapping[str, Sequence[Sequence[str]]] = {}

    @classmethod
    def of(cls, workload: DeclaredWorkload) -> "WorkloadInfo":
        """Describe `workload` for the dashboard."""
        choices = {}
        for kind in workload.handled:
            words = [argument.choices for argument in workload.operations[kind].arguments]
            if workload.has_keys:
                words.insert(0, ())  # Any word can be a key.
            choices[kind] = words
        forms = [workload.usage(kind) for kind in workload.handled]
        return cls(workload.name, workload.rule, forms, choices)


class NodeInfo(msgspec.Struct, frozen=True):
    """A description of the user's code that all peers of a run execute.

    Attributes:
        reference: Identifies this version of the code, as `name@digest`.
        operations: The kinds of client operations that the node handles.
        messages: The kinds of messages that the node handles.
        uses_ring: Whether the node places keys on the ring.
        lists: Who keeps the member lists: the `node`, a built-in `protocol`, or null for nobody.
        gossip: The kinds of the node's messages that belong to the membership layer.
        source: The file or folder of the code.
        title: The display name of the code.
        shows_variables: Whether its variables can be read before and after each handler.
        writes_log: Whether it writes the dbg.log lines about members and results itself.
        tick_ms: Milliseconds per tick if the code is a program that uses sockets, else null.
        can_be_graded: Whether any of the course's scenarios apply to the node.
        has_steps: Whether a peer can be crashed in the middle of a handler.
        ring_size: The number of positions in its `RingLayout`, or null if it has no layout.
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
    """A fault or client operation in structured form, so that clients need not parse its line.

    Attributes:
        verb: The words that its line begins with, such as `FAIL` or `PARTITION HALVES`.
        peers: The peers that it names.
        words: What the action did, such as "crashed peer 3".
        deed: `words` without the peers at its end, such as "crashed". It may be empty.
        text: Its line without the tick.
        until: The tick at which a lasting fault ends by itself, if any.
        is_fault: True for a fault, and false for a client operation.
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
    """Describe `action` in structured form for clients of the API."""
    tick = action.tick
    text = action.text
    peers = peers_of(action)
    words = deed_of(action)
    # All requests of a workload have the same class, so the verb must come from the line.
    if not isinstance(action, Fault):
        return ActionInfo(tick, text.split()[0], peers, words, "", text, None, is_fault=False)
    deed = deed_before_peers(action)
    until = action.end_tick if isinstance(action, LastingFault) else None
    return ActionInfo(tick, action.verb(), peers, words, deed, text, until, is_fault=True)


class RunInfo(msgspec.Struct, frozen=True):
    """The settings and the current state of a run.

    To keep lists of runs short, `scenario`, `conf`, `faults`, `notes` and `tested_key` are empty or
    null in them.

    Attributes:
        id: Identifies the run on this server.
        scenario: The text of the scenario.
        tick: The number of ticks computed so far.
        ticks: The length of the run.
        speed: Ticks per second, or 0 for as fast as possible.
        actions: The injected actions so far, as lines with their ticks.
        error: Why the run broke, or why the server paused it.
        origin: `log` for the replay of a graded log, else `run`. A replay has ended and cannot be
            changed. Its `scenario` is empty and its `seed`, `fanout`, `t_fail` and `t_cleanup` are
            0, because a log does not contain them.
        grading: For a replay, the grading that the log belongs to.
        run_id: Identifies the run anywhere. It is a hash of scenario, seed, actions and engine.
        conf: The whole run as one `.conf`, including its seed and the injected actions.
        parent: The run that this one branched from, after `forked_at` ticks.
        label: A name given by a user.
        rules: The version of the simulation rules. An older run keeps its version.
        newest_rules: The version of the rules that new runs use.
        node: The user's code that the peers run, or null for the built-in store.
        store: The variant of the built-in store: `SOUND`, or one with a planted bug.
        injected: The injected actions in structured form.
        faults: The faults in the scenario's own timeline, in structured form.
        tested_key: The key that the scenario uses most.
        of_lesson: Whether a lesson started and labelled the run.
        notes: Notes about parts of the scenario that have no effect.
        premises: The assumptions of the course's checks that an added action can make untrue. It
            is empty in lists of runs.
        subject: Whose code the peers run, and its version. It is null for the replay of a log,
            and if the scenario cannot be read.
        loads: For each `LOAD` line that sends operations, its first tick and the tick of its end.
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
    premises: Sequence[Premise] = ()
    subject: Subject | None = None
    loads: Sequence[tuple[int, int]] = ()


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
    injected: Sequence[ActionInfo] | None = None,
) -> RunInfo:
    """Build the `RunInfo` for the run `inputs` after `tick` ticks.

    If the scenario text is no longer valid, the fields derived from it get default values. If
    `with_text` is false, `scenario`, `conf`, `faults`, `notes` and `tested_key` are left empty.
    A caller that has already described the injected actions passes them as `injected`.
    """
    try:
        settings: ScenarioSettings = inputs.scenario
        run_id, conf = inputs.run_id, inputs.conf if with_text else ""
        node = _node_info(inputs.scenario)
        if injected is None:
            injected = [action_info(action) for action in inputs.actions]
        faults = _fault_infos(inputs.scenario) if with_text else ()
        tested_key = inputs.tested_key if with_text else None
        notes = inputs.scenario.idle_words if with_text else ()
        subject: Subject | None = subject_of(inputs.scenario)
        loads = _list_load_ticks(inputs.scenario)
        premises = []
        if with_text:
            premises += list_premises(inputs.scenario)
            premises += list_operation_premises(inputs.scenario, inputs.seed)
    except ScenarioError:  # The error is reported when the run is opened.
        settings = ScenarioSettings()
        run_id = ""
        conf = ""
        node = None
        injected, faults, tested_key, notes, premises = (), (), None, (), []
        subject = None
        loads = []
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
        injected=list(injected),
        faults=list(faults),
        tested_key=tested_key,
        notes=notes,
        premises=premises,
        subject=subject,
        loads=loads,
    )


def _list_load_ticks(scenario: Scenario) -> list[tuple[int, int]]:
    if not scenario.series:
        return []
    from ringscope.simulation.scenario.series_edits import list_loads

    ticks = ((entry.series.tick, entry.end) for entry in list_loads(scenario))
    return [(first, end) for first, end in ticks if first < end]


@lru_cache(maxsize=16)
def _fault_infos(scenario: Scenario) -> tuple[ActionInfo, ...]:
    """This is cached, because a server describes a run in its answer to every command."""
    return tuple(action_info(action) for action in scenario.timeline if isinstance(action, Fault))


def _node_info(scenario: Scenario) -> NodeInfo | None:
    code = scenario.code
    if code is None:
        return None
    from ringscope.simulation.scenario.with_node import (
        can_be_graded,  # This imports all code for nodes.
    )

    workload = scenario.workload
    features = features_under(code, scenario.rules)
    lists: Literal["node", "protocol"] | None = None
    if scenario.membership != "NODE":
        lists = "protocol"
    elif features.keeps_members:
        lists = "node"
    return NodeInfo(
        code.name,
        code.reference,
        code.operations,
        scenario.capabilities.messages or (),
        features.uses_ring,
        lists,
        WorkloadInfo.of(workload) if workload else None,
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
