"""Run the server of a notebook. The arguments are as `process.ServerProcess` passes them."""

import json
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from ringscope.server.web.app import serve

if TYPE_CHECKING:
    from flask import Flask


def _add_cells(app: "Flask") -> None:
    # Eventlet must patch Python before Flask and the simulation are imported.
    from ringscope.notebook.serving.cells import Cells

    Cells(app.extensions["ringscope"], app.extensions["socketio"]).register(app)


if __name__ == "__main__":
    with TemporaryDirectory(prefix="ringscope-") as name:
        print(json.dumps(name), flush=True)  # The notebook writes its nodes to this folder.
        folder = Path(name)
        proxy, port, public_url = sys.argv[1:]
        serve(
            port=int(port), instance=folder, public_url=public_url or None,
            embed_from=["*"], node_folders=[folder], exit_with_parent=True, extend=_add_cells,
            has_own_proxy=proxy == "own",
        )  # fmt: skip
