"""Rearrange the downloads of learning platforms so that each student has one folder."""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path
from posixpath import basename

from ringscope.grading.students.downloads import Download, Entry, find_download, is_document
from ringscope.support.intake.files import DiskFile
from ringscope.support.intake.trees import FileTree, open_tree, parent_of, upwards
from ringscope.support.lazy import lazy_pattern

#: How many levels of folders are searched for a download.
_MAX_DEPTH = 8
#: A platform's ids are padded to this length, so that they sort as text.
_SERIAL_DIGITS = 20
#: The names that one attempt has only once. It may well have several files called dbg.log.
_SOLUTION_NAME = lazy_pattern(
    r"(?i)\.(zip|tar|t?gz|bz2|xz|rar|7z|cpp|h|py)$|(create|delete|read|update|failure)\.(log|txt)$"
)


def group_inputs(paths: Sequence[Path], tables: Sequence[Path]) -> dict[Path, list[str]]:
    """Decide which folders and files to read, given the paths on a command line.

    A shell expands `download/*` into separate files, but a learning platform's file names can only
    be recognised together. Such files are merged back into one input, their parent folder.

    Args:
        tables: Files that are not submissions, such as the roster. They are left out.

    Returns:
        For each path to read, the names of the entries to read in it. An empty list means all.
    """
    siblings: dict[Path, list[Path]] = defaultdict(list)
    for path in dict.fromkeys(paths):
        if path.resolve() not in map(Path.resolve, tables):
            siblings[path.parent].append(path)
    inputs: dict[Path, list[str]] = {}
    for parent, entries in siblings.items():
        files = {path.name: DiskFile(path) for path in entries if path.is_file()}
        names = [path.name for path in entries if path.exists()]
        listing = FileTree({**files}, set(names) - files.keys())
        is_listed = len(paths) > 1 and len(entries) == len(names)
        is_download = is_listed and find_download(listing, "", sorted(names))
        if is_download:
            inputs[parent] = names
        else:
            inputs |= {path: [] for path in entries}
    return inputs


def open_input(path: Path, only: Sequence[str], tables: Sequence[Path]) -> FileTree:
    """Read a folder, archive or file of submissions as a `FileTree`, without hidden files.

    Args:
        only: If it is not empty, just these entries of the folder are read.
        tables: Files that are not submissions, such as the roster. They are left out.
    """
    tree = open_tree(path, only=only)
    for table in map(Path.resolve, tables):
        if table.is_relative_to(path.resolve()):
            tree.discard(table.relative_to(path.resolve()).as_posix())
    return tree


def by_student(tree: FileTree, keep_attempts: bool = False) -> FileTree:
    """Return a copy of `tree` with one folder for each student in a learning platform's download.

    Files get back the names that the students gave them. If the platform records attempts, only a
    student's last one is kept. With `keep_attempts`, each attempt gets its own folder instead. The
    result has `FileTree.students` and `FileTree.downloads` filled in.
    """
    children = defaultdict(list)
    for path in sorted({*tree.files, *tree.folders}):
        children[parent_of(path)].append(path)
    grouped = FileTree()
    moves: dict[str, str | None] = {}
    for download in _find_downloads(tree, children, "", is_whole=True):
        grouped.downloads[download.folder] = download.platform
        moves |= _plan_moves(download, tree, grouped, keep_attempts)

    def moved(path: str) -> str | None:
        above = next((above for above in upwards(path) if above in moves), None)
        if above is None:
            return path
        new_path = moves[above]
        if not new_path:
            return new_path
        return new_path + path.removeprefix(above)

    for path in (*tree.files, *tree.folders, *grouped.students, ""):
        if (new_path := moved(path)) is not None:
            grouped.add(new_path, tree.files.get(path))
            if path in tree.problems:
                grouped.problems[new_path] = tree.problems[path]
            if path in tree.notes:
                grouped.notes.setdefault(new_path, []).extend(tree.notes[path])
    return grouped


def _find_downloads(
    tree: FileTree, children: Mapping[str, Sequence[str]], folder: str, is_whole: bool
) -> list[Download]:
    """Find the bulk downloads from learning platforms in `folder` and its subfolders.

    Args:
        children: The entries of each folder.
        is_whole: False if `folder` may be just one student's work. Stronger evidence is then needed
            to treat it as a download.
    """
    if folder.count("/") >= _MAX_DEPTH:
        return []
    direct = find_download(tree, folder, children[folder])
    if direct and not is_whole and _may_be_one_student(direct):
        return []
    rest = [path for path in children[folder] if not is_document(tree, path)]
    if direct:
        rest = [path for path in rest if path not in direct.entries]
    folders = [path for path in rest if path in tree.folders]

    downloads = []
    if direct:
        downloads.append(direct)
        platforms = {direct.platform}
    elif len(rest) == len(folders) == 1:
        return _find_downloads(tree, children, folders[0], is_whole)
    else:
        platforms = _find_platforms(tree, children, rest, is_whole)
    if not platforms:
        return []
    # Next to a download, a folder with a single late student also counts as a download.
    for path in folders:
        for download in _find_downloads(tree, children, path, is_whole=True):
            if download.platform in platforms:
                downloads.append(download)
    return downloads


def _may_be_one_student(download: Download) -> bool:
    return download.platform == "Canvas" and download.students < 2


def _find_platforms(
    tree: FileTree, children: Mapping[str, Sequence[str]], entries: Sequence[str], is_whole: bool
) -> set[str]:
    """Return the platforms of the downloads in `entries`, unless other entries outweigh them."""
    downloads = []
    other_entries = 0
    for path in entries:
        found = []
        if path in tree.folders:
            found = _find_downloads(tree, children, path, is_whole=False)
        downloads += found
        if not found:
            other_entries += 1
    students = sum(download.students for download in downloads)
    if students <= other_entries or (other_entries and not is_whole):
        return set()
    return {download.platform for download in downloads}


def _plan_moves(
    download: Download, tree: FileTree, grouped: FileTree, keep_attempts: bool
) -> dict[str, str | None]:
    """Return the new path of each entry of a download, or None for an entry that is dropped.

    This also adds the download's students, and notes on their attempts, to `grouped`.
    """
    by_id: dict[object, dict[str, Entry]] = defaultdict(dict)
    for path, entry in download.entries.items():
        by_id[path if download.platform == "Gradescope" else entry.student[:2]][path] = entry
    firsts = [
        min(entries.values(), key=lambda entry: bool(entry.name)) for entries in by_id.values()
    ]
    namesakes = Counter(first.folder for first in firsts)
    moves: dict[str, str | None] = dict.fromkeys(
        filter(None, [*download.entries, download.listing])
    )
    for first, entries in zip(firsts, by_id.values(), strict=True):
        folder = f"{download.folder}/{first.folder}".lstrip("/")
        if first.name and namesakes[first.folder] > 1:
            folder += f"_{first.student.id}"
        attempts: dict[str, dict[str, Entry]] = defaultdict(dict)
        is_canvas = keep_attempts and download.platform == "Canvas"
        starts = _find_first_uploads(entries) if is_canvas else {}
        for path, entry in entries.items():
            time = starts.get(path, entry.attempt)
            if keep_attempts and not time:
                time = entry.unreadable_time
            attempts[time][path] = entry
        *earlier, last = sorted(attempts)
        homes = {last: folder}
        if keep_attempts:
            homes |= {time: f"{folder} (attempt {n})" for n, time in enumerate(earlier, 1)}
        for time, home in homes.items():
            taken = tree.files, tree.folders, grouped.students
            while first.name and any(home in paths for paths in taken):
                home += f"_{first.student.id}"
            moves |= _move_into(home, attempts[time])
            submitted = attempts[time].values()
            is_late = any(entry.student.is_late for entry in submitted)
            student = first.student._replace(is_late=is_late, attempt=time)
            if keep_attempts:
                student = student._replace(attempt=max(map(_order_of, submitted)), home=home)
            elif earlier:
                grouped.notes[home] = [
                    f"there are {len(attempts)} attempts, and the last one counts ({last})"
                ]
            grouped.students[home] = student
    return moves


def _find_first_uploads(entries: Mapping[str, Entry]) -> dict[str, str]:
    """Split one student's files from Canvas into attempts. Each path gets its attempt's first id.

    A download has only the last attempt, but staff unpack a second download into the same folder.
    Canvas shows no times. A new attempt has begun if a solution's name repeats, or if only the
    later file is late.
    """
    paths = sorted(entries, key=lambda path: _order_of(entries[path]))
    uploads = [entries[path] for path in paths]
    serials = [int(upload.serial or 0) for upload in uploads]
    starts = [0]
    last_use: dict[str, int] = {}
    for index, upload in enumerate(uploads):
        earlier = last_use.get(upload.name, -1)
        if not (index and serials[index - 1]):
            pass  # A link or a text has no id, and stays with the first file.
        elif upload.student.is_late and not uploads[index - 1].student.is_late:
            starts.append(index)
        elif earlier >= starts[-1]:
            # The files of one attempt are uploaded together, so the largest gap lies between two.
            between = range(earlier + 1, index + 1)
            starts.append(max(between, key=lambda index: serials[index] - serials[index - 1]))
        if _SOLUTION_NAME.search(upload.name):
            last_use[upload.name] = index
    firsts = (starts[bisect_right(starts, index) - 1] for index in range(len(paths)))
    return {path: _order_of(uploads[first]) for path, first in zip(paths, firsts, strict=True)}


def _move_into(folder: str, entries: Mapping[str, Entry]) -> dict[str, str]:
    moves = {}
    times = Counter(entry.name for entry in entries.values())
    for path, entry in entries.items():
        name = entry.name if entry.name and times[entry.name] == 1 else basename(path)
        moves[path] = folder if path == folder else f"{folder}/{name}"
    return moves


def _order_of(entry: Entry) -> str:
    return entry.serial.zfill(_SERIAL_DIGITS) if entry.serial else entry.attempt
