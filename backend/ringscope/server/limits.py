"""The resource limits of a server, and the checks of scenarios and actions against them."""

import re
from dataclasses import dataclass

from ringscope.actions.action import Action
from ringscope.checking.course.official import MAX_MEMBERSHIP_PEERS
from ringscope.server.problems import as_invalid, conflict, invalid
from ringscope.simulation.faults.peers import Join
from ringscope.simulation.faults.registry import VERBS
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import MAX_FILE, Scenario, ScenarioError
from ringscope.simulation.scenario.framework_limits import check_added
from ringscope.simulation.scenario.injection import InjectionParser
from ringscope.simulation.scenario.series_edits import NeedsBranchError
from ringscope.support.intake.values import RANGE_SIGN, normalize
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import in_slices

#: The largest integer that JavaScript represents exactly.
MAX_WEB_SEED = 2**53 - 1
#: The maximum number of ticks in one `step` command.
MAX_STEP = 100_000
#: Runs with more peers are computed in a worker process. Above this size, a snapshot or a tick in
#: which many peers join would block other requests for too long.
MAX_LOCAL_PEERS = 250
#: The same threshold for peers that run a user's node. It is lower, as that code is not compiled.
MAX_LOCAL_NODES = 16
#: Bytes reserved in a saved `.conf` for the comment above the injected actions.
_COMMENT_BYTES = 20

#: Matches a range of peers on a timeline line, such as `3-7`.
_RANGE = lazy_pattern(rf"(?<!\d)0*+(\d{{1,6}})\s*{RANGE_SIGN}\D*+0*+(\d{{1,6}})(?!\d)")
#: Matches a timeline line, in any of the accepted ways to write its tick.
_TIMED = lazy_pattern(r"(?i)[^\w#/;]*+(at|tick\b|time\b|t ?=|\d+\W+[a-z]+\s)|[^#]*\s(at\s|@)\d")
#: Matches the verb of a timeline line, and the word after it.
_VERB = lazy_pattern(r"(?<![A-Z])(?!(?:AT|TICK|TIME|T)(?![A-Z]))([A-Z][A-Z_]*)\s*([A-Z]*)")


def timeline_of(text: str) -> list[str]:
    """Return the timeline lines of a scenario, without parsing them."""
    return [line for line in in_slices(text.splitlines()) if _TIMED.match(line)]


def _estimate_peer_count(line: str) -> int:
    """Estimate how many peers a timeline line refers to, without parsing it.

    Only faults can refer to several peers. Operations count as 0, because a key or a value, such as
    a date, may look like a range.
    """
    line = normalize(line).upper()
    words = _VERB.search(line)
    action = words and (VERBS.get(" ".join(words.groups())) or VERBS.get(words[1]))
    if not action or any(param.name == "key" for param in action.parameters()):
        return 0
    line = re.split(r"\s#", line)[0]
    if "FROM" in line:  # In "FROM a TO b", the first TO does not form a range.
        line = re.sub(r"\sTO\s", " ", line, count=1)
    spans = (abs(int(last) - int(first)) for first, last in _RANGE.findall(line))
    return line.count(",") + sum(spans)


def is_large(inputs: RunInputs) -> bool:
    """Return whether a run is *large*, which means that it is computed in a worker process.

    A run is large if it has many peers, or if its peers are external programs, such as C++.
    """
    if inputs.scenario.capabilities.is_remote:
        return True
    return inputs.peers > (MAX_LOCAL_NODES if inputs.scenario.code else MAX_LOCAL_PEERS)


@dataclass(frozen=True, slots=True)
class ServerLimits:
    """Upper bounds on the resources that clients can use. Sizes are in bytes, times in seconds."""

    # Scenarios
    peers: int = 5000
    ticks: int = 10_000
    keys: int = 2_000
    timeline: int = 10_000  # timeline lines, and the actions that they stand for
    named: int = 100_000  # references to peers, summed over all timeline lines
    gossip: int = 100_000_000  # member list entries that all peers together send in a tick
    # Clients
    upload: int = 1_000_000  # size of a request body, except for logs and programs
    rate: int = 200  # requests per second from one address; a long body counts as several
    burst: int = 200  # requests from one address in a burst
    waiting: int = 100  # unanswered commands of one client
    watched: int = 8  # runs that one client watches
    connections: int = 2000  # open connections of all clients together
    # Runs
    running: int = 64  # runs that advance concurrently
    live: int = 100  # runs in memory
    large: int = 3  # runs in memory that have their own worker process
    idle: float = 60.0  # time until idle worker processes are ended and idle large runs unloaded
    transcripts: int = 2  # concurrent exports of logs or events of large runs
    inquiries: int = 2  # concurrent queries about messages and causes in large runs
    stored_scenarios: int = 200
    actions: int = 1000  # injected actions of a run
    events: int = 20_000  # events in one answer
    facts: int = 1_000_000  # changes of member lists in these events
    # Gradings of scenarios
    grade_files: int = 200
    grade_nodes: int = 20
    grade_peers: int = MAX_MEMBERSHIP_PEERS
    grade_cells: int = 7_000  # scenarios times nodes times seeds
    at_once: int = 5  # by default, a request waits for a grading with up to this many seeds
    jobs: int = 2  # concurrent gradings
    grade_seconds: float = 1800.0
    # Searches for failures
    hunts: int = 1  # concurrent searches
    hunt_peers: int = 100
    hunt_seconds: float = 300.0
    hunt_alone: float = 30.0  # a search is cancelled if no client polls it for this long
    # Experiments
    experiments: int = 2  # concurrent experiments
    experiment_runs: int = 5_000
    experiment_seconds: float = 300.0
    # Classroom
    lectures: int = 1_000  # a lecture without votes is deleted after this many newer lectures
    phones: int = 1_000  # phones per lecture
    polls: int = 100  # questions per lecture
    lessons: int = 1_000  # shared lessons, which have a short URL
    # Users' nodes
    check_seconds: float = 60.0  # time for one check of a node, such as a step of an exercise
    # Uploaded programs
    grades_programs: bool = False  # whether uploaded programs are built and run at all
    grades_guests: bool = False  # whether guests may upload programs, too
    program_isolation: bool = True  # whether programs must run in the bubblewrap sandbox
    program_upload: int = 500_000_000  # size of a request body
    programs: int = 1_000  # programs per upload
    guest_programs: int = 2  # programs per upload of a guest
    program_jobs: int = 2  # uploads graded concurrently
    program_cores: int = 2  # concurrent compilers and programs per upload
    # Uploaded logs
    log_upload: int = 64_000_000  # size of a request body
    log_files: int = 4_000
    log_sets: int = 1_000
    log_unpacked: int = 1_000_000_000  # size of a zip after unpacking
    log_jobs: int = 2  # uploads graded concurrently
    log_wait: float = 20.0  # how long an upload waits for a free worker process
    log_seconds: float = 300.0  # processor time per upload
    log_patience: float = 20.0  # time per log set
    log_bytes: int = 16_000_000  # the lines of a larger log are not stored
    log_kept: int = 32_000_000  # compressed size of the stored logs of one upload
    log_gradings: int = 200  # stored uploads except classes; older ones are deleted
    log_capacity: int = 500_000_000  # total size of these uploads
    log_lines: int = 500  # lines of a log in one response
    replays: int = 12  # replays of logs in memory
    # Stored classes. Once a limit is reached, new classes are refused.
    class_capacity: int = 10_000_000_000  # total size of the staff's classes
    guest_class_capacity: int = 1_000_000_000  # total size of all guests' classes
    guest_classes: int = 2_000  # their number, because corrections may enlarge each of them
    # Stored runs. At a limit, old plain runs are deleted; `runs/capacity` defines those.
    stored_runs: int = 1000  # number of plain runs; those of guests are counted separately
    run_bytes: int = 2_000_000_000  # total size of the runs that are not from guests
    guest_run_bytes: int = 10_000_000  # total size of one guest's runs
    all_guest_run_bytes: int = 200_000_000  # total size of all guests' runs

    def check_text(self, text: str, name: str) -> None:
        """Raise `ProblemError` if a scenario would take too long to parse."""
        if len(text) > self.upload:
            raise invalid(f"{name}.conf has more than {self.upload} characters", "too-large")
        timeline = timeline_of(text)
        named = sum(map(_estimate_peer_count, in_slices(timeline)))
        for found, template, limit in (
            (len(timeline), "has {} lines", self.timeline),
            (named, "mentions {} peers", self.named),
        ):
            if found > limit:
                raise invalid(
                    f"{name}.conf: the timeline {template.format(found)}, but this server allows "
                    f"at most {limit}; use `ringscope run` for larger scenarios",
                    "too-large",
                )

    def check(self, scenario: Scenario) -> None:
        """Raise `ProblemError` if a scenario is too large for a server."""
        for setting, value, limit in (
            ("MAX_NNB", scenario.peers, self.peers),
            ("TICKS", scenario.ticks, self.ticks),
            ("KEYS", scenario.keys, self.keys),
            ("SEED", scenario.seed, MAX_WEB_SEED),
        ):
            if value > limit:
                raise invalid(
                    f"{scenario.name}.conf: {setting} is {value}, but this server allows at most "
                    f"{limit}; use `ringscope run` for larger values",
                    "too-large",
                )
        if len(scenario.timeline) > self.timeline:
            raise invalid(
                f"{scenario.name}.conf: the timeline stands for {len(scenario.timeline):,} "
                f"actions, but this server allows at most {self.timeline:,}; use `ringscope run` "
                "for larger scenarios",
                "too-large",
            )
        fanout = min(scenario.fanout, scenario.peers)
        if scenario.peers**2 * fanout > self.gossip:
            max_fanout = self.gossip // scenario.peers**2
            raise invalid(
                f"{scenario.name}.conf: with {scenario.peers} peers, this server allows a FANOUT "
                f"of at most {max_fanout}, not {fanout}; use `ringscope run` for larger values",
                "too-large",
            )

    def parse_actions(
        self,
        inputs: RunInputs,
        line: str | list[str],
        tick: int,
        parser: InjectionParser | None = None,
    ) -> list[Action]:
        """Parse one or more action lines that a client injects into a run.

        `tick` is the next tick that the run will compute. A live run passes its `parser`, so that
        its earlier actions are not read again. Raises `ProblemError` if a line is invalid, or if
        the run would exceed the limit on actions, peers or the size of its `.conf`.
        """
        lines = [line] if isinstance(line, str) else line
        if len(inputs.lines) + len(lines) > self.actions:
            raise invalid(f"a run can have at most {self.actions} injected actions", "too-large")
        with as_invalid(ScenarioError, "invalid-action"):
            parser = parser or InjectionParser(inputs.scenario, inputs.actions)
            try:
                actions = parser.parse(lines, tick)
            except NeedsBranchError as error:
                advice = f"send it as `line` to /api/runs/{{run}}/branches, with `tick` {tick}"
                raise conflict(f"{error}; {advice}", "needs-branch") from None
            # In a file, an argument outside the allowed choices only causes a warning. A client
            # would not see that warning, and a typo would crash the peer that handles the action.
            for action in actions:
                inputs.scenario.capabilities.check_choices(action)
            check_added(inputs.scenario, inputs.seed, inputs.actions, actions)
        if any(isinstance(action, Join) and action.peer > self.peers for action in actions):
            raise invalid(f"a run on this server can have at most {self.peers} peers", "too-large")
        size = len(inputs.conf.encode()) + len("\n".join(map(str, actions)).encode())
        if size + _COMMENT_BYTES > MAX_FILE:
            raise invalid(
                f"the run's .conf file would be larger than the limit of {MAX_FILE} bytes",
                "too-large",
            )
        return actions
