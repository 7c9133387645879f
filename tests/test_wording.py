"""The code and the manual keep to the word list of the style guide in CONTRIBUTING.md."""

import ast
import re
import tokenize
import tomllib
from collections.abc import Iterator
from io import StringIO
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
RARE_WORDS = (
    "mend", "mends", "mended", "mending", "anew", "amiss", "befall", "befalls", "doomed", "outbid",
    "outbids", "seldom", "at stake", "in force", "struck off", "of ours", "for who",
    "what became of", "put to the test",
)  # fmt: skip
#: A phrase may continue on the next line of a comment.
RARE_WORD = re.compile(rf"(?i)\b(?:{'|'.join(RARE_WORDS)})\b".replace(" ", r"[\s#*/]+"))
CODE_OR_LINK_TARGET = re.compile(r"`[^`\n]+`|\]\([^)\s]+\)")
SOURCES = ("backend/ringscope", "frontend/src", "docs", "testcases")
SUFFIXES = {".py", ".cpp", ".h", ".html", ".ts", ".svelte", ".md", ".conf", ".toml"}
#: Generated from the back end, whose words are already counted.
GENERATED = ("backend/ringscope/server/static/", "frontend/src/wire.ts")


def list_files() -> Iterator[Path]:
    yield from ROOT.glob("*.md")
    for folder in SOURCES:
        for path in (ROOT / folder).rglob("*"):
            if path.suffix in SUFFIXES and not relative(path).startswith(GENERATED):
                yield path


def relative(path: Path) -> str:
    return path.relative_to(ROOT).as_posix()


def prose_of_python(source: str) -> str:
    """Return the comments and strings, because code such as `for who in` is not prose."""
    tokens = tokenize.generate_tokens(StringIO(source).readline)
    comments = [token.string for token in tokens if token.type == tokenize.COMMENT]
    constants = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Constant))
    strings = [constant.value for constant in constants if isinstance(constant.value, str)]
    return "\n".join(comments) + ";".join(["", *strings])


def count_rare_words(text: str, suffix: str) -> int:
    if suffix == ".py" and RARE_WORD.search(text):
        text = prose_of_python(text)
    if suffix not in (".ts", ".svelte"):  # There, backticks also enclose messages.
        text = CODE_OR_LINK_TARGET.sub(";", text)
    return len(RARE_WORD.findall(text))


def lines_with_variable_one(source: str) -> list[int]:
    nodes = ast.walk(ast.parse(source))
    return [
        node.lineno
        for node in nodes
        if "one" in (getattr(node, "id", ""), getattr(node, "arg", ""))
    ]


@pytest.mark.slow
def test_no_file_has_more_rare_words_than_recorded():
    recorded = tomllib.loads(Path(__file__).with_name("wording.toml").read_text("utf-8"))
    counts = {
        relative(path): count
        for path in list_files()
        if (count := count_rare_words(path.read_text("utf-8"), path.suffix))
    }
    assert counts == recorded, (
        "Use a common word instead; see CONTRIBUTING.md. "
        "If a file now has fewer rare words, lower its count in tests/wording.toml."
    )


@pytest.mark.parametrize(
    ("text", "suffix", "count"),
    [
        ("Mend it anew.", ".md", 2),
        ("Amend `to_mend`, `mend` and [this](page.md#mend-next).", ".md", 0),
        ("# It is never at\n# stake.\nprint('seldom')\n", ".py", 2),
        ("for who in doomed: pass\n", ".py", 0),
        ("const text = `Play ${name} anew`;", ".ts", 1),
    ],
)
def test_rare_words_are_counted_in_prose_but_not_in_code(text, suffix, count):
    assert count_rare_words(text, suffix) == count


@pytest.mark.slow
def test_no_variable_of_the_back_end_is_called_one():
    assert lines_with_variable_one("x = 'one'\ny = [one for one in x]\nz = lambda one: 1") != []
    found = {
        relative(path): lines
        for path in (ROOT / "backend").rglob("*.py")
        if (lines := lines_with_variable_one(path.read_text("utf-8")))
    }
    assert found == {}, "Name a variable after its contents."
