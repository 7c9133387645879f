"""Combine the submissions in a command's inputs with those that its grade book has kept.

Staff forget a folder, or pass an older download. So a stored attempt stays in the class until newer
work by the same student replaces it:

1. If the platform orders the two attempts, the later one is newer.
2. If not, work that the book has never seen is newer. So is a folder that staff have changed.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.kept_work import Attempt, KeptWork
from ringscope.grading.students.folders import group_inputs
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.assignment import CountedAttempt
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.programs.submission import FoundClass, Submission, unique_name
from ringscope.grading.submissions.programs.submission_digest import get_digest


class NewestWork(NamedTuple):
    """The class to grade.

    Attributes:
        found: All submissions, matched with the roster. Those from the inputs come first.
        attempts: The same submissions, as the book stores them.
        obsolete: The stored attempts that others have replaced.
    """

    found: FoundClass
    attempts: Sequence[Attempt]
    obsolete: Sequence[Path]

    @property
    def kept(self) -> list[Attempt]:
        """The attempts that only the book has."""
        return [attempt for attempt in self.attempts if attempt.file]

    @property
    def kept_names(self) -> list[str]:
        """The people whose work is in `kept`, as the roster calls them."""
        works = {work.name for attempt in self.kept for work in attempt.works}
        students = (work.student for work in self.found.submissions if work.name in works)
        return list(dict.fromkeys(who.name for student in students for who in student.people))


def find_newest_work(
    unmatched: FoundClass,
    inputs: Sequence[Path],
    store: KeptWork,
    kinds: Sequence[Assignment],
    rule: CountedAttempt,
    *,
    has_parts: bool = False,
) -> NewestWork:
    """Return the class that consists of the `unmatched` submissions and the work in `store`.

    `unmatched` was found in `inputs`, and is graded for the assignments `kinds`. `has_parts` means
    that a plain folder may complete a folder in another input, as with logs, and so never
    replaces it.
    """
    given = group_attempts(unmatched.submissions, kinds)
    # A book of both assignments keeps the work for MP1 while only MP2 is graded.
    stored = [attempt for attempt in store.list_attempts() if attempt.may_be_for(kinds)]
    merge = _Merge(given, stored, unmatched, inputs, rule, has_parts)
    attempts = merge.list_given()
    platforms = list(unmatched.inventory.platforms)
    obsolete = []
    taken = {work.name.casefold() for attempt in attempts for work in attempt.works}
    for attempt in stored:
        assert attempt.file is not None
        if not merge.is_kept(attempt):
            obsolete.append(attempt.file)
            continue
        loaded = store.load(attempt)
        works = [work._replace(name=unique_name(work.name, taken)) for work in loaded.works]
        attempts.append(loaded._replace(works=works))
        if attempt.student.platform not in ("", *platforms):
            platforms.append(attempt.student.platform)
    submissions = [work for attempt in attempts for work in attempt.works]
    found = FoundClass(submissions, Inventory(platforms, unmatched.inventory.unassigned))
    return NewestWork(found.with_roster(unmatched.roster), attempts, obsolete)


def group_attempts(submissions: Iterable[Submission], kinds: Sequence[Assignment]) -> list[Attempt]:
    """Return the attempts that `submissions` make up, with their digests."""
    groups: dict[object, list[Submission]] = defaultdict(list)
    for work in submissions:
        groups[work.student, id(work.home)].append(work._replace(digest=get_digest(work)))
    return [Attempt(works, kinds) for works in groups.values()]


class _Merge:
    """Decides which of the `given` and the `stored` attempts stay in the class."""

    def __init__(
        self,
        given: Sequence[Attempt],
        stored: Sequence[Attempt],
        found: FoundClass,
        inputs: Sequence[Path],
        rule: CountedAttempt,
        has_parts: bool,
    ) -> None:
        self._has_parts = has_parts
        self._given = given
        self._rule = rule
        self._inputs = {path.resolve() for path in group_inputs(inputs, ())}
        students = [attempt.student for attempt in (*given, *stored)]
        inventory, self._matched = Inventory().with_roster(found.roster, students)
        self._unknown = set(inventory.unknown)
        self._given_by_person = self._index(given)
        self._stored_by_person = self._index(stored)
        self._newcomers = {
            attempt.digest
            for attempt in given
            if not self._list_rivals(attempt, self._stored_by_person)
        }

    def _list_people(self, attempt: Attempt) -> list[tuple[str, str]]:
        return list(self._matched[attempt.student].key)

    def _index(self, attempts: Iterable[Attempt]) -> dict[object, list[Attempt]]:
        index: dict[object, list[Attempt]] = defaultdict(list)
        for attempt in attempts:
            for person in self._list_people(attempt):
                index[person].append(attempt)
        return index

    def _list_rivals(self, attempt: Attempt, index: dict[object, list[Attempt]]) -> list[Attempt]:
        """Return the attempts in `index` by one of the same people, for the same assignment."""
        return [
            other
            for person in self._list_people(attempt)
            for other in index.get(person, ())
            if _may_be_same_assignment(attempt, other)
        ]

    def _find_input(self, attempt: Attempt) -> Path | None:
        """Return the command's input in which `attempt` is or was, or None if it is not given."""
        folder = attempt.works[0].folder.resolve()
        for path in folder, *folder.parents:
            if path in self._inputs:
                return path
        return None

    def list_given(self) -> list[Attempt]:
        """Return the given attempts that are not outdated, each with the attempts it replaces."""
        attempts = []
        for attempt in self._given:
            if self._is_outdated(attempt):
                continue
            replaced = set[str]()
            for old in self._list_rivals(attempt, self._stored_by_person):
                if self._replaces(attempt, old):
                    replaced.update((old.digest, *old.replaced))
            attempts.append(attempt._replace(replaced=sorted(replaced - {attempt.digest})))
        return attempts

    def _is_outdated(self, new: Attempt) -> bool:
        """Return whether the book has seen `new` before, and has replaced it since."""
        stored = self._list_rivals(new, self._stored_by_person)
        given = {other.digest for other in self._list_rivals(new, self._given_by_person)}
        for old in stored:
            # If staff pass both attempts, they mean to.
            if new.digest not in old.replaced or old.digest in given:
                continue
            if _is_ordered(new, old):
                return new.student.attempt < old.student.attempt and self._rule == "last"
            path = self._find_input(new)
            if path is None or path != self._find_input(old):
                return True
            # The same folder or the same upload is different now, so staff have edited it.
            return not (path.is_dir() or new.student.attempt)
        return False

    def is_kept(self, old: Attempt) -> bool:
        """Return whether the stored attempt `old` stays in the class."""
        rivals = self._list_rivals(old, self._given_by_person)
        if not rivals:
            return not self._was_removed(old)
        successors = [
            new for new in rivals if not self._is_outdated(new) and self._replaces(new, old)
        ]
        # Somebody who has left a group keeps the group's earlier work.
        covered = {person for new in successors for person in self._list_people(new)}
        return not covered.issuperset(self._list_people(old))

    def _was_removed(self, old: Attempt) -> bool:
        """Return whether staff have renamed `old`, or taken it out because it is no student's."""
        if old.student.platform or not self._find_input(old):
            return False
        [work, *_] = old.works
        is_broken_download = bool(work.doubt) and work.folder in self._inputs
        is_unknown = label_of(old.student.people[0]) in self._unknown
        return old.digest in self._newcomers or is_unknown or is_broken_download

    def _replaces(self, new: Attempt, old: Attempt) -> bool:
        if new.digest == old.digest:
            return not (_is_ordered(new, old) and new.student.attempt < old.student.attempt)
        stored = self._list_rivals(new, self._stored_by_person)
        is_known = any(_is_same_attempt(new, other) for other in stored)
        if _is_ordered(new, old):
            is_later = new.student.attempt > old.student.attempt
            return is_later and not is_known and self._rule == "last"
        if source := self._find_input(old):
            return source == self._find_input(new) or source.is_dir()
        if self._has_parts and not new.student.platform:
            return False
        # The input of `old` is forgotten, or `new` is in a newer download with another name.
        path = self._find_input(new)
        is_update = any(self._find_input(other) == path for other in stored)
        return new.student.platform == old.student.platform and not (is_known or is_update)


def _is_ordered(first: Attempt, second: Attempt) -> bool:
    if first.student.platform != second.student.platform:
        return False
    numbers = {first.student.attempt, second.student.attempt}
    return len(numbers) == 2 and all(numbers)


def _is_same_attempt(first: Attempt, second: Attempt) -> bool:
    return first.digest == second.digest and not _is_ordered(first, second)


def _may_be_same_assignment(first: Attempt, second: Attempt) -> bool:
    first_kinds = {work.kind for work in first.works}
    second_kinds = {work.kind for work in second.works}
    if None in first_kinds or None in second_kinds:
        return True
    return not first_kinds.isdisjoint(second_kinds)
