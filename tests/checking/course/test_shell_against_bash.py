"""The official rubrics' tools print what bash and GNU grep print, where these are installed."""

import os
import re
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from ringscope.checking.course.official import read_log
from ringscope.checking.course.shell import (
    before_binary_data,
    containing,
    cut,
    cut_fields,
    grep,
    grep_file,
    grep_unquoted_inverted,
    number,
    read_lines,
    split_words,
    without_brackets,
)


def gnu_grep() -> tuple[int, ...]:
    if shutil.which("bash") is None or shutil.which("grep") is None:
        return (0,)
    version = subprocess.run(["grep", "--version"], capture_output=True, check=False).stdout
    found = re.match(rb"grep \(GNU grep\) (\d+)\.(\d+)", version)
    return tuple(map(int, found.groups())) if found else (0,)


pytestmark = [
    pytest.mark.slow,
    pytest.mark.posix("bash and grep"),
    pytest.mark.skipif(
        gnu_grep() < (3, 5), reason="older greps, and others, treat binary data differently"
    ),
]
processes = settings(
    max_examples=60,
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.function_scoped_fixture],
)
ENVIRONMENT = {"PATH": os.environ.get("PATH", os.defpath), "LC_ALL": "C.UTF-8"}
odd_texts = st.text("aAbs.*[]^$\\(){}|+?-15 :\té\u017f\u0131\xa0\r\udc80", max_size=9)
logs = st.lists(odd_texts, max_size=30)


def bash(script: str, *arguments: str, text: str = "", folder: Path | None = None) -> str:
    """Run a line of bash with `text` as its input; return what it prints."""
    command = ["bash", "-c", script, "bash", *arguments]
    encoded = text.encode(errors="surrogateescape")
    shell = subprocess.run(
        command, input=encoded, capture_output=True, env=ENVIRONMENT, cwd=folder, check=False
    )
    return shell.stdout.decode(errors="surrogateescape")


def join_lines(lines: Sequence[str]) -> str:
    return "".join(line + "\n" for line in lines)


def texts(pattern: str, lines: Sequence[str]) -> list[str]:
    return [line.text for line in grep_file(grep(pattern), read_log(join_lines(lines)))]


plain_lines = st.lists(st.text("aab.*[]^$\\(){}|+?-15w: ", max_size=7), min_size=20, max_size=40)
patterns = st.text("aab.*[]^$\\(){}|+?15w:", max_size=5).filter(lambda text: text[-1:] != "\\")


@processes
@given(st.lists(patterns, min_size=1, max_size=2).map("\n".join), plain_lines)
@example("ba**", ["b", "c"])
@example("^^a", ["^a", "a"])
@example("\\(a\\)\\1", ["aa", "ab", "a1"])
@example("\\{2", ["{2", "aa"])
def test_grep_agrees_with_gnu_grep(pattern: str, lines: list[str]) -> None:
    assert join_lines(texts(pattern, lines)) == bash('grep "$1"', pattern, text=join_lines(lines))


@processes
@given(st.sampled_from(["a", "b.", "-1.0.0.0:0", "", "a b", "\xa0"]), plain_lines)
def test_inverted_grep_agrees_with_gnu_grep(words: str, lines: list[str]) -> None:
    kept = [line for line in lines if grep_unquoted_inverted(words)(line)]
    assert join_lines(kept) == bash("grep -v $1", words, text=join_lines(lines))


log_bytes = st.lists(
    st.sampled_from(
        [b"as\n", b"AS\n", b"s\xff\n", b"\xc5\xbf\n", b"\n", b"\0", b"s", (b"x" * 999 + b"\n") * 60]
    )
)


@processes
@given(log_bytes.map(b"".join))
@example(b"s\n" + b"x" * 98_301 + b"\n\0s\n")
@example(b"s\n" + b"x" * 98_302 + b"\n\0s\n")
@example(b"s\n" + b"x" * 98_302 + b"\ns\0s")
def test_grep_of_a_file_with_arbitrary_bytes_agrees_with_gnu_grep(
    tmp_path: Path, content: bytes
) -> None:
    (tmp_path / "dbg.log").write_bytes(content)
    lines = before_binary_data(read_log(content.decode(errors="surrogateescape")))
    found = [line.text for line in grep_file(containing("s"), lines)]
    assert join_lines(found) == bash("grep -i S dbg.log", folder=tmp_path)


@processes
@given(logs)
def test_cut_and_tr_agree_with_the_unix_tools(lines: list[str]) -> None:
    fields = [without_brackets(cut(line, 3)) for line in lines]
    script = """cut -d" " -f3 | tr -s ']' ' ' | tr -s '[' ' '"""
    assert join_lines(fields) == bash(script, text=join_lines(lines))
    several = [cut_fields(line, (2, 4, 5, 6, 7)) for line in lines]
    assert join_lines(several) == bash('cut -d" " -f2,4-7', text=join_lines(lines))


@processes
@given(st.lists(odd_texts.filter(bool), min_size=1, max_size=12))
@example(["a", "b\\"])
@example(["a\\", "b"])
@example(["\\\\", "\\ a "])
def test_read_loop_agrees_with_bash(lines: list[str]) -> None:
    read = [text for _, text in read_lines(read_log(join_lines(lines)))]
    script = 'text=$(cat); while read line; do printf "%s\\n" "$line"; done <<<"$text"'
    assert join_lines(read) == bash(script, text=join_lines(lines))


@processes
@given(st.text("0159+- \t\rx", max_size=6) | st.integers(0, 2**65).map(str))
def test_number_parsing_agrees_with_bash(text: str) -> None:
    answer = bash('[ "$1" -ge 5 ] 2>/dev/null; echo $?', text).strip()
    seen = number(text)
    assert answer == ("2" if seen is None else str(int(seen < 5)))


@processes
@given(odd_texts)
def test_word_splitting_agrees_with_bash(text: str) -> None:
    words = bash('set -f; for word in $1; do printf "%s\\n" "$word"; done', text)
    assert join_lines(split_words(text)) == words


@pytest.mark.parametrize("form", ["[[:{}:]]", "[^_[:{}:]]", "[[:{}:]-]", "[:{}:]"])
def test_character_classes_agree_with_gnu_grep(form: str) -> None:
    lines = [chr(code) for code in range(1, 128) if code != ord("\n")]
    names = "alnum alpha blank cntrl digit graph lower print punct space upper xdigit unknown"
    for pattern in map(form.format, names.split()):
        expected = bash('grep "$1"', pattern, text=join_lines(lines))
        assert join_lines([*filter(grep(pattern), lines)]) == expected, pattern
