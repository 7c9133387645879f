"""`ringscope manual`: show the manual in the terminal, where there may be no browser."""

import re
from pathlib import Path

import click

from ringscope.cli.group import BadInput, main
from ringscope.support.manual import list_pages, match_pages

_IN_BROWSER = "For pictures and search, start `ringscope serve`, open its address and click Manual."
#: Old anchors, and notes for the tools that generate parts of a page.
_MARKUP = re.compile(r'^<!--.*-->\n|<a id="[\w-]+"></a>', re.MULTILINE)


@main.command("manual")
@click.argument("page", required=False)
def manual(page: str | None) -> None:
    """Show a page of the manual as text. Without PAGE, list the pages.

    PAGE is a name such as how-to/rest, or the target of a link to another .md page. For pictures,
    search, notebooks and example files, start `ringscope serve` and click Manual.
    """
    pages = list_pages()
    if not pages:
        raise BadInput("this copy of Ringscope was built without its manual; install it again")
    if not page:
        _print_titles(pages)
        return
    names = match_pages(page)
    if not names:
        raise BadInput(
            f"the manual has no text page {page}; `ringscope manual` lists the pages. For "
            "notebooks and example files, start `ringscope serve` and click Manual."
        )
    if len(names) > 1:
        raise BadInput(f"{page} can mean several pages; choose {' or '.join(names)}")
    text = _MARKUP.sub("", pages[names[0]].read_text("utf-8")).strip()
    click.echo_via_pager(f"{text}\n\n{_IN_BROWSER}")


def _print_titles(pages: dict[str, Path]) -> None:
    width = max(map(len, pages))
    for name, file in pages.items():
        title = file.read_text("utf-8").partition("\n")[0].removeprefix("# ")
        click.echo(f"{name:{width}}  {title}")
    click.echo("\nTo begin, run `ringscope manual first-ten-minutes`.")
    click.echo(_IN_BROWSER)
