"""Commands that exist only on the static site.

They are kept out of the server's command table, because `save_node` runs code from the client.
"""

from contextlib import suppress
from pathlib import Path
from typing import Annotated

from msgspec import Meta

from ringscope.peers.python.loading.files import MAX_SOURCE
from ringscope.server.problems import ProblemError
from ringscope.server.services import Services
from ringscope.server.static_site.demos import start_demo
from ringscope.server.wire.common import Done
from ringscope.server.wire.scenarios import ServedFile

#: Stores the source of every node that loaded successfully. Each version has the key `name@digest`,
#: and the latest is also stored under `name`.
NODES_TABLE = "CREATE TABLE IF NOT EXISTS site_nodes (stem TEXT PRIMARY KEY, source TEXT NOT NULL)"
NODES_FOLDER = Path("nodes")


def save_node(
    server: Services,
    name: Annotated[str, Meta(pattern=r"^[\w-]{1,40}$")],
    source: Annotated[str, Meta(max_length=MAX_SOURCE)],
) -> ServedFile:
    """Save `source` as the node `name.py` and load it. The result reports any loading error.

    A node that loads successfully is also stored in the database, for the user's next visit.
    """
    path = NODES_FOLDER / f"{name}.py"
    path.write_text(source, "utf-8")
    file = server.files.serve(path)
    if file.error is None and (code := server.files.find_code(name)) and code.sources:
        for row in ((name, source), (file.node, code.sources.text)):
            server.storage.database.write("REPLACE INTO site_nodes VALUES (?, ?)", *row)
    return file


def read_node(server: Services, conf: str) -> dict[str, str | None] | None:
    """Return the name and the source of the node that the scenario text `conf` uses.

    Returns None if the scenario is invalid or has no node.
    """
    with suppress(ProblemError):
        if code := server.library.check(conf, "shared", is_shared=True).code:
            return {"node": code.name, "source": code.sources.text if code.sources else None}
    return None


def open_demo(server: Services, name: str) -> Done:
    """Create the demo run of the scenario `name` if it does not exist yet.

    The page shows a demo from precomputed data, so it may be on screen before the run exists.
    """
    start_demo(server, name)
    return Done()
