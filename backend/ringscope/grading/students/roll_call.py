"""Match the names and ids from platforms, folders and corrections to the students on a roster.

An ambiguous name matches nobody: `ab (2)` and `ab-2` do not match the login `ab2`. The address
`ab@example.edu` matches the login `ab`, unless the roster only has addresses at other domains for
that student.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.students.tables import plain_key
from ringscope.support.intake.trees import Member, Student


class RollCall(NamedTuple):
    """The result of matching the submitters to a roster.

    Attributes:
        known: Maps each submitter to a copy whose `members` are filled in from the roster.
        missing: The students on the roster who submitted nothing.
        unknown: The submitters who were not found on the roster, except those in `left`.
        left: The submitters whose Canvas id is not on a Canvas roster. They cannot be an enrolled
            student under another name, so they have presumably left the course.
        groups: The names of the groups that have submitted, if the roster does not list groups.
    """

    known: dict[Student, Student]
    missing: list[str]
    unknown: list[str]
    left: list[str]
    groups: list[str]


def call_roll(roster: Roster, handed_in: Iterable[Student]) -> RollCall:
    """Match the submitters to the roster. A name that fits several students counts as unknown."""
    students = list(dict.fromkeys(handed_in))
    matcher = _Matcher(roster, [who for student in students for who in student.people])
    known = {student: matcher.match(student) for student in students}
    missing = [
        label_of(enrolled)
        for index, enrolled in enumerate(roster.students)
        if index not in matcher.present
    ]
    left = []
    # If more submitters are unmatched than matched, the roster is probably for another course.
    if len(matcher.present) >= len(matcher.unmatched):
        left = [label for label, has_canvas_id in matcher.unmatched.items() if has_canvas_id]
    unknown = [label for label in matcher.unmatched if label not in left]
    return RollCall(known, missing, unknown, left, _find_unlisted_groups(roster, students))


def _find_unlisted_groups(roster: Roster, students: Sequence[Student]) -> list[str]:
    """Return the names in a Canvas download of groups, unless `roster` has groups.

    Canvas names a group's files after the group, but with the id of one member. One such name may
    only be a student's former name, so most of them must differ from those on the roster.
    """
    if roster.platform != "Canvas" or any(enrolled.group for enrolled in roster.students):
        return []
    by_id = {enrolled.id: enrolled for enrolled in roster.students}
    named = [
        student
        for student in students
        if student.platform == "Canvas" and student.id in by_id and student.name != student.id
    ]
    groups = [student.name for student in named if not _is_name_of(student.name, by_id[student.id])]
    return sorted(set(groups)) if 2 * len(groups) > len(named) else []


def _is_name_of(name: str, enrolled: Enrolled) -> bool:
    """Return whether `name` contains a login of the student, or a word of the student's name."""
    logins = [alias.partition("@")[0] for alias in enrolled.aliases]
    keys = map(plain_key, [*re.split(r"\W+", enrolled.name), *logins])
    return any(key in plain_key(name) for key in keys if key and not key.isdecimal())


class _Matcher:
    """Matches the `submitters` to a roster, in view of each other.

    Attributes:
        present: The roster indexes of the students who were matched so far.
        unmatched: For the label of each submitter who was not found, whether the submitter has an
            id that a Canvas roster would list.
    """

    def __init__(self, roster: Roster, submitters: Sequence[Member]) -> None:
        self._roster = roster
        self._index = RosterIndex(roster)
        self._index.detect_common_affix([who.name for who in submitters])
        self._matched_by_id = {
            (who.platform, index) for who in submitters for index in self._index.by_id(who)
        }
        self._match_counts: Counter[int] = Counter()
        for who in {who.key: who for who in submitters}.values():
            self._match_counts.update(self._index.find_indexes(who))
        self.present: set[int] = set()
        self.unmatched: dict[str, bool] = {}

    def match(self, student: Student) -> Student:
        """Return `student` with the `members` and the lateness that the roster gives."""
        members: list[Member] = []
        is_late = student.is_late
        for member in student.people:
            indexes = self._find_indexes(member)
            self.present.update(indexes)
            found = [self._roster.students[index] for index in indexes]
            if any(enrolled.is_late for enrolled in found):
                is_late = True
            members += self._list_members(member, found)
        return student._replace(members=tuple(members), is_late=is_late)

    def _find_indexes(self, member: Member) -> list[int]:
        indexes = self._index.find_indexes(member)
        # If the matched student has already submitted under their own id, then a submitter with a
        # different id is another person with the same name.
        is_taken = len(indexes) == 1 and (member.platform, indexes[0]) in self._matched_by_id
        if is_taken and member.id and not self._index.by_id(member):
            return []
        # Addresses at two domains may begin with the same login, but belong to two people.
        if any(self._match_counts[index] > 1 for index in indexes):
            return self._index.find_indexes(member, by_email=False)
        return indexes

    def _list_members(self, member: Member, found: Sequence[Enrolled]) -> list[Member]:
        platform = self._roster.platform
        if not found:
            has_canvas_id = member.platform == platform == "Canvas" and member.id.isdecimal()
            self.unmatched[label_of(member)] = has_canvas_id
            # Clear the platform, because the id may belong to someone else there.
            return [member._replace(platform="")]
        if platform or len(found) > 1 or not member.id:
            return [Member(enrolled.name, enrolled.id, platform) for enrolled in found]
        return [member]


class RosterIndex:
    """Looks up the students on a roster by name, id, login, email address or group.

    The lookups return indexes into `roster.students`.
    """

    def __init__(self, roster: Roster | None) -> None:
        self._roster = roster = roster or Roster(())
        self._affix = ""
        self._ids: dict[str, set[int]] = defaultdict(set)
        self._exact: dict[str, set[int]] = defaultdict(set)
        self._aliases: dict[str, set[int]] = defaultdict(set)
        self._groups: dict[str, set[int]] = defaultdict(set)
        for index, student in enumerate(roster.students):
            logins = [alias.partition("@")[0] for alias in student.aliases]
            aliases = [*student.aliases, *logins]
            _register(self._ids, [student.id], index)
            _register(self._exact, [alias.casefold() for alias in aliases], index)
            _register(self._aliases, _keys(student.name, *aliases), index)
            _register(self._aliases, _name_keys(student.name), index)
            _register(self._groups, _keys(student.group), index)
        self._former_names: dict[str, list[str]] = defaultdict(list)
        for entry in roster.earlier:
            if entry.platform == roster.platform:
                self._former_names[entry.id].append(entry.name)

    def detect_common_affix(self, folders: Sequence[str]) -> None:
        """Detect a common prefix or suffix in folder names, such as `kv-store-` in `kv-store-ann`.

        Later calls of `find_indexes` ignore this part of a name.
        """
        names = [folder.rpartition("/")[2] for folder in sorted(folders)]
        affixes = Counter(
            affix
            for name in names
            if not self.find_by_name(name)
            for affix, rest in _splits(name)
            # In `ann_bob`, both parts are students, so neither is the assignment's name.
            if (self.find_by_name(rest) or self.group(rest))
            and not self.find_by_name(affix.strip("-"))
        )
        for affix, times in affixes.most_common(1):
            with_affix = sum(
                affix in dict(_splits(name)) for name in names if not self.find_by_name(name)
            )
            if times > 1 or 2 * with_affix > len(names):
                self._affix = affix

    def find_indexes(self, who: Member, *, by_email: bool = True) -> list[int]:
        """Return the roster indexes that match the submitter `who`: one, or several for a group.

        The list is empty if nobody matches, or if the name is ambiguous. With `by_email`, the
        login in an email address decides if the id and the name do not.
        """
        name = who.name.rpartition("/")[2]
        short_name = self._without_affix(name)
        if group := self.group(name) or self.group(short_name):
            is_also_person = not who.platform and self.find_by_name(name) not in ([], group)
            return [] if is_also_person else group
        if who.platform and who.platform == self._roster.platform:
            return self._find_on_same_platform(who, name)

        matches = self.by_id(who) or self.find_by_name(name) or self.find_by_name(short_name)
        if not matches and who.platform == "Brightspace":  # Some schools add the login to the name.
            matches = self._find_by_any_name(name.split(" - "))
        if by_email and len(matches) != 1:
            matches = self._narrow_by_email(matches, who.id or name)
        return matches if len(matches) == 1 else []

    def _without_affix(self, name: str) -> str:
        """Return `name` without the part that all folders share, or else without `mp1` or `mp2`."""
        rests = dict(_splits(name))
        if self._affix in rests:
            return rests[self._affix]
        return re.sub(r"(?i)^mp[12][-_ ]|[-_ ]mp[12]$", "", name)

    def _find_on_same_platform(self, who: Member, name: str) -> list[int]:
        indexes = list(self._ids.get(who.id, ()))
        if who.platform == "Moodle":
            # Moodle's group ids look like its participant ids, so the name has to match too.
            return [index for index in indexes if self._has_name(index, name)]
        return indexes

    def _find_by_any_name(self, names: Iterable[str]) -> list[int]:
        return list({index for name in names for index in self.find_by_name(name)})

    def _narrow_by_email(self, matches: Sequence[int], address: str) -> list[int]:
        by_login = self.find_by_email(address)
        if not matches:
            return by_login
        return [index for index in by_login if index in matches]

    def by_id(self, who: Member) -> list[int]:
        """Return the roster indexes of the students who have the id of `who`.

        The ids of Moodle and Brightspace are internal, so they only match a roster from the same
        platform. For other ids, a roster from elsewhere is also searched for logins and emails.
        """
        if who.platform == self._roster.platform != "":
            return list(self._ids.get(who.id, ()))
        # The ids of these platforms are internal, so they never occur in a roster from elsewhere.
        has_id = who.platform not in ("Moodle", "Brightspace")
        return list(self._exact.get(who.id.casefold(), ())) if has_id else []

    def is_mentioned_in(self, name: str) -> bool:
        """Return whether `name` starts or ends with a student's name or login, as in `mp1-ann`."""
        return any(self.find_by_name(rest) for _, rest in _splits(name) if not rest.isdecimal())

    def list_mentioned_in(self, name: str) -> list[int]:
        """Return the roster indexes of the students whom the start or end of `name` identifies."""
        found = (self.find_by_name(rest) for _, rest in _splits(name) if not rest.isdecimal())
        return [indexes[0] for indexes in found if len(indexes) == 1]

    def find_by_email(self, address: str) -> list[int]:
        """Return the roster indexes of the students whose login is the part of `address` before @.

        A student who only has addresses at other domains does not match.
        """
        login, _, domain = address.casefold().partition("@")
        if not domain:
            return []
        found = []
        for index in sorted(self._exact.get(login, ())):
            aliases = self._roster.students[index].aliases
            domains = {alias.casefold().partition("@")[2] for alias in aliases} - {""}
            if domain in domains or not domains:
                found.append(index)
        return found

    def find_by_name(self, name: str) -> list[int]:
        """Return the roster indexes that best match `name`: a name, id, login or email address."""
        return sorted(self._exact.get(name.casefold()) or self._aliases.get(_key(name)) or ())

    def group(self, name: str) -> list[int]:
        """Return the roster indexes of a group's members, or `[]` if no single group has `name`."""
        found = sorted(self._groups.get(_key(name), ()))
        return found if len({_key(self._roster.students[n].group) for n in found}) == 1 else []

    def _has_name(self, index: int, name: str) -> bool:
        student = self._roster.students[index]
        word = plain_key(self._roster.words.participant)
        if plain_key(student.name).startswith(word) and plain_key(name) == word:
            return True  # The grading is anonymous.
        known_names = student.name, *self._former_names[student.id]
        return any(key in plain_key(name) for known in known_names for key in _name_keys(known))


def label_of(who: Member | Enrolled) -> str:
    """Return a display name such as `Ann Lee (1234)`, or just the name if the id adds nothing."""
    return who.name if who.id in ("", who.name) else f"{who.name} ({who.id})"


def _register(table: dict[str, set[int]], keys: Iterable[str], index: int) -> None:
    for key in keys:
        if key:
            table[key].add(index)


def _splits(name: str) -> Iterator[tuple[str, str]]:
    """Yield (affix, rest) for each way to cut a prefix or a suffix off `name`.

    `mp1_ann` gives `("mp1-", "ann")` and `("-ann", "mp1")`. The separator always becomes `-`.
    """
    for sign in re.finditer("[-_ ]", name):
        before = name[: sign.start()]
        after = name[sign.end() :]
        yield f"{before}-", after
        yield f"-{after}", before


def _key(name: str) -> str:
    """Return a lookup key for a name that ignores case, accents and punctuation.

    A short number at the end stays separate. Operating systems number the copies of a folder in
    this way, so `ab (2)` must not match the login `ab2`.
    """
    found = re.fullmatch(r"(.*?)[\W_]+(\d\d?)\W*", name)
    return f"{plain_key(found[1])} {found[2]}" if found else plain_key(name)


def _keys(*names: str) -> list[str]:
    return [key for name in names for key in (_key(name), plain_key(name))]


def _name_keys(name: str) -> Iterator[str]:
    """Yield a lookup key for each rotation of a name's words, so `Ann Lee` matches `Lee, Ann`."""
    words = re.split(r"\W+", name)[:8]
    return filter(None, (plain_key("".join(words[n:] + words[:n])) for n in range(len(words))))
