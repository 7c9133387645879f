"""Commands for teaching: lectures in which students vote on phones, and shared lessons."""

from typing import Annotated

import msgspec
from msgspec import Meta

from ringscope.analysis.lessons.forms import Lesson, QuizQuestion
from ringscope.server.commands.scenarios import LessonName, LessonText
from ringscope.server.commands.table import rest
from ringscope.server.lectures import Ballot, Lecture
from ringscope.server.problems import invalid, not_found
from ringscope.server.services import Services
from ringscope.server.storage.lecture_storage import StoredPoll
from ringscope.simulation.scenario.node_settings import find_node_and_rules
from ringscope.simulation.scenario.rules import NEWEST_RULES

ShortCode = Annotated[str, Meta(description="code at the end of the short address")]
LectureTitle = Annotated[str, Meta(max_length=1000)]
ListIndex = Annotated[int, Meta(ge=0, le=2**31, description="counted from 0")]


@rest("POST /api/lectures", status=201, location="/api/lectures/{0.code}")
def open_lecture(server: Services, title: LectureTitle) -> Lecture:
    """Open a lecture, which phones join at /join/CODE."""
    return server.lectures.open(title)


@rest("GET /api/lectures/<code>")
def read_lecture(server: Services, code: ShortCode) -> Lecture:
    """Get the questions of a lecture and the votes so far."""
    return server.lectures.read(code)


@rest("POST /api/lectures/<code>/show")
def show_question(
    server: Services,
    code: ShortCode,
    scene: ListIndex = 0,
    question: QuizQuestion | None = None,
    revealed: Annotated[bool, Meta(description="end the vote and show the answer")] = False,
    over: Annotated[bool, Meta(description="show each phone its score")] = False,
    title: LectureTitle = "",
) -> Lecture:
    """Show a question on the students' phones.

    Without `question`, the current question is hidden, unless its answer has been revealed.
    """
    poll = StoredPoll(scene, question, revealed) if question else None
    return server.lectures.show(code, poll, over, title)


@rest("GET /api/lectures/<code>/ballot", idles=True)
def read_ballot(
    server: Services,
    code: ShortCode,
    version: Annotated[
        int,
        Meta(
            description=(
                "version that you already have; the server waits up to 25 s for a different "
                "version before it responds"
            )
        ),
    ]
    | None = None,
) -> Ballot:
    """Get the current question, vote and score for the calling phone.

    If `version` is still the current version, the request waits up to 25 seconds for a change.
    """
    return server.lectures.ballot(code, server.caller.key, version)


@rest("POST /api/lectures/<code>/ballot", open_to="anyone")
def vote(server: Services, code: ShortCode, poll: ListIndex, choice: ListIndex) -> Ballot:
    """Vote on the current question. A second vote with the same guest key replaces the first."""
    if not server.caller.key:
        raise invalid(
            "a vote needs a random key; send it in the header 'Ringscope-Guest: <16 or more "
            "characters>'"
        )
    return server.lectures.vote(code, server.caller.key, poll, choice)


class SharedLesson(msgspec.Struct, frozen=True):
    """A stored lesson that anyone can open at /learn/CODE, where CODE is its `code`."""

    code: str
    name: str


@rest("POST /api/shared-lessons", status=201, location="/api/lessons/{0.code}")
def share_lesson(server: Services, text: LessonText, name: LessonName = "lesson") -> SharedLesson:
    """Validate a lesson file and store it, so that it can be opened with a short URL."""
    lesson = msgspec.json.decode(server.lessons.run(text, name, server.caller), type=Lesson)
    node, _ = find_node_and_rules(lesson.conf, NEWEST_RULES)
    return SharedLesson(server.storage.lessons.save(name, text, server.limits.lessons, node), name)


@rest("GET /api/shared-lessons")
def list_shared_lessons(server: Services) -> list[SharedLesson]:
    """List the shared lessons, with the codes of their short URLs."""
    return [SharedLesson(*entry) for entry in server.storage.lessons.names().items()]


@rest("DELETE /api/shared-lessons/<code>")
def delete_shared_lesson(server: Services, code: ShortCode) -> None:
    """Delete a shared lesson."""
    if not server.storage.lessons.delete(code):
        raise not_found(f"there is no shared lesson {code[:64]!r}", "unknown-lesson")
