"""A strict form parser that rejects a damaged form with an explanation.

Werkzeug's parser returns an empty form for a body that it cannot parse. A command would then use
its defaults, and grade the shipped scenarios instead of the uploaded scenario.
"""

from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from io import BytesIO
from string import punctuation
from typing import IO, Any
from urllib.parse import quote

from flask import Request, Response, after_this_request
from werkzeug.datastructures import FileStorage, Headers, ImmutableMultiDict, MultiDict
from werkzeug.exceptions import RequestEntityTooLarge
from werkzeug.formparser import FormDataParser, MultiPartParser
from werkzeug.sansio import multipart

from ringscope.server.problems import ProblemError, bad_request
from ringscope.support.intake.decoding import find_encoding

MULTIPART = "multipart/form-data"
_CHUNK_BYTES = 1 << 16
_HOW_TO_SEND = (
    "let your HTTP client create both the form and its Content-Type header, as curl does with -F "
    "file=@NAME"
)


def add_note(note: str) -> None:
    """Add a `Ringscope-Note` header to the response, to report an assumption about the request.

    A header can hold only printable ASCII, so other characters are percent-encoded.
    """

    @after_this_request
    def add_header(response: Response) -> Response:
        header = quote(note, f" {punctuation}", errors="replace")
        if header not in response.headers.getlist("Ringscope-Note"):
            response.headers.add("Ringscope-Note", header)
        return response


def note_empty_field(name: str) -> None:
    """Report in the response that the empty field `name` was ignored."""
    add_note(f"the parameter `{name}` is empty, so it is ignored")


def drop_empty_fields(request: Request, names: Iterable[str]) -> None:
    """Remove those of the text fields `names` from `request.form` that are empty.

    A browser sends every field of a form, even if the user has filled in only one. The caller must
    refuse a request that lacks its main input, so that no default takes the place of that input.
    """
    form = MultiDict(request.form)
    for name in names:
        if name in form and not any(form.getlist(name)):
            del form[name]
            note_empty_field(name)
    request.form = ImmutableMultiDict(form)


def _unreadable(cause: str) -> ProblemError:
    return bad_request(f"the form cannot be read: {cause}; {_HOW_TO_SEND}")


class _Decoder(multipart.MultipartDecoder):
    """A multipart decoder that also accepts the non-UTF-8 file names that Windows clients send."""

    def __init__(self, boundary: str, parser: FormDataParser) -> None:
        super().__init__(
            boundary.encode(), parser.max_form_memory_size, max_parts=parser.max_form_parts
        )
        self.has_guessed_name = False

    def events_in(self, stream: IO[bytes]) -> Iterator[multipart.Event]:
        """Yield the parser events of a multipart body. Raises `ProblemError` if it is damaged."""
        self.receive_data(stream.read(_CHUNK_BYTES))
        if not self.buffer:
            return
        while not isinstance(event := self._next_event(), multipart.Epilogue):
            if isinstance(event, multipart.NeedData):
                self.receive_data(stream.read(_CHUNK_BYTES) or None)
            else:
                yield event

    def _parse_headers(self, data: bytes | bytearray) -> Headers:
        encoding = find_encoding(bytes(data))
        if encoding is None:
            raise bad_request("a file name is not UTF-8; send it as UTF-8, or rename the file")
        if encoding == "cp1252":
            self.has_guessed_name = True
        return super()._parse_headers(data.decode(encoding).encode())

    def _next_event(self) -> multipart.Event:
        try:
            event = self.next_event()
        except ValueError:
            if self.state is multipart.State.PREAMBLE:
                raise _unreadable(
                    "the body does not contain the boundary that the Content-Type header specifies"
                ) from None
            if self.complete:
                raise _unreadable("it ends before its last boundary") from None
            raise _unreadable("one of its parts has no Content-Disposition header") from None
        if isinstance(event, multipart.Field | multipart.File) and not event.name:
            raise _unreadable("one of its parts has no name")
        ignored = event.data if isinstance(event, multipart.Preamble | multipart.Epilogue) else b""
        if b"content-disposition:" in ignored.lower():
            raise _unreadable(
                "one of its parts comes before the first boundary or after the last boundary"
            )
        return event


class _StrictParser(FormDataParser):
    def parse(
        self,
        stream: IO[bytes],
        mimetype: str,
        content_length: int | None,
        options: dict[str, str] | None = None,
    ) -> tuple[IO[bytes], MultiDict[str, Any], MultiDict[str, Any]]:
        """Return the stream, text fields and files. Raises `ProblemError` for a damaged form."""
        if mimetype == MULTIPART:
            return stream, *self._read_parts(stream, (options or {}).get("boundary", ""))
        self.silent = False
        try:
            return super().parse(stream, mimetype, content_length, options)
        except UnicodeDecodeError:
            raise bad_request("the form is not UTF-8; send its values as UTF-8") from None

    def _read_parts(
        self, stream: IO[bytes], boundary: str
    ) -> tuple[MultiDict[str, str], MultiDict[str, FileStorage]]:
        if not boundary and stream.read(1):
            raise _unreadable("its Content-Type header does not specify a boundary")
        texts = MultiDict[str, str]()
        files = MultiDict[str, FileStorage]()
        decoder = _Decoder(boundary, self)
        with ExitStack() as open_files:
            for event in decoder.events_in(stream):
                if isinstance(event, multipart.File):
                    part: multipart.File | multipart.Field = event
                    content = open_files.enter_context(self.stream_factory(None, None, None))
                elif isinstance(event, multipart.Field):
                    part = event
                    content = BytesIO()
                elif isinstance(event, multipart.Data):
                    content.write(event.data)
                    limit = self.max_form_memory_size
                    if isinstance(part, multipart.Field) and limit and content.tell() > limit:
                        raise RequestEntityTooLarge
                    if event.more_data:
                        continue
                    content.seek(0)
                    if isinstance(part, multipart.File):
                        file = FileStorage(content, part.filename, part.name, headers=part.headers)
                        files.add(part.name, file)
                    else:
                        charset = MultiPartParser().get_part_charset(part.headers)
                        texts.add(part.name, content.read().decode(charset, "replace"))
            open_files.pop_all()  # The request closes them when it ends.
        if decoder.has_guessed_name:
            add_note("a file name is not UTF-8 and was read as Windows-1252")
        return texts, files


class StrictRequest(Request):
    """A request whose `form` and `files` raise `ProblemError` if the body is damaged."""

    form_data_parser_class = _StrictParser
