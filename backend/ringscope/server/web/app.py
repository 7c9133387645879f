"""Starts a server and stops it: `ringscope serve`."""

import errno
import signal
import socket
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn

from ringscope.server.web.auth import is_loopback, is_valid_token, parse_site

if TYPE_CHECKING:
    from ringscope.server.log_format import LogFormat, LogLevel
    from ringscope.server.services import Services

NEEDS_UNIX = "the server needs Linux, macOS or WSL; a run saved as HTML needs no server"


def serve(
    *,
    host: str = "127.0.0.1",
    port: int = 5000,
    token: str | None = None,
    public_url: str | None = None,
    embed_from: Sequence[str] = (),
    instance: Path | None = None,
    play: str | None = None,
    exit_with_parent: bool = False,
    log_format: "LogFormat" = "text",
    log_level: "LogLevel" = "warning",
) -> None:
    """Serve until Ctrl-C; exits with code 2 and a sentence if the server cannot be started.

    port: 0 for any free one.
    token: required by requests that change something; needed if other machines can reach `host`.
    public_url: public URL when behind a proxy, else None.
    embed_from: origins that may show the page in a frame; "*" for any.
    instance: folder for the server's data; None: `instance` in the current folder.
    play: a shipped scenario to start, unless one of its runs can be resumed.
    exit_with_parent: standard input is a socket that the parent process holds; stop when it closes.
    log_level: `info` to log each request, too.
    """
    if sys.platform == "win32":
        _exit(NEEDS_UNIX)
    from ringscope.server.web.eventlet_server import EventletServer

    if not is_loopback(host) and not token:
        _exit(
            f"{host} can be reached from other machines, so changes need a token; "
            "set RINGSCOPE_TOKEN, add --token-file FILE, or listen on 127.0.0.1"
        )
    if token is not None and not is_valid_token(token):
        _exit("the token must be plain ASCII without blanks around it, or no request could send it")
    try:
        public = parse_site(public_url) if public_url else None
        embedders = tuple(url if url == "*" else parse_site(url).origin for url in embed_from)
    except ValueError as error:
        _exit(str(error))
    server = EventletServer()  # before the imports below
    try:
        port = server.listen(host, port)
    except OSError as error:
        _exit(_describe(error, host, port))
    from ringscope.kernel import uncompiled_notice
    from ringscope.server.log_format import choose_log
    from ringscope.server.storage.open_database import CannotOpenError
    from ringscope.server.web.factory import Config, create_app

    choose_log(log_format, log_level)
    config = Config(
        instance or Path("instance"), host, token, public, embedders, async_mode="eventlet"
    )
    try:
        app = create_app(config)
    except CannotOpenError as error:
        _exit(f"{error} or add --instance FOLDER")
    services = app.extensions["ringscope"]
    if public and not token:
        print(
            f"ringscope: anyone who can reach {public.origin} can change everything here; set "
            "RINGSCOPE_TOKEN, unless the proxy checks its users",
            file=sys.stderr,
        )
    if notice := uncompiled_notice():
        print(f"ringscope: {notice}", file=sys.stderr)
    try:
        _warm_up()
        path = _play(services, play) if play else ""
        print(f"Ringscope is at {_local_url(host, port)}{path}", flush=True)
        if public:
            print(f"Others find it at {public.origin}{public.path}{path}", flush=True)
        server.start(app, config.limits.connections)
        if exit_with_parent:
            server.exit_with_parent()
        _wait_for_signal()
        if server.failure is not None:
            _exit(f"the server accepts no connections any more: {server.failure}")
        server.stop()
        print("Stopped.", flush=True)
    finally:
        services.close()


def _exit(reason: str) -> NoReturn:
    print(f"ringscope: {reason}", file=sys.stderr)
    sys.exit(2)


def _describe(error: OSError, host: str, port: int) -> str:
    if error.errno == errno.EADDRINUSE:
        return f"port {port} is in use already; stop what uses it or add --port {port + 1}"
    if error.errno == errno.EACCES:
        return f"port {port} needs more rights; choose one above 1023 with --port"
    return f"cannot listen on {host}, port {port}: {error.strerror or error}"


def _local_url(host: str, port: int) -> str:
    shown = {"0.0.0.0": "127.0.0.1", "::": "[::1]"}.get(host, host)
    if ":" in shown and not shown.startswith("["):
        shown = f"[{shown}]"
    return f"http://{shown}:{port}"


def _warm_up() -> None:
    """Load the kernels before the first request: compiling them may take a minute."""
    from ringscope.scenario import parse_scenario
    from ringscope.simulation.cluster import Cluster

    cluster = Cluster(parse_scenario("MAX_NNB: 2\nTICKS: 3\n", "warm-up"))
    while not cluster.finished:
        cluster.step()


def _play(server: "Services", name: str) -> str:
    """Resume a run of the scenario `name`, or start one; return the path of its story."""
    from ringscope.server.storage.stored_run import new_run

    for run in server.storage.runs():
        if run.inputs.name == name and not run.parent and run.state == "paused":
            server.runs.resume(server.runs.find(run.id))
            return f"/runs/{run.id}?story=1"
    scenario = server.library.find(name)
    new = server.runs.start(new_run(server.library.run_inputs(scenario.text, name), speed=20.0))
    return f"/runs/{new.id}?story=1"


def _wait_for_signal() -> None:
    """Return after SIGINT (Ctrl-C) or SIGTERM; the second one kills the process.

    No handler raises an exception: it could interrupt a tick and break a run. Instead Python writes
    a byte to `write_end` when a signal arrives.
    """
    read_end, write_end = socket.socketpair()
    write_end.setblocking(False)
    signal.set_wakeup_fd(write_end.fileno())
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda number, frame: signal.signal(number, signal.SIG_DFL))
    read_end.recv(1)
    signal.set_wakeup_fd(-1)
    read_end.close()
    write_end.close()
