"""Find the manual that comes with this copy of Ringscope.

`docs/tools/build.py` builds the manual as web pages, and puts the Markdown source beside each page.
The server offers the web pages, and `ringscope manual` prints the Markdown.
"""

from pathlib import Path

_CHECKOUT = Path(__file__).parents[3]
_IN_PACKAGE = Path(__file__).parents[1] / "manual"
_TOP_PAGES = ("README", "CHANGELOG", "CONTRIBUTING", "SECURITY")
#: The folder of the built manual. In a checkout, it is missing until `make` has built it.
MANUAL_DIR = _IN_PACKAGE if _IN_PACKAGE.is_dir() else _CHECKOUT / "build/manual"


def list_pages() -> dict[str, Path]:
    """Return the Markdown file of each page by name, such as "how-to/server" or "changelog"."""
    is_checkout = MANUAL_DIR != _IN_PACKAGE and (_CHECKOUT / "mkdocs.yml").is_file()
    root = _CHECKOUT if is_checkout else MANUAL_DIR
    files = (root / f"{name}.md" for name in _TOP_PAGES)
    pages = {file.stem.lower(): file for file in files if file.is_file()}
    for file in root.glob("docs/**/*.md"):
        name = file.relative_to(root / "docs").with_suffix("").as_posix()
        pages["index" if name == "README" else name] = file
    return dict(sorted(pages.items()))


def match_pages(reference: str) -> list[str]:
    """Return the names of the pages that `reference` can mean.

    A reference is a page's name, the last part of that name, or a link as it is written in a page,
    such as "../how-to/server.md#docker".
    """
    path = reference.partition("#")[0].replace("\\", "/").lower().lstrip("./")
    name = path.removesuffix(".md").removesuffix(".html")
    if name == "docs/readme":
        name = "index"
    name = name.removeprefix("docs/")
    return [page for page in list_pages() if f"/{page}".endswith(f"/{name}")]
