"""`ringscope manual` shows every page by its name, or by a link to it."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from ringscope.cli import main
from ringscope.support.manual import match_pages

DOCS = Path(__file__).parents[2] / "docs"


def manual(*words):
    return CliRunner().invoke(main, ["manual", *words])


@pytest.mark.parametrize(
    "reference",
    [
        "how-to/server",
        "server",
        "Server",
        "docs/how-to/server.md",
        r"how-to\server",
        "../how-to/server.md#the-token",
        "how-to/server.html",
    ],
)
def test_a_page_is_found_by_its_name_or_by_a_link(reference):
    result = manual(reference)
    assert result.exit_code == 0
    assert (DOCS / "how-to/server.md").read_text("utf-8")[:200] in result.stdout


@pytest.mark.parametrize(
    ("reference", "pages"),
    [
        ("docs/README.md", ["index"]),
        ("../../SECURITY.md", ["security"]),
        ("rest", ["how-to/rest", "reference/rest"]),
        ("erver", []),
    ],
)
def test_a_reference_matches_whole_parts_of_a_name(reference, pages):
    assert match_pages(reference) == pages


@pytest.mark.parametrize("reference", ["rest", "no-such-page", "../../pyproject.toml"])
def test_an_ambiguous_or_unknown_page_is_refused(reference):
    result = manual(reference)
    assert (result.exit_code, result.stdout) == (2, "")


def test_the_list_names_every_page():
    listed = set(re.findall(r"^(\S+)  ", manual().stdout, re.MULTILINE))
    assert {f"{page.parent.name}/{page.stem}" for page in DOCS.glob("*/*.md")} < listed


@pytest.mark.parametrize("command", ["grade", "run --properties", "run --properties --seeds 1-2"])
def test_a_result_that_is_not_decided_names_its_page(command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("late.conf").write_text("MAX_NNB: 10\nCRUD_TEST: CREATE\nAT 699 FAIL 3\n")
    result = CliRunner().invoke(main, [*command.split(), "late.conf"])
    assert result.exit_code == 1
    [page] = re.findall(r"ringscope manual (\S+)", result.stderr)
    assert "## Not decided" in manual(page).stdout
