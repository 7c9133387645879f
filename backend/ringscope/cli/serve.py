"""`ringscope serve`: parse the server's options and start it."""

__lazy_modules__ = ["ringscope.support.intake.decoding", "ringscope.support.intake.files"]

import os
from pathlib import Path
from typing import Any, BinaryIO

import click

from ringscope.cli.disposable import disposable_option
from ringscope.cli.group import BadInput, main, membership_option
from ringscope.cli.scenarios import each_assignment, print_chosen_files
from ringscope.support.intake.decoding import decode
from ringscope.support.intake.files import IntakeError
from ringscope.support.testcases import shipped


@main.command()
@click.argument("files", nargs=-1)
@click.option(
    "--nodes",
    metavar="FOLDER",
    envvar="RINGSCOPE_NODES",
    multiple=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help=(
        "Make the nodes in this folder available in the dashboard. Their code runs with the "
        "server's permissions."
    ),
)
@membership_option
@click.option("--host", default="127.0.0.1", show_default=True, help="Listen on this address.")
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    help=(
        "Listen on this port. Use 0 for any free port. Default: 5000. If 5000 is in use, the "
        "server takes the next free port, unless you set a token or a public URL."
    ),
)
@click.option(
    "--token-file",
    type=click.File("rb"),
    help=(
        "Read the access token from this file instead of from RINGSCOPE_TOKEN. Users need the "
        "token to make changes. A token is required if --host is not a loopback address, such as "
        "127.0.0.1."
    ),
)
@click.option(
    "--grade-programs",
    is_flag=True,
    help="Build and run programs uploaded by users who have the token.",
)
@click.option(
    "--guest-programs",
    is_flag=True,
    help=(
        "Also build and run programs uploaded by guests. Guests can then run any code in the "
        "sandbox."
    ),
)
@disposable_option
@click.option(
    "--guests/--no-guests",
    envvar="RINGSCOPE_GUESTS",
    default=True,
    help=(
        "Allow visitors without the token to take lessons, run scenarios and upload logs for "
        "grading (default). With --no-guests, they can only watch."
    ),
)
@click.option(
    "--public-url",
    metavar="URL",
    help=(
        "Set the URL that users open when the server is behind a reverse proxy, such as "
        "https://host/ringscope."
    ),
)
@click.option(
    "--trusted-proxy",
    "trusted_proxies",
    metavar="ADDRESS",
    envvar="RINGSCOPE_TRUSTED_PROXY",
    multiple=True,
    help=(
        "Trust the X-Forwarded-For header of a reverse proxy on another machine. ADDRESS is the "
        "proxy's address or network."
    ),
)
@click.option(
    "--embed-from",
    metavar="ORIGIN",
    multiple=True,
    help=(
        "Allow this site, such as https://course.example, to show the dashboard in a frame. Use "
        "'*' to allow any site."
    ),
)
@click.option(
    "--instance",
    type=click.Path(file_okay=False, path_type=Path),
    help="Store the database in this folder.",
)
@click.option(
    "--demo",
    metavar="[NAME]",
    is_flag=False,
    flag_value="read",
    help="Run a built-in scenario (default: read).",
)
@click.option(
    "--log-format",
    envvar="RINGSCOPE_LOG_FORMAT",
    type=click.Choice(["text", "json"]),
    default="text",
    show_default=True,
    help="Write the server's log as plain text or as JSON lines.",
)
@click.option(
    "--log-level",
    envvar="RINGSCOPE_LOG_LEVEL",
    type=click.Choice(["warning", "info"]),
    default="warning",
    show_default=True,
    help='Choose how much the server logs. "info" also logs requests.',
)
def serve(
    files: tuple[str, ...],
    nodes: tuple[Path, ...],
    membership: str | None,
    token_file: BinaryIO | None,
    demo: str | None,
    **options: Any,
) -> None:
    """Start the server for the dashboard, its REST API and its live updates.

    FILES are nodes (.py files or C++ folders) and scenarios (.conf files). Ringscope runs a file
    again each time you save it. If a scenario does not specify a node, it uses the first node in
    FILES.
    """
    if demo is not None and files:
        raise BadInput("--demo runs a built-in scenario; leave it out to run your own files")
    if demo is not None and demo not in shipped():
        raise BadInput(f"there is no scenario {demo}; choose from {', '.join(shipped())}")
    if membership and not files:
        raise BadInput(
            "--membership only applies to your own files; also pass a C++ folder or a scenario"
        )
    if options["guest_programs"] and not options["guests"]:
        raise BadInput("--guest-programs and --no-guests contradict each other; give only one")
    named = each_assignment(files, membership)
    print_chosen_files(named)
    from ringscope.server.web import app  # Import late, because the server is slow to load.

    if token_file:
        token: str | None = _token_in(token_file)
    else:
        token = os.environ.get("RINGSCOPE_TOKEN") or None
    app.serve(
        token=token,
        secrets=[Path(str(token_file.name))] if token_file else [],
        demo=demo,
        files=[file.path for file in named],
        membership=membership,
        node_folders=nodes,
        **options,
    )


def _token_in(file: BinaryIO) -> str:
    try:
        if token := decode(file.read()).text.strip():
            return token
        raise IntakeError("the file is empty; write the token into it")
    except IntakeError as error:
        raise BadInput(f"--token-file {file.name}: {error}") from None
