"""Find and load a node's code: a built-in example, or files that this machine's user has named.

A scenario contains a name and a digest, but never code. A link or an upload can therefore only
select code that is already loaded, or a file in `node_folders`.
"""

import os
import pickle
import re
from base64 import b64decode, b64encode
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib.util import decode_source
from io import BytesIO
from pathlib import Path
from tokenize import detect_encoding

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.loading.code import (
    DIGEST_DIGITS,
    LOADED,
    NodeCode,
    find_loaded,
    from_folder,
    from_source,
    reference_of,
)
from ringscope.peers.python.loading.folder import NodeFolder
from ringscope.peers.python.loading.sources import NodeSources, is_packed, may_hide_files
from ringscope.support.intake.decoding import decode
from ringscope.support.intake.files import IntakeError, require_text
from ringscope.support.system.files import move_over
from ringscope.support.testcases import (
    CPP_FILES,
    LEGACY_NODES_DIR,
    NODES_DIR,
    is_solution,
    locate_old_version,
)

#: The environment variable that lists folders of nodes, like `PATH`. Worker processes inherit it.
FOLDERS_VARIABLE = "RINGSCOPE_NODES"
#: Environment variables with a server's folder of nodes, which is searched first or exclusively.
_FIRST_FOLDER = "_RINGSCOPE_FIRST_NODES"
_ONLY_FOLDER = "_RINGSCOPE_ONLY_NODES"
#: The maximum total size of a node's files, in bytes.
MAX_SOURCE = 1_000_000
#: Maps each example that has a workload to its version in release 0.8, which had none.
_BEFORE_WORKLOADS = {"counter": "counter@1189b09cc965"}
#: The start of a file that holds a class from a notebook. Its reference and its pickle follow.
_PICKLED_CLASS = "# A node class that Ringscope has pickled: "
_REFERENCE = re.compile(rf"([A-Za-z0-9_-]{{1,40}})(@[0-9a-f]{{{DIGEST_DIGITS}}})?")


def node_folders() -> list[Path]:
    """Return the folders to search for nodes, in order. The built-in examples come last.

    A public server searches only its own folder. In each folder, `raft.py` is the current version
    of a node, and `raft@DIGEST.py` is kept for old runs.
    """
    if only := os.environ.get(_ONLY_FOLDER):
        return [Path(only)]
    named = [os.environ.get(_FIRST_FOLDER), *os.environ.get(FOLDERS_VARIABLE, "").split(os.pathsep)]
    return [*(Path(folder) for folder in named if folder), NODES_DIR, LEGACY_NODES_DIR]


@contextmanager
def offering(folder: Path, only: bool) -> Iterator[None]:
    """Inside the `with` block, make this process and its children search `folder` for nodes first.

    If `only` is True, a node is available only if `folder` has its file `NAME.py`. This also
    applies to nodes that are already loaded.
    """
    variable = _ONLY_FOLDER if only else _FIRST_FOLDER
    before = os.environ.get(variable, "")
    os.environ[variable] = str(folder)
    try:
        yield
    finally:
        os.environ[variable] = before


def load_node(path: Path, looked_at: set[Path] | None = None) -> NodeCode:
    """Load the node at `path` with all files that it needs. Raise `ScenarioError` on failure.

    If the set `looked_at` is given, paths to watch for changes are added to it, even if loading
    fails.
    """
    name, is_kept, _ = path.stem.partition("@")
    paths = set() if looked_at is None else looked_at
    if is_solution(path):
        from ringscope.peers.cpp.folder import read_solution

        code = _from_text(name, read_solution(path, paths).text)
        code._solution_path = path.absolute()
        return code
    text = read_source(locate_old_version(path))
    if is_kept or is_packed(text) or text.startswith(_PICKLED_CLASS):
        code = _from_text(name, text)
    else:
        code = from_folder(name, NodeFolder(path, read_source, paths, MAX_SOURCE))
    code._is_from_users_file = NODES_DIR.resolve() not in path.resolve().parents
    return code


def stored_text_of(code: NodeCode) -> str:
    """Return the text of a file from which another process loads `code` with the same reference.

    A class from a notebook has no source file, so it is pickled. Such a file is only meant for the
    notebook's own server, which has the same Python.
    """
    if code.sources:
        return code.sources.text
    return f"{_PICKLED_CLASS}{code.reference} {b64encode(pickle.dumps(code)).decode()}\n"


def _has_reference(name: str, text: str, reference: str) -> bool:
    return reference_of(name, text) == reference or text.startswith(f"{_PICKLED_CLASS}{reference} ")


def _from_text(name: str, text: str) -> NodeCode:
    """Load a node from `text`: one Python file, files packed as JSON, or a pickled class."""
    if text.startswith(_PICKLED_CLASS):
        try:
            code: NodeCode = pickle.loads(b64decode(text.split()[-1]))
        except Exception as error:  # Unpickling imports the user's modules.
            raise ScenarioError(
                f"the class {name} cannot be copied to the server ({error!r}); put it in a .py "
                "file, and pass that file"
            ) from None
        return code
    if is_packed(text):
        sources = NodeSources.of(name, text)
        if sources.main.endswith(CPP_FILES):
            from ringscope.peers.cpp.code import from_sources

            return from_sources(name, sources)
    return from_source(name, text)


def has_node(path: Path) -> bool:
    """Return whether a file defines a node, without executing it.

    Raises `ScenarioError` if the file cannot be read.
    """
    folder = NodeFolder(path, read_source, set(), MAX_SOURCE)
    text = folder.outline.modules[folder.outline.main]
    return is_packed(text) or text.startswith(_PICKLED_CLASS) or bool(folder.outline.lineage())


def find_node(reference: str) -> NodeCode:
    """Return the code for a reference such as `raft` or `raft@DIGEST`, or raise `ScenarioError`."""
    found = _REFERENCE.fullmatch(reference)
    if found is None:
        raise ScenarioError(
            f"NODE must be a name such as raft, found {reference[:60]!r}; a scenario cannot refer "
            "to a file, so pass the file with --node"
        )
    name = found[1]
    if (only := os.environ.get(_ONLY_FOLDER)) and not Path(only, f"{name}.py").is_file():
        raise ScenarioError(
            f"this public server does not offer the node {name}; the server's operator can pass "
            "the node's file to `ringscope serve`, or its folder with --nodes"
        )
    if loaded := find_loaded(reference):
        return loaded
    for folder in node_folders():
        for path in (folder / f"{reference}.py", folder / f"{name}.py"):
            if path.is_file() and (code := _load_if_requested(path, reference)):
                return code
    raise _not_found_error(name, reference)


def _load_if_requested(path: Path, reference: str) -> NodeCode | None:
    """Load the node in the file `path`, or return None if it is not the version `reference`."""
    name, _, digest = reference.partition("@")
    folder = path.parent
    server_dirs = {Path(os.environ.get(var) or os.devnull) for var in (_FIRST_FOLDER, _ONLY_FOLDER)}
    text = read_source(path)
    if _has_reference(name, text, reference) or (folder in server_dirs and not digest):
        code = _from_text(name, text)
        # A server also keeps versions of examples, but has `NAME.py` only for served files.
        is_offered = (folder / f"{name}.py").is_file()
        code._is_from_users_file = is_offered and folder != NODES_DIR
        return code
    if not digest:
        return load_node(path)
    if folder not in server_dirs:
        # The current version may be broken, but then it is not the requested one.
        with suppress(ScenarioError):
            if _may_have_other_files(path) and load_node(path).reference == reference:
                return LOADED[reference]
    return None


def _not_found_error(name: str, reference: str) -> ScenarioError:
    # An example with the same name does not show that the user's file has changed.
    if any((folder / f"{name}.py").is_file() for folder in set(node_folders()) - {NODES_DIR}):
        return ScenarioError(
            f"the code of the node {name} has changed: this run was made with the version "
            f"{reference}, which is not available here. Even a new comment makes a new version. "
            f"To use the current version, write `NODE: {name}` in the scenario; the run may then "
            "be different"
        )
    return ScenarioError(
        f"the code of the node {reference} was not found. A scenario contains only the name of a "
        f"node, not its code. Pass the node's file or C++ folder: add `--node {name}.py` to the "
        f"command, or start the server with `ringscope serve {name}.py`. In Python, pass the "
        "class or path as `node=`"
    )


def before_workloads(code: NodeCode) -> NodeCode:
    """Return the version of an example node that the runs of release 0.8 need.

    In that release, the example `counter` had no workload and handled the operations of the
    key-value store. Any other `code` is returned unchanged.
    """
    earlier = _BEFORE_WORKLOADS.get(code.name)
    if earlier and code.source == read_source(NODES_DIR / f"{code.name}.py"):
        return find_node(earlier)
    return code


def _may_have_other_files(path: Path) -> bool:
    sources = NodeFolder(path, read_source, set(), MAX_SOURCE).sources()
    return not sources.is_one_file or may_hide_files(sources.text) or sources.mention("Program")


def read_source(path: Path) -> str:
    """Read a source file, normalising line endings and removing any byte order mark."""
    try:
        with path.open("rb") as file:
            content = file.read(MAX_SOURCE + 1)
    except OSError as error:
        raise ScenarioError(f"{path}: cannot be read ({error.strerror}); check the path") from None
    if len(content) > MAX_SOURCE:
        raise ScenarioError(f"{path}: is larger than {MAX_SOURCE:,} bytes; is it really a node?")
    try:
        require_text(content)
        if b"\0" not in content:
            with suppress(SyntaxError, UnicodeError, LookupError):
                return decode_source(content)  # As in Python, a comment may name the encoding.
        decoded = decode(content)
    except IntakeError as error:
        raise ScenarioError(f"{path}: {error}") from None
    return re.sub(r"\r\n?", "\n", decoded.log_notes(path.name))


def write_source(path: Path, source: str) -> None:
    """Write a source file atomically. Raise `ScenarioError` on failure."""
    draft = path.with_suffix(".draft")
    try:
        path.parent.mkdir(exist_ok=True)
        encoding, _ = detect_encoding(BytesIO(source.encode()).readline)
        draft.write_text(source, encoding=encoding, newline="\n")
        move_over(draft, path)
    except OSError as error:
        raise ScenarioError(f"{path.name}: cannot be saved ({error.strerror})") from error


def is_example(code: NodeCode) -> bool:
    """Return whether `code` is today's version of a shipped example."""
    path = NODES_DIR / f"{code.name}.py"
    return path.is_file() and code.source == read_source(path)
