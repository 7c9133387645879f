"""A text is the same in any encoding and in any copy, and its content tells what it is."""

import random
import sys
from contextlib import suppress
from pathlib import Path

import pytest
from tests.support.intake.forms import COPIES, ENCODINGS, golden, zipped

from ringscope.grading.students.tables import decode_table
from ringscope.peers.python.loading.files import read_source
from ringscope.support.intake.decoding import decode, decode_leniently, read_lines
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.recognition import clean_name, kind_of
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.testcases import TESTCASES_DIR

CONF = 'MAX_NNB: 10\n\nAT 60 CREATE café "5 €"'


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_unicode_is_read_without_a_note(encoding: str) -> None:
    chance = random.Random(1)
    for _ in range(50):
        text = "# " + "".join(chance.choices("ab \r\né\u0301\u200d計😀", k=chance.randrange(30)))
        assert decode(text.encode(encoding)) == (text, ())


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"])
def test_utf_16_and_utf_32_need_a_byte_order_mark(encoding: str) -> None:
    assert decode(f"\ufeff{CONF}".encode(encoding)) == (CONF, ())
    with pytest.raises(IntakeError, match="no byte order mark; save it as UTF-8"):
        decode(CONF.encode(encoding))


@pytest.mark.parametrize(
    "text", ["", "é", "🎉", "张伟", "Ayşe Işık", "# ╔══╗\nMAX_NNB: 3", "# coding: cp1252 ░▒▓█"]
)
def test_short_or_unusual_utf_8_is_read_without_the_library(
    text: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "charset_normalizer", None)
    assert decode(text.encode()) == (text, ())


@pytest.mark.parametrize(
    "text", [CONF, "é", "Zoë\n", "# ½ × n²", "MAX_NNB: 10\r\n# 5 € ± 2°", "# coding: utf-16 é"]
)
def test_windows_1252_is_read_with_a_note(text: str) -> None:
    assert decode(text.encode("cp1252")) == (text, ("is not UTF-8 and was read as Windows-1252",))


def test_declared_encoding_takes_the_place_of_windows_1252() -> None:
    assert decode("чай".encode("cp1251"), "windows-1251") == ("чай", ())
    assert decode("é".encode("cp1252"), "ISO-8859-1") == ("é", ())
    with pytest.raises(IntakeError, match="not valid utf-8"):
        decode("é".encode("cp1252"), "utf-8")


@pytest.mark.parametrize("data", [b"131\n caf\xe9", b"131\n \x9d\0\0\0", "131\n 計".encode()[:-1]])
def test_lenient_decoding_keeps_the_bytes_of_a_log(data: bytes) -> None:
    assert decode_leniently(data).encode(errors="surrogateescape") == data


@pytest.mark.parametrize("encoding", [*ENCODINGS, "cp1252"])
def test_lines_are_read_in_any_encoding(encoding: str, tmp_path: Path) -> None:
    path = tmp_path / "events.jsonl"
    path.write_text(CONF, encoding, newline="\r\n")
    assert list(read_lines(path)) == CONF.splitlines(keepends=True)


def test_table_with_rows_that_a_grade_book_appended_in_utf_8_is_read_whole() -> None:
    content = "student\r\nZoë\r\n".encode("cp1252") + "Ángel\r\n张伟\r\n".encode()
    text, [note] = decode_table(content)
    assert text == "student\r\nZoë\r\nÁngel\r\n张伟\r\n"
    assert note.endswith("Windows-1252")


def test_node_may_declare_any_encoding_as_in_python(tmp_path: Path) -> None:
    source = "# coding: shift_jis\n# 削除、\n"
    (tmp_path / "node.py").write_bytes(source.encode("shift_jis"))
    assert read_source(tmp_path / "node.py") == source


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        (b"%PDF-1.7", "a PDF"),
        (rb"{\rtf1\ansi MAX_NNB: 10}", "rich text"),
        (b"\n<!DOCTYPE html>", "a web page"),
        (zipped({"[Content_Types].xml": ""}), "an office document"),
        (b"MAX_NNB: 10\n" + "SEED: 1".encode("utf-16-le"), "line 2 has NUL bytes"),
        (CONF.encode("utf-16")[:-1], "UTF-16 that is damaged"),
        ("# 削除、".encode("shift_jis"), "not valid UTF-8, UTF-16, UTF-32 or Windows-1252"),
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
