"""Convert uploaded scenarios, logs and programs into the arguments of commands."""

import re
from collections.abc import Callable, Collection, Mapping
from io import BytesIO
from posixpath import basename
from typing import Any, NamedTuple, get_args

import msgspec
from flask import Request, g
from werkzeug.datastructures import FileStorage, MultiDict
from werkzeug.exceptions import RequestEntityTooLarge

from ringscope.grading.submissions.logs.grade import RUBRICS, Rubric
from ringscope.grading.submissions.programs.own_test_files import check_has_no_tables
from ringscope.server.commands.forms import MULTIPART, add_note, drop_empty_fields
from ringscope.server.commands.suite_archive import SuiteArchive
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, bad_request, invalid, no_code
from ringscope.server.storage.library import NAME_RULE
from ringscope.support.intake.decoding import decode
from ringscope.support.intake.files import ARCHIVE_FORMATS, IntakeError, format_of
from ringscope.support.intake.recognition import clean_name, file_stem
from ringscope.support.testcases import is_node_name, is_settings_name


def _number(text: str) -> float:
    """Parse a JSON float, and return an int if it is a whole number such as 1e3."""
    number = float(text)
    return int(number) if number.is_integer() else number


_URL_ENCODED = "application/x-www-form-urlencoded"
#: The arguments that give a scenario without a file.
SCENARIO_FIELDS = "scenario", "scenarios", "text"
#: If an empty `node` were ignored, the built-in store could pass in place of the caller's code.
#: An empty `allow` replaces the scenario's ALLOW setting with "none". If an empty `class` were
#: ignored, the grades would lack the work of earlier uploads.
_MEANINGFUL_IF_EMPTY = {"node", "allow", "class"}
_json = msgspec.json.Decoder(float_hook=_number)


class Upload(NamedTuple):
    """Describes how a command's arguments are read from a request that may contain files.

    Attributes:
        read: Extracts the arguments from the request body.
        query: The arguments that may be given in the query string. None allows all arguments, both
            in the query string and as form fields.
        media: The accepted media types of the body.
        files: The name of the form field that holds the main files.
        many: Whether that field may hold more than one file.
        texts: The arguments that may be given as text fields of the form.
        optional: The names of additional form fields that may hold files.
    """

    read: Callable[[Request, ServerLimits], dict[str, Any]]
    query: tuple[str, ...] | None
    media: tuple[str, ...]
    files: str = "file"
    many: bool = True
    texts: tuple[str, ...] = ()
    optional: tuple[str, ...] = ()


class Conf(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The name of a scenario and the text of its .conf file."""

    name: str
    text: str


def content(request: Request) -> bytes:
    """Return the request body. Raises `RequestEntityTooLarge` if it exceeds the size limit."""
    body = request.get_data()
    if request.content_length is None and request.environ["wsgi.input"].read(1):
        raise RequestEntityTooLarge
    return body


def json_body(request: Request) -> dict[str, Any]:
    """Parse the request body as a JSON object. Raises `ProblemError` if it is not one."""
    if request.mimetype != "application/json":
        raise _unsupported("Send JSON, with the header Content-Type: application/json.")
    try:
        fields = _json.decode(_decoded(content(request), request.mimetype_params))
    except RecursionError:
        raise bad_request("the body is nested too deeply; send a flat JSON object") from None
    except (msgspec.DecodeError, IntakeError, UnicodeError) as error:
        raise bad_request(f"the body is not JSON: {error}") from None
    if not isinstance(fields, dict):
        raise bad_request("the body is not a JSON object")
    return fields


def _decoded(data: bytes, parameters: Mapping[str, str], name: str = "the body") -> str:
    """Decode `data` to text, using any `charset` in the Content-Type `parameters`.

    If something had to be guessed, a response header says so. It refers to the data as `name`.
    """
    text, notes = decode(data, parameters.get("charset"))
    for note in notes:
        add_note(f"{name} {note}")
    return text


def _unsupported(detail: str) -> ProblemError:
    return ProblemError(415, "Unsupported Media Type", detail)


def _list_fields(fields: tuple[str, ...]) -> str:
    return ", ".join(f"`{field}`" for field in fields)


def _files_in_form(
    request: Request, files: str, *texts: str, optional: tuple[str, ...] = ()
) -> list[FileStorage]:
    """Return the uploaded files in the form field named `files`.

    The form may also have the text fields `texts` and the file fields `optional`. Raises
    `ProblemError` if it has any other field, no file, or only Python files.
    """
    for field in files, *optional:
        if field in request.form:
            raise bad_request(
                f"the field `{field}` contains text instead of a file; to send a file with curl, "
                f"use -F {field}=@NAME"
            )
    fields = {str(name) for name in (*request.files, *request.form)}  # the name may be None
    unknown = sorted(fields - {files, *texts, *optional})
    if unknown:
        beside = f"; you may also send {_list_fields((*texts, *optional))}"
        raise bad_request(
            f"there is no field {unknown[0][:40]!r}; send each file in a field named `{files}`"
            + (beside if texts else "")
        )
    for text in texts:
        if text in request.files:
            raise bad_request(f"the field `{text}` contains a file instead of text")
    if not (uploads := request.files.getlist(files)):
        raise bad_request(f"no file was sent; send each file in a field named `{files}`")
    if all(is_node_name(file.filename or "") for file in uploads):
        raise no_code()
    return uploads


# --- scenarios -----------------------------------------------------------------------------------


def _text(data: bytes, parameters: Mapping[str, str], name: str = "the body") -> str:
    try:
        return _decoded(data, parameters, name)
    except IntakeError as error:
        raise invalid(f"{name}: {error}", "invalid-scenario") from None


def renaming_notes(file_name: str) -> tuple[str, ...]:
    """Return a note with the new name if `file_name` is not valid as a scenario or lesson name.

    The result is empty if the name can be kept.
    """
    if (name := clean_name(file_name)) == file_stem(file_name):
        return ()
    return (f"was renamed to {name!r}, because {NAME_RULE}",)


def notes_on_chosen_name() -> tuple[str, ...]:
    """Return a note if the scenario uploaded in this request got a different name than its file.

    That happens if the file name is not a valid scenario name. Otherwise the result is empty.
    """
    notes: tuple[str, ...] = g.get("renaming_notes", ())
    return notes


def find_renamed_file() -> str | None:
    """Return the name of this request's file, if its scenario had to get a different name."""
    return g.file_name if notes_on_chosen_name() else None


def _conf(file: FileStorage, *, is_named: bool) -> dict[str, str]:
    """Return the command arguments `text` and `name` for an uploaded scenario file.

    `name` is left out if `is_named` is true, which means that the request already gives a name.
    """
    name = clean_name(file.filename or "")
    text = _text(file.read(), file.mimetype_params, f"{name}.conf")
    if is_named:
        return {"text": text}
    g.file_name = file.filename or ""
    g.renaming_notes = renaming_notes(file.filename or "")
    for note in g.renaming_notes:
        add_note(f"a file {note}")
    return {"name": name, "text": text}


def text_fields(request: Request) -> MultiDict[str, str]:
    """Return the text fields of the request's form, or no fields if the body is not a real form.

    `curl -d` and `--data-binary` label any body as a form, even the text of a scenario.
    """
    if request.mimetype == _URL_ENCODED:
        content(request)  # Cache the body, because parsing the form would consume it.
        if not _is_form(request):
            return MultiDict()
    return request.form


def drop_unused_fields(request: Request, arguments: Collection[str]) -> None:
    """Remove the empty fields that a browser leaves in a multipart form for a scenario.

    `arguments` are the names of the route's arguments. Raises `ProblemError` if the form has a
    field for a file, but gives no scenario.
    """
    if request.mimetype != MULTIPART:
        return
    has_file_field = "file" in request.files or "file" in request.form
    if not has_file_field:
        return
    has_name_or_text = any(map(request.values.get, ("file", *SCENARIO_FIELDS)))
    if "file" not in request.files and not has_name_or_text:
        raise bad_request(
            "the field `file` is empty; choose a .conf file, or give the name of a stored scenario "
            "in the field `scenario`"
        )
    drop_empty_fields(request, sorted({"file", *arguments} - _MEANINGFUL_IF_EMPTY))


def _list_optional(*fields: str) -> list[str]:
    return [field for field in fields if field not in _MEANINGFUL_IF_EMPTY]


def _is_form(request: Request) -> bool:
    return bool(re.fullmatch(rb"[a-z_]+=[^\r\n]*", content(request)))


def _read_confs(request: Request, _: ServerLimits) -> dict[str, Any]:
    """Return the command arguments for the scenarios in a request.

    Scenarios may be files in a form, or the body itself. A JSON body may contain any arguments.
    """
    if request.mimetype == MULTIPART:
        if not request.files:
            return {} if request.form else _without_body(request)
        files = _files_in_form(request, "file", *request.form)
        if len(files) > 1:
            return {"scenarios": [_conf(file, is_named=False) for file in files]}
        return _conf(files[0], is_named="name" in request.args or "name" in request.form)
    body = content(request)
    if not body:
        return _without_body(request)
    if request.mimetype == _URL_ENCODED and _is_form(request):
        return {}
    if re.match(rb"(?i)--\S+\s+content-disposition:", body):
        raise bad_request(
            f"the body is a form, but its Content-Type is not {MULTIPART}; let your HTTP client "
            "set that header"
        )
    is_text = request.mimetype in ("text/plain", "application/octet-stream", _URL_ENCODED, "")
    if request.mimetype == "application/json" or (
        request.mimetype != "text/plain" and body.startswith(b"{") and b"\n{" not in body
    ):
        return json_body(request)
    if not is_text:
        raise _unsupported("Send a .conf as multipart/form-data, text/plain or application/json.")
    return {"text": _text(body, request.mimetype_params)}


def _without_body(request: Request) -> dict[str, Any]:
    """Return `{}` for an empty body, or raise `ProblemError` if it looks like an empty upload.

    It does if the query string names nothing to run and there is a Content-Type. JSON is exempt,
    because many clients set that type on every request.
    """
    is_chosen = not request.args.keys().isdisjoint(SCENARIO_FIELDS)
    is_chosen |= any(map(request.args.get, ("node", "membership")))
    if request.mimetype not in ("", "application/json") and not is_chosen:
        raise invalid(
            "the body is empty; either send a scenario, or send neither a body nor a Content-Type "
            "header, as `curl -X POST` does"
        )
    return {}


def _read_tests(request: Request, limits: ServerLimits) -> dict[str, Any]:
    """Like `_read_confs`, but a form may have archives of scenarios, and a suite's `tests.toml`."""
    given = request.files.getlist("file") if request.mimetype == MULTIPART else []
    has_settings = any(map(_is_settings, given)) and not all(map(_is_settings, given))
    if not (has_settings or any(map(_is_archive, given))):
        return _read_confs(request, limits)
    files = []
    for file in _files_in_form(request, "file", *request.form):
        if _is_archive(file):
            files += _unpack(file, limits, has_node=any(request.values.getlist("node")))
        else:
            files.append(file)
    for file in filter(_is_settings, files):
        try:
            check_has_no_tables(file.read(), (file.filename or "")[:80])
        except IntakeError as error:
            raise invalid(str(error), "invalid-scenario") from None
    return {"scenarios": [_conf(file, is_named=False) for file in files if not _is_settings(file)]}


def _is_settings(file: FileStorage) -> bool:
    return is_settings_name(basename(file.filename or ""))


def _is_archive(file: FileStorage) -> bool:
    format_name = format_of(file.read())
    file.seek(0)
    return format_name in ARCHIVE_FORMATS


def _unpack(file: FileStorage, limits: ServerLimits, *, has_node: bool) -> list[FileStorage]:
    """Return an archive's files of a suite. `has_node` says whether the request names a node."""
    name = (file.filename or "the archive")[:80]
    try:
        archive = SuiteArchive.read(file.read(), limits)
    except IntakeError as error:
        raise invalid(f"{name}: {error}", "invalid-scenario") from None
    # A student's zip contains the course's scenarios, which the built-in store would pass.
    if (code := archive.find_code()) and not has_node:
        raise invalid(
            f"{name} contains the code {code[:80]}, but this request never runs uploaded code; "
            "pass your code to `ringscope serve` and name it in `node`, or pass node=built-in",
            "no-code",
        )
    files = archive.tests | archive.settings
    return [FileStorage(BytesIO(data), path) for path, data in files.items()]


def _read_one_conf(request: Request, limits: ServerLimits) -> dict[str, Any]:
    is_form = request.mimetype == MULTIPART
    if is_form and (files := len(request.files.getlist("file"))) > 1:
        raise bad_request(f"expected one .conf, found {files}")
    return _read_confs(request, limits)


_CONF_MEDIA = ("application/json", "multipart/form-data", "text/plain")
ONE_CONF = Upload(_read_one_conf, None, _CONF_MEDIA, many=False)
CONFS = Upload(_read_tests, None, _CONF_MEDIA)


def _read_any_file(request: Request, _: ServerLimits) -> dict[str, Any]:
    if request.mimetype != "multipart/form-data":
        raise _unsupported("Send a file as multipart/form-data, in the field `file`.")
    file, *more = _files_in_form(request, "file")
    if more:
        raise bad_request(f"expected one file, found {len(more) + 1}")
    return {"file": (file.filename or "", file.read())}


ANY_FILE = Upload(_read_any_file, (), ("multipart/form-data",), many=False)


# --- logs ----------------------------------------------------------------------------------------


#: The form fields in which staff can upload the class roster and grade corrections.
_TABLES = "roster", "corrections"
_LOG_OPTIONS = "conf", "rubric", "edition", "kind", "column", "attempt", "class"


def _read_logs(request: Request, limits: ServerLimits) -> dict[str, Any]:
    """Return the command arguments from a form that contains logs or zip archives of logs."""
    request.max_content_length = limits.log_upload
    request.max_form_parts = limits.log_files + len(_TABLES) + len(_LOG_OPTIONS)
    if request.mimetype != "multipart/form-data":
        raise _unsupported(
            "Send logs or zip files of logs as multipart/form-data, each in a field named `log`."
        )
    drop_empty_fields(request, _list_optional(*_LOG_OPTIONS, *_TABLES))
    _files_in_form(request, "log", *_LOG_OPTIONS, optional=_TABLES)
    rubric = request.values.get("rubric", "both")
    if rubric not in get_args(Rubric):
        raise bad_request(f"the rubric must be one of {', '.join(RUBRICS)}, not {rubric[:40]!r}")
    return _files_by_field(request, ("log", *_TABLES))


LOGS = Upload(_read_logs, _LOG_OPTIONS, (MULTIPART,), "log", texts=_LOG_OPTIONS, optional=_TABLES)


# --- programs ------------------------------------------------------------------------------------


_PROGRAM_OPTIONS = (
    "kind", "runs", "count", "edition", "student", "wait", "language", "logs", "column", "attempt",
    "class",
)  # fmt: skip


def _read_programs(request: Request, limits: ServerLimits) -> dict[str, Any]:
    """Return the command arguments from a form with submissions and supporting files.

    Raises `ProblemError` if this server does not grade programs.
    """
    if not limits.grades_programs:
        raise invalid(
            "this server does not build programs; run `ringscope grade-program FOLDER` on your "
            "own machine, or ask the server's operator to start it with `ringscope serve "
            "--grade-programs`",
            "no-code",
        )
    request.max_content_length = limits.program_upload
    request.max_form_parts = limits.log_files + len(_PROGRAM_OPTIONS)
    drop_empty_fields(request, _list_optional(*_PROGRAM_OPTIONS, *PROGRAMS.optional))
    fields = PROGRAMS.files, *PROGRAMS.optional
    has_unknown_field = request.form.keys() - _PROGRAM_OPTIONS or request.files.keys() - fields
    if has_unknown_field or PROGRAMS.files not in request.files:
        raise bad_request(
            "send a form with each file in a field named `file`, as curl does with -F file=@NAME. "
            "The optional file fields are `skeleton`, `staff_mp1`, `tests`, `roster` and "
            f"`corrections`. The optional text fields are {_list_fields(_PROGRAM_OPTIONS)}"
        )
    return {"file": _files_by_field(request, fields)}


def _files_by_field(request: Request, fields: tuple[str, ...]) -> dict[str, Any]:
    sent = request.files.getlist
    return {name: [(file.filename or "", file.save) for file in sent(name)] for name in fields}


PROGRAMS = Upload(
    _read_programs,
    _PROGRAM_OPTIONS,
    (MULTIPART,),
    texts=_PROGRAM_OPTIONS,
    optional=("skeleton", "staff_mp1", "tests", *_TABLES),
)


def _read_submissions(request: Request, limits: ServerLimits) -> dict[str, Any]:
    """Return the command arguments from a form that may contain programs or logs."""
    program_bytes = limits.program_upload if limits.grades_programs else 0
    request.max_content_length = max(limits.log_upload, program_bytes)
    request.max_form_parts = limits.log_files + 1
    if request.mimetype != MULTIPART:
        raise _unsupported("Send the files as multipart/form-data, each in a field named `file`.")
    drop_empty_fields(request, ("roster",))
    _files_in_form(request, "file", optional=("roster",))
    return {"file": _files_by_field(request, ("file", "roster"))}


SUBMISSIONS = Upload(_read_submissions, (), (MULTIPART,), optional=("roster",))
