"""Commands for scenarios, lessons, the reference of `.conf` keywords, and health checks."""

from collections import defaultdict
from contextlib import AbstractContextManager, suppress
from threading import Lock
from typing import Annotated, Any

import msgspec
from msgspec import Meta

from ringscope import __version__
from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.forms import (
    EditedLesson,
    Lesson,
    LessonInfo,
    LessonSource,
    format_source,
)
from ringscope.analysis.lessons.lesson_file import MAX_LESSON_BYTES, parse_source
from ringscope.analysis.lessons.resolve import get_lesson, lesson_files, lesson_infos
from ringscope.analysis.runs.saved_page import is_saved_page_building
from ringscope.server.commands.scenario_choice import (
    LOST_LINE_ENDS_MESSAGE,
    ConfName,
    ConfText,
    StoredName,
    choose_scenario,
    has_lost_line_ends,
)
from ringscope.server.commands.suite_archive import is_archive_of_tests, mentions_expectation
from ringscope.server.commands.table import rest
from ringscope.server.commands.uploads import (
    ANY_FILE,
    ONE_CONF,
    find_renamed_file,
    notes_on_chosen_name,
    renaming_notes,
)
from ringscope.server.jobs.compilation import CompileProgress
from ringscope.server.jobs.custom_lessons import invalid_lesson
from ringscope.server.problems import ProblemError, bad_request, invalid, not_found
from ringscope.server.services import Services
from ringscope.server.wire.scenarios import CheckedConf, ConfProblem, RecognizedFile, ScenarioInfo
from ringscope.simulation.faults.palette import ConfWord, FaultForm, palette
from ringscope.simulation.scenario.scenario import conf_words
from ringscope.simulation.scenario.stored_text import as_saved
from ringscope.support.intake.decoding import decode, read_file
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.recognition import clean_name, kind_of
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.phrasing import capitalize
from ringscope.support.yielding import yielding

ScenarioName = Annotated[str, Meta(description="name of the scenario, without .conf")]
LessonText = Annotated[
    str, Meta(max_length=MAX_LESSON_BYTES, description="content of a lesson file")
]
LessonName = Annotated[str, Meta(max_length=64, description="name of the lesson")]

#: A whole class may open a lesson at once. One request computes it, and the others get the result.
_LESSON_LOCKS = defaultdict[str, AbstractContextManager[object]](Lock)


class Health(msgspec.Struct, frozen=True, omit_defaults=True):
    """The health and version of the server.

    `status` is "ok", or says why data cannot be stored or read, such as "the disk is full".
    `compiling` and `is_building_saved_page` are only present while a new installation still builds
    these parts in the background.
    """

    status: str
    version: str
    compiling: CompileProgress | None = None
    is_building_saved_page: bool = False


@rest("GET /api/health")
def read_health(server: Services) -> Health:
    """Check the health of the server."""
    status = server.storage.write_error or server.storage.damage or "ok"
    compiling = server.workers.compilation.progress
    return Health(status, __version__, compiling, is_saved_page_building())


@rest("GET /healthz")
def probe_health(server: Services) -> Health:
    """Check the health of the server, at the path that monitoring tools usually probe."""
    return read_health(server)


@rest("GET /api/scenarios")
def list_scenarios(server: Services) -> list[ScenarioInfo]:
    """List the built-in and the uploaded scenarios."""
    server.workers.prepare()  # The client will probably start a run next.
    return server.library.all()


@rest("GET /api/scenarios/<name>")
def read_scenario(server: Services, name: ScenarioName) -> ScenarioInfo:
    """Read a scenario."""
    return server.library.find(name.removesuffix(".conf"))


@rest("POST /api/scenarios", status=201, upload=ONE_CONF)
def keep_scenario(
    server: Services, name: ConfName = None, text: ConfText = None, scenario: StoredName = None
) -> ScenarioInfo:
    """Upload a .conf and store it, under its file name unless `name` is given.

    Pass the `name` of the response as `scenario` to grade the scenario, or to start a run.
    """
    if name is None and text is not None:
        raise bad_request(
            "the parameter `name` is missing; a scenario that is sent as text needs a name, as in "
            "?name=mine"
        )
    conf = choose_scenario(server, scenario, text, name, must_be_current=False)
    name = name or conf.name
    notes = notes_on_chosen_name()
    taken = server.library.find_exactly(name) if notes else None
    file = find_renamed_file()
    if taken and not taken.shipped and server.storage.find_origin(name) in (file, None):
        taken = None  # A new version of a file replaces the previous version.
    if taken and taken.text != conf.text:
        raise invalid(
            f"the file {notes[0]}. Another scenario already has that name, so rename the file, or "
            "choose a name as in ?name=mine"
        )
    saved = taken or server.library.save(name, conf.text, file)
    return msgspec.structs.replace(saved, notes=(*notes, *saved.notes))


@rest("DELETE /api/scenarios/<name>")
def delete_scenario(server: Services, name: ScenarioName) -> None:
    """Delete an uploaded scenario."""
    server.library.delete(name.removesuffix(".conf"))


@rest("POST /api/scenarios/check", upload=ONE_CONF, open_to="guests")
def check_conf(
    server: Services, text: ConfText = None, name: ConfName = None, scenario: StoredName = None
) -> CheckedConf:
    """Validate a .conf, and return either its errors or a summary of the run that it describes."""
    if text is not None and has_lost_line_ends(text):
        return CheckedConf([ConfProblem(1, LOST_LINE_ENDS_MESSAGE)])
    conf = choose_scenario(server, scenario, text, name, must_be_current=False)
    return server.library.validate(conf.text, conf.name)


@rest("POST /api/recognize", upload=ANY_FILE, open_to="guests")
def recognize_file(server: Services, file: Any) -> RecognizedFile:
    """Detect whether a file is a scenario, a lesson, a log or something else, and decode it.

    Nothing is stored.
    """
    file_name, data = file
    kind = kind_of(data, file_name)
    name = clean_name(file_name)
    if kind == "log":
        return RecognizedFile(kind, name)
    if kind == "archive":
        return RecognizedFile(kind, name, has_expectations=is_archive_of_tests(data, server.limits))
    try:
        decoded = decode(data)
    except IntakeError as error:
        return RecognizedFile(kind, name, error=f"{capitalize(str(error))}.")
    with yielding(server.runtime.time_slice()):
        text, notes = unwrap(decoded.text)
        saved = as_saved(text)
    if kind == "scenario":
        with suppress(ProblemError):  # Errors are reported later, when the scenario is started.
            notes += server.library.check(saved.text, name).notes
    renamed = renaming_notes(file_name) if kind in ("scenario", "lesson") else ()
    all_notes = (*renamed, *decoded.notes, *notes, *saved.notes)
    is_test = kind == "scenario" and mentions_expectation(saved.text)
    return RecognizedFile(kind, name, saved.text, all_notes, has_expectations=is_test)


@rest("GET /api/words")
def list_words(server: Services) -> list[ConfWord]:
    """List the keywords that a .conf can contain, each with an explanation."""
    return conf_words()


@rest("GET /api/faults")
def list_faults(server: Services) -> list[FaultForm]:
    """List the faults that can be injected."""
    return palette()


@rest("GET /api/lessons")
def list_lessons(server: Services) -> list[LessonInfo]:
    """List the lessons in the recommended order."""
    with yielding(server.runtime.time_slice()):
        return list(lesson_infos())


@rest("GET /api/lessons/<name>")
def read_lesson(
    server: Services, name: Annotated[str, Meta(description="name of the lesson, without .toml")]
) -> Annotated[Lesson | bytes, Lesson]:
    """Get a shipped or shared lesson, completed with the results of running its scenario."""
    if name not in lesson_files():
        # A shared lesson is trusted, because storing it required the token.
        if shared := server.storage.lessons.find(name):
            caller = server.caller._replace(trusted=True)
            node = server.storage.lessons.find_node(name)
            return server.lessons.run(*shared, caller, is_stored=True, node=node)
        known = ", ".join(lesson_files())
        raise not_found(
            f"there is no lesson {name[:64]!r}; the lessons are {known}", "unknown-lesson"
        )
    try:
        with _LESSON_LOCKS[name], yielding(server.runtime.time_slice()):
            return get_lesson(name)
    except LessonError as error:
        raise invalid_lesson(error) from None


@rest("POST /api/lessons", open_to="guests")
def play_lesson(
    server: Services, text: LessonText, name: LessonName = "lesson"
) -> Annotated[bytes, Lesson]:
    """Run the scenario of a lesson file and return the finished lesson, without storing it."""
    return server.lessons.run(text, name, server.caller)


@rest("POST /api/lessons/edit", open_to="guests")
def edit_lesson(
    server: Services,
    name: LessonName,
    file: Annotated[
        str | LessonSource | None,
        Meta(
            description=(
                "the lesson as text or as an object; default: the server's lesson with this name"
            )
        ),
    ] = None,
) -> EditedLesson:
    """Validate a lesson for the editor, by running its scenario.

    The response contains the finished lesson, and its source both as text and as structured values.
    """
    is_stored = file is None
    node = server.storage.lessons.find_node(name) if is_stored else None
    if file is None:
        read_lesson(server, name)  # This raises if the lesson is missing or invalid.
        shared = server.storage.lessons.find(name)
        file, name = shared or (read_file(lesson_files()[name], MAX_LESSON_BYTES).text, name)
    text = file if isinstance(file, str) else format_source(file)
    if len(text) > MAX_LESSON_BYTES:
        raise invalid(
            f"a lesson can have at most {MAX_LESSON_BYTES} characters; shorten it", "invalid-lesson"
        )
    by_scenes = not isinstance(file, str)
    encoded = server.lessons.run(
        text, name, server.caller, by_scenes, is_stored=is_stored, node=node
    )
    lesson = msgspec.json.decode(encoded, type=Lesson)
    return EditedLesson(text, parse_source(text), lesson)
