"""What the manual shows works, and what is made from the program is as the program makes it."""

import json
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from tests.test_architecture import LAYERS

import ringscope as rs
from ringscope.cli.group import COMMANDS, MANUAL_PAGES
from ringscope.simulation.scenario.rules import NEWEST_RULES, OLDEST_RULES, RULES

ROOT = Path(__file__).parent.parent
DOCS = ROOT / "docs"
PAGES = [page.relative_to(ROOT) for page in sorted([*ROOT.glob("*.md"), *DOCS.rglob("*.md")])]
TEXTS = {page: (ROOT / page).read_text("utf-8") for page in PAGES}
#: The examples of these pages grade C++, grade a class, sweep or search for many seconds.
LONG_PAGES = (
    "your-own-mp2.md",
    "grade-a-class.md",
    "lock.md",
    "measure.md",
    "program.md",
    "search.md",
)
EXAMPLES = runpy.run_path(str(DOCS / "tools/examples.py"))


def test_generated_parts_are_up_to_date() -> None:
    """``make manual`` renews them."""
    renewed = runpy.run_path(str(DOCS / "tools/generate.py"))["renewed"]
    assert [str(page) for page, text in TEXTS.items() if renewed(text) != text] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "page",
    [
        pytest.param(page, marks=[pytest.mark.release] if page.name in LONG_PAGES else [])
        for page, text in TEXTS.items()
        if re.search("^```(console|output)$", text, re.M)
    ],
    ids=str,
)
@pytest.mark.posix("bash")
def test_examples_print_the_output_shown_in_the_manual(page: Path) -> None:
    if "tests/peers/cpp/solution -->" in TEXTS[page] and not any(
        map(shutil.which, ("g++", "clang++"))
    ):
        pytest.skip("needs a C++ compiler")
    assert EXAMPLES["with_outputs"](TEXTS[page]) == TEXTS[page], f"make manual PAGES={page}"


def test_the_manual_gives_the_range_and_the_default_of_the_rules() -> None:
    row = f"of the run, {OLDEST_RULES} to {NEWEST_RULES} | {NEWEST_RULES} |"
    assert row in (DOCS / "reference/scenarios.md").read_text("utf-8")
    table = (DOCS / "reference/compatibility.md").read_text("utf-8")
    listed = re.findall(r"^\| (\d+) \|", table, re.MULTILINE)
    assert listed == [str(number) for number in RULES]


@pytest.mark.posix("bash")
def test_a_stale_output_is_renewed_and_a_failing_example_is_noticed() -> None:
    page = (
        "<!-- file a -->\n```text\n1\n2\n3\n```\n"
        "<!-- lines :1 -1: -->\n```console\n$ cat a\n{}```\n"
        "```python\nprint(6 * 7)\n```\n\n```output\n{}```\n"
    )
    assert EXAMPLES["with_outputs"](page.format("0\n", "")) == page.format("1\n...\n3\n", "42\n")
    for failing in "```console\n$ (exit 2)\n```\n", "```python\n1 / 0\n```\n\n```output\n```\n":
        with pytest.raises(EXAMPLES["ExampleError"]):
            EXAMPLES["with_outputs"](failing)


@pytest.mark.slow
@pytest.mark.release
def test_dask_examples_of_the_manual_run() -> None:
    """With fewer seeds, and a small cluster."""
    from distributed import LocalCluster

    text = (DOCS / "reference/python.md").read_text("utf-8").partition("## Using many machines")[2]
    names: dict[str, Any] = {"rs": rs}
    small = {"n_workers": 1, "threads_per_worker": 1, "processes": False, "protocol": "tcp"}
    with LocalCluster(**small, dashboard_address=":0") as cluster:
        text = text.replace("tcp://scheduler:8786", cluster.scheduler_address)
        script, command = re.findall(r"^```\w+\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)
        exec(compile(script, "python.md", "exec"), names)
        names["client"].close()
        _, *arguments = command.replace("1-10000", "1-2").split()
        subprocess.run([sys.executable, "-m", "ringscope.cli", *arguments], check=True)


@pytest.mark.release
@pytest.mark.parametrize("path", sorted(DOCS.glob("notebooks/*.ipynb")), ids=lambda path: path.stem)
def test_notebooks_run_and_their_saved_outputs_are_current(
    path, tmp_path, monkeypatch, notebook_server
):
    monkeypatch.chdir(tmp_path)  # The tour writes a file.
    is_stale = runpy.run_path(str(DOCS / "notebooks.py"))["is_stale"]
    assert not is_stale(path), "a cell or the engine gives something else: make notebooks"


def test_a_notebook_is_stale_when_a_result_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tool, path = runpy.run_path(str(DOCS / "notebooks.py")), tmp_path / "one.ipynb"
    source = [
        "import plotly.graph_objects as go, ringscope as rs\n",
        "go.Figure(go.Bar(x=[1], y=[rs.y]))",
    ]
    notebook = {"metadata": {}, "cells": [{"cell_type": "code", "source": source}]}
    monkeypatch.setattr(rs, "y", 0.5, raising=False)
    path.write_text(json.dumps(notebook))
    path.write_text(json.dumps(notebook | {"metadata": {"trial": tool["trial"](path)}}))
    assert not tool["is_stale"](path)
    monkeypatch.setattr(rs, "y", 0.6)
    assert tool["is_stale"](path)


def test_the_manual_lists_exactly_the_public_names_of_the_library() -> None:
    section = TEXTS[Path("docs/reference/python.md")].partition("## Public names")[2]
    first_cells = re.findall(r"^\| (`.+?`) \|", section.partition("\n## ")[0], re.MULTILINE)
    listed = re.findall(r"`(\w+)`", " ".join(first_cells))
    assert sorted(listed) == sorted(rs.__all__)
    assert [name for name in listed if not getattr(rs, name).__doc__] == [], "help() needs these."


def test_the_architecture_names_packages_in_order_and_modules_that_exist() -> None:
    text = (DOCS / "architecture.md").read_text("utf-8")
    rows = re.findall(r"^\| \**`(\w+)`\** \|.*\| `(.+)` \|$", text, re.M)
    packages = [package for package, _ in rows]
    assert packages == [layer for layer in LAYERS if layer in packages]
    modules = [f"{package}/{module}" for package, cell in rows for module in cell.split("`, `")]
    for module in [*modules, *re.findall(f"`((?:{'|'.join(packages)})/[a-z_/]+)`", text)]:
        path = ROOT / "backend/ringscope" / module
        assert path.with_suffix(".py").exists() or (path / "__init__.py").exists(), module
    for file in re.findall(r"`(frontend/[\w./]+)`", text):
        assert (ROOT / file).exists(), file


@pytest.mark.parametrize("page", PAGES, ids=str)
def test_links_in_the_manual_have_existing_targets(page: Path) -> None:
    text = without_code((ROOT / page).read_text("utf-8"))
    for target, anchor in re.findall(r"\]\(([^)#:]*)#?([^):]*)\)", text):
        found = (ROOT / page.parent / target).resolve() if target else ROOT / page
        assert found.is_file(), target  # The built manual cannot show a folder.
        assert not anchor or anchor in anchors(found), f"{target}#{anchor}"


def test_every_page_is_in_the_index_and_in_the_navigation_of_the_site() -> None:
    pages = [page.relative_to("docs").as_posix() for page in PAGES if page.parts[0] == "docs"]
    index, site = TEXTS[Path("docs/README.md")], (ROOT / "mkdocs.yml").read_text("utf-8")
    assert [page for page in pages if f"]({page})" not in index] == ["README.md"]
    assert [page for page in pages if f"- docs/{page}" not in site] == []
    assert "](docs/README.md)" in TEXTS[Path("README.md")]


def test_help_and_sources_name_pages_that_exist() -> None:
    assert MANUAL_PAGES.keys() <= COMMANDS.keys()
    sources = [*ROOT.glob("backend/**/*.py"), *ROOT.glob("frontend/src/**/*.svelte")]
    text = "".join(source.read_text("utf-8") for source in sources)
    named = [f"{page}.md" for page in re.findall(r"\bdocs/([\w/-]+)\.(?:md|html)", text)]
    named += [f"{page}.md" for page in re.findall(r'\bpage="([\w/-]+)\.html', text)]
    named = [page.replace("index.md", "README.md") for page in named]
    assert [page for page in {*named, *MANUAL_PAGES.values()} if not (DOCS / page).exists()] == []


def test_figures_of_the_readme_agree_with_the_page_on_performance() -> None:
    figures = TEXTS[Path("README.md")].partition("## Figures")[2].partition("## ")[0]
    performance = TEXTS[Path("docs/performance.md")]
    medians = dict(re.findall(r"^\| ([^|]+) \| ([\d.]+) \(\S+\) \|$", performance, re.MULTILINE))
    small, large, creates = (
        float(medians[row]) for row in ("run of 10 peers", "run of 160 peers", "9,000 creates")
    )
    rounded = [float(f"{ratio:.1g}") for ratio in (small, large, 1 / creates)]
    assert list(map(float, re.findall(r"about (\d+) times", figures))) == rounded
    [seconds] = re.findall(r"^\| `grade` \|.+?\| ([\d.]+) s", performance, re.MULTILINE)
    assert float(seconds) < 1


def test_pictures_are_small_and_shown() -> None:
    for picture in DOCS.glob("images/*"):
        assert picture.stat().st_size < 600_000, picture.name
        assert any(f"images/{picture.name})" in text for text in TEXTS.values()), picture.name


def anchors(page: Path) -> set[str]:
    """Return the anchors of a page: the same on GitHub and on the site."""
    text = page.read_text("utf-8")
    if page.suffix == ".ipynb":
        cells = json.loads(text)["cells"]
        text = "\n".join("".join(c["source"]) for c in cells if c["cell_type"] == "markdown")
    text = without_code(text)
    titles = re.sub(r"\[(.*?)\]\(.*?\)", r"\1", "\n".join(re.findall("^#+ (.+)$", text, re.M)))
    slugs = re.sub(r"[^\w\n -]", "", titles.lower()).replace(" ", "-").split("\n")
    for slug in slugs:
        assert re.fullmatch(r"\w+(-\w+)*", slug, re.ASCII), f"the site shortens {slug}"
    assert len({*slugs}) == len(slugs), "two headings with the same text"
    return {*slugs, *re.findall('<a id="(.+?)"></a>', text)}


def without_code(text: str) -> str:
    """Return a page without its blocks of code."""
    return re.sub("^```.*?^```$", "", text, flags=re.MULTILINE | re.DOTALL)
