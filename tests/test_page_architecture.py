"""Architecture of the page: imports between folders and files have one direction."""

import posixpath
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

PAGE = Path(__file__).parents[1] / "frontend/src"

#: Each folder may import itself and the ones before it.
LAYERS = (
    "wire",  # types of the server's messages
    "routing",  # pages as values, and their URLs
    "ui",  # shared components
    "run",  # state of a run, from socket and REST
    "faults",  # fault palette and active faults
    "ring",  # the drawing of the ring
    "cpp",  # a student's C++: its variables, its review and the debugger
    "why",  # explanations
    "views",  # views of a run, one folder each
    "hunt",  # failure search
    "editor",  # editor of scenarios
    "workbench",  # page of a run
    "grade",  # graded logs
    "classroom",  # lectures: the wall and the phones
    "learn",  # stories and lessons
    "compare",  # comparison of runs
    "experiment",  # sweeps over settings and seeds
    "app",  # start page and routing
    "site",  # the static site, with its engine
)
#: Folders that must not import each other.
APART = {"grade", "learn", "compare", "experiment"}
IMPORT = re.compile(r"""(?:\bfrom|\bimport)\s*\(?\s*["'](\.[^"']+)["']""")


def modules() -> dict[str, Path]:
    """Return all files of the page by path, without the endings that imports omit."""
    files = [path for path in PAGE.rglob("*") if path.suffix in {".ts", ".svelte", ".css"}]
    return {_name(path.relative_to(PAGE).as_posix()): path for path in files}


def _name(path: str) -> str:
    return path.partition("?")[0].removesuffix(".ts").removesuffix("/index")


def imports(name: str, path: Path) -> Iterator[str]:
    folder = posixpath.dirname(path.relative_to(PAGE).as_posix())
    for found in IMPORT.findall(path.read_text(encoding="utf-8")):
        yield _name(posixpath.normpath(posixpath.join(folder, found)))


GRAPH = {name: set(imports(name, path)) for name, path in modules().items()}


def test_every_import_is_resolved() -> None:
    assert {found for used in GRAPH.values() for found in used} <= GRAPH.keys()


def test_folders_import_only_lower_layers() -> None:
    wrong = [
        f"{name} imports {used}"
        for name, all_used in GRAPH.items()
        for used in all_used
        if LAYERS.index(name.split("/")[0]) < LAYERS.index(used.split("/")[0])
    ]
    assert wrong == []


def test_pages_do_not_import_each_other() -> None:
    folders = {(name.split("/")[0], used.split("/")[0]) for name in GRAPH for used in GRAPH[name]}
    assert [pair for pair in folders if len(set(pair)) == 2 and set(pair) <= APART] == []


def test_views_do_not_import_each_other() -> None:
    def view(name: str) -> str | None:
        parts = name.split("/")
        return parts[1] if parts[0] == "views" and len(parts) > 2 else None

    pairs = [(view(name), view(used), name) for name in GRAPH for used in GRAPH[name]]
    assert [
        name for importer, other, name in pairs if importer and other and importer != other
    ] == []


def test_there_are_no_import_cycles() -> None:
    done: set[str] = set()

    def walk(name: str, way: tuple[str, ...]) -> None:
        assert name not in way, " -> ".join((*way[way.index(name) :], name))
        if name in done:
            return
        for used in sorted(GRAPH[name]):
            walk(used, (*way, name))
        done.add(name)

    for name in sorted(GRAPH):
        walk(name, ())


def test_no_import_names_two_files_where_case_is_ignored() -> None:
    """As on macOS and Windows: `toasts.svelte`, meant for `toasts.svelte.ts`, finds a component."""
    names = Counter(name.lower() for name in GRAPH)
    assert [name for name, count in names.items() if count > 1] == []


def test_layout_hides_no_colour_of_the_theme_from_the_views():
    tokens = (PAGE / "ui/tokens.css").read_text(encoding="utf-8")
    layout = (PAGE / "workbench/Layout.svelte").read_text(encoding="utf-8")
    colours = set(re.findall(r"(--[\w-]+): light-dark", tokens))
    defined = set(re.findall(r"(--[\w-]+)[:=]", layout))
    assert colours
    assert not defined & colours
