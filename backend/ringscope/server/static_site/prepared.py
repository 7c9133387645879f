"""Precompute the API responses that the static site shows while Python is still loading.

At build time, a temporary server produces these responses.
"""

import re
from collections.abc import Iterator
from contextlib import closing, contextmanager
from itertools import groupby, pairwise, starmap
from pathlib import Path

from flask import Flask
from msgspec.structs import replace

from ringscope.analysis.runs.saved_page import MAX_CELLS, difference
from ringscope.server.static_site.demos import start_demo
from ringscope.server.web.factory import Config, create_app
from ringscope.support.testcases import NODES_DIR

_LISTS = ("scenarios", "runs", "lessons", "exercises", "faults", "words")
#: Matches a skeleton's paragraph about `ringscope serve`, which the site's visitors cannot run.
_HOW_TO_SERVE = re.compile(r'\n\n`ringscope serve .*?(?=\n\n|""")', re.DOTALL)


@contextmanager
def empty_server(folder: Path) -> Iterator[Flask]:
    """Provide a new server application with its data in `folder`, and close it afterwards."""
    app = create_app(Config(folder))
    with closing(app.extensions["ringscope"]):
        yield app


def lists(app: Flask) -> dict[str, str]:
    """Return the API responses that the start page needs, keyed by URL path."""
    return _answers(app, *(f"/api/{name}" for name in _LISTS))


def node_sources() -> dict[str, dict[str, str]]:
    """Return the source code of the shipped nodes, as ``{kind: {node name: source}}``.

    The kinds are "skeletons", which learners complete, and "examples".
    """
    return {
        kind: {
            path.stem: _HOW_TO_SERVE.sub("", path.read_text("utf-8"))
            for path in sorted(folder.glob("*.py"))
        }
        for kind, folder in (("skeletons", NODES_DIR / "skeletons"), ("examples", NODES_DIR))
    }


def demo(app: Flask, name: str) -> dict[str, object] | None:
    """Precompute the data that the page needs to play the shipped scenario `name`.

    Returns None if the run is too large for that.
    """
    session = start_demo(app.extensions["ringscope"], name)
    inputs = session.inputs
    if inputs.peers**2 * inputs.ticks > MAX_CELLS:
        return None
    ticks = inputs.rerun(checkpoints=False).ticks()
    snapshots = [inputs.cluster().snapshot(), *(tick.cluster.snapshot() for tick in ticks)]
    grades = map(session.grade, range(inputs.ticks + 1))
    run = f"/api/runs/{session.id}"
    return {
        "answers": _answers(app, run, f"{run}/story", f"{run}/grade"),
        "grades": [
            next(equal) for _, equal in groupby(grades, lambda grade: replace(grade, tick=0))
        ],
        "frame": session.draw(whole=True).whole.decode(),
        "pictures": [snapshots[0], *starmap(difference, pairwise(snapshots))],
    }


def _answers(app: Flask, *paths: str) -> dict[str, str]:
    answers = {path: app.test_client().get(path, buffered=True) for path in paths}
    assert all(answer.status_code == 200 for answer in answers.values()), answers
    return {path: answer.text for path, answer in answers.items()}
