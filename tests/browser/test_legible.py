"""The measurement of `legible.py` finds each kind of defect, and accepts text that can be read."""

from playwright.sync_api import Browser
from tests.browser.legible import list_illegible

WORDS = "one two three four five six seven eight"
CLAMP = "display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2"
#: Pieces of a page, and the number of defects in each.
DEFECT_COUNTS = {
    f"<p style='width: 5em; line-height: 1'>{WORDS} <b>bold</b>, {WORDS}</p>": 0,
    f"<p style='width: 5em; height: 2em; overflow: auto'>{WORDS}</p><p>below</p>": 0,
    "<svg><text y='20'>left</text><text x='90' y='20'>right</text></svg>": 0,
    f"<p style='width: 5em; overflow: hidden; white-space: nowrap'>{WORDS}</p>": 1,
    f"<p style='width: 5em; overflow: hidden; {CLAMP}'>{WORDS}</p>": 1,
    "<p style='margin: 0; height: 4px'>above</p><p style='margin: 0'>below</p>": 1,
    "<p style='margin-left: -2em'>outside</p>": 1,
    "<svg><text y='20'>left</text><text x='9' y='20'>right</text></svg>": 1,
    "<svg width='20'><text y='20'>too long</text></svg>": 1,
    "<p hidden>nothing</p>": 1,
}


def test_overlapping_and_cut_off_text_is_found_in_html_and_svg(browser: Browser) -> None:
    found = {}
    with browser.new_page() as page:
        for html in DEFECT_COUNTS:
            page.set_content(f"<main>{html}</main>")
            found[html] = len(list_illegible(page.locator("main")))
    assert found == DEFECT_COUNTS
