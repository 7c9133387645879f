"""Point errors and warnings at the argument that the user wrote, not at a line of generated text.

`load` appends its settings and its `timeline` to the text of a scenario, and parses the result. The
parser's line numbers count in that text, which the user has never seen.
"""

import re
from collections.abc import Callable

from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.conf_syntax import normalize_text, with_final_newline

#: Matches how the parser refers to a second line, such as that of an earlier crash.
_OTHER_LINE = re.compile(r"(?<=\()line (\d+)(?=\))|(?<=already given on )line (\d+)")


class AddedLines:
    """Translates the line numbers of a text that consists of `scenario` and added lines.

    Args:
        label: The words before the number of an added line, such as "timeline, line".
    """

    def __init__(self, scenario: Scenario, label: str = "") -> None:
        self._scenario = scenario
        self._label = label
        self._lines = with_final_newline(normalize_text(scenario.text)).split("\n")[:-1]

    def relocate_action_error(self, error: ScenarioError) -> None:
        """Change `error` so that it counts lines from the first added line."""
        self._relocate(error, lambda line: f"{self._name(line)}: ")
        if error.line and error.line > len(self._lines):
            error.line -= len(self._lines)

    def relocate_setting_error(self, error: ScenarioError) -> None:
        """Remove the lines of settings from `error`, whose message already names the settings."""
        actions = self._scenario.lines
        self._relocate(error, lambda line: f"{self._name(line)}: " if line in actions else "")
        if error.line not in actions:
            error.line = None

    def relocate_note(self, note: str) -> str:
        """Return the parser's warning `note`, with a new location if it is about an added line."""
        found = re.match(r"line (\d+)", note)
        if found is None or int(found[1]) <= len(self._lines):
            return note
        return f"{self._scenario.name}: {self._name(int(found[1]))}{note[found.end() :]}"

    def _relocate(self, error: ScenarioError, prefix_of: Callable[[int], str]) -> None:
        def rename(text: str) -> str:
            return _OTHER_LINE.sub(lambda found: self._name(int(found[1] or found[2])), text)

        if error.line is not None:
            location = re.compile(r"^.*?, line (\d+): ", re.MULTILINE)
            message = location.sub(lambda found: prefix_of(int(found[1])), rename(str(error)))
            error.args, error.reason = (message,), rename(error.reason)

    def _name(self, line: int) -> str:
        if line > len(self._lines):
            return f"{self._label or 'added line'} {line - len(self._lines)}"
        # We quote the line, because an earlier call may have added it, so that no file has it.
        return f"the scenario's line `{self._lines[line - 1].strip()}`"
