"""Finds people on a roster, by all that a platform, a folder or staff may call them."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from ringscope.intake.roster import Enrolled, Roster
from ringscope.intake.tables import plain_key
from ringscope.intake.trees import Member, Student


class RollCall(NamedTuple):
    """`known`: those who handed in, with the `members` that the roster has for them.

    left: those whose id the platform's roster does not have, so that they can be nobody else.
    """

    known: dict[Student, Student]
    missing: list[str]
    unknown: list[str]
    left: list[str]


def call_roll(roster: Roster, handed_in: Iterable[Student]) -> RollCall:
    """Find those who handed in on the roster.  Who fits two students is unknown."""
    students = [*dict.fromkeys(handed_in)]
    index, known = RosterIndex(roster), {}
    index.learn_assignment([who.name for one in students for who in one.people])
    strangers: dict[str, bool] = {}
    present: set[int] = set()
    proven = {
        (who.platform, place)
        for one in students
        for who in one.people
        for place in index.by_id(who)
    }
    for student in students:
        members: list[Member] = []
        for member in student.people:
            places = index.places(member)
            # A namesake has another id than the one with which that student has handed in.
            is_taken = len(places) == 1 and (member.platform, places[0]) in proven
            places = [] if is_taken and member.id and not index.by_id(member) else places
            present.update(places)
            if not places:
                has_id = member.platform == roster.platform == "Canvas" and member.id.isdecimal()
                strangers[label_of(member)] = has_id
                members.append(member._replace(platform=""))  # its id may be another's there
            elif roster.platform or len(places) > 1 or not member.id:
                found = (roster.students[place] for place in places)
                members += (Member(one.name, one.id, roster.platform) for one in found)
            else:
                members.append(member)
        known[student] = student._replace(members=tuple(members))
    absent = [label_of(one) for place, one in enumerate(roster.students) if place not in present]
    # With more strangers than students, it is the roster of another course.
    left = [who for who, has_id in strangers.items() if has_id and len(present) >= len(strangers)]
    return RollCall(known, absent, [who for who in strangers if who not in left], left)


class RosterIndex:
    """The places of the students of a roster, by all that they may be called."""

    def __init__(self, roster: Roster | None) -> None:
        self._roster = roster = roster or Roster(())
        self._around = ""
        self._ids: dict[str, set[int]] = defaultdict(set)
        self._exact: dict[str, set[int]] = defaultdict(set)
        self._aliases: dict[str, set[int]] = defaultdict(set)
        self._groups: dict[str, set[int]] = defaultdict(set)
        for place, one in enumerate(roster.students):
            logins = [alias.partition("@")[0] for alias in one.aliases]
            for table, keys in (
                (self._ids, [one.id]),
                (self._exact, [alias.casefold() for alias in (*one.aliases, *logins)]),
                (self._aliases, [*_keys(one.name, *one.aliases, *logins), *_name_keys(one.name)]),
                (self._groups, _keys(one.group)),
            ):
                for key in filter(None, keys):
                    table[key].add(place)

    def learn_assignment(self, folders: Sequence[str]) -> None:
        """Find the words that most folders have around a student, as in `kv-store-ann`."""
        names = [folder.rpartition("/")[2] for folder in sorted(folders)]
        fitting = Counter(
            around
            for name in names
            if not self.called(name)
            for around, rest in _splits(name)
            # In `ann_bob`, neither name is that of the assignment.
            if (self.called(rest) or self.group(rest)) and not self.called(around.strip("-"))
        )
        for around, times in fitting.most_common(1):
            having = sum(around in dict(_splits(name)) for name in names if not self.called(name))
            if times > 1 or 2 * having > len(names):
                self._around = around

    def places(self, who: Member) -> list[int]:
        """Return the student who is meant, all of a group, or nobody."""
        name = who.name.rpartition("/")[2]
        shorter = re.sub(r"(?i)^mp[12][-_ ]|[-_ ]mp[12]$", "", name)
        names = name, dict(_splits(name)).get(self._around, shorter)
        if group := self.group(names[0]) or self.group(names[1]):
            is_also_person = not who.platform and self.called(name) not in ([], group)
            return [] if is_also_person else group
        if who.platform and who.platform == self._roster.platform:
            # Moodle writes the number of a group just as that of a participant.
            found = self._ids.get(who.id, set())
            return [place for place in found if who.platform != "Moodle" or self._is(place, name)]
        fitting = self.by_id(who) or self.called(names[0]) or self.called(names[1])
        if not fitting and who.platform == "Brightspace":  # some schools add the user's name
            fitting = [*{place for part in name.split(" - ") for place in self.called(part)}]
        return fitting if len(fitting) == 1 else []

    def by_id(self, who: Member) -> list[int]:
        """Return all who have this id, in any column."""
        if who.platform == self._roster.platform != "":
            return [*self._ids.get(who.id, ())]
        # The numbers of these platforms are in no other table.
        has_id = who.platform not in ("Moodle", "Brightspace")
        return [*self._exact.get(who.id.casefold(), ())] if has_id else []

    def is_mentioned_in(self, name: str) -> bool:
        """Return whether a name begins or ends with that of a student."""
        return any(self.called(rest) for _, rest in _splits(name) if not rest.isdecimal())

    def called(self, name: str) -> list[int]:
        """Return all who have this name, id or address."""
        return sorted(self._exact.get(name.casefold()) or self._aliases.get(_key(name)) or ())

    def group(self, name: str) -> list[int]:
        """Return the members of the group that has this name; nobody if two groups have it."""
        found = sorted(self._groups.get(_key(name), ()))
        return found if len({_key(self._roster.students[n].group) for n in found}) == 1 else []

    def _is(self, place: int, name: str) -> bool:
        own, word = self._roster.students[place].name, plain_key(self._roster.words.participant)
        is_anonymous = plain_key(own).startswith(word) and plain_key(name) == word
        return is_anonymous or any(key in plain_key(name) for key in _name_keys(own))


def label_of(who: Member | Enrolled) -> str:
    """Return the name, with the id if that says more."""
    return who.name if who.id in ("", who.name) else f"{who.name} ({who.id})"


def _splits(name: str) -> Iterator[tuple[str, str]]:
    """Yield each beginning and each end of a name, with the rest."""
    for sign in re.finditer("[-_ ]", name):
        before, after = name[: sign.start()], name[sign.end() :]
        yield f"{before}-", after
        yield f"-{after}", before


def _key(name: str) -> str:
    """Return a name without case, accents and signs, but with a short number at its end apart.

    Systems number the copies of a folder in this way, so `ab (2)` must not be the login `ab2`.
    """
    found = re.fullmatch(r"(.*?)[\W_]+(\d\d?)\W*", name)
    return f"{plain_key(found[1])} {found[2]}" if found else plain_key(name)


def _keys(*names: str) -> list[str]:
    return [key for name in names for key in (_key(name), plain_key(name))]


def _name_keys(name: str) -> Iterator[str]:
    """Yield the name with any of its words first, as in `Ann Lee` and `Lee, Ann`."""
    words = re.split(r"\W+", name)[:8]
    return filter(None, (plain_key("".join(words[n:] + words[:n])) for n in range(len(words))))
