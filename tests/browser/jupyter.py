"""A real JupyterLab, and a notebook that is open in it."""

import json
import os
import secrets
import subprocess
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import requests
from playwright.sync_api import FrameLocator, Locator, Page, expect
from tests.waiting import PATIENCE, wait_until

SMALL_LAPTOP = {"width": 1366, "height": 768}
_ENVIRONMENT = Path(__file__).parents[2] / "build/notebook-env"
_SCRIPTS = Path(sysconfig.get_path("scripts", "venv", {"base": str(_ENVIRONMENT)}))


class Lab:
    """A running JupyterLab, which serves the notebooks in `folder`."""

    def __init__(self, url: str, token: str, folder: Path) -> None:
        self.url, self.token, self.folder = url, token, folder

    def write(self, name: str, *sources: str) -> None:
        empty = {"cell_type": "code", "metadata": {}, "outputs": [], "execution_count": None}
        notebook = {
            "cells": [empty | {"source": source} for source in sources],
            "metadata": {"kernelspec": {"name": "python3", "display_name": "Python 3"}},
            "nbformat": 4,
            "nbformat_minor": 4,
        }
        (self.folder / name).write_text(json.dumps(notebook), "utf-8")

    def open(self, page: Page, name: str) -> "Notebook":
        page.goto(f"{self.url}/lab/workspaces/{Path(name).stem}/tree/{name}?token={self.token}")
        return Notebook(page)


@contextmanager
def jupyterlab(home: Path) -> Iterator[Lab]:
    """Start a JupyterLab that keeps all its files in `home`, and contacts no other machine."""
    assert _SCRIPTS.is_dir(), "JupyterLab is missing; run `python make.py notebook-installed`"
    (folder := home / "notebooks").mkdir(parents=True)
    names = "JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR", "IPYTHONDIR"
    token = secrets.token_hex()
    environment = os.environ | {name: str(home / name) for name in names} | {"JUPYTER_TOKEN": token}
    settings = home / "JUPYTER_CONFIG_DIR/lab/user-settings/@jupyterlab/apputils-extension"
    settings.mkdir(parents=True)
    (settings / "notification.jupyterlab-settings").write_text('{"fetchNews": "false"}')
    command = [
        _SCRIPTS / "jupyter-lab", "--no-browser", "--allow-root", "--expose-app-in-browser",
        "--LabApp.extension_manager=readonly", "--log-level=ERROR",
        f"--port={20_000 + os.getpid() % 10_000}",  # If it is in use, Jupyter takes another.
    ]  # fmt: skip

    def find_url() -> str | None:
        assert process.poll() is None, "JupyterLab did not start"
        for file in home.glob("JUPYTER_RUNTIME_DIR/jpserver-*.json"):
            with suppress(ValueError, requests.ConnectionError):
                url = json.loads(file.read_text())["url"].rstrip("/")
                return url if requests.get(f"{url}/api", timeout=PATIENCE).ok else None
        return None

    with subprocess.Popen(command, cwd=folder, env=environment) as process:
        try:
            yield Lab(wait_until(find_url, "JupyterLab answers"), token, folder)
        finally:
            process.terminate()


class Notebook:
    """The notebook that is open in `page`. Cells are counted from 0."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.wait_for_kernel()

    def wait_for_kernel(self) -> None:
        self.page.wait_for_function(
            """() => {
                const context = window.jupyterapp?.shell.currentWidget?.sessionContext;
                const kernel = context?.session?.kernel;
                return kernel?.status === "idle" && kernel.connectionStatus === "connected";
            }"""
        )
        expect(self.page.locator("#jupyterlab-splash")).to_have_count(0)

    def _call(self, statement: str) -> None:
        self.page.evaluate(f"async () => {{ await jupyterapp.shell.currentWidget.{statement} }}")

    def command(self, name: str, **arguments: object) -> None:
        script = "async (command) => { await jupyterapp.commands.execute(...command) }"
        self.page.evaluate(script, [name, arguments])

    def output(self, cell: int) -> Locator:
        return self.page.locator(f".jp-Cell[data-windowed-list-index='{cell}'] .jp-OutputArea")

    def run(self, cell: int) -> Locator:
        """Run a cell to its end, and return its output."""
        self.page.evaluate(f"jupyterapp.shell.currentWidget.content.activeCellIndex = {cell}")
        self.command("notebook:run-cell")
        return self.output(cell)

    def evaluate(self, expression: str):
        """Return the value of a Python expression in the kernel, by way of JSON."""
        result = self.page.evaluate(
            """async (value) => {
                const { kernel } = jupyterapp.shell.currentWidget.sessionContext.session;
                const request = { code: "", silent: true, user_expressions: { value } };
                return (await kernel.requestExecute(request).done).content.user_expressions.value;
            }""",
            f"__import__('json').dumps({expression}).encode().hex()",
        )
        assert result["status"] == "ok", result
        return json.loads(bytes.fromhex(result["data"]["text/plain"].strip("'")))

    def dashboard(self, cell: int) -> FrameLocator:
        """Scroll to the dashboard in a cell's output, and return its page."""
        self._call(f"content.scrollToItem({cell})")
        frame = self.output(cell).locator("iframe")
        expect(frame).to_be_visible()
        frame.evaluate("frame => frame.scrollIntoView({ block: 'center' })")
        return frame.content_frame

    def save(self) -> None:
        self._call("context.save()")

    def reload(self) -> None:
        self.save()
        self.page.reload()
        self.wait_for_kernel()

    def interrupt(self) -> None:
        self._call("sessionContext.session.kernel.interrupt()")

    def restart(self) -> None:
        self._call("sessionContext.restartKernel()")
        self.wait_for_kernel()
