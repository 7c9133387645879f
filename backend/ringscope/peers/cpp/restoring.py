"""Undo a student's edits of the files that are not submitted, so that they can be tested.

Ringscope has only the checksums of the course's files, piece by piece. That is enough to put a file
together again from the pieces of the student's copy: added code is left out, moved code goes back,
numbers get their old values, and local variables their old names. Code in another spelling gets the
course's spelling back. Only code that was deleted or rewritten cannot be restored.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from difflib import SequenceMatcher
from functools import lru_cache
from itertools import chain, islice
from posixpath import basename, splitext
from typing import NamedTuple

from ringscope.peers.cpp.editions import Original, get_local_names, list_editions
from ringscope.peers.cpp.folder import BUILD_FILES, strip_makefile_comments, units_of
from ringscope.peers.cpp.hand_in import (
    COURSE_HEADERS,
    SUBMITTED_FILES,
    has_framework,
    is_framework_file,
    with_course_includes,
)
from ringscope.peers.cpp.local_names import with_names
from ringscope.peers.cpp.makefile import COURSE_STANDARD
from ringscope.peers.cpp.pieces import Mark, Piece, split_comments, split_pieces
from ringscope.peers.cpp.text import FRAMEWORK
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.testcases import CPP_STORE

#: Pieces that can be put back even if the student's file no longer has them.
_COMMON_PIECES = (
    *";{},", "else", "const", "public:", "private:", "#endif", "#ifdef DEBUGLOG",
    "#define DEBUGLOG 1", "using namespace std", "srand(time(NULL))",
    "return", "return 0", "return *this", "break", "map<string",
    *(f"#include <{name}>" for name in sorted(COURSE_HEADERS - {"execinfo.h"})),
    *(f'#include "{stem}.h"' for stem in (*FRAMEWORK.pattern.split("|"), "stdincludes", "common")),
)  # fmt: skip
#: Declarations that can be put back, because `editions.txt` has the name that replaces `x`.
_COMMON_DECLARATIONS = ("x", "int x", "int x = 0", "string>::iterator x")
#: How many guesses are made for one missing piece, before its file counts as rewritten.
_MAX_GUESSES = 1500
#: The template of MP1 lacks these files, so there they are the student's own.
_FILE_OF_MP2 = re.compile(r"(?:Entry|HashTable|Message|Node|common)\.")
_BEFORE_VALUE = re.compile(r"#\s*define\s+\w+\s|[\w>.-]+\s*=")
#: Matches the flags of a Makefile that can decide whether code builds, or what it does.
_FLAG = re.compile(r"(?<![\w-])--?(?:std=\S+|[DUIl]\S*|f[a-z]{2}\S+|include|pthread|m32)")


class Edit(NamedTuple):
    """A place where a file that is not submitted differs from the course's version.

    `can_change_runs` is false for an edit that matters only to the compiler or the reader, or that
    only prints.
    """

    file: str
    line: int
    can_change_runs: bool = True

    def __str__(self) -> str:
        return f"{self.file}:{self.line}"


class Restored(NamedTuple):
    """A solution as the course would build it, as far as Ringscope can tell.

    Attributes:
        undone: The edits that `sources` no longer has.
        remaining: For each file that cannot be restored, the first edit that prevents it.
    """

    sources: NodeSources
    undone: Sequence[Edit] = ()
    remaining: Sequence[Edit] = ()


def restore_framework(sources: NodeSources) -> Restored:
    """Return the submitted files of `sources`, together with the course's framework and flags.

    A solution that has a framework of its own is returned unchanged.
    """
    if not has_framework(texts := sources.modules):
        return Restored(sources)
    originals = _choose_originals(texts)
    units = units_of(sources)
    # A store whose source has gone missing still has the framework of MP2.
    is_store = CPP_STORE in map(basename, texts) or any(
        basename(path) in BUILD_FILES and CPP_STORE in text for path, text in texts.items()
    )
    kept = dict[str, str]()
    undone = list[Edit]()
    remaining = list[Edit]()
    for path, text in sorted(texts.items()):
        name = basename(path)
        if name in BUILD_FILES:
            undone += _find_changed_flags(path, text)
        elif name in SUBMITTED_FILES:
            kept[name] = text
        elif path not in originals or (not is_store and _FILE_OF_MP2.match(name)):
            undone.append(Edit(path, 1, can_change_runs=path in units))
        else:
            restored, edits = _restore_any(path, text, originals[path])
            if restored is None:
                remaining += edits
            else:
                undone += edits
            kept[name] = restored or with_course_includes(sources).modules[path]
    if not (undone or remaining):
        return Restored(sources)
    kept["Makefile"] = write_makefile([name[:-4] for name in kept if name.endswith(".cpp")])
    return Restored(NodeSources(basename(sources.main), kept), undone, remaining)


def _choose_originals(texts: Mapping[str, str]) -> dict[str, list[Original]]:
    """Return the published versions that each of the framework's files may come from, by path.

    The most similar version is first. An edit can make a file resemble another edition by chance,
    so the version from the edition of the whole folder follows.
    """
    marks = {
        path: Counter(_list_marks(texts[path]))
        for path in texts
        if is_framework_file(path) and basename(path) not in BUILD_FILES
    }

    def count_differences(edition: Mapping[str, Original], path: str) -> int:
        original = edition.get(basename(path))
        if original and original.marks == _list_marks(texts[path]):
            return 0
        expected = Counter(original.marks if original else ())
        return (marks[path] - expected).total() + (expected - marks[path]).total()

    editions = list_editions()
    differences = []  # For each edition, the number of differences by path.
    for edition in editions:
        differences.append({path: count_differences(edition, path) for path in marks})
    chosen = {}
    for path in marks:
        # Students mix editions, for example by copying MP2 over MP1. So each class is matched
        # separately, and the rest of the folder only breaks a tie.
        name = basename(path)
        of_class = [other for other in marks if splitext(basename(other))[0] == splitext(name)[0]]
        ranks = []
        for index, counts in enumerate(differences):
            if name in editions[index]:
                in_class = sum(counts[other] for other in of_class)
                ranks.append((in_class, sum(counts.values()), index))
        if ranks:
            _, _, best = min(ranks)
            _, of_folder = min((in_folder, index) for _, in_folder, index in ranks)
            chosen[path] = [editions[best][name], editions[of_folder][name]]
    return chosen


@lru_cache
def _list_marks(text: str) -> tuple[Mark, ...]:
    return tuple(piece.mark for piece in split_pieces(text))


def _restore_any(
    path: str, text: str, originals: Sequence[Original]
) -> tuple[str | None, list[Edit]]:
    """Restore the first of `originals` that can be restored, or else report on the first one."""
    for original in originals:
        restored, edits = _restore_file(path, text, original)
        if restored is not None:
            return restored, edits
    return _restore_file(path, text, originals[0])


@lru_cache
def _restore_file(path: str, text: str, original: Original) -> tuple[str | None, list[Edit]]:
    """Return the restored text and the undone edits, or None and an edit that cannot be undone."""
    if (marks := _list_marks(text)) == original.marks:
        return text, []
    pieces = split_pieces(text)
    available = _available_pieces(path, text, pieces)
    blocks = SequenceMatcher(None, marks, original.marks).get_opcodes()
    edited = [piece for kind, i, j, _, _ in blocks if kind != "equal" for piece in pieces[i:j]]
    restored = list[Piece]()
    edits = list[Edit]()
    for kind, start, end, first, last in blocks:
        if kind == "equal":
            restored += pieces[start:end]
            continue
        line = pieces[min(start, len(pieces) - 1)].line if pieces else 1
        changed = pieces[start:end]
        for index, mark in enumerate(original.marks[first:last], start):
            if mark.checksum not in available and mark not in original.optional:
                expected_line = pieces[min(index, end - 1)].line if end > start else line
                guessed = _guess_piece(mark, edited, expected_line)
                if guessed is None:
                    return None, [Edit(path, line)]
                available[mark.checksum] = guessed
            if piece := available.get(mark.checksum):
                restored.append(Piece(piece.with_numbers(mark.numbers)))
                changed.append(piece)
        edits.append(Edit(path, line, any(map(_can_change_runs, changed))))
    edits = _with_effect_of_whole_file(edits, pieces, restored)
    return "".join(f"{piece.text}\n" for piece in restored), edits


def _available_pieces(path: str, text: str, pieces: Sequence[Piece]) -> dict[str, Piece]:
    """Return the pieces from which the file `text` can be rebuilt, by checksum."""
    usual = list(_COMMON_PIECES)
    guard = basename(path).upper().replace(".", "_")
    for directive in ("#ifndef", "#define"):
        usual += (f"{directive} {guard}_", f"{directive} _{guard}_")
    for piece in pieces:
        if beginning := _BEFORE_VALUE.match(piece.text):
            usual.append(f"{beginning[0]} 0")
    candidates = *split_comments(text), *map(Piece, usual), *pieces
    return {piece.mark.checksum: piece for piece in candidates}


def _guess_piece(mark: Mark, edited: Sequence[Piece], line: int) -> Piece | None:
    """Return the course's piece `mark`, if it can be derived from one of the `edited` pieces.

    The student's version of the piece is expected near `line`.
    """
    # Compiling its patterns takes time, and most frameworks are unchanged.
    from ringscope.peers.cpp.respelling import guess_spellings

    nearest = sorted(edited, key=lambda piece: abs(piece.line - line))
    texts = list(dict.fromkeys(piece.text for piece in nearest if len(piece.text) > 1))
    respelled = chain.from_iterable(map(guess_spellings, texts))
    names = get_local_names(mark)
    for text in chain(_COMMON_DECLARATIONS, texts, islice(respelled, _MAX_GUESSES)):
        for piece in dict.fromkeys([Piece(text), with_names(Piece(text), names)]):
            if piece.mark.checksum == mark.checksum:
                return piece
    return None


def _with_effect_of_whole_file(
    edits: list[Edit], pieces: Sequence[Piece], restored: Sequence[Piece]
) -> list[Edit]:
    """Correct `can_change_runs` of a file's `edits`, which so far depends on single pieces."""
    # Compiling its patterns takes time, and most frameworks are unchanged.
    from ringscope.peers.cpp.equivalence import is_equivalent

    if is_equivalent(pieces, restored):
        return [edit._replace(can_change_runs=False) for edit in edits]
    if any(edit.can_change_runs for edit in edits):
        return edits
    # Edits that look harmless have changed the meaning, for example by moving a brace.
    return [edit._replace(can_change_runs=True) for edit in edits]


def _can_change_runs(piece: Piece) -> bool:
    return not (piece.is_output or len(piece.text) == 1 or re.match(r"#\s*include", piece.text))


def _find_changed_flags(path: str, recipe: str) -> Iterator[Edit]:
    recipe = strip_makefile_comments(recipe)
    for number, line in enumerate(recipe.split("\n"), 1):
        if flags := set(_FLAG.findall(line)) - {COURSE_STANDARD}:
            yield Edit(path, number, any(flag.startswith(("-D", "-U")) for flag in flags))
    if "-std=" not in recipe:
        yield Edit(path, 1, can_change_runs=False)


def write_makefile(stems: Sequence[str]) -> str:
    """Return a Makefile with the course's flags for the `.cpp` files with these `stems`."""
    objects = " ".join(f"{stem}.o" for stem in stems)
    flags = f"-Wall -g {COURSE_STANDARD}"
    return f"Application: {objects}\n\tg++ -o $@ $^ {flags}\n%.o: %.cpp\n\tg++ -c $< {flags}\n"
