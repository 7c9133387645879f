"""Show the live dashboard in a notebook, served by a child process.

The child process runs `python -m ringscope.notebook.dashboard`, and `_Server` controls it. In that
process, eventlet must patch Python before the simulation is loaded. This module therefore imports
the simulation only inside functions.
"""

import json
import os
import pickle
import socket
import subprocess
import sys
import urllib.request
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile
from typing import TYPE_CHECKING
from urllib.error import HTTPError

from ringscope.notebook.iframe import iframe_html
from ringscope.parallel.start import python_command
from ringscope.server.web import app
from ringscope.system.processes import start_connected

if TYPE_CHECKING:
    from ringscope.nodes.loading.code import NodeCode
    from ringscope.scenario import Scenario


def serve(
    scenario: "Scenario | type | os.PathLike[str] | str | None" = None,
    timeline: str = "",
    *,
    hub: str | None = None,
    port: int | None = None,
    public_url: str | None = None,
    **values: object,
) -> "Dashboard":
    """Open the live dashboard in the notebook, to watch a run and inject faults.

    All calls share one server process on 127.0.0.1. The server and its runs end when this Python
    process ends, so save anything that you want to keep. After changing a node, call `serve` again.
    Dashboards that are already open then switch to the new code. A call with a different `hub`,
    `port` or `public_url` stops the earlier server and starts a new one.

    Args:
        scenario: The scenario to run, in any form that `load` accepts. With None, the dashboard
            shows the list of all scenarios.
        timeline: `AT` lines to add to the scenario.
        hub: The URL of the JupyterHub that the notebook runs on, such as `https://hub.example`. The
            package jupyter-server-proxy must be installed there.
        port: The port to listen on, for example to match a tunnel that you have set up. None keeps
            the port of the running server, or picks any free port.
        public_url: The URL at which your browser reaches `port` through another kind of proxy. It
            requires `port` and cannot be combined with `hub`.
        **values: Settings to change, as for `load`.

    Returns:
        An object that the notebook displays as the dashboard. Its `url` is the page's address.

    Raises:
        ValueError: If `port` cannot be used, or if the browser would not be able to reach the
            server with these arguments, as in Colab without `public_url`.
        ScenarioError: If the scenario or a setting is invalid.
        RuntimeError: If the server process fails to start.
    """
    global _server
    prefix = os.environ.get("JUPYTERHUB_SERVICE_PREFIX")
    if public_url and (hub or not port):
        raise ValueError(
            "if you pass public_url=, you must also pass port= (the port that this URL leads to), "
            "and you must not pass hub="
        )
    if _server is not None and _server.is_running() and not (hub or port):
        port, public_url = _server.port, _server.public_url
    if "google.colab" in sys.modules and not public_url:
        raise ValueError(
            "in Colab, your browser can only reach the dashboard through a proxy: pass port=5000, "
            'public_url=google.colab.output.eval_js("google.colab.kernel.proxyPort(5000)"); or '
            "use rs.run, which shows a run without a server"
        )
    if prefix and not (hub or public_url):
        raise ValueError(
            "your browser can only reach the dashboard through JupyterHub: install "
            "jupyter-server-proxy there, and pass the hub's address, as in "
            "hub='https://hub.example'"
        )
    conf = None
    if scenario is not None:
        from ringscope.notebook.run import load

        conf = load(scenario, timeline, **values)
    port = port or (_server.port if _server and _server.is_running() else _free_port())
    if hub:
        public_url = f"{hub.rstrip('/')}{prefix or '/'}proxy/{port}"
    public_url = public_url and public_url.rstrip("/")
    if (
        _server
        and _server.is_running()
        and (_server.port, _server.public_url) != (port, public_url)
    ):
        if port != _server.port:
            # Check the new port first, so that an unusable port does not stop the running server.
            _free_port(port)
        _server.stop()
    if _server is None or not _server.is_running():
        _server = _Server(_free_port(port), public_url)
    return Dashboard(_server.url + (_server.play(conf) if conf else "/"))


def _free_port(wanted: int = 0) -> int:
    try:
        with socket.create_server(("127.0.0.1", wanted)) as free:
            return int(free.getsockname()[1])
    except (OSError, OverflowError) as error:
        raise ValueError(f"port {wanted} cannot be used ({error}); give another port") from None


class Dashboard:
    """The dashboard page at `url`, which a notebook displays in an iframe."""

    def __init__(self, url: str) -> None:
        self.url = url

    def __repr__(self) -> str:
        """Return a sentence with the dashboard's URL."""
        return f"Ringscope is at {self.url}"

    def _repr_html_(self) -> str:
        return iframe_html(title=repr(self), src=self.url, allow="clipboard-write; fullscreen")


class _Server:
    """A dashboard server in a child process, which exits when this process does.

    The child watches a socket to this process, so it exits even if this process is killed.
    Interrupting a notebook cell does not affect it. `public_url` is the server's URL behind a
    proxy, or None if browsers connect directly.
    """

    def __init__(self, port: int, public_url: str | None) -> None:
        self.port, self.public_url = port, public_url
        self._local = f"http://127.0.0.1:{port}"
        self.url = public_url or self._local
        command = python_command(__name__, str(port), public_url or "")
        with TemporaryFile() as stderr_file:
            self._process, self._held = start_connected(
                command, stdout=subprocess.PIPE, stderr=stderr_file
            )
            assert self._process.stdout is not None
            folder = self._process.stdout.readline()
            if not self._process.stdout.readline():
                self.stop()
                stderr_file.seek(0)
                raise RuntimeError(stderr_file.read().decode(errors="replace").strip())
        self._folder = json.loads(folder)

    def is_running(self) -> bool:
        return self._process.poll() is None

    def stop(self) -> None:
        """Stop the server process and wait until it has exited, so that its port is free."""
        self._held.close()
        self._process.communicate()

    def play(self, scenario: "Scenario") -> str:
        """Start a run on the server and return the URL path of its page.

        Raises `ScenarioError` if the server rejects the scenario or its node.
        """
        from ringscope.nodes.loading.code import reference_of
        from ringscope.nodes.loading.files import write_source
        from ringscope.scenario import ScenarioError
        from ringscope.scenario.conf_syntax import with_value

        text = scenario.text
        if code := scenario.code:  # The server only loads code from files.
            source = code.sources.text if code.sources else _source_of_class(code)
            write_source(Path(self._folder, f"{code.name}.py"), source)
            text = with_value(text, "NODE", reference_of(code.name, source))
        run = {"text": text, "name": scenario.name, "seed": scenario.seed}
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(
            f"{self._local}/api/runs", json.dumps(run).encode(), headers
        )
        # By default, urllib uses the proxy in `http_proxy`, even for 127.0.0.1.
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request) as answer:
                return f"/runs/{json.load(answer)['id']}"
        except HTTPError as refusal:
            with refusal, opener.open(f"{self._local}/api/files") as answer:
                errors = {file["name"]: file["error"] for file in json.load(answer)["files"]}
                reason = (code and errors.get(code.name)) or json.load(refusal)["detail"]
            raise ScenarioError(reason) from None


def _source_of_class(code: "NodeCode") -> str:
    """Return module source that recreates a node class which was defined in a notebook.

    Such a class has no source file, so the module unpickles it.
    """
    return (
        "import pickle\nfrom ringscope import Node\n"
        f"Base = pickle.loads({pickle.dumps(code)!r}).cls\n"
        "class Served(Base, Node):\n    __doc__ = Base.__doc__\n"
    )


_server: _Server | None = None


if __name__ == "__main__":
    with TemporaryDirectory(prefix="ringscope-") as name:
        print(json.dumps(name), flush=True)  # The notebook writes its nodes to this folder.
        folder = Path(name)
        app.serve(
            port=int(sys.argv[1]), instance=folder, public_url="".join(sys.argv[2:]) or None,
            embed_from=["*"], node_folders=[folder], exit_with_parent=True,
        )  # fmt: skip
