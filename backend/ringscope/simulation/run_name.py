"""Turn the way in which a user specifies a run into its `RunInputs`.

A user names a scenario, gives numbers for its names, and may override the peers' code and settings.
The command line, the server and the library all use `RunName` for this. It also builds the shell
command that reproduces the run.
"""

__lazy_modules__ = ["ringscope.simulation.scenario.template"]

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.framework_limits import check_unless_saved, fit_shipped
from ringscope.simulation.scenario.recorded import RunText, parse_run, read_run
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.settings import OTHER_NAMES, SETTINGS, Setting
from ringscope.simulation.scenario.template import (
    Template,
    mention_numbers,
    read_template,
    read_value,
)
from ringscope.support.intake.values import UnreadableError, read_choice, shown
from ringscope.support.testcases import (
    BUILT_IN,
    NODES_DIR,
    Named,
    is_node_file,
    look_up,
    shipped_scenario,
)

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode


class ConfText(NamedTuple):
    """A scenario that is given as a name and a `.conf` text, instead of as a file."""

    name: str
    text: str


type Code = Named | NodeCode | type
#: Where a scenario comes from. If it is a node's code, that node's own scenario is used.
type Source = Code | ConfText | Scenario
#: Pairs of a name of a scenario, in lower case and without `$`, and its value.
type NamedNumbers = tuple[tuple[str, int | float], ...]


@dataclass(frozen=True)
class RunName:
    """A run as a user specified it: the source of a scenario, and optional overrides.

    A field that is None leaves the scenario's value unchanged. The properties raise `ScenarioError`
    if a field is invalid or does not apply to the scenario.

    Attributes:
        source: A file, a `.conf` text, a parsed scenario, or a node whose own scenario is used.
        node: The code that the peers run.
        is_built_in: Whether the peers run the built-in store, even if the scenario names a node.
        numbers: The values for the names in the text of `source`. See `with_numbers`.
        settings: Pairs of any other setting and its new value, both as the user has typed them.
    """

    source: Source
    node: "Code | None" = None
    membership: str | None = None
    seed: int | None = None
    rules: int | None = None
    is_built_in: bool = False
    numbers: NamedNumbers = ()
    settings: tuple[tuple[str, str], ...] = ()

    @classmethod
    def parse(
        cls,
        source: "Source | PathLike[str] | str",
        node: "Code | PathLike[str] | str | None" = None,
        **fields: Any,
    ) -> "RunName":
        """Create a `RunName`, resolving names and paths on the local disk.

        Never pass input from a remote client, because it could name any file.
        """
        if source == "" and not is_node_file(Path()):
            refuse_empty_name(source)
        if node == BUILT_IN:
            return cls.parse(source, is_built_in=True, **fields)
        return cls(
            look_up(source) if isinstance(source, str | PathLike) else source,
            look_up(node) if isinstance(node, str | PathLike) else node,
            **fields,
        )

    @property
    def files(self) -> list[Named]:
        """The files and folders that `source` and `node` refer to."""
        return [source for source in (self.source, self.node) if isinstance(source, Named)]

    @cached_property
    def scenario(self) -> Scenario:
        """The scenario with all overrides applied, except for the seed, which `inputs` applies."""
        scenario = fit_shipped(self._with_node())
        if self.node or not isinstance(self.source, Scenario):
            check_unless_saved(scenario)  # After the overrides, every text may have a RULES line.
        if self.is_built_in:
            scenario = with_built_in_store(scenario)
        for key, value in ("MEMBERSHIP", self.membership), ("RULES", self.rules):
            if value is not None:
                scenario = _with_settings(scenario, {SETTINGS[key]: str(value)})
        if self.settings:
            changes = {self.get_setting(key, scenario): word for key, word in self.settings}
            self.check_keeps_names([setting.field for setting in changes])
            scenario = _with_settings(scenario, changes)
        scenario.check_code()
        return scenario

    @cached_property
    def inputs(self) -> RunInputs:
        """The `RunInputs` of this run, including the seed override."""
        return RunInputs.of(self.scenario, self.seed)

    @cached_property
    def _code(self) -> "NodeCode":
        from ringscope.simulation.scenario.with_node import node_code

        return node_code(cast(Code, self.node or self.source))

    def _with_node(self) -> Scenario:
        source = self.source
        is_by_name = _is_example_name(self.node)
        if self.numbers:
            return self._fill(is_by_name=is_by_name)
        if isinstance(source, Named):
            if _is_example_name(source) and not self.node:
                return self._scenario_of_example()
            run = read_run(source.path) if self.is_node else self._text
            return parse_run(run, self._code if self.node else None, is_by_name=is_by_name)
        from ringscope.simulation.scenario.with_node import (
            node_code,
            parse_with_node,
            scenario_of,
            with_version_of_rules,
        )

        if isinstance(source, ConfText):
            name, text = source
            if self.node:
                return parse_with_node(
                    text, name, f"{name}.conf", self._code, is_by_name=is_by_name
                )
            return parse_scenario(text, name)
        scenario = source if isinstance(source, Scenario) else scenario_of(node_code(source))
        if not self.node or scenario.node == self._code.reference:
            return scenario
        changed = scenario.with_(node=self._code.reference)
        return with_version_of_rules(changed, scenario.node, is_by_name=is_by_name)

    def _scenario_of_example(self) -> Scenario:
        """Return an example's own `SCENARIO`, which may differ between its versions."""
        from ringscope.peers.python.loading.files import find_node
        from ringscope.peers.python.loading.old_rules import find_versions
        from ringscope.simulation.scenario.with_node import scenario_of

        code = self._code
        versions = find_versions(self._code)
        rules = SETTINGS["RULES"].read(str(self.rules or NEWEST_RULES))
        if versions and rules < NEWEST_RULES:
            code = find_node(versions.since(rules)[0])
        return scenario_of(code)._with_versions(versions, chooses=False)

    # --- names such as $loss --------------------------------------------------------------------

    @cached_property
    def _text(self) -> RunText:
        """The text of `source`. It is read only once, because the file may be a pipe."""
        source = self.source
        if isinstance(source, ConfText | Scenario):
            return RunText(source.name, source.text, f"{source.name}.conf")
        if isinstance(source, Named) and not self.is_node:
            return read_run(source.path)
        from ringscope.simulation.scenario.with_node import node_code, text_of

        return RunText(*text_of(node_code(source) if self.node else self._code))

    @property
    def _template(self) -> "Template | None":
        """The text of `source` with its names, or None without any `$`. A `Scenario` has none."""
        if isinstance(self.source, Scenario) or "$" not in self._text.text:
            return None
        return read_template(self._text.text)

    def has_name(self, keyword: str, timeline: str = "") -> bool:
        """Return whether a value for `keyword` fills a name, here or in the lines of `timeline`.

        A name that needs a number hides a setting with the same keyword. A key or a value such as
        `$peers` does not, because it is valid as it is.
        """
        name = keyword.lower()
        own = self._template
        added = read_template(timeline) if "$" in timeline else None
        if not any(template and name in template.fillable for template in (own, added)):
            return False
        if added and name in added.names:
            return True
        unfilled = self._unfilled
        if unfilled is None and own and name in own.names:
            return True
        settings = unfilled.settings if unfilled else SETTINGS
        is_field = any(name == setting.field for setting in settings.values())
        return not (is_field or name.upper() in settings or name.upper() in OTHER_NAMES)

    @cached_property
    def _unfilled(self) -> Scenario | None:
        """The scenario if it is valid without any numbers, or else None."""
        try:
            return self._replace(numbers=(), settings=()).scenario
        except ScenarioError:
            return None

    def with_numbers(self, values: Mapping[str, object]) -> "RunName":
        """Return a copy in which those `values` that `has_name` accepts fill their names.

        Raises `ScenarioError` if such a value is not a number.
        """
        numbers = {
            keyword.lower(): read_value(keyword, value)
            for keyword, value in values.items()
            if self.has_name(keyword)
        }
        if not numbers:
            return self
        return self._replace(numbers=tuple((dict(self.numbers) | numbers).items()))

    def with_settings(self, words: Mapping[str, str]) -> "RunName":
        """Return a copy whose `settings` are `words`."""
        return self._replace(settings=tuple(words.items()))

    def check_keeps_names(self, fields: Sequence[str]) -> None:
        """Raise `ScenarioError` if new values for `fields` would replace one of the `numbers`."""
        if self.numbers and (template := self._template):
            template.check_not_replaced(fields)

    def get_setting(self, key: str, scenario: Scenario) -> Setting:
        """Return the setting of `scenario` that the typed `key` means, or raise `ScenarioError`."""
        names = [f"${name}" for name, _ in self.numbers]
        try:
            key = read_choice(key, [*scenario.settings, *OTHER_NAMES])
        except UnreadableError as error:
            advice = error.advice or f"the keys are {', '.join(scenario.settings)}"
            if names:
                advice = f"its names are {', '.join(names)}; {advice}"
            raise ScenarioError(
                f"{scenario.name} has no setting or name {shown(key)}; {advice}"
            ) from None
        return scenario.settings[OTHER_NAMES.get(key, key)]

    @cached_property
    def filled_text(self) -> str:
        """The text of `source` with the `numbers` in place of their names. It is not parsed yet."""
        return read_template(self._text.text).fill(dict(self.numbers))

    def _fill(self, *, is_by_name: bool) -> Scenario:
        code = self._code if self.node or self.is_node else None
        filled = self._text._replace(text=self.filled_text)
        try:
            return parse_run(filled, code, is_by_name=is_by_name)
        except ScenarioError as error:
            mention_numbers(error, dict(self.numbers))
            raise

    def _replace(self, **fields: Any) -> "RunName":
        """Return a copy with other `numbers` or `settings`, which reads no file again."""
        other = replace(self, **fields)
        for cached in vars(self).keys() & {"_text", "_code", "_unfilled"}:
            vars(other)[cached] = vars(self)[cached]
        return other

    # --- other runs of the same peers -----------------------------------------------------------

    @property
    def is_node(self) -> bool:
        """Whether `source` is a node's code instead of a scenario."""
        if isinstance(self.source, Named):
            return is_node_file(self.source.path)
        return not isinstance(self.source, ConfText | Scenario)

    def with_source(self, source: Source, numbers: NamedNumbers = ()) -> "RunName":
        """Return a `RunName` for another scenario and its `numbers`, with the same overrides."""
        source_code = cast(Code, self.source) if self.is_node else None
        other = replace(self, source=source, node=self.node or source_code, numbers=numbers)
        # Reuse the loaded code, because the file may have changed since it was read.
        if isinstance(other.node, Named):
            vars(other)["_code"] = self.scenario.code
        return other

    def course_tests(self) -> "list[RunName]":
        """Return a `RunName` for each course test that applies to the code that the peers run."""
        from ringscope.simulation.scenario.with_node import course_scenarios

        tests = course_scenarios(cast("NodeCode", self.scenario.code))
        return [self.with_source(shipped_scenario(test.name)) for test in tests]

    # --- commands -------------------------------------------------------------------------------

    def words(self, *others: "RunName") -> list[str]:
        """Return the command-line arguments that specify this run, such as `a.conf --seed 3`.

        The scenario files of `others` are listed after this run's file. Of their options, only
        the `numbers` are included.
        """
        options = {
            "--node": BUILT_IN if self.is_built_in else self.node and _word(self.node),
            "--membership": self.membership,
            "--seed": self.seed,
            "--rules": self.rules,
        }
        words = [_word(name.source) for name in (self, *others)]
        for option, value in options.items():
            if value is not None:
                words += [option, str(value)]
        numbers = [pair for name in (self, *others) for pair in name.numbers]
        for key, given in dict([*numbers, *self.settings]).items():
            words += ["--set", f"{key}={given}"]
        return words

    def command(self, verb: str, *more: str, others: Sequence["RunName"] = ()) -> str:
        """Return a shell command ``ringscope <verb> ...`` that selects this run.

        The arguments in `more` are appended. `others` are further runs whose scenarios are listed
        too.
        """
        from ringscope.support.system.shell import command_line

        return command_line(["ringscope", verb, *self.words(*others), *more])


def _with_settings(scenario: Scenario, words: Mapping[Setting, str]) -> Scenario:
    try:  # Parse the values first, so that they cannot smuggle extra lines into the text.
        values: dict[str, Any] = {key.field: key.read(word) for key, word in words.items()}
        return scenario.with_(**values)
    # The line number would not match any file of the user's.
    except ScenarioError as error:
        raise ScenarioError(error.reason) from None


def with_built_in_store(scenario: Scenario) -> Scenario:
    """Return `scenario` without its node, and without the settings that belong to that node.

    Raises `ScenarioError` if the scenario uses something else that only the node has.
    """
    if scenario.code is None:
        return scenario
    constants: dict[str, Any] = {
        name.lower(): None for name, _ in scenario.constants if name not in SETTINGS
    }
    return scenario.with_(node=None, membership=None, **constants)


def refuse_empty_name(*sources: object) -> None:
    """Raise `ScenarioError` for an empty name, which as a path would be the current folder.

    Call this before giving a verdict, because that folder may hold somebody else's solution.
    """
    if "" in sources:
        raise ScenarioError(
            "the name of the scenario is empty; pass a name, a path or the text of a scenario"
        )


def _is_example_name(source: "Source | None") -> bool:
    return isinstance(source, Named) and source.path == NODES_DIR / f"{source.word}.py"


def _word(named: Source) -> str:
    assert isinstance(named, Named), "only files have words"
    return named.word
