"""Commands that only the site has.  They are not in the server's table, since one takes code."""

from contextlib import suppress
from pathlib import Path
from typing import Annotated

from msgspec import Meta

from ringscope.nodes.loading.files import MAX_SOURCE
from ringscope.server.problems import ProblemError
from ringscope.server.services import Services
from ringscope.server.wire import Done, ServedFile
from ringscope.site.demos import start_demo

#: The versions of nodes that have loaded: `name@digest`, and the last one also as `name`.
NODES_TABLE = "CREATE TABLE IF NOT EXISTS site_nodes (stem TEXT PRIMARY KEY, source TEXT NOT NULL)"
NODES_FOLDER = Path("nodes")


def save_node(
    server: Services,
    name: Annotated[str, Meta(pattern=r"^[\w-]{1,40}$")],
    source: Annotated[str, Meta(max_length=MAX_SOURCE)],
) -> ServedFile:
    """Serve `source` as the file `name.py`."""
    path = NODES_FOLDER / f"{name}.py"
    path.write_text(source, "utf-8")
    file = server.files.serve(path)
    if file.error is None and (code := server.files.find_code(name)) and code.sources:
        for row in ((name, source), (file.node, code.sources.text)):
            server.storage.database.write("REPLACE INTO site_nodes VALUES (?, ?)", *row)
    return file


def read_node(server: Services, conf: str) -> dict[str, str | None] | None:
    """Return name and source of the node of a scenario; None if it has none, or is not valid."""
    with suppress(ProblemError):
        if code := server.library.check(conf, "shared").code:
            return {"node": code.name, "source": code.sources.text if code.sources else None}
    return None


def open_demo(server: Services, name: str) -> Done:
    """Make sure that the run of a demo exists: the page shows it before the engine is there."""
    start_demo(server, name)
    return Done()
