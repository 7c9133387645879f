"""The live dashboard in a notebook, with a server process of its own.

`python -m ringscope.notebook.dashboard` is that server, see `_Server`.  It has to patch Python
before the simulation is loaded, so this module imports that late.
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
    """Open the live dashboard in a frame, to watch a run and inject faults.

    It plays a scenario, given and varied as for `load`; without one it shows all scenarios.  The
    server is one process on 127.0.0.1 for all calls; it and its runs end with this process, so save
    what you want to keep.  After a change of a node call it again: open frames follow.

    hub: address of the JupyterHub that the notebook runs on, such as `https://hub.example`; its
    server needs the package jupyter-server-proxy.
    port: where to listen, so that a tunnel can be set up beforehand; default: any free port.
    public_url: the address at which your browser reaches that port, behind any other proxy.
    Another `hub`, `port` or `public_url` than before ends the earlier server.

    Raises `ValueError` if the browser could not reach the server, and `ScenarioError` for values
    that no `.conf` could have.
    """
    global _server
    prefix = os.environ.get("JUPYTERHUB_SERVICE_PREFIX")
    if public_url and (hub or not port):
        raise ValueError("public_url is the address of one port: give port, too, and no hub")
    if _server is not None and _server.runs() and not (hub or port):
        port, public_url = _server.port, _server.public_url
    if "google.colab" in sys.modules and not public_url:
        raise ValueError(
            "in Colab your browser reaches the dashboard only through a proxy: pass port=5000, "
            'public_url=google.colab.output.eval_js("google.colab.kernel.proxyPort(5000)"); '
            "rs.run shows a run without any server"
        )
    if prefix and not (hub or public_url):
        raise ValueError(
            "your browser reaches the dashboard only through JupyterHub: install "
            "jupyter-server-proxy there, and say where it is, as in hub='https://hub.example'"
        )
    conf = None
    if scenario is not None:
        from ringscope.notebook.run import load

        conf = load(scenario, timeline, **values)
    port = port or (_server.port if _server and _server.runs() else _free_port())
    if hub:
        public_url = f"{hub.rstrip('/')}{prefix or '/'}proxy/{port}"
    public_url = public_url and public_url.rstrip("/")
    if _server and _server.runs() and (_server.port, _server.public_url) != (port, public_url):
        if port != _server.port:
            _free_port(port)  # a port that cannot be used must not end the running server
        _server.stop()
    if _server is None or not _server.runs():
        _server = _Server(_free_port(port), public_url)
    return Dashboard(_server.url + (_server.play(conf) if conf else "/"))


def _free_port(wanted: int = 0) -> int:
    try:
        with socket.create_server(("127.0.0.1", wanted)) as free:
            return int(free.getsockname()[1])
    except (OSError, OverflowError) as error:
        raise ValueError(f"port {wanted} cannot be used ({error}); give another port") from None


class Dashboard:
    """The page of the server at `url`."""

    def __init__(self, url: str) -> None:
        self.url = url

    def __repr__(self) -> str:
        """Say where it is."""
        return f"Ringscope is at {self.url}"

    def _repr_html_(self) -> str:
        return iframe_html(title=repr(self), src=self.url, allow="clipboard-write; fullscreen")


class _Server:
    """A server on `port` that ends with this process, however that ends.

    It waits on a socket whose other end only this process has. Interrupting a cell leaves it alone.
    public_url: at which browsers reach it; None if they reach it directly.
    """

    def __init__(self, port: int, public_url: str | None) -> None:
        self.port, self.public_url = port, public_url
        self._local = f"http://127.0.0.1:{port}"
        self.url = public_url or self._local
        command = python_command(__name__, str(port), public_url or "")
        with TemporaryFile() as complaints:
            self._process, self._held = start_connected(
                command, stdout=subprocess.PIPE, stderr=complaints
            )
            assert self._process.stdout is not None
            folder = self._process.stdout.readline()
            if not self._process.stdout.readline():
                self.stop()
                complaints.seek(0)
                raise RuntimeError(complaints.read().decode(errors="replace").strip())
        self._folder = json.loads(folder)

    def runs(self) -> bool:
        """Return whether the process is still running."""
        return self._process.poll() is None

    def stop(self) -> None:
        """End the process, and wait until its port is free."""
        self._held.close()
        self._process.communicate()

    def play(self, scenario: "Scenario") -> str:
        """Start a run; return the path of its page.  Raises `ScenarioError` if it is refused."""
        from ringscope.nodes.loading.code import reference_of
        from ringscope.nodes.loading.files import write_source
        from ringscope.scenario import ScenarioError
        from ringscope.scenario.conf_syntax import with_value

        text = scenario.text
        if code := scenario.code:  # a server takes code from files only
            source = code.sources.text if code.sources else _source_of_class(code)
            write_source(Path(self._folder, f"{code.name}.py"), source)
            text = with_value(text, "NODE", reference_of(code.name, source))
        run = {"text": text, "name": scenario.name, "seed": scenario.seed}
        kind = {"Content-Type": "application/json"}
        request = urllib.request.Request(f"{self._local}/api/runs", json.dumps(run).encode(), kind)
        # urllib would send it to the proxy in `http_proxy`, even for 127.0.0.1.
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with direct.open(request) as answer:
                return f"/runs/{json.load(answer)['id']}"
        except HTTPError as refusal:
            with refusal, direct.open(f"{self._local}/api/files") as answer:
                errors = {file["name"]: file["error"] for file in json.load(answer)["files"]}
                reason = (code and errors.get(code.name)) or json.load(refusal)["detail"]
            raise ScenarioError(reason) from None


def _source_of_class(code: "NodeCode") -> str:
    """Return a file for a class of a notebook, which has none."""
    return (
        "import pickle\nfrom ringscope import Node\n"
        f"Base = pickle.loads({pickle.dumps(code)!r}).cls\n"
        "class Served(Base, Node):\n    __doc__ = Base.__doc__\n"
    )


_server: _Server | None = None


if __name__ == "__main__":
    with TemporaryDirectory(prefix="ringscope-") as name:
        print(json.dumps(name), flush=True)  # where the notebook puts its nodes
        folder = Path(name)
        app.serve(
            port=int(sys.argv[1]), instance=folder, public_url="".join(sys.argv[2:]) or None,
            embed_from=["*"], node_folders=[folder], exit_with_parent=True,
        )  # fmt: skip
