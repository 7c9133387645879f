"""Turn the way in which a user specifies a run into its `RunInputs`.

A user names a scenario, and may override the peers' code, the membership protocol, the seed and the
rules. The command line, the server and the library all use `RunName` for this. It also builds the
shell command that reproduces the run.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.framework_limits import check_unless_saved, fit_shipped
from ringscope.simulation.scenario.recorded import load_run
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.settings import SETTINGS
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


@dataclass(frozen=True)
class RunName:
    """A run as a user specified it: the source of a scenario, and optional overrides.

    A field that is None leaves the scenario's value unchanged. The properties raise `ScenarioError`
    if a field is invalid or does not apply to the scenario.

    Attributes:
        source: A file, a `.conf` text, a parsed scenario, or a node whose own scenario is used.
        node: The code that the peers run.
        is_built_in: Whether the peers run the built-in store, even if the scenario names a node.
    """

    source: Source
    node: "Code | None" = None
    membership: str | None = None
    seed: int | None = None
    rules: int | None = None
    is_built_in: bool = False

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
                setting = SETTINGS[key]
                try:  # Parse the value first, so that it cannot smuggle extra lines into the text.
                    values: dict[str, Any] = {setting.field: setting.read(str(value))}
                    scenario = scenario.with_(**values)
                # The line number would not match any file of the user's.
                except ScenarioError as error:
                    raise ScenarioError(error.reason) from None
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
        if isinstance(source, Named):
            if _is_example_name(source) and not self.node:
                return self._scenario_of_example()
            return load_run(source.path, self._code if self.node else None, is_by_name=is_by_name)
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

    # --- other runs of the same peers -----------------------------------------------------------

    @property
    def is_node(self) -> bool:
        """Whether `source` is a node's code instead of a scenario."""
        if isinstance(self.source, Named):
            return is_node_file(self.source.path)
        return not isinstance(self.source, ConfText | Scenario)

    def with_source(self, source: Source) -> "RunName":
        """Return a `RunName` for another scenario, with the same code and the same overrides."""
        source_code = cast(Code, self.source) if self.is_node else None
        other = replace(self, source=source, node=self.node or source_code)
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

        The scenario files of `others` are listed after this run's file. Their options are ignored.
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
        return words

    def command(self, verb: str, *more: str, others: Sequence["RunName"] = ()) -> str:
        """Return a shell command ``ringscope <verb> ...`` that selects this run.

        The arguments in `more` are appended. `others` are further runs whose scenarios are listed
        too.
        """
        from ringscope.support.system.shell import command_line

        return command_line(["ringscope", verb, *self.words(*others), *more])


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
