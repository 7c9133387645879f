"""Refuse a request for a served file whose current content does not load.

The server keeps the last good version of each file, so that open runs stay on the page. A request
that names only the file means its current content, and must not get a result of that old version.
It can still ask for the old version by its digest.
"""

from collections.abc import Sequence
from pathlib import Path
from unicodedata import normalize

from flask import has_request_context

from ringscope.server.commands.forms import add_note
from ringscope.server.problems import invalid, sentence
from ringscope.server.runtime import ClientDisconnectedError
from ringscope.server.services import Services
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.node_settings import find_node_and_rules
from ringscope.simulation.scenario.rules import NEWEST_RULES

_POLL_SECONDS = 0.05


def check_served_node(server: Services, node: str) -> None:
    """Raise `ProblemError` if `node` has no digest, and names a served file that does not load."""
    server.files.refresh(may_build=server.caller.trusted)
    _check_files(server, server.files.list_files_of_node(node))
    _check_example(server, node)


def check_served_scenario(server: Services, name: str, node: str | None) -> None:
    """Raise `ProblemError` if the scenario `name` is a served file that does not load.

    The file of the scenario's node must load too, unless the request replaces that with `node`.
    """
    server.files.refresh(may_build=False)
    if server.storage.scenario(normalize("NFC", name)) is None:
        _check_files(server, server.files.list_files_of_scenario(name, node))
        if not node:
            _check_example(server, name)


def check_files_of_run(server: Services, scenario: Scenario) -> None:
    """Raise `ProblemError` if a served file that `scenario` came from no longer loads."""
    server.files.refresh(may_build=server.caller.trusted)
    _check_files(server, server.files.list_files_of_run(scenario))


def resolve_scenario_name(server: Services, requested: str) -> str:
    """Return the name under which the server lists the scenario `requested`.

    A served read.conf is listed as `read-conf`, because `read` is a shipped scenario. As in the
    shell, the file's name means the user's file, and the plain name gets a note.
    """
    name = requested.removesuffix(".conf")
    file = server.files.find_renamed(name)
    if file is None or server.storage.scenario(normalize("NFC", name)) is not None:
        return name
    if requested == file.file:
        return file.name
    if has_request_context():
        add_note(f"{name} is not the served file {file.file}; for that, pass scenario={file.name}")
    return name


def check_node_of_text(server: Services, text: str, name: str) -> None:
    """Call `check_served_node` for the `NODE` line of the scenario `text`, if it has one."""
    if not server.files.all().files:
        return
    server.library.check_size(text, name)
    node, _ = find_node_and_rules(text, NEWEST_RULES)
    if node and "@" not in node:
        check_served_node(server, node)


def _check_example(server: Services, name: str) -> None:
    """Raise `ProblemError` if the example `name` would run in place of the user's file."""
    if path := server.files.find_lookalike(name):
        raise invalid(
            f"nothing was run, because {path.name} in the served folder defines no node. It needs "
            "`from ringscope import Node` and a subclass of Node. To run Ringscope's example of "
            "that name, rename the file.",
            "not-loaded",
        )


def _check_files(server: Services, paths: Sequence[Path]) -> None:
    """Wait until the latest content of `paths` has been loaded, and raise its error if any."""
    while server.files.is_loading_any(paths):
        if not server.caller.is_connected():
            raise ClientDisconnectedError
        # Without the token, a request leaves the compiling to the server's file watcher.
        server.files.refresh(may_build=server.caller.trusted)
        if server.files.is_loading_any(paths):
            server.runtime.sleep(_POLL_SECONDS)
    file = server.files.find_failed(paths)
    if file is None:
        return
    message = f"nothing was run, because {file.file} cannot be loaded. {sentence(str(file.error))}"
    if file.node:
        message += f" To use the last version that loaded, pass node={file.node}."
    raise invalid(message, "not-loaded")
