"""The ways to give a command its scenario, the same for all: by name, as a text, or as a file.

`uploads` turns a file into a `text` and a `name`.
"""

import re
from dataclasses import replace
from typing import Annotated

from msgspec import Meta

from ringscope.intake import is_recording
from ringscope.nodes.loading.files import find_node
from ringscope.scenario import ScenarioError
from ringscope.scenario.recorded import recorded_run
from ringscope.scenario.settings import SETTINGS
from ringscope.server.commands.uploads import Conf
from ringscope.server.problems import invalid
from ringscope.server.services import Services
from ringscope.simulation.run_name import ConfText as Text
from ringscope.simulation.run_name import RunName

StoredName = Annotated[str, Meta(description="name of a shipped or uploaded scenario")] | None
ConfText = Annotated[str, Meta(description="text of a .conf, instead of a stored one")] | None
ConfName = Annotated[str, Meta(max_length=70, description="what to call the scenario")] | None
#: An empty text often comes from an unset variable, so it must not select a default.
NotEmpty = Annotated[str, Meta(min_length=1)]
NodeName = (
    Annotated[NotEmpty, Meta(max_length=64, description="served node that the peers run")] | None
)
Membership = (
    Annotated[NotEmpty, Meta(max_length=40, description="built-in protocol for the member lists")]
    | None
)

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
    membership: str | None = None,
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
    if not (node or membership):
        return Conf(name, text)
    server.limits.check_text(text, name)
    try:
        if node:
            run = served_run(server, node, membership).with_source(Text(name, text))
        else:
            run = RunName(Text(name, text), membership=membership)
        return Conf(name, run.scenario.text)
    except ScenarioError as error:
        raise invalid(str(error), "invalid-scenario") from None


def served_run(server: Services, node: str, membership: str | None) -> RunName:
    """Return the run of a served node's own scenario; raises `ScenarioError` if there is none."""
    server.files.refresh()
    offered = server.files.name_of(find_node(node))
    return replace(offered, membership=membership or offered.membership)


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
