"""The name of a run: its scenario, the code of its peers, membership, seed and rules.

The shell, the server and the library all put a run together here, and a command that is printed for
it comes from here.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from os import PathLike
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias, cast

from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.scenario.recorded import load_run
from ringscope.scenario.settings import SETTINGS
from ringscope.simulation.inputs import RunInputs
from ringscope.testcases import Named, is_node_file, look_up, shipped_scenario

if TYPE_CHECKING:
    from ringscope.nodes.loading.code import NodeCode


class ConfText(NamedTuple):
    """The text of a `.conf` that is in no file."""

    name: str
    text: str


Code: TypeAlias = "Named | NodeCode | type"
#: Code stands for its own scenario.
Source: TypeAlias = "Code | ConfText | Scenario"


@dataclass(frozen=True)
class RunName:
    """A run as somebody has named it; a field that is None is as the scenario says.

    source: where the scenario comes from.  node: the code of its peers.
    What is derived from it raises `ScenarioError` if a field is invalid, or cannot apply.
    """

    source: Source
    node: "Code | None" = None
    membership: str | None = None
    seed: int | None = None
    rules: int | None = None

    @classmethod
    def parse(
        cls,
        source: "Source | PathLike[str] | str",
        node: "Code | PathLike[str] | str | None" = None,
        **fields: Any,
    ) -> "RunName":
        """Return the name with its words looked up on the disk; never pass it a client's words."""
        if source == "":  # As a path it would be the current folder, which may hold a solution.
            raise ScenarioError("the name of the scenario is empty; give a name, a path or a text")
        return cls(
            look_up(source) if isinstance(source, str | PathLike) else source,
            look_up(node) if isinstance(node, str | PathLike) else node,
            **fields,
        )

    @property
    def files(self) -> list[Named]:
        """The files and folders that it names."""
        return [one for one in (self.source, self.node) if isinstance(one, Named)]

    @cached_property
    def scenario(self) -> Scenario:
        """The scenario with all fields applied but the seed, which is no part of its text."""
        scenario = self._with_node()
        for key, value in ("MEMBERSHIP", self.membership), ("RULES", self.rules):
            if value is not None:
                setting = SETTINGS[key]
                try:  # It is read first: as a text, a value could bring further lines with it.
                    values: dict[str, Any] = {setting.field: setting.read(str(value))}
                    scenario = scenario.with_(**values)
                except ScenarioError as error:  # its line is in no file of the user's
                    raise ScenarioError(error.reason) from None
        scenario.check_code()
        return scenario

    @cached_property
    def inputs(self) -> RunInputs:
        """The run."""
        return RunInputs.of(self.scenario, self.seed)

    @cached_property
    def _code(self) -> "NodeCode":
        """The code that it names, as its node or else in place of a scenario."""
        from ringscope.scenario.with_node import node_code

        return node_code(cast(Code, self.node or self.source))

    def _with_node(self) -> Scenario:
        source = self.source
        if isinstance(source, Named):
            return load_run(source.path, self._code if self.node else None)
        from ringscope.scenario.with_node import node_code, parse_with_node, scenario_of

        if isinstance(source, ConfText):
            name, text = source
            if self.node:
                return parse_with_node(text, name, f"{name}.conf", self._code)
            return parse_scenario(text, name)
        scenario = source if isinstance(source, Scenario) else scenario_of(node_code(source))
        return scenario.with_(node=self._code.reference) if self.node else scenario

    # --- other runs of the same peers -----------------------------------------------------------

    @property
    def is_node(self) -> bool:
        """Whether it names code in place of a scenario."""
        if isinstance(self.source, Named):
            return is_node_file(self.source.path)
        return not isinstance(self.source, ConfText | Scenario)

    def with_source(self, source: Source) -> "RunName":
        """Return the name of another scenario, with the same peers, seed and rules."""
        own = cast(Code, self.source) if self.is_node else None
        other = replace(self, source=source, node=self.node or own)
        if isinstance(other.node, Named):  # it is not read again: it may have been saved anew
            vars(other)["_code"] = self.scenario.code
        return other

    def course_tests(self) -> "list[RunName]":
        """Return the course's scenarios for the code of its peers; see `course_scenarios`."""
        from ringscope.scenario.with_node import course_scenarios

        tests = course_scenarios(cast("NodeCode", self.scenario.code))
        return [self.with_source(shipped_scenario(one.name)) for one in tests]

    # --- commands -------------------------------------------------------------------------------

    def words(self, *others: "RunName") -> list[str]:
        """Return the arguments that name it in the shell, with `others` that differ in scenario."""
        options = {
            "--node": self.node and _word(self.node),
            "--membership": self.membership,
            "--seed": self.seed,
            "--rules": self.rules,
        }
        given = (word for pair in options.items() if pair[1] is not None for word in pair)
        return [*(_word(one.source) for one in (self, *others)), *map(str, given)]

    def command(self, verb: str, *more: str, others: Sequence["RunName"] = ()) -> str:
        """Return a command line for it, with `more` options."""
        from ringscope.system.shell import command_line

        return command_line(["ringscope", verb, *self.words(*others), *more])


def _word(named: Source) -> str:
    assert isinstance(named, Named), "only files have words"
    return named.word
