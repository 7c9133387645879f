"""Name what a result is about: the code that ran, and any scenario that is not the course's.

The built-in store and the examples pass every test. A result that did not name its code could be
taken for a pass of the user's own solution.
"""

from collections.abc import Sequence
from functools import cache, lru_cache
from os.path import basename, normpath
from typing import TYPE_CHECKING, Literal

import msgspec

from ringscope.support.phrasing import blank_unprintable, join_words, verb

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode
    from ringscope.simulation.scenario import Scenario

#: These settings choose the code or one of its runs. The test stays the course's.
_NOT_OF_THE_TEST = ("NODE", "STORE", "MEMBERSHIP", "SEED", "RULES", "ALLOW", "POINTS")
_CORRECT_STORE = "SOUND"


class Subject(msgspec.Struct, frozen=True):
    """The code that the peers ran.

    Attributes:
        kind: Whose code it is. An `example` is a node that comes with Ringscope.
        name: The file, folder or class. For the built-in store, it is the value of `STORE`.
        reference: The exact version as `name@digest`, or null for the built-in store.
        text: All of this in words, such as "your file store.py (store@6c1f0a93be27)".
        membership: The built-in protocol that did the code's share of MP1, if any.
    """

    kind: Literal["built-in", "example", "user"]
    name: str
    reference: str | None
    text: str
    membership: str | None = None


def is_correct_store(subject: Subject) -> bool:
    """Return whether `subject` is the built-in store without a planted bug."""
    return subject.kind == "built-in" and subject.name == _CORRECT_STORE


def subject_of(scenario: "Scenario") -> Subject:
    """Return the code that the peers of `scenario` run."""
    code = scenario.code
    if code is None:
        text = "the built-in store"
        if scenario.store != _CORRECT_STORE:
            text += f" with the bug {scenario.store}"
        return Subject("built-in", scenario.store, None, text)
    subject = subject_of_code(code)
    is_mp1_wanted = scenario.single_failure is not None or code.features.keeps_members
    if is_mp1_wanted and scenario.membership != "NODE":
        text = f"{subject.text} with the built-in membership protocol"
        return msgspec.structs.replace(subject, text=text, membership=scenario.membership)
    return subject


def subject_of_code(code: "NodeCode") -> Subject:
    """Return whose `code` it is, and its version."""
    reference = code.reference
    if code.language == "C++":
        return _subject_of_solution(code)
    if code.sources is None:
        return Subject("user", code.name, reference, f"your class {code.name} ({reference})")
    file = f"{code.name}.py"
    if not _equals_example(code):
        return Subject("user", file, reference, f"your file {file} ({reference})")
    if code._is_from_users_file:
        text = f"your file {file} ({reference}), a copy of the example"
        return Subject("user", file, reference, text)
    return Subject("example", file, reference, f"Ringscope's example {file} ({reference})")


def _subject_of_solution(code: "NodeCode") -> Subject:
    path = code._solution_path
    name = code.name if path is None else blank_unprintable(basename(normpath(path)))
    # A zip often lies beside a folder of the same name, which has newer code.
    if path is not None and path.is_file():
        return Subject("user", name, code.reference, f"your file {name} ({code.reference})")
    return Subject("user", f"{name}/", code.reference, f"your folder {name}/ ({code.reference})")


@lru_cache(maxsize=64)
def _equals_example(code: "NodeCode") -> bool:
    from ringscope.peers.python.loading.files import is_example
    from ringscope.support.testcases import LEGACY_NODES_DIR

    return is_example(code) or (LEGACY_NODES_DIR / f"{code.reference}.py").is_file()


def is_changed_test(scenario: "Scenario") -> bool:
    """Return whether `scenario` has the name of a course's scenario, but other settings.

    Added actions do not count, because the result has its own answer for them.
    """
    from ringscope.support.testcases import COURSE_SCENARIOS

    if scenario.name not in COURSE_SCENARIOS:
        return False
    return bool(list_changed_settings(scenario, scenario.name))


def list_changed_settings(scenario: "Scenario", test: str) -> tuple[str, ...]:
    """Return the settings that make `scenario` differ from the course's scenario `test`."""
    from ringscope.simulation.scenario.settings import SETTINGS

    if scenario.text == _read_course_text(test):
        return ()
    original = _parse_course_scenario(test)
    ignored = set(_NOT_OF_THE_TEST)
    if not scenario.drop_messages:
        ignored.add("MSG_DROP_PROB")
    # The course's files for MP1 have the line CRUD_TEST in the template of MP2, and not in MP1's.
    if original.single_failure is not None and scenario.crud_test is None:
        ignored.add("CRUD_TEST")
    # A store's operations have ended long before the last tick, so more ticks change nothing.
    if original.single_failure is None and scenario.ticks > original.ticks:
        ignored.add("TICKS")
    changed = [
        key
        for key, setting in SETTINGS.items()
        if key not in ignored
        and getattr(scenario, setting.field) != getattr(original, setting.field)
    ]
    # Some defaults follow other settings, as the quorums follow REPLICAS.
    written = {line.partition(":")[0].strip() for line in scenario.text.splitlines()}
    return tuple([key for key in changed if key in written] or changed)


@cache
def _read_course_text(name: str) -> str:
    from ringscope.support.testcases import TESTCASES_DIR

    return (TESTCASES_DIR / f"{name}.conf").read_text(encoding="utf-8")


@cache
def _parse_course_scenario(name: str) -> "Scenario":
    from ringscope.simulation.scenario import parse_scenario

    return parse_scenario(_read_course_text(name), name)


def describe_tested(scenarios: "Sequence[Scenario]") -> str:
    """Return the text of `describe_subjects` for runs of `scenarios`."""
    subjects = list(dict.fromkeys(map(subject_of, scenarios)))
    changed = [scenario.name for scenario in scenarios if is_changed_test(scenario)]
    return describe_subjects(subjects, changed)


def describe_subjects(
    subjects: Sequence[Subject], changed: Sequence[str] = (), uploaded: Sequence[str] = ()
) -> str:
    """Return the sentences that name the tested code, and scenarios that are not the usual ones.

    Args:
        changed: The scenarios for which `is_changed_test` is true.
        uploaded: The uploads that were graded in place of another scenario of the same name.
    """
    sentences = []
    if subjects:
        sentences.append(f"Tested code: {join_words(subject.text for subject in subjects)}.")
    if uploaded:
        sentences.append(describe_uploads(uploaded))
    if changed := [name for name in changed if name not in uploaded]:
        nouns = verb(len(changed), "scenario", "scenarios")
        sentences.append(f"The settings of the {nouns} {join_words(changed)} are not the course's.")
    return " ".join(sentences)


def describe_uploads(names: Sequence[str]) -> str:
    """Return a sentence which says that uploads have replaced the scenarios called `names`."""
    nouns = verb(len(names), "scenario", "scenarios")
    return f"An upload has replaced the {nouns} {join_words(names)}."
