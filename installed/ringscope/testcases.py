"""The files of the shipped scenarios.

Imports nothing else, so that `ringscope serve` can list their names without loading the simulation.
"""

from pathlib import Path

#: The seven scenarios of the course, in the order of its graders.
COURSE_SCENARIOS = (
    "singlefailure",
    "multifailure",
    "msgdropsinglefailure",
    "create",
    "delete",
    "read",
    "update",
)
#: Beside this file in a package, at the top level in the repository.
TESTCASES_DIR = next(
    folder
    for folder in (Path(__file__).with_name("testcases"), Path(__file__).parents[2] / "testcases")
    if folder.is_dir()
)
#: The examples of nodes.
NODES_DIR = TESTCASES_DIR / "nodes"


def shipped() -> dict[str, Path]:
    """Return the files of the shipped scenarios by name: the course's first, those of single faults
    last.
    """
    files = sorted(TESTCASES_DIR.glob("*.conf"), key=lambda path: _course_first(path.stem))
    return {path.stem: path for path in (*files, *sorted(TESTCASES_DIR.glob("faults/*.conf")))}


def shipped_nodes() -> dict[str, Path]:
    """Return the files of the examples of nodes by name."""
    return {path.stem: path for path in sorted(NODES_DIR.glob("*.py")) if "@" not in path.stem}


def is_node_file(path: Path) -> bool:
    """Return whether `path` names code.  Its content must not decide that."""
    return path.suffix.lower() == ".py"


def find_conf(conf: str) -> Path:
    """Return the file that `conf` names: a path, or the name of a shipped scenario or node.

    A folder of that name, such as one with its logs, does not hide the scenario.
    """
    path = Path(conf)
    if path.name == conf and not path.is_file():
        if conf in shipped_nodes() and (own := Path(f"{conf}.py")).is_file():
            return own  # a student's `store` must not be graded as our example
        return (shipped_nodes() | shipped()).get(conf, path)
    return path


def _course_first(name: str) -> tuple[int, str]:
    return (
        COURSE_SCENARIOS.index(name) if name in COURSE_SCENARIOS else len(COURSE_SCENARIOS),
        name,
    )
