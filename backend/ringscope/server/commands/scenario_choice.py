"""The ways to give a command its scenario, the same for all: by name, as a text, or as a file.

`uploads` turns a file into a `text` and a `name`.
"""

import re
from typing import Annotated

from msgspec import Meta

from ringscope.intake import is_recording
from ringscope.nodes.loading.files import find_node
from ringscope.scenario import ScenarioError
from ringscope.scenario.recorded import recorded_run
from ringscope.scenario.settings import SETTINGS
from ringscope.scenario.with_node import parse_with_node
from ringscope.server.commands.uploads import Conf
from ringscope.server.problems import invalid
from ringscope.server.services import Services

StoredName = Annotated[str, Meta(description="name of a shipped or uploaded scenario")] | None
ConfText = Annotated[str, Meta(description="text of a .conf, instead of a stored one")] | None
ConfName = Annotated[str, Meta(max_length=70, description="what to call the scenario")] | None
NodeName = Annotated[str, Meta(max_length=64, description="served node that the peers run")] | None

_LINE_START = re.compile(
    rf"(?i)({'|'.join(sorted(SETTINGS, key=len, reverse=True))}) ?:|AT \d+ [A-Z]"
)
STRIPPED = (
    "The line ends of this scenario were removed on the way, as `curl -d` does; send it with "
    "`-F file=@NAME` or `--data-binary @NAME`."
)


def choose_scenario(
    server: Services,
    scenario: str | None,
    text: str | None,
    name: str | None,
    node: str | None = None,
    default_name: str = "unnamed",
) -> Conf:
    """Return the stored `scenario` or the `text`, not yet checked; raises `ProblemError`."""
    if (scenario is None) == (text is None):
        raise invalid(
            "give either scenario (the name of a stored one), or text (a .conf), or a file as in "
            "`curl -F file=@NAME`"
        )
    if text is None:
        stored = server.library.find(str(scenario).removesuffix(".conf"))
        default_name, text = stored.name, stored.text
    elif is_recording(text):
        name, text = _recorded(text)
    elif has_lost_line_ends(text):
        raise invalid(STRIPPED, "invalid-scenario")
    name = default_name if name is None else name.removesuffix(".conf")
    return Conf(name, _with_node(server, text, name, node) if node else text)


def has_lost_line_ends(text: str) -> bool:
    """Return whether `text` is several lines run together.

    The parser reads settings without anything between them, as the course's does, so that a
    comment would swallow the rest of such a text without an error.
    """
    if "\n" in text or "\r" in text:
        return False
    text = text.lstrip("\ufeff")
    comment = text.find("#")
    starts = (found.start() for found in _LINE_START.finditer(text) if found.start())
    return any(0 <= comment < start or text[start - 1].isalnum() for start in starts)


def _recorded(text: str) -> tuple[str, str]:
    try:
        return recorded_run(re.split("[\r\n]", text.removeprefix("\ufeff")))
    except ScenarioError as error:
        raise invalid(f"the text {error}", "invalid-scenario") from None


def _with_node(server: Services, text: str, name: str, node: str) -> str:
    server.limits.check_text(text, name)
    server.files.refresh()
    try:
        scenario = parse_with_node(text, name, f"{name}.conf", find_node(node))
        return server.files.as_offered(scenario).text
    except ScenarioError as error:
        raise invalid(str(error), "invalid-scenario") from None
