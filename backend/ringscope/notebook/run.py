"""Run a scenario from a notebook or script, and inspect it with tables, plots and explanations."""

__lazy_modules__ = [
    "ringscope.analysis.exports.as_test.writer",
    "ringscope.analysis.runs.saved_page",
    "ringscope.analysis.why.check",
    "ringscope.analysis.why.explanation",
    "ringscope.analysis.why.programs",
    "ringscope.grading.submissions.current_grade",
    "ringscope.notebook.damaged_keys",
    "ringscope.notebook.iframe",
    "ringscope.notebook.memory_warning",
    "ringscope.notebook.question",
    "ringscope.notebook.ring_svg",
    "ringscope.notebook.still",
    "ringscope.notebook.summaries",
    "ringscope.notebook.why_figures",
    "ringscope.support.summary",
]

import logging
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from functools import cache, cached_property, partial
from html import escape
from itertools import chain
from operator import index
from os import PathLike
from pathlib import Path
from typing import Any, NamedTuple, SupportsIndex

import msgspec

from ringscope.analysis.exports.as_test.writer import NoTestError, write_test
from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.exports.run_folder import write_run
from ringscope.analysis.exports.tables import (
    MESSAGES,
    OPERATIONS,
    SERIES,
    TableRow,
    tabulate_operations,
    tabulate_series,
)
from ringscope.analysis.runs.engine import RunEngine, is_graded_live
from ringscope.analysis.runs.saved_page import SaveError, whole_page
from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.programs import with_output
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.checking.course.report import Check, Score
from ringscope.checking.history.comparison import (
    ComparedRun,
    Comparison,
    changed_settings,
    compare,
    divergence_ticks,
)
from ringscope.checking.history.measures import COMPARED
from ringscope.checking.history.plots import PLOTS
from ringscope.checking.history.run_history import History
from ringscope.checking.properties import PropertySummary, faults, summarize_properties
from ringscope.checking.result.run_verdict import RunChecker, RunVerdict
from ringscope.checking.result.text import WORDS
from ringscope.events import (
    FOR_OBSERVERS,
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    MessagesCounted,
    NodeChanged,
    RunStarted,
    TickEnded,
    to_json_value,
)
from ringscope.grading.submissions.current_grade import causes_of_check
from ringscope.notebook.damaged_keys import find_damage
from ringscope.notebook.errors import briefly, check_types
from ringscope.notebook.iframe import iframe_html
from ringscope.notebook.loading import Loaded, load_with_notes, with_lines
from ringscope.notebook.memory_warning import warn_of_uninitialised_memory
from ringscope.notebook.question import Question
from ringscope.notebook.ring_svg import SvgPicture, ring
from ringscope.notebook.still import draw_still
from ringscope.notebook.summaries import summarize_grade, summarize_property_results, with_advice
from ringscope.notebook.tables import table, table_of, with_summary
from ringscope.notebook.why_figures import figures_html
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.determinism import check_after_run, check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.rerun import Rerun
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.scenario import check_is_scenario
from ringscope.simulation.snapshot import KeyView, PeerView, Snapshot
from ringscope.support.intake.decoding import NotedText
from ringscope.support.kernel import COMPILED, uncompiled_notice
from ringscope.support.output import check_output
from ringscope.support.phrasing import quoted
from ringscope.support.summary import Summary
from ringscope.support.tracebacks import brief

_CHANGES = (MembersJoined, MembersSuspected, MembersTrusted, MembersRemoved)
_CHANGE_NAMES = dict(zip(_CHANGES, ("joined", "suspected", "trusted", "removed"), strict=True))
#: Events that `Run.events` leaves out, because other tables cover them.
_IN_OTHER_TABLES = (*_CHANGES, NodeChanged, RunStarted, MessagesCounted, TickEnded)


def load(scenario: ScenarioSource, timeline: str = "", **values: object) -> Scenario:
    """Load a scenario, optionally with more actions or different settings.

    Args:
        scenario: The name of a shipped scenario such as `"read"`, the path of a `.conf` file or of
            a recording (`events.jsonl`), the text of a `.conf` file, or a `Scenario`. You can also
            pass a node, as a subclass of `Node` or the path of its `.py` file. A `Run` stands for
            its scenario.
        timeline: `AT` lines to add, such as `"AT 150 FAIL 3"`.
        **values: Settings to change, with their names in lower case, as in
            `seed=7, peers=20, fanout=1`. None resets a setting to its default. `node=` runs your
            own code: a subclass of `Node`, a `.py` file or a C++ folder. A name such as `$loss` in
            the scenario or the timeline gets its number in the same way, as in `loss=0.1`.

    Raises:
        ScenarioError: If the scenario or a value is invalid, or if the node is not deterministic
            or shares state. Under rules before 8, such a node only causes a warning.
        TypeError: If a keyword is not a setting, a name in the scenario or `name`, or if an
            argument has the wrong type.
    """
    with briefly(KeyboardInterrupt):
        loaded = load_quietly(scenario, timeline, values)
        return _checked(loaded.scenario, loaded.notes)


def _checked(loaded: Scenario, notes: tuple[str, ...]) -> Scenario:
    NotedText(loaded.text, notes).log_notes(loaded.name)
    check_determinism(loaded)
    return loaded


def load_quietly(
    scenario: ScenarioSource | RunName, timeline: str, values: Mapping[str, object]
) -> Loaded:
    """Load a scenario like `load`, and return it with the parser's warnings, which are not logged.

    The determinism check is skipped. If `scenario` is already a `Scenario`, only new warnings are
    returned.
    """
    if isinstance(scenario, Run):
        scenario = scenario.scenario
    return load_with_notes(scenario, timeline, values)


def run(scenario: ScenarioSource, timeline: str = "", **values: object) -> Run:
    """Load a scenario and return its `Run`.

    The simulation itself happens when you first use a result of the run.

    Args:
        scenario: The scenario or node to run, in any form that `load` accepts.
        timeline: `AT` lines to add, such as `"AT 150 FAIL 3"`.
        **values: Settings to change, as in `seed=7, peers=20`. None resets a setting to its
            default. `node=` runs your own code: a subclass of `Node`, a `.py` file or a C++ folder.
            `loss=0.1` fills the name `$loss`.

    Raises:
        ScenarioError: If the scenario or a value is invalid, or if the node is not deterministic.
        TypeError: If a keyword is neither a setting nor a name in the scenario.
    """
    _warn_once_if_numba_fails()
    return Run(load(scenario, timeline, **values))


@cache
def _warn_once_if_numba_fails() -> None:
    """Log a warning if numba is installed and switched on, but cannot be used."""
    if COMPILED and (notice := uncompiled_notice()):
        logging.getLogger("ringscope").warning("%s", notice)


def _describe_properties(properties: Sequence[PropertySummary], *, has_users_code: bool) -> str:
    """Return the end of a run's summary, such as "violates consistency"."""
    open_properties = [prop for prop in properties if prop.standing == "open"]
    missed_faults = "".join(
        f". {prop.text}" for prop in open_properties if prop.name == faults.NAME
    )
    violated = [prop for prop in properties if not prop.kept]
    if not violated:
        gaps = _list_gaps(open_properties)
        gaps += [
            f"never exercises {quoted(prop.unchanged)}" for prop in properties if prop.unchanged
        ]
        return (", ".join(gaps) or "keeps all properties") + missed_faults
    text = f"violates {', '.join(prop.name for prop in violated)}"
    if has_users_code:
        text += f". {violated[0].text}"
        if missed_faults:
            text = text.removesuffix(".")
    return text + missed_faults


def _list_gaps(open_properties: Sequence[PropertySummary]) -> list[str]:
    """Return a clause about the undecided properties, and one about those that are not checked."""
    undecided = []
    unchecked = []
    for prop in open_properties:
        if not prop.is_unchecked:
            undecided.append(prop.name)
        elif prop.name != faults.NAME and not prop.unchanged:  # These get words of their own.
            unchecked.append(prop.name)
    clauses = []
    if undecided:
        clauses.append(f"leaves {', '.join(undecided)} open")
    if unchecked:
        clauses.append(f"does not check {', '.join(unchecked)}")
    return clauses


class _RunResults(NamedTuple):
    """The results that a `Run` keeps after its `RunEngine` has finished."""

    history: History
    checker: RunChecker
    attributes: list[tuple[object, ...]]


class _AttributeChanges:
    """An event observer that collects the rows of the table `Run.attributes`."""

    def __init__(self) -> None:
        self.rows: list[tuple[object, ...]] = []
        self.handlers = {NodeChanged: self.on_event}

    def on_event(self, event: Any) -> None:
        self.rows += [(event.tick, event.peer, *change) for change in event.attributes.items()]


@dataclass(frozen=True, repr=False)
class Run:
    """One complete run of a scenario, with tables, plots and explanations of what happened.

    The run is simulated when a result is first needed. Its history and verdict are cached, while
    details such as `messages` are computed by simulating it again. A notebook displays a `Run` as a
    dashboard.

    Tables are pandas data frames. If pandas is not installed, they are `Table` objects, which are
    dicts of columns.

    Attributes:
        scenario: The scenario that is run, including its seed.
    """

    scenario: Scenario
    #: In a sweep, it returns the events of the simulation that all measures of the run share.
    _shared_events: Callable[[], Sequence[AnyEvent]] | None = field(
        default=None, init=False, compare=False
    )

    def __post_init__(self) -> None:
        check_is_scenario(self.scenario)

    def __reduce__(self) -> tuple[type[Run], tuple[Scenario]]:
        return Run, (self.scenario,)

    def __repr__(self) -> str:
        """Summarize the run, with its verdict, its unsuccessful operations and its properties."""
        scenario = self.scenario
        history = self.history
        unsuccessful = sum(operation.outcome != "success" for operation in history.operations)
        properties = _describe_properties(
            summarize_properties(history.properties), has_users_code=bool(scenario.code)
        )
        word = WORDS[self.verdict.outcome].lower()
        return (
            f"Run {self.id} of {scenario.name}, seed {scenario.seed}, {word}: "
            f"{scenario.peers} peers, {scenario.ticks} ticks, {len(history.operations)} "
            f"operations, {unsuccessful} of them unsuccessful, {properties}"
        )

    def _repr_html_(self) -> str | None:
        """Return the run's dashboard in a sandboxed iframe, which cannot access the notebook."""
        try:
            summary = repr(self)
        except ScenarioError:  # A notebook also calls `repr`, and would show the error twice.
            return None
        end = self.at(self.scenario.ticks).snapshot
        verdict = self.verdict
        still = draw_still(self.scenario.name, end, self.history, verdict, verdict.tolerance)
        try:
            page = self._page(with_code=True)
        except ValueError as error:
            return f"<p>{escape(summary)}</p>{still['text/html']}<p>{escape(str(error))}</p>"
        sandbox = "allow-scripts allow-downloads allow-popups"
        return iframe_html(still["text/html"], srcdoc=page, title=summary, sandbox=sandbox)

    @property
    def id(self) -> str:
        """The run id, a hash of the run's inputs that does not depend on the machine.

        For a node class defined in a notebook or a script, it depends on the Python version.
        """
        return self._inputs.run_id

    @property
    def run_id(self) -> str:
        """The same value as `id`, under the name that the REST API uses."""
        return self.id

    @property
    def history(self) -> History:
        """The `History` of the run, with its operations, counts per tick and properties.

        Its `marks` are the notable events, each with a sentence that describes it.
        """
        return self._results.history

    # Tab completion does not see the type of a `cached_property`, so no public member is one.
    @property
    def verdict(self) -> RunVerdict:
        """The verdict on the run. Its `outcome` is "passed", "failed" or "undecided".

        Its `has_passed` is true only for "passed", and so is `assert run.verdict`.
        """
        return self._verdict

    @cached_property
    def _verdict(self) -> RunVerdict:
        with briefly(KeyboardInterrupt), deferred_gc():
            return self._results.checker.verdict(summarize_properties(self.history.properties))

    @cached_property
    def _inputs(self) -> RunInputs:
        return RunInputs.of(self.scenario)

    @cached_property
    def _results(self) -> _RunResults:
        changes = _AttributeChanges()
        # We do not keep the engine, because its cluster can take gigabytes of memory.
        engine = RunEngine(self._inputs, self.scenario.name, also=[changes])
        with briefly(KeyboardInterrupt), deferred_gc():
            engine.finish()
        check_after_run(self.scenario, self.scenario.seed)
        warn_of_uninitialised_memory(self.scenario)
        return _RunResults(engine.history(), engine.checker, changes.rows)

    @property
    def _has_results(self) -> bool:
        """Whether the run has already been simulated, so that `_results` is available at no cost.

        If it has not, a caller that needs only one table should compute that directly, which is
        faster.
        """
        return "_results" in vars(self)

    def _history_until(self, ticks: int) -> History:
        """Return a history of at least the first `ticks` ticks, without simulating later ones."""
        if self._has_results:
            return self.history
        engine = RunEngine(self._inputs, self.scenario.name)
        with closing(engine.cluster), deferred_gc():
            while engine.cluster.tick < ticks:
                if error := engine.advance(ticks):
                    raise ScenarioError(error)
            return engine.history()

    @cached_property
    def _rerun(self) -> Rerun:
        return self._inputs.rerun()

    # --- tables -------------------------------------------------------------------------------

    @property
    def operations(self) -> Any:
        """A table of the client operations and their outcomes.

        `ended` is missing for an operation that was still pending when the run ended.
        """
        return table(OPERATIONS.columns, self._operation_rows)

    @property
    def messages(self) -> Any:
        """A table of all messages, with sender, receiver and delivery outcome (`fate`).

        Pass a message's `id` to `why` for an explanation.
        """
        batches = MESSAGES.rows(self._rerun, range(self.scenario.ticks))
        return table(MESSAGES.columns, chain.from_iterable(batches))

    @property
    def series(self) -> Any:
        """A table with one row per tick that counts messages, members and copies of keys.

        `ringscope.checking.history.run_history.Series` describes the columns.
        """
        return table(SERIES.columns, self._series_rows)

    @property
    def attributes(self) -> Any:
        """A table of the changes to the attributes of a user's node.

        The columns are `tick`, `peer`, `attribute` and `value`. A list or dict shows only its size.
        """
        if self._has_results:
            rows = self._results.attributes
        else:
            changes = _AttributeChanges()
            self._inputs.run([changes])
            rows = changes.rows
        return table(("tick", "peer", "attribute", "value"), rows)

    @property
    def members(self) -> Any:
        """A table of all changes to the peers' member lists.

        The columns are `tick`, `observer` (the peer whose list changed), `member` and `change`. A
        change is "joined", "suspected", "trusted" or "removed".
        """
        return table(
            ("tick", "observer", "member", "change"),
            (
                (event.tick, int(observer), int(member), _CHANGE_NAMES[type(event)])
                for event in self._events()
                if isinstance(event, _CHANGES)
                for observer, member in zip(event.observers, event.members, strict=True)
            ),
        )

    @property
    def events(self) -> Any:
        """A table of the run's events, with one column for each event field.

        Member list changes, attribute changes and per-tick counts are left out, because they are in
        `members`, `attributes` and `series`. `ringscope manual exports` describes the events.
        """
        rows = [
            msgspec.to_builtins(event, enc_hook=to_json_value)
            for event in self._events()
            if not isinstance(event, _IN_OTHER_TABLES + FOR_OBSERVERS)
        ]
        fields = [name for row in rows for name in row]
        columns = list(dict.fromkeys(["tick", "event", *fields]))
        return table(columns, ([row.get(name) for name in columns] for row in rows))

    @property
    def properties(self) -> Any:
        """A table of the checked properties, with the final status and first violation of each."""
        properties = summarize_properties(self.history.properties)
        summarize = partial(self._summarize_properties, properties)
        return with_summary(table_of(PropertySummary, properties), summarize)

    def _summarize_properties(self, properties: Sequence[PropertySummary]) -> Summary:
        return summarize_property_results(properties, self.verdict.inapplicable or ())

    @property
    def grade(self) -> Any:
        """A table of the course's official checks and of the scenario's expectations, with points.

        The table is empty if the scenario has neither.
        """
        checks = [*self._checks(), *self._list_expectations()]
        summarize = partial(self._summarize_grade, checks)
        return with_summary(table(CHECKS, map(check_row, checks)), summarize)

    def _list_expectations(self) -> list[Check]:
        if not self.scenario.expectations:
            return []
        section = self._results.checker.expected(self.scenario.ticks)
        score = Score(int(section.total), section.max)
        return [*section.checks, as_points_check(self.scenario.name, score)]

    def _summarize_grade(self, checks: Sequence[Check]) -> Summary:
        verdict = None
        if checks:
            with suppress(ScenarioError):  # A run that cannot be repeated has only its points.
                verdict = self.verdict
                checker = self._results.checker
                mp1, mp2 = checker.points(checker.results())
                checks = [*mp1.checks, *mp2.checks, *self._list_expectations()]
        summary = summarize_grade(self.scenario, checks, verdict)
        has_passed = all(check.passed or not check.applies for check in checks)
        return with_advice(summary, [] if has_passed else [self._inputs])

    # We cache the rows and not the tables, because a user may change a table.
    @cached_property
    def _operation_rows(self) -> list[TableRow]:
        batches = tabulate_operations(self._events(), range(self.scenario.ticks))
        return list(chain.from_iterable(batches))

    @cached_property
    def _series_rows(self) -> list[TableRow]:
        batches = tabulate_series(self.scenario, self._events(), range(self.scenario.ticks))
        return list(chain.from_iterable(batches))

    def _events(self) -> Iterator[AnyEvent]:
        if self._shared_events:
            return iter(self._shared_events())
        return (event for tick in self._rerun.ticks() for event in tick.events)

    def _checks(self) -> list[Check]:
        if self._has_results and is_graded_live(self.scenario):
            log = self._results.checker.log
        else:
            log = DebugLog(store=self.scenario.crud_test is not None)
            self._inputs.run([log])
            warn_of_uninitialised_memory(self.scenario)
        return [
            check for section in grade_run(self.scenario, log.lines) for check in section.checks
        ]

    # --- questions ----------------------------------------------------------------------------

    def at(self, tick: int) -> RunSnapshot:
        """Return a snapshot of the cluster after `tick` ticks have run.

        Args:
            tick: The number of completed ticks, from 0 (the initial state) to `scenario.ticks`.

        Raises:
            ValueError: If `tick` is outside that range.
        """
        check_types(SupportsIndex, "a whole number", tick=tick)
        if not 0 <= tick <= self.scenario.ticks:
            raise brief(
                ValueError(f"the tick must be from 0 to {self.scenario.ticks}, found {tick}")
            )
        with deferred_gc(), self._rerun.cluster_at(index(tick)) as cluster:
            return RunSnapshot(self, cluster.snapshot())

    def why(
        self,
        what: int | str | None = None,
        *,
        suspect: int | None = None,
        removed: int | None = None,
        by: int | None = None,
        before: int | None = None,
        violated: str | None = None,
        listed: int | None = None,
        key: str | None = None,
        check: str | None = None,
    ) -> Explanation:
        """Explain why something happened in this run.

        Ask exactly one question per call, such as `why(103)`, `why("100m5")` or
        `why(suspect=3, by=5)`.

        Args:
            what: The number of an operation, to explain its outcome, or the id of a message.
            suspect: A peer. Explains why peer `by` last suspected it.
            removed: A peer. Explains why peer `by` last removed it.
            by: The observing peer. It is required with `suspect`, `removed` and `listed`, and not
                allowed with other questions.
            before: Consider only the ticks before this one. None means the whole run. It applies to
                `suspect`, `removed`, `listed` and `key`. Other questions ignore it, with a warning.
            violated: The name of a property, such as "invariant". Explains its first violation.
            listed: A peer. Explains why it is or is not in the member list of peer `by`.
            key: A key. Explains why some peers have its newest copy and others do not.
            check: The id of one of the course's checks, such as "read.2", or "line-7" for the
                `EXPECT` in line 7. Explains its result.

        Returns:
            The explanation. Print it to read it, or use its `steps` in code.

        Raises:
            QueryError: If the run cannot answer the question, for example because the event never
                happened.
            TypeError: If the arguments do not form exactly one question.
        """
        question = Question(what, suspect, removed, by, before, violated, listed, key, check)
        question.validate()
        if check is None:
            return self._answer(question.to_query())
        ticks = self.scenario.ticks
        answer = explain_check(self._inputs, check, ticks, advise=causes_of_check)
        return self._drawn(with_output(answer, self._rerun))

    def _answer(self, query: Any) -> Explanation:
        return self._drawn(with_output(query.answer(self._rerun), self._rerun))

    def _drawn(self, explanation: Explanation) -> Explanation:
        return explanation.with_figures(partial(figures_html, inputs=self._inputs))

    def branch(self, tick: int, *actions: str) -> Run:
        """Return a new run of this scenario with extra actions at `tick`.

        Both runs are identical before that tick. The existing later actions are kept.

        Args:
            tick: The tick at which the actions happen.
            *actions: Actions as in a scenario's timeline but without `AT`, such as `"FAIL 3"`.

        Raises:
            ScenarioError: If an action is invalid.
        """
        if not actions:
            if isinstance(tick, str):
                logging.getLogger("ringscope").warning(
                    "the branch has no action, so it equals this run; pass a tick and then the "
                    'actions, as in branch(150, "FAIL 3")'
                )
            return run(self)
        lines = "".join(f"AT {tick} {action}\n" for action in actions)
        branched, notes = with_lines(self.scenario, lines, "action")
        new_notes = tuple(note for note in notes if note not in self.scenario.notes)
        return Run(_checked(branched, new_notes))

    def compare(self, other: Run) -> Comparison:
        """Compare this run with `other`, up to the last tick that both have.

        The result lists the differences in settings, actions and results. Its `differ_at` is the
        number of ticks after which the states first differ, or None if they never do.
        """
        check_types(Run, "a Run, such as the result of rs.run or live.run", other=other)
        until = min(self.scenario.ticks, other.scenario.ticks)
        settings = changed_settings(
            (self.scenario, self.scenario.seed), (other.scenario, other.scenario.seed)
        )
        divergences = divergence_ticks(self.scenario.timeline, other.scenario.timeline)
        ticks = range(until + 1) if settings else [tick + 1 for tick in divergences if tick < until]
        differ_at = next((tick for tick in ticks if self._hash(tick) != other._hash(tick)), None)
        return compare(self._compared(until), other._compared(until), until, differ_at, settings)

    def _hash(self, tick: int) -> str:
        with self._rerun.cluster_at(tick) as cluster:
            return state_hash(cluster)

    def _compared(self, until: int) -> ComparedRun:
        points = {("", check.id): (check.points, check.max) for check in self._checks()}
        measured = [measure(self.scenario) for measure in COMPARED]
        self._inputs.run(measured, until)
        numbers = {name: value for tracker in measured for name, value in tracker.result().items()}
        return ComparedRun(self.id, self.scenario.timeline, self.history, points, numbers)

    # --- plots and files ----------------------------------------------------------------------

    def plot(self, name: str = "members") -> Any:
        """Return a plotly figure of counts per tick.

        Args:
            name: What to plot: "traffic", "members" or "copies".

        Raises:
            ValueError: If there is no plot called `name`.
        """
        from plotly.graph_objects import Figure  # This import takes as long as all others together.

        check_types(str, "the name of one plot", name=name)
        if name not in PLOTS:
            raise brief(ValueError(f"there is no plot {name}; choose from {', '.join(PLOTS)}"))
        return Figure(PLOTS[name](self.history))

    def save(self, path: PathLike[str] | str, *, with_code: bool = False) -> None:
        """Save the run to `path`, in a format chosen by the file extension.

        - `.html` writes the dashboard as one self-contained file.
        - `.conf` writes the scenario with its seed.
        - `.jsonl` writes all events, one per line.
        - No extension writes a folder with the same logs as the course's program.

        Messages name only the file and the line of your code. With `with_code`, those in `.html`
        and `.jsonl` keep their source lines and local paths.

        Raises:
            ValueError: If the extension is unknown, or if the HTML page cannot be created, for
                example because the run is too large.
            FileExistsError: If saving would overwrite a file that Ringscope did not write in this
                format.
        """
        check_types(str | PathLike, "the path of a file or folder", path=path)
        with briefly(OSError):
            self._save(Path(path), with_code=with_code)

    def save_as_test(self, path: PathLike[str] | str) -> None:
        """Save a `.conf` that expects what happened in this run, and that correct stores pass.

        `ringscope manual exports` says how the test differs from the run.

        Raises:
            ValueError: If nothing can be expected of every correct store.
            FileExistsError: If saving would overwrite a different file.
        """
        check_types(str | PathLike, "the path of a file", path=path)
        with briefly(NoTestError):
            text = write_test(self._inputs, self.scenario.ticks)
        with briefly(OSError):
            check_output(path, "conf", text)
            Path(path).write_text(text, encoding="utf-8", newline="\n")

    def _save(self, path: Path, *, with_code: bool) -> None:
        conf = self._inputs.conf
        if path.suffix in (".conf", ".html", ".jsonl"):
            check_output(path, path.suffix[1:], conf if path.suffix == ".conf" else "")
        match path.suffix:
            case ".html":
                path.write_text(self._page(with_code=with_code), encoding="utf-8", newline="\n")
            case ".conf":
                path.write_text(conf, encoding="utf-8", newline="\n")
            case ".jsonl":
                ticks = range(self.scenario.ticks)
                with path.open("wb") as file:
                    file.writelines(FORMATS["jsonl"].write(self._rerun, ticks, with_code=with_code))
            case "":
                write_run(self.scenario, self.scenario.seed, path)
            case _:
                raise brief(
                    ValueError(
                        f"cannot save as {path.name}: the file name must end with .html, .conf or "
                        ".jsonl"
                    )
                )

    def _page(self, *, with_code: bool) -> str:
        with briefly(SaveError):
            return whole_page(self._inputs, with_code=with_code)


#: The ways to specify a scenario. `load` describes them.
ScenarioSource = Scenario | Run | PathLike[str] | str | type


class RunSnapshot:
    """The state of a run after some number of ticks, as returned by `Run.at`.

    A notebook displays it as a picture of the ring.

    Attributes:
        run: The run that the snapshot belongs to.
        snapshot: The underlying `Snapshot`, which is the data that the dashboard draws.
    """

    def __init__(self, run: Run, snapshot: Snapshot) -> None:
        self.run = run
        self.snapshot = snapshot

    def __repr__(self) -> str:
        """Summarize the number of peers in each state and the number of keys."""
        states = [peer.state for peer in self.snapshot.peers]
        counts = ", ".join(f"{states.count(state)} {state}" for state in dict.fromkeys(states))
        name = self.run.scenario.name
        keys = self.snapshot.key_count
        peers = f"{len(states)} peers ({counts})"
        return f"{name} after {self.snapshot.tick} ticks: {peers}, {keys} keys"

    def _repr_svg_(self) -> str:
        return self.ring().svg

    def _repr_html_(self) -> str:
        return self.ring()._repr_html_()

    @property
    def peers(self) -> Any:
        """A table of each peer's state, and of how many other peers list or suspect it.

        `PeerView` describes the columns.
        """
        return table_of(PeerView, self.snapshot.peers)

    @property
    def keys(self) -> Any:
        """A table of the existing keys, with the replicas of each and the peers that hold a copy.

        `KeyView` describes the columns.
        """
        # The snapshot is meant for drawing, so it has only the first keys.
        with self.run._rerun.cluster_at(self.snapshot.tick) as cluster:
            return table_of(KeyView, cluster.key_views())

    def ring(self) -> SvgPicture:
        """Return an SVG picture of the peers and keys on the hash ring."""
        ticks = self.snapshot.tick
        damage = find_damage(self.run._history_until(ticks), ticks)
        return ring(self.snapshot, f"{self.run.scenario.name} after {ticks} ticks", damage=damage)


# --- the official grade as a table ----------------------------------------------------------------

CHECKS = ("check", "title", "points", "max", "passed", "reason", "tick")


def as_points_check(name: str, score: Score) -> Check:
    """Return a row for the points of the test `name`, which its expectations earn together."""
    has_passed = score.points == score.max
    reason = "All expectations hold." if has_passed else "The points need all expectations to hold."
    passed = has_passed if score.max else None
    return Check(f"{name}.points", f"Points of {name}", score.points, score.max, passed, reason)


def check_row(check: Check) -> tuple[object, ...]:
    """Convert a check of a grade to a table row with the columns in `CHECKS`."""
    return (
        check.id, check.title, check.points, check.max, check.passed, check.reason, check.tick,
    )  # fmt: skip
