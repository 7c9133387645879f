"""Logs of any size and with any bytes: the lines that are kept give the grade of the whole text."""

import random
from io import BytesIO
from typing import BinaryIO, cast

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from tests.checking.conftest import Lines

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.official import read_log
from ringscope.checking.course.report import Section
from ringscope.checking.course.shell import before_binary_data
from ringscope.grading.advice.explain import explain_section
from ringscope.grading.dbg_log import log_file
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.log_file import LogExcerpt, read_log_file
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.logs.official_grade import grade_official
from ringscope.simulation.scenario import COURSE_SCENARIOS
from ringscope.support.intake.files import IntakeError


def read(data: bytes) -> LogExcerpt:
    return read_log_file(BytesIO(data))


def official(name: str, lines: list[LogLine]) -> Section:
    return grade_official(CourseLog(name, lines))


#: Lines that damage a log: phrases that rules search for, and bytes that are not text.
ODD_LINES = [
    b"", b"\r", b"\0", b" 1.0.0.0:0 [7] debug", b" 3.0.0.0:0 [300] stale entry removed",
    b" 3.0.0.0:0 [50] Node 0.0.0.0:0 joined at time 50", b" 9.0.0.0:0 [1] Create Success rate",
    " 9.0.0.0:0 [1] create \u017fuccess".encode(), " 9.0.0.0:0 [1] update fa\u0131l".encode(),
    b" 2.0.0.0:0 [160] server: read success at time 160, transID=1, key=\x9d\xff, value=\x80",
    b" 5.0.0.0:0 [9] Node failed at time=9", b"joined", b"REMOVED", b"@@time=500", b"131",
    b" 4.0.0.0:0 [226] server: read fail at time 226, transID=1, key=k", b"\xff\xfe1\0",
    b" 4.0.0.0:0 [5] DELETE OPERATION KEY: invalidKey at time: 5",
    b" 1.0.0.0:0 [3] Received gossip " + b"x" * 500,
]  # fmt: skip


def damaged(lines: Lines, chance: random.Random, changes: int) -> bytes:
    """Return a log with some lines removed, repeated, cut, joined or inserted."""
    log = [line.encode() for line in lines]
    for _ in range(changes):
        offset = chance.randrange(len(log))
        match chance.randrange(5):
            case 0:
                del log[offset : offset + chance.randrange(1, 4)]
                log = log or [b""]
            case 1:
                log.insert(offset, chance.choice(log))
            case 2:
                log[offset] = log[offset][: chance.randrange(60)]
            case 3:
                log[offset] += chance.choice([b"\r", b"\0", b"\x85", b"\xe2\x80\xa8", b"\x9d"])
            case _:
                log.insert(offset, chance.choice(ODD_LINES))
    return b"\n".join(log) + chance.choice([b"", b"\n"])


@pytest.mark.slow
@pytest.mark.parametrize("name", COURSE_SCENARIOS)
@given(seed=st.integers(0, 2**32), changes=st.integers(0, 30), block=st.sampled_from([37, 4096]))
@settings(max_examples=8)
def test_the_kept_lines_get_the_grade_of_the_whole_text(
    name: str, seed: int, changes: int, block: int, perfect: dict[str, Lines]
) -> None:
    data = damaged(perfect[name], random.Random(seed), changes)
    whole = read_log(data.decode(errors="surrogateescape"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(log_file, "BLOCK_BYTES", block)
        text = read(data)
    assert text.total == len(whole)
    assert set(text.lines) <= set(whole)
    printed = text.lines[: text.printed]
    log, whole_log = CourseLog(name, text.lines), CourseLog(name, whole)
    section = official(name, whole)
    assert official(name, printed) == section
    assert grade_strict(log) == grade_strict(whole_log)
    if len(printed) == len(text.lines):
        assert explain_section(section, log) == explain_section(section, whole_log)


@pytest.mark.parametrize("before", [0, 500, 1800, 4000])
def test_grep_prints_no_lines_from_the_first_buffer_with_a_nul_byte_onwards(
    before: int, perfect: dict[str, Lines]
) -> None:
    debug = [" 1.0.0.0:0 [7] " + "x" * 85] * before
    lines = [*perfect["create"][:20], *debug, *perfect["create"][20:], "a\0b"]
    whole = read_log("\n".join(lines))
    text = read("\n".join(lines).encode())
    printed = text.lines[: text.printed]
    assert official("create", printed) == official("create", whole)
    assert printed == [line for line in before_binary_data(whole) if line in set(text.lines)]
    assert any("NUL" in note for note in text.notes)
    assert len(text.lines) > 400


def test_line_without_a_tick_inherits_the_tick_even_from_a_discarded_line() -> None:
    log = b" 1.0.0.0:0 [5] joined\n 1.0.0.0:0 [7] debug\njoined\nremoved\n 1.0.0.0:0 [9] x\nend"
    assert [(line.number, line.tick, line.text) for line in read(log).lines] == [
        (1, 5, " 1.0.0.0:0 [5] joined"), (3, 7, "joined"), (4, 7, "removed"), (6, 9, "end"),
    ]  # fmt: skip


def test_discarded_lines_are_counted_and_the_first_few_are_shown() -> None:
    debug = b"".join(b" 1.0.0.0:0 [%d] gossip %d\n" % (n, n) for n in range(1200))
    text = read(b"131\n\n [0] APP\n" + debug + b" 1.0.0.0:0 [9] Node 2.0.0.0:0 joined at time 9")
    assert len(text.lines) == 3
    assert text.total == 1204
    assert text.notes == (
        "has 1,200 lines that the grading rules ignore, such as 1.0.0.0:0 [0] gossip 0; "
        "1.0.0.0:0 [1] gossip 1; 1.0.0.0:0 [2] gossip 2",
    )


@pytest.mark.parametrize(
    ("data", "note"),
    [
        (b"", "is empty"),
        (b"131\r\n\r\n joined\r\n", "has a carriage return at the end of 3 lines"),
        (b"131\n\n key=\x9d success", "is not UTF-8 in line 3; grep does not print such lines"),
        (
            "131\n joined".encode("utf-16"),
            "is encoded as UTF-16, which the course's graders cannot read",
        ),
        (b"joined\0", "the official rules see only 0 of the 1 relevant lines"),
    ],
)
def test_notes_name_peculiarities_of_the_file(data: bytes, note: str) -> None:
    assert any(note in text for text in read(data).notes)


def test_an_ordinary_log_has_no_notes(perfect: dict[str, Lines]) -> None:
    for lines in perfect.values():
        assert read("\n".join(lines).encode()).notes == ()


def test_a_very_long_line_is_cut(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log_file, "BLOCK_BYTES", 10)
    monkeypatch.setattr(log_file, "MAX_LINE", 32)
    text = read(b"joined " + b"x" * 1000 + b"\n 1.0.0.0:0 [4] removed\n" + b"y" * 50 + b" joined")
    assert [(line.number, line.tick, len(line.text)) for line in text.lines] == [
        (1, 0, 32), (2, 4, 22), (3, 4, 32),
    ]  # fmt: skip
    assert "has 2 lines of more than 32 bytes; the rest of each such line is ignored" in text.notes


def test_a_nul_after_a_very_long_line_is_found_at_its_offset(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(log_file, "MAX_LINE", 64)
    text = read(b"joined\n" + b"x" * 200_000 + b"\nremoved\n\0\n")
    assert [line.text for line in text.lines[: text.printed]] == ["joined"]


class Repeated:
    """A file that repeats one piece, without all of it in memory."""

    def __init__(self, piece: bytes, times: int) -> None:
        self.piece, self.times = piece, times

    def read(self, size: int = -1) -> bytes:
        self.times -= 1
        return self.piece if self.times >= 0 else b""


def read_repeated(piece: bytes, times: int) -> LogExcerpt:
    return read_log_file(cast(BinaryIO, Repeated(piece, times)))


def test_many_repeated_joins_are_kept_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log_file, "MANY_LINES", 100)
    joins = b"".join(
        b" %d.0.0.0:0 [3] Node %d.0.0.0:0 joined at time 3\n" % (peer, other)
        for peer in range(1, 11)
        for other in range(1, 11)
    )
    text = read_repeated(joins, 300)
    assert text.total == 30_000
    assert len(text.lines) == 201  # the last line of the file is kept, whatever it is
    assert official("singlefailure", text.lines).checks[0].passed


def test_a_log_with_too_many_different_lines_cannot_be_graded(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(log_file, "MAX_LINES", 1000)
    with pytest.raises(IntakeError, match="and a normal run has about 1,000"):
        read_repeated(
            b" 1.0.0.0:0 [3] server: create success at time 3, transID=1, key=k\n" * 10, 200
        )
