"""A text is the same in any encoding and in any copy, and its content tells what it is."""

import random
from contextlib import suppress

import pytest
from tests.intake.forms import COPIES, ENCODINGS, golden, zipped

from ringscope.intake import IntakeError, clean_name, decode, kind_of, unwrap
from ringscope.testcases import TESTCASES_DIR

CONF = 'MAX_NNB: 10\n\nAT 60 CREATE café "5 €"'


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_unicode_is_read_without_a_note(encoding: str) -> None:
    chance = random.Random(1)
    for _ in range(50):
        text = "# " + "".join(chance.choices("ab \r\né\u0301\u200d計😀", k=chance.randrange(30)))
        assert decode(text.encode(encoding)) == (text, ())


def test_non_utf_8_lines_are_read_as_windows_1252_unless_an_encoding_is_given() -> None:
    text, notes = decode(f"{CONF}\n".encode() + CONF.encode("cp1252"))
    assert (text, notes) == (f"{CONF}\n{CONF}", ("is not UTF-8 and was read as Windows-1252",))
    assert decode("чай".encode("cp1251"), "windows-1251") == ("чай", ())


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        (b"%PDF-1.7", "a PDF"),
        (rb"{\rtf1\ansi MAX_NNB: 10}", "rich text"),
        (b"\n<!DOCTYPE html>", "a web page"),
        (zipped({"[Content_Types].xml": ""}), "an office document"),
        (b"MAX_NNB: 10\n" + "SEED: 1".encode("utf-16-le"), "line 2 has NUL bytes"),
        (CONF.encode("utf-16")[:-1], "only a part of the file is encoded as UTF-16"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_data_that_is_not_plain_text_is_refused_with_the_reason(data: bytes, cause: str) -> None:
    with pytest.raises(IntakeError, match=cause):
        decode(data)


def test_arbitrary_bytes_are_decoded_to_storable_text_or_refused() -> None:
    chance = random.Random(2)
    for _ in range(500):
        data = chance.choice([b"", b"\xff\xfe"]) + chance.randbytes(chance.randrange(12))
        with suppress(IntakeError):
            assert b"\0" not in decode(data, chance.choice([None, "x", "hex"])).text.encode()


@pytest.mark.parametrize("copy", COPIES)
def test_pasted_text_is_unwrapped_with_a_note_even_when_quoted_in_a_mail(copy: str) -> None:
    for copied in (COPIES[copy](CONF), COPIES["mail"](COPIES[copy](CONF))):
        text, [note] = unwrap(copied)
        assert (text.strip(), text.count("\n")) == (CONF, copied.count("\n"))
        assert note.startswith("was read without its")


@pytest.mark.parametrize("text", ["120 FAIL 3\n130 FAIL 4", "a\r\n> b\n```\nc", '"a"\nb'])
def test_text_that_only_resembles_pasted_output_is_unchanged(text: str) -> None:
    assert unwrap(text) == (text, ())


@pytest.mark.parametrize(
    ("files", "kind"),
    [("**/*.conf", "scenario"), ("lessons/*.toml", "lesson"), ("nodes/*.py", "node")],
)
def test_shipped_files_are_recognised_under_a_wrong_name(files: str, kind: str) -> None:
    texts = [path.read_text("utf-8") for path in TESTCASES_DIR.glob(files)]
    assert {kind_of(text.encode("utf-16"), "x.log") for text in texts} == {kind}
    assert [unwrap(text).text for text in texts] == texts


def test_file_name_decides_the_kind_only_if_the_content_is_inconclusive() -> None:
    assert kind_of(golden("read").encode(), "read.conf") == "log"
    assert kind_of(b"", "READ.CFG.txt") == "scenario"
    assert kind_of(b"hello", "notes.txt") == "unknown"


def test_clean_name_strips_folders_and_extensions() -> None:
    names = ["MINE.CONF", "C:\\my scenario.conf", "mine.conf.txt", "計.cfg", "a--b_.conf"]
    assert [*map(clean_name, names)] == ["MINE", "my scenario", "mine", "計", "a--b_"]
