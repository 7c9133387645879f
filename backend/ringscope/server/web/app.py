"""Start and stop the server for `ringscope serve`."""

import errno
import gc
import signal
import socket
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, redirect_stdout
from functools import partial
from ipaddress import ip_network
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn

from ringscope.server.web.auth import AuthMiddleware, Site, is_loopback, is_valid_token, parse_site
from ringscope.server.web.proxies import hosted_address
from ringscope.support.parallel.start import import_and_freeze
from ringscope.support.system import missing_posix
from ringscope.support.system.limits import lacks_hard_limits
from ringscope.support.system.local_user import is_browser_recognized
from ringscope.support.system.signals import KEY_SIGNALS
from ringscope.support.testcases import is_node_file

if TYPE_CHECKING:
    from flask import Flask

    from ringscope.server.log_format import LogFormat, LogLevel
    from ringscope.server.services import Services
    from ringscope.server.web.eventlet_server import EventletServer
    from ringscope.server.web.factory import Config

#: The ports to try if none is given. On a Mac, the AirPlay receiver uses port 5000.
USUAL_PORTS = range(5000, 5020)
#: Errors that mean that a port is not available. Windows reports EACCES for ports that Hyper-V has
#: reserved, or that another program has bound exclusively.
_PORT_UNAVAILABLE_ERRORS = errno.EADDRINUSE, errno.EACCES
#: The number of partial garbage collections before a full one, which stops a busy server for a
#: tenth of a second. With Python's default of 10, that can happen every second.
_PARTIAL_COLLECTIONS = 40


def serve(
    *,
    host: str = "127.0.0.1",
    port: int | None = None,
    token: str | None = None,
    guests: bool = True,
    grade_programs: bool = False,
    public_url: str | None = None,
    embed_from: Sequence[str] = (),
    instance: Path | None = None,
    demo: str | None = None,
    files: Sequence[Path] = (),
    node_folders: Sequence[Path] = (),
    exit_with_parent: bool = False,
    log_format: "LogFormat" = "text",
    log_level: "LogLevel" = "warning",
    guest_programs: bool = False,
    secrets: Sequence[Path] = (),
    trusted_proxies: Sequence[str] = (),
    membership: str | None = None,
    has_own_proxy: bool = False,
    extend: "Callable[[Flask], object] | None" = None,
) -> None:
    """Run the server until Ctrl-C or SIGTERM.

    If the server cannot start, this prints the reason and exits with code 2.

    Args:
        port: The port to listen on, or 0 for any free port. None means 5000. In that case, a server
            without `token` and `public_url` tries the following ports if 5000 is in use.
        token: The secret that allows a client to change anything. It is required if other machines
            can reach `host`.
        guests: Whether clients without the token may create their own runs and gradings.
        grade_programs: Whether uploaded programs are built and run.
        public_url: The URL of the server behind a reverse proxy, or None without a proxy.
        embed_from: The origins that may show the dashboard in an iframe. "*" allows all.
        instance: The folder for the server's data. None means `./instance`.
        demo: The name of a shipped scenario to start. If an unmodified, paused run of that scenario
            exists, it is resumed instead.
        files: Node and scenario files to serve. The first scenario is started, or the first node if
            there is no scenario.
        node_folders: Folders with more nodes to offer.
        exit_with_parent: Whether to stop when the socket to the parent process closes. On POSIX
            that socket is standard input. See `support.system.processes.start_connected`.
        log_level: With "info", every request is logged.
        guest_programs: Whether the programs that guests upload are built and run too.
        secrets: Files that uploaded programs must not be able to read, such as the token file.
        trusted_proxies: Addresses or networks of reverse proxies whose X-Forwarded-For header is
            trusted. A proxy on this machine is always trusted.
        membership: A built-in membership protocol to use for `files` instead of their own.
        has_own_proxy: Whether the proxy at `public_url` runs as this user, and admits nobody else.
        extend: Called with the Flask application before it serves, to add routes and events.
    """
    if (grade_programs or guest_programs) and (refusal := missing_posix("grading programs")):
        _exit(refusal)
    from ringscope.server.web.eventlet_server import EventletServer

    _check_protection(host, token, public_url)
    public, embedders, proxies = _parse_addresses(public_url, embed_from, trusted_proxies)
    server = EventletServer()  # This patches Python, so it must come before the imports below.
    is_shared = bool(token or public)
    # Other users and proxies expect a shared server at a fixed port, so we try no other port.
    default_ports = USUAL_PORTS[:1] if is_shared else USUAL_PORTS
    port = _listen(server, host, default_ports if port is None else [port])
    import_and_freeze("ringscope.server.web.factory")
    from ringscope.server.limits import ServerLimits
    from ringscope.server.log_format import choose_log
    from ringscope.server.web.factory import Config

    choose_log(log_format, log_level)
    limits = ServerLimits(
        grades_programs=grade_programs or guest_programs,
        grades_guests=guest_programs,
        program_isolation=is_shared,
    )
    config = Config(
        instance or Path("instance"), host, token, public, embedders, async_mode="eventlet",
        files=tuple(files), node_folders=tuple(node_folders), guests=guests,
        limits=limits, secrets=tuple(secrets), proxies=proxies, membership=membership,
        has_own_proxy=has_own_proxy,
    )  # fmt: skip
    # Keep the output of nodes off stdout. A parent process reads the URL from there and then stops
    # reading.
    print_to_stdout = partial(print, file=sys.stdout, flush=True)
    node_output = redirect_stdout(sys.stderr if log_format == "text" else None)
    with node_output:
        app = _create_app(config)
    if extend:
        extend(app)
    services = app.extensions["ringscope"]
    _warn_about_access(public, token, port)
    with node_output, closing(services):
        _compile(services)
        path = _start_first_run(services, demo, files)
        login = _login_fragment(app.extensions["ringscope.auth"])
        for line in _list_greeting_lines(services, _local_url(host, port), public, path, login):
            print_to_stdout(line)
        if files and log_format == "text" and not exit_with_parent:
            print_to_stderr = partial(print, file=sys.stderr, flush=True)
            services.runtime.spawn(partial(services.report_current_grades, print_to_stderr))
        gc.set_threshold(*gc.get_threshold()[:2], _PARTIAL_COLLECTIONS)
        server.start(app, config.limits.connections)
        if exit_with_parent:
            server.exit_with_parent()
        _wait_for_signal()
        if server.failure is not None:
            _exit(f"the server no longer accepts connections: {server.failure}")
        server.stop()
        print_to_stdout("Stopped.")


def _check_protection(host: str, token: str | None, public_url: str | None) -> None:
    """Exit if other machines could reach a server that is not protected against them."""
    if not is_loopback(host) and not token:
        _exit(
            f"{host} can be reached from other machines, so the server needs a token to protect "
            "it from changes; set RINGSCOPE_TOKEN, add --token-file FILE, or listen on 127.0.0.1"
        )
    if token is not None and not is_valid_token(token):
        _exit(
            "the token must be plain ASCII and must not start or end with a space, because "
            "clients could not send it otherwise"
        )
    if (public_url or not is_loopback(host)) and lacks_hard_limits():
        _exit(
            "this operating system cannot limit the time and memory of worker processes, so the "
            "server must not be open to other machines; leave out --host and --public-url, or use "
            "WSL or a Linux container"
        )


def _parse_addresses(
    public_url: str | None, embed_from: Sequence[str], trusted_proxies: Sequence[str]
) -> tuple[Site | None, tuple[str, ...], tuple[str, ...]]:
    """Return the three arguments in their normal form, or exit if one is not valid."""
    try:
        public = parse_site(public_url) if public_url else None
        embedders = tuple(url if url == "*" else parse_site(url).origin for url in embed_from)
        proxies = tuple(str(ip_network(proxy, strict=False)) for proxy in trusted_proxies)
    except ValueError as error:
        _exit(str(error))
    return public, embedders, proxies


def _create_app(config: "Config") -> "Flask":
    from ringscope.server.problems import ProblemError
    from ringscope.server.storage.open_database import CannotOpenError, DamagedFileError
    from ringscope.server.web.factory import create_app
    from ringscope.simulation.scenario import ScenarioError

    try:
        return create_app(config)
    except (ScenarioError, DamagedFileError, ProblemError) as error:
        _exit(str(error))
    except CannotOpenError as error:
        _exit(f"{error} or add --instance FOLDER")


def _warn_about_access(public: Site | None, token: str | None, port: int) -> None:
    if public and not token:
        _warn(
            f"anyone who can reach {public.origin} can change everything on this server; set "
            "RINGSCOPE_TOKEN, unless your proxy authenticates its users"
        )
    if not public and (hosted := hosted_address(port)):
        _warn(f"if your browser is on another machine, add --public-url {hosted}")


def _compile(server: "Services") -> None:
    """Start compiling the simulation in the background, or say why it stays uncompiled."""
    from ringscope.support.kernel import uncompiled_notice

    server.workers.compile()
    if not server.workers.compilation.progress and (notice := uncompiled_notice()):
        _warn(notice)


def _start_first_run(server: "Services", demo: str | None, files: Sequence[Path]) -> str:
    """Start the runs that the user has asked for, and return the path of the page to open."""
    from ringscope.server.problems import ProblemError

    path = ""
    if demo:
        try:
            path = _start_shipped_scenario(server, demo)
        except ProblemError as error:  # The stored data can be served without this run.
            _warn(f"{demo} was not started. {error}")
    if files:
        path = _start_first_file(server, files)
    return path


def _login_fragment(auth: AuthMiddleware) -> str:
    """Return the end of an address that identifies the server's user, or "" if none is needed."""
    if auth.is_shared or is_browser_recognized():
        return ""
    return f"#token={auth.own_token}"


def _list_greeting_lines(
    server: "Services", local_url: str, public: Site | None, path: str, login: str
) -> Iterator[str]:
    from ringscope.analysis.lessons.exercise import exercises

    if login and not path:
        path = "/"
    yield f"Ringscope is at {local_url}{path}{login}"
    if public:
        yield f"Other people can open it at {public.origin}{public.path}{path}"
    for exercise in exercises().values():
        if server.files.find_code(exercise.node):
            yield f'The lesson "{exercise.title}" is at {local_url}/learn/{exercise.name}{login}'
    if server.workers.compilation.progress:
        yield "You can open it now. Small runs work while the simulation compiles."


def _warn(message: str) -> None:
    print(f"ringscope: {message}", file=sys.stderr)


def _exit(reason: str) -> NoReturn:
    _warn(reason)
    sys.exit(2)


def _listen(server: "EventletServer", host: str, ports: Sequence[int]) -> int:
    """Listen on the first free port of `ports` and return it. Exit if that fails."""
    for port in ports:
        try:
            bound_port = server.listen(host, port)
        except OSError as error:
            if error.errno not in _PORT_UNAVAILABLE_ERRORS or port == ports[-1]:
                _exit(_describe_listen_error(error, host, port))
        else:
            break
    if port != ports[0]:
        _warn(f"port {ports[0]} is in use, so this server uses port {port}")
    return bound_port


def _describe_listen_error(error: OSError, host: str, port: int) -> str:
    if error.errno == errno.EADDRINUSE:
        return (
            f"port {port} is already in use; stop the program that uses it, or add --port "
            f"{port + 1}"
        )
    if error.errno == errno.EACCES:
        return (
            f"port {port} is reserved, or you do not have permission to use it; choose another "
            "port with --port"
        )
    return f"cannot listen on {host}, port {port}: {error.strerror or error}"


def _local_url(host: str, port: int) -> str:
    shown = {"0.0.0.0": "127.0.0.1", "::": "[::1]"}.get(host, host)
    if ":" in shown and not shown.startswith("["):
        shown = f"[{shown}]"
    return f"http://{shown}:{port}"


def _start_shipped_scenario(server: "Services", name: str) -> str:
    """Resume or start a run of the shipped scenario `name`, and return the run's URL path."""
    from ringscope.server.storage.stored_run import new_run

    inputs = server.library.run_inputs(server.library.shipped_text(name), name)
    for entry in reversed(server.storage.index.list_paused(name)):
        # The inputs must be equal. With injected actions or another seed, the run would not match
        # the tutorial.
        if (run := server.storage.run(entry.id)) and run.inputs == inputs:
            server.runs.resume(server.runs.find(run.id))
            return f"/runs/{run.id}?play"
    return f"/runs/{server.runs.start(new_run(inputs, speed=20.0)).id}?play"


def _start_first_file(server: "Services", files: Sequence[Path]) -> str:
    """Start a run of the first scenario in `files`, and return the run's URL path.

    If there is no scenario, the first node is run. For C++ that Ringscope cannot simulate, the path
    is that of its grade. If a file has an error, no run starts until the user has fixed it.
    Exits if a file does not exist.
    """
    from ringscope.server.problems import ProblemError
    from ringscope.server.storage.stored_run import new_run

    if errors := [file.error for file in server.files.named() if file.error]:
        if not all(path.exists() for path in files):
            _exit("\nringscope: ".join(errors))
        for error in errors:
            _warn(error)
        _warn("fix the error and save the file; the server then loads it again")
        return ""
    first = min(files, key=is_node_file)
    scenario = server.files.scenarios[first]
    if is_node_file(first) and scenario.code and scenario.code._find_refusal():
        return "/course"
    try:
        inputs = server.library.run_inputs(scenario.text, scenario.name)
        return f"/runs/{server.runs.start(new_run(inputs, speed=20.0)).id}?play"
    except ProblemError as error:
        _exit(error.problem.detail)


def _wait_for_signal() -> None:
    """Block until Ctrl-C or SIGTERM. Sending the same signal again kills the process.

    The signal handlers raise no exception, because that could interrupt a tick and corrupt a run.
    Instead, Python writes a byte to a socket when a signal arrives, and we wait for that byte.
    """
    read_end, write_end = socket.socketpair()
    write_end.setblocking(False)
    signal.set_wakeup_fd(write_end.fileno())
    for number in *KEY_SIGNALS, signal.SIGTERM:
        signal.signal(number, lambda number, frame: signal.signal(number, signal.SIG_DFL))
    read_end.recv(1)
    signal.set_wakeup_fd(-1)
    read_end.close()
    write_end.close()
