"""`ringscope serve`: parse the server's options and start it."""

import os
from pathlib import Path
from typing import BinaryIO, Literal

import click

from ringscope.cli.group import BadInput, main, membership_option
from ringscope.cli.option_types import NOT_EMPTY
from ringscope.cli.scenarios import each_assignment, print_chosen_files
from ringscope.testcases import shipped


@main.command()
@click.argument("files", type=NOT_EMPTY, nargs=-1)
@click.option(
    "--nodes",
    metavar="FOLDER",
    envvar="RINGSCOPE_NODES",
    multiple=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="Offer the nodes in this folder; their code runs with the rights of the server.",
)
@membership_option
@click.option("--host", default="127.0.0.1", show_default=True, help="Address to listen on.")
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    help="0: any free port.  Default: 5000; without token and public URL, the next that is free.",
)
@click.option(
    "--token-file",
    type=click.File("rb"),
    help="File with the token that changes require, unless RINGSCOPE_TOKEN holds it; needed if "
    "HOST is not this machine.",
)
@click.option(
    "--grade-programs",
    is_flag=True,
    help="Build and run the programs that are uploaded with the token.",
)
@click.option(
    "--guest-programs",
    is_flag=True,
    help="Also those of guests, who can then run any code in the sandbox.",
)
@click.option(
    "--guests/--no-guests",
    envvar="RINGSCOPE_GUESTS",
    default=True,
    help="Let visitors without the token take lessons, play runs and have logs graded (default), "
    "or only watch.",
)
@click.option(
    "--public-url",
    metavar="URL",
    help="Address behind a proxy, such as https://host/ringscope.",
)
@click.option(
    "--trusted-proxy",
    "trusted_proxies",
    metavar="ADDRESS",
    envvar="RINGSCOPE_TRUSTED_PROXY",
    multiple=True,
    help="Address or network of a proxy on another machine, which names its clients.",
)
@click.option(
    "--embed-from",
    metavar="ORIGIN",
    multiple=True,
    help="Site that may show the dashboard in a frame, such as https://course.example; '*': any.",
)
@click.option(
    "--instance",
    type=click.Path(file_okay=False, path_type=Path),
    help="Folder of the database.",
)
@click.option(
    "--demo",
    metavar="[NAME]",
    is_flag=False,
    flag_value="read",
    help="Play a shipped scenario; default: read.",
)
@click.option(
    "--log-format",
    envvar="RINGSCOPE_LOG_FORMAT",
    type=click.Choice(["text", "json"]),
    default="text",
    show_default=True,
    help="Lines of text, or of JSON.",
)
@click.option(
    "--log-level",
    envvar="RINGSCOPE_LOG_LEVEL",
    type=click.Choice(["warning", "info"]),
    default="warning",
    show_default=True,
    help="info: also log requests.",
)
def serve(
    files: tuple[str, ...],
    nodes: tuple[Path, ...],
    membership: str | None,
    host: str,
    port: int | None,
    token_file: BinaryIO | None,
    guests: bool,
    grade_programs: bool,
    guest_programs: bool,
    public_url: str | None,
    trusted_proxies: tuple[str, ...],
    embed_from: tuple[str, ...],
    instance: Path | None,
    demo: str | None,
    log_format: Literal["text", "json"],
    log_level: Literal["warning", "info"],
) -> None:
    """Serve the dashboard, its REST interface and live updates.

    FILES are nodes (.py, or a folder of C++) and scenarios (.conf), which are played anew whenever
    they are saved.  A scenario that names no node is played with the first one.
    """
    if demo is not None and files:
        raise BadInput("--demo plays a shipped scenario; leave it out to play your files")
    if demo is not None and demo not in shipped():
        raise BadInput(f"there is no scenario {demo}; there are {', '.join(shipped())}")
    if membership and not files:
        raise BadInput("--membership applies to your files; name a folder of C++ or a scenario")
    if guest_programs and not guests:
        raise BadInput("--guest-programs and --no-guests contradict each other; give only one")
    print_chosen_files(named := each_assignment(files, membership))
    from ringscope.server.web import app  # Import late, because the server is slow to load.

    app.serve(
        host=host,
        port=port,
        token=_token_in(token_file) if token_file else os.environ.get("RINGSCOPE_TOKEN") or None,
        guests=guests,
        grade_programs=grade_programs,
        guest_programs=guest_programs,
        secrets=[Path(str(token_file.name))] if token_file else [],
        public_url=public_url,
        trusted_proxies=trusted_proxies,
        embed_from=embed_from,
        instance=instance,
        play=demo,
        files=[file.path for file in named],
        membership=membership,
        node_folders=nodes,
        log_format=log_format,
        log_level=log_level,
    )


def _token_in(file: BinaryIO) -> str:
    from ringscope.intake import IntakeError, decode

    try:
        if token := decode(file.read()).text.strip():
            return token
        raise IntakeError("it is empty; write the token into it")
    except IntakeError as error:
        raise BadInput(f"--token-file {file.name}: {error}") from None
