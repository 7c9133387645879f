"""Start the one dashboard server of this process, at an address that the browser can reach."""

import json
import os
import re
import socket
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryFile
from urllib.parse import urlsplit

from ringscope.notebook.errors import briefly
from ringscope.notebook.serving.client import Client
from ringscope.server.web.auth import parse_site
from ringscope.server.web.own_token import load_own_token
from ringscope.support.parallel.start import python_command
from ringscope.support.system.local_user import is_browser_recognized
from ringscope.support.system.processes import kill_group, start_connected
from ringscope.support.tracebacks import brief

#: A server that is still running this long after it was told to stop is killed.
_STOP_SECONDS = 10
#: Matches the part of a URL's path that follows Jupyter's base URL.
_JUPYTER_PAGE = re.compile(
    r"/((lab|tree)/?|(lab|doc)/(tree|workspaces)/.*|(nbclassic/)?notebooks/(?!lab/).*\.ipynb)$"
)


class ServerProcess:
    """A dashboard server in a child process, which exits when this process does.

    The child watches a socket to this process, so it exits even if this process is killed.
    Once it has started, interrupting a notebook cell does not affect it.

    Attributes:
        public_url: The server's URL behind a proxy, or None if browsers connect directly.
        url: The URL at which a browser reaches the server.
        folder: The server offers the nodes that are written to this folder.
        client: Sends requests as the server's own user.
        login: The end of an address that identifies this user, or "" if the browser needs none.
    """

    def __init__(self, port: int, public_url: str | None, *, has_own_proxy: bool = False) -> None:
        self.port = port
        self.public_url = public_url
        self.url = public_url or f"http://127.0.0.1:{port}"
        proxy = "own" if has_own_proxy else "any"
        command = python_command("ringscope.notebook.serving", proxy, str(port), public_url or "")
        with TemporaryFile() as stderr_file:
            self._process, self._held = start_connected(
                command, stdout=subprocess.PIPE, stderr=stderr_file
            )
            assert self._process.stdout is not None
            try:
                folder = self._process.stdout.readline()
                if not self._process.stdout.readline():
                    stderr_file.seek(0)
                    raise brief(RuntimeError(stderr_file.read().decode(errors="replace").strip()))
            # After an interrupt, the notebook keeps the traceback, and with it the open socket.
            except BaseException:
                self.stop()
                raise
        self.folder = Path(json.loads(folder))
        token = load_own_token(self.folder)
        self.client = Client(port, token)
        self.login = "" if public_url or is_browser_recognized() else f"#token={token}"

    def is_running(self) -> bool:
        """Return whether the server has neither exited nor been told to stop."""
        return self._process.poll() is None and self._held.fileno() != -1

    def stop(self) -> None:
        """Stop the server process and wait until it has exited, so that its port is free."""
        self._held.close()
        try:
            self._process.communicate(timeout=_STOP_SECONDS)
        except subprocess.TimeoutExpired:
            kill_group(self._process)
            self._process.communicate()


_server: ServerProcess | None = None


def get_server(hub: str | None, port: int | None, public_url: str | None) -> ServerProcess:
    """Return the server for these arguments of `rs.serve`, and start it if necessary.

    A running server with another address is stopped. Invalid arguments raise `ValueError`, and
    leave that server running.
    """
    global _server
    running = _server if _server and _server.is_running() else None
    with briefly(ValueError):
        port, public_url = _choose_address(hub, port, public_url, running)
    if running is None or (running.port, running.public_url) != (port, public_url):
        with briefly(KeyboardInterrupt):
            if running:
                running.stop()
            # These proxies run beside the kernel, and have checked who the user is.
            has_own_proxy = bool(hub) or "google.colab" in sys.modules
            running = _server = ServerProcess(port, public_url, has_own_proxy=has_own_proxy)
    _report_compilation(running)
    return running


def _report_compilation(server: ServerProcess) -> None:
    """Explain why the cell may have to wait. The user cannot see the server's own messages."""
    if progress := server.client.get("/api/health").get("compiling"):
        print(
            "Ringscope is compiling its simulation, which happens once and takes a minute or two. "
            f"Small runs start at once. A run with more than {progress['max_peers']} peers, or "
            "with a node in C++, waits until the simulation is compiled.",
            file=sys.stderr,
            flush=True,
        )


def _choose_address(
    hub: str | None, port: int | None, public_url: str | None, running: ServerProcess | None
) -> tuple[int, str | None]:
    prefix = os.environ.get("JUPYTERHUB_SERVICE_PREFIX")
    if public_url and (hub or not port):
        raise ValueError(
            "if you pass public_url=, you must also pass port= (the port that this URL leads to), "
            "and you must not pass hub="
        )
    if running and not (hub or port):
        port = running.port
        public_url = running.public_url
    if not public_url:
        _check_reachable(hub, prefix)
    if running and port in (None, 0, running.port):
        port = running.port
    else:
        port = _free_port(port or 0)
    if hub:
        return port, f"{_base_url(hub, prefix)}proxy/{port}"
    if public_url:
        public_url = public_url.rstrip("/")
        parse_site(public_url)
    return port, public_url or None


def _check_reachable(hub: str | None, hub_prefix: str | None) -> None:
    """Raise `ValueError` if a browser is known not to reach a server that has no `public_url`."""
    if "google.colab" in sys.modules:
        raise ValueError(
            "in Colab, your browser can only reach the dashboard through a proxy: pass port=5000, "
            'public_url=google.colab.output.eval_js("google.colab.kernel.proxyPort(5000)"); or '
            "use rs.run, which shows a run without a server"
        )
    if hub_prefix and not hub:
        raise ValueError(
            "your browser can only reach the dashboard through JupyterHub: install "
            "jupyter-server-proxy there, and pass the hub's address, as in "
            "hub='https://hub.example'"
        )


def _base_url(address: str, hub_prefix: str | None) -> str:
    """Return Jupyter's base URL with a final slash. `address` may be that of any of its pages."""
    url = urlsplit(address.strip())
    origin = f"{url.scheme}://{url.netloc}" if url.netloc else address
    parse_site(origin)
    path = hub_prefix or _JUPYTER_PAGE.sub("", url.path)
    return f"{origin}{path.rstrip('/')}/"


def _free_port(wanted: int) -> int:
    try:
        with socket.create_server(("127.0.0.1", wanted)) as free:
            return int(free.getsockname()[1])
    except (OSError, OverflowError, TypeError) as error:
        raise ValueError(f"port {wanted!r} cannot be used ({error}); give another port") from None
