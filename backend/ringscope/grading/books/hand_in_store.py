"""Keep the list of a grade book's hand-ins with their work, for the shell and for the server.

The class to grade is all work of all hand-ins that are not withdrawn. Nothing is replaced or
deleted here, and the name or path of a download decides nothing. Each attempt only gets the numbers
of its hand-ins, from which `counted_attempt` decides what counts.
"""

import json
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from posixpath import basename

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.hand_ins import HandIn
from ringscope.grading.books.kept_work import Attempt, KeptWork
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.submission import FoundClass, Submission, unique_name
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Student
from ringscope.support.output import replace_file
from ringscope.support.phrasing import blank_unprintable, join_words

_LIST_FILE = "hand-ins.json"
_MAX_NAMES = 3


class _Entry(msgspec.Struct):
    """A hand-in with its work. `unassigned` are its files that belong to no student."""

    hand_in: HandIn
    attempts: Sequence[Attempt]
    unassigned: Sequence[str] = ()


class _StoredList(msgspec.Struct):
    """The file of hand-ins.

    Attributes:
        forgotten: The name and digest of each attempt that a release up to 0.15 has replaced and
            deleted. Such an attempt counts as part of a hand-in with the number 0.
    """

    entries: list[_Entry] = []
    forgotten: Sequence[tuple[str, str]] = ()


class HandInStore:
    """The hand-ins in the hidden folder `state` of a grade book. Only `save` writes anything.

    Raises `IntakeError` if the list of hand-ins is damaged.

    Attributes:
        added: The number of the hand-in that `add` has made, or 0.
    """

    def __init__(self, state: Path) -> None:
        self._work = KeptWork(state)
        self._path = self._work.folder / _LIST_FILE
        self._list = self._read_list()
        self._stored_archives = self._list_archives()
        self.added = 0
        #: The submissions that are not stored yet, by the id of their attempt.
        self._given: dict[int, Sequence[Submission]] = {}
        #: The attempt that each collected submission comes from, by its name in the class.
        self._sources: dict[str, Attempt] = {}

    def _read_list(self) -> _StoredList:
        try:
            return msgspec.convert(json.loads(self._path.read_bytes()), _StoredList)
        except FileNotFoundError, NotADirectoryError:
            attempts, forgotten = self._work.read_unlisted()
            return _StoredList([_Entry(HandIn(1), attempts)] if attempts else [], forgotten)
        except ValueError:
            raise IntakeError(
                f"the list of hand-ins ({_LIST_FILE}) is damaged; restore the grade book from a "
                "backup, or grade all work in a new one"
            ) from None

    @property
    def hand_ins(self) -> list[HandIn]:
        """All hand-ins, oldest first, without their changes."""
        return [entry.hand_in for entry in self._list.entries]

    @property
    def _active(self) -> list[_Entry]:
        return [entry for entry in self._list.entries if not entry.hand_in.is_withdrawn]

    def has_new_work(self, found: FoundClass) -> bool:
        """Return whether `found` has an attempt that is in none of the hand-ins."""
        known = {attempt.identity for entry in self._active for attempt in entry.attempts}
        for attempt, _ in self._describe(found.submissions, (), {}):
            if attempt.identity not in known and not self._is_forgotten(attempt):
                return True
        return False

    def add(
        self,
        found: FoundClass,
        names: Sequence[str],
        kinds: Sequence[Assignment] = (),
        details: Mapping[int, object] | None = None,
    ) -> None:
        """Add the work in `found` as a new hand-in, unless it only repeats the last one.

        Args:
            found: The submissions, before any comparison with a roster.
            names: The files and folders that they come from.
            kinds: The assignments that they are graded for, or () for all.
            details: Further facts to store, by the id of a submission's `home`.
        """
        described = self._describe(found.submissions, kinds, details or {})
        attempts = [attempt for attempt, _ in described]
        self._given = {id(attempt): works for attempt, works in described}
        active = self._active
        if active and _list_contents(active[-1].attempts) == _list_contents(attempts):
            # The work is the same, but other files or the platform's facts may be newer.
            active[-1].attempts = attempts
            active[-1].unassigned = found.inventory.unassigned
            return
        self.added = len(self._list.entries) + 1
        created = datetime.now(UTC).isoformat(timespec="seconds")
        hand_in = HandIn(self.added, created, blank_unprintable(join_words(names, _MAX_NAMES)))
        self._list.entries.append(_Entry(hand_in, attempts, found.inventory.unassigned))

    def _describe(
        self,
        submissions: Iterable[Submission],
        kinds: Sequence[Assignment],
        details: Mapping[int, object],
    ) -> list[tuple[Attempt, list[Submission]]]:
        groups: dict[object, list[Submission]] = defaultdict(list)
        for work in submissions:
            groups[work.student, id(work.home)].append(work)
        given = [
            Attempt.of(works, kinds, details.get(id(works[0].home))) for works in groups.values()
        ]
        known = [attempt for entry in self._active for attempt in entry.attempts]
        return list(zip(_with_known_names(given, known), groups.values(), strict=True))

    def withdraw(self, number: int) -> None:
        """Take back a hand-in. Raises `IntakeError` if it does not exist, or is the only one."""
        entries = self._list.entries
        if not 1 <= number <= len(entries):
            numbers = join_words([str(hand_in.number) for hand_in in self.hand_ins])
            raise IntakeError(
                f"there is no hand-in {number}; the grade book has {numbers or 'none'}"
            )
        entry = entries[number - 1]
        if self._active == [entry]:
            raise IntakeError(
                f"hand-in {number} is the only one that counts; add the right work first, or "
                "delete the whole grade book"
            )
        entry.hand_in = replace(entry.hand_in, is_withdrawn=True)

    def collect(self, roster: Roster | None, kinds: Sequence[Assignment] = ()) -> FoundClass:
        """Return the work of all hand-ins for the assignments `kinds`, not yet matched to `roster`.

        An attempt that is in several hand-ins occurs once, with the files of the last of them.
        """
        copies: dict[object, list[Attempt]] = {}
        numbers: dict[object, list[int]] = defaultdict(list)
        for entry in reversed(self._active):
            for attempt in entry.attempts:
                if attempt.may_be_for(kinds):
                    numbers[attempt.identity].insert(0, entry.hand_in.number)
                    if numbers[attempt.identity][-1] == entry.hand_in.number:
                        copies.setdefault(attempt.identity, []).append(attempt)
        attempts = [attempt for same in copies.values() for attempt in same]
        submissions = []
        taken: set[str] = set()
        for attempt in _without_renamed(attempts, numbers, roster):
            hand_ins = sorted(set(numbers[attempt.identity]))
            if self._is_forgotten(attempt):
                hand_ins.insert(0, 0)
            submissions += self._load(attempt, tuple(hand_ins), taken)
        platforms = dict.fromkeys(work.student.platform for work in submissions)
        unassigned = self._active[-1].unassigned if submissions else ()
        return FoundClass(submissions, Inventory(list(filter(None, platforms)), unassigned), roster)

    def _is_forgotten(self, attempt: Attempt) -> bool:
        student = attempt.student
        return not student.attempt and (student.name, attempt.digest) in self._list.forgotten

    def _load(
        self, attempt: Attempt, hand_ins: tuple[int, ...], taken: set[str]
    ) -> list[Submission]:
        """Return the submissions of `attempt`, under names that are not `taken` by a newer one."""
        student = attempt.student._replace(hand_ins=hand_ins)
        works = []
        for work in self._given.get(id(attempt)) or self._work.load(attempt):
            name = work.name
            if name.casefold() in taken:
                name = f"{name} (hand-in {hand_ins[-1]})"
            name = unique_name(name, taken)
            self._sources[name] = attempt
            works.append(work._replace(name=name, student=student))
        return works

    def get_details(self, work: Submission) -> object:
        """Return the `details` that were added with a submission from `collect`."""
        return self._sources[work.name].details

    def save_programs(self, grades: Iterable[ProgramGrade]) -> None:
        """Like `save`. The `grades` show which files may earn points."""
        needed: dict[str, set[str]] = defaultdict(set)
        for grade in grades:
            needed[grade.name].update(u.path for u in grade.files if u.is_used or u.is_own_work)
        self.save(needed)

    def save(self, needed: Mapping[str, Collection[str]]) -> None:
        """Store the list, and the work that was added.

        `needed` has the paths of the files that may earn points, by the name of their submission.
        """
        used: dict[int, set[str]] = defaultdict(set)
        for name, attempt in self._sources.items():
            used[id(attempt)].update(needed.get(name, ()))
        self._work.folder.mkdir(0o700, parents=True, exist_ok=True)
        for entry in self._list.entries:
            for attempt in entry.attempts:
                if works := self._given.get(id(attempt)):
                    self._work.save(attempt, works, used[id(attempt)])
        # Unlike msgspec, json accepts file names that are not valid Unicode.
        replace_file(self._path, json.dumps(msgspec.to_builtins(self._list)).encode())
        # A repeated command may have renewed the files of the last hand-in.
        for name in self._stored_archives - self._list_archives():
            (self._work.folder / name).unlink(missing_ok=True)

    def _list_archives(self) -> set[str]:
        return {attempt.archive for entry in self._list.entries for attempt in entry.attempts}


def _list_contents(attempts: Iterable[Attempt]) -> set[object]:
    return {(attempt.identity, tuple(attempt.kinds)) for attempt in attempts}


def _with_known_names(given: Sequence[Attempt], known: Sequence[Attempt]) -> list[Attempt]:
    """Return `given`, with the names that the `known` attempts have for the same folders.

    A student without an id is named after a folder. The folder `ann` is called `class/ann` if it
    comes with other inputs, so we also recognise a name by its end, if that is unambiguous.
    """
    given_names = {attempt.student.name for attempt in given}
    known_names = {attempt.student.name for attempt in known}
    absent = defaultdict(list)
    for old in known:
        if not old.student.id and old.student.name not in given_names:
            absent[basename(old.student.name)].append(old)
    pairs: dict[str, dict[tuple[str, str], bool]] = defaultdict(dict)
    for new in given:
        if new.student.id or new.student.name in known_names:
            continue
        for old in absent[basename(new.student.name)]:
            short, long = sorted((new.student.name, old.student.name), key=len)
            if long.endswith(f"/{short}"):
                names = new.student.name, old.student.name
                pairs[short][names] = pairs[short].get(names) or new.digest == old.digest
    renamed: dict[str, str] = {}
    for candidates in pairs.values():
        with_same_work = [names for names, is_same in candidates.items() if is_same]
        if len(matches := with_same_work or list(candidates)) == 1:
            renamed.update(matches)
    return [replace(new, student=_rename(new.student, renamed)) for new in given]


def _rename(student: Student, names: Mapping[str, str]) -> Student:
    return student._replace(name=names.get(student.name, student.name))


def _without_renamed(
    attempts: Sequence[Attempt], numbers: Mapping[object, Sequence[int]], roster: Roster | None
) -> list[Attempt]:
    """Leave out a folder that fits nobody on `roster`, if it later came under a student's name.

    Staff are told to rename such a folder, and its old name must not remain as a problem.
    `numbers` has the hand-ins of each attempt, by its identity.
    """
    inventory, _ = Inventory().with_roster(roster, (attempt.student for attempt in attempts))
    unknown = set(inventory.unknown)

    def is_unknown(attempt: Attempt) -> bool:
        return label_of(attempt.student.people[0]) in unknown

    arrivals: dict[str, int] = defaultdict(int)
    for attempt in attempts:
        if not is_unknown(attempt):
            arrivals[attempt.digest] = max(arrivals[attempt.digest], numbers[attempt.identity][0])
    return [
        attempt
        for attempt in attempts
        if not is_unknown(attempt) or arrivals[attempt.digest] <= numbers[attempt.identity][-1]
    ]
