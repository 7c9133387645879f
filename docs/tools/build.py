"""Build the manual as web pages in `build/manual`, with MkDocs.

    python docs/tools/build.py                for a server and for the package
    python docs/tools/build.py --standalone   for any web host, as `make docs` does

The first form needs only the packages in `requirements.txt` beside this file. The second form also
runs the tour, includes plotly.js, and fails on a broken link.
"""

import json
import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

from notebook_pages import format_page

ROOT = Path(__file__).absolute().parents[2]
TARGET = ROOT / "build/manual"
_FILES = ("README.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md", "LICENSE")
_SOURCE_LINK = re.compile(r"\]\((?:\.\./)+((?:backend|frontend|testcases|tests)/[^)#]+)")
#: The words of a result, by the section that explains them. The search ranks a tag above a heading
#: (see mkdocs.yml), ignores words such as "not", and also matches the beginning of a word. So a tag
#: leaves out words that other pages need: "limits", and the "exercise" in "never exercised".
_SEARCH_TAGS = {
    "fault-tolerance.html#passed": ["passed", "survived", "requires", "tested"],
    "fault-tolerance.html#failed": ["bug", "wrong answer"],
    "fault-tolerance.html#not-decided": ["not decided", "undecided"],
    "fault-tolerance.html#beyond-the-limits": ["beyond"],
    "fault-tolerance.html#does-not-apply": ["does not apply"],
    "fault-tolerance.html#the-audit-intact-lost-wrong-or-unreadable-keys": ["damaged"],
    "nodes.html#invariants": ["never"],
    "cpp.html#confirmation": ["not confirmed", "provisional"],
    "submissions.html#the-final-grade": ["in doubt"],
}


def build(*, is_standalone: bool) -> None:
    """Replace `TARGET` with a new manual. A running server never sees a part of it."""
    # A folder from `tempfile` would be private on Windows, and so would the files that leave it.
    scratch = TARGET.with_name(f"manual-{os.getpid()}")
    sources = scratch / "sources"
    site = scratch / "site"
    try:
        _copy_sources(sources)
        pages = [page.relative_to(sources) for page in sources.rglob("*.md")]
        if is_standalone:
            runpy.run_path(str(ROOT / "docs/notebooks.py"))["make_standalone"](sources)
        _add_notebook_pages(sources)
        _run_mkdocs(sources, site, is_strict=is_standalone)
        _tag_search_index(site / "search/search_index.json")
        for page in pages:  # `ringscope manual` prints these files.
            shutil.copyfile(ROOT / page, site / page)
        if TARGET.exists():
            TARGET.rename(scratch / "old")
        site.rename(TARGET)
    finally:
        shutil.rmtree(scratch, ignore_errors=True)


def _copy_sources(folder: Path) -> None:
    """Copy the pages and every file that they link to, because MkDocs publishes one folder.

    The manual is public, and staff may keep hidden tests in `testcases`. So we copy no more.
    """
    ignored = shutil.ignore_patterns("__pycache__", ".*", "tools")
    shutil.copytree(ROOT / "docs", folder / "docs", ignore=ignored)
    for name in _FILES:
        shutil.copyfile(ROOT / name, folder / name)
    for page in [*folder.rglob("*.md"), *folder.rglob("*.ipynb")]:
        for path in _SOURCE_LINK.findall(page.read_text("utf-8")):
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(ROOT / path, folder / path)


def _add_notebook_pages(folder: Path) -> None:
    """Write a page for each notebook, and point the links to the notebook at that page."""
    for page in folder.rglob("*.md"):
        page.write_text(page.read_text("utf-8").replace(".ipynb)", ".md)"), "utf-8")
    for path in folder.glob("docs/notebooks/*.ipynb"):
        text = format_page(json.loads(path.read_text("utf-8")), path.name)
        path.with_suffix(".md").write_text(text, "utf-8")
        shutil.copyfile(ROOT / path.relative_to(folder), path)  # Offer it with its small outputs.


def _run_mkdocs(sources: Path, site: Path, *, is_strict: bool) -> None:
    package = (ROOT / "backend/ringscope/__init__.py").read_text("utf-8")
    [version] = re.findall(r'^__version__ = "(.+)"$', package, re.MULTILINE)
    variables = {
        "MANUAL_NAME": f"Ringscope {version}",
        "MANUAL_SOURCES": str(sources),
        "NO_MKDOCS_2_WARNING": "1",
    }
    # With --quiet, --strict would not see the warnings, so broken links would pass.
    strictness = "--strict" if is_strict else "--quiet"
    command = [sys.executable, "-m", "mkdocs", "build", strictness, "--site-dir", str(site)]
    if code := subprocess.call(command, cwd=ROOT, env=os.environ | variables):
        sys.exit(code)


def _tag_search_index(path: Path) -> None:
    """Add `_SEARCH_TAGS` to the index, because MkDocs itself can tag only whole pages."""
    index = json.loads(path.read_text("utf-8"))
    for section in index["docs"]:
        if tags := _SEARCH_TAGS.get(section["location"].removeprefix("docs/reference/")):
            section["tags"] = tags
    path.write_text(json.dumps(index, separators=(",", ":")), "utf-8")


if __name__ == "__main__":
    if sys.argv[1:] not in ([], ["--standalone"]):
        sys.exit(__doc__)
    try:
        build(is_standalone=bool(sys.argv[1:]))
    except KeyboardInterrupt:  # `make run` builds in the background, until the user presses Ctrl-C.
        sys.exit(130)
