"""A bound on what the workbench shows at once, on a laptop.

Grade and Events fill the room that they have, so they are not counted. A lane of the timeline is
one stop for the Tab key, and counts as one control.
"""

from playwright.sync_api import Page

MAX_CONTROLS, MAX_WORDS = 45, 110

#: Whatever is drawn in the window counts, even if a part has scrolled it away.
COUNT = r"""() => {
    const isShown = (one) => {
        const { width, top, bottom } = one.getBoundingClientRect();
        const isVisible = one.checkVisibility({ opacityProperty: true, visibilityProperty: true });
        return isVisible && width > 2 && bottom > 0 && top < innerHeight
            && !one.closest(".visually-hidden, [data-part=grade], [data-part=events]");
    };
    const controls = "a[href], button, input, select, summary, [role=button]:not([data-span]), "
        + "[tabindex='0']";
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    let words = 0;
    while (texts.nextNode())
        if (isShown(texts.currentNode.parentElement))
            words += texts.currentNode.data.split(/\s/).filter((w) => /\p{L}{2}/u.test(w)).length;
    return [[...document.querySelectorAll(controls)].filter(isShown).length, words];
}"""


def expect_little_in_sight(page: Page, extra_words: int = 0) -> None:
    page.mouse.move(0, 0)
    controls, words = page.evaluate(COUNT)
    assert 30 < controls <= MAX_CONTROLS, controls
    assert 30 < words <= MAX_WORDS + extra_words, words
