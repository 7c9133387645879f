"""Check from measured geometry that the text in an element can be read.

A text that is present in the page may still be covered by another text, or be cut off by a box
that is too small. `to_have_text` and `to_be_visible` notice neither.
"""

from playwright.sync_api import Locator

#: Returns a sentence for each defect. It measures each line of each text node, in HTML and in SVG.
_FIND_DEFECTS = r"""async (root) => {
    await document.fonts.ready;
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    const TOLERANCE_PIXELS = 1;

    // The box of a line includes empty space above and below the letters, which may overlap.
    function linesOf(node) {
        const range = document.createRange();
        range.selectNodeContents(node);
        const fontSize = parseFloat(getComputedStyle(node.parentElement).fontSize);
        const boxes = [...range.getClientRects()].filter(({ width }) => width > 0);
        return boxes.map(({ left, right, top, bottom, height }) => {
            const spare = Math.max(0, height - fontSize) / 2;
            return { node, left, right, top: top + spare, bottom: bottom - spare };
        });
    }

    const isOutside = (line, box, low, high) =>
        line[low] < box[low] - TOLERANCE_PIXELS || line[high] > box[high] + TOLERANCE_PIXELS;

    // A text that the user can scroll to is not cut off, and is measured only where it is in sight.
    function clip(line) {
        const shown = { ...line, isCutOff: false };
        const axes = [["overflowX", "left", "right"], ["overflowY", "top", "bottom"]];
        let parent = line.node.parentElement;
        for (; parent !== document.body; parent = parent.parentElement) {
            const style = getComputedStyle(parent);
            const isInline = style.display === "inline" && !(parent instanceof SVGSVGElement);
            if (isInline || style.display === "contents") continue;
            const box = parent.getBoundingClientRect();
            for (const [overflow, low, high] of axes) {
                if (style[overflow] === "visible") continue;
                const canScroll = ["auto", "scroll"].includes(style[overflow]);
                if (!canScroll && isOutside(shown, box, low, high)) shown.isCutOff = true;
                shown[low] = Math.max(shown[low], box[low]);
                shown[high] = Math.min(shown[high], box[high]);
            }
            if (shown.left >= shown.right || shown.top >= shown.bottom) return shown;
            if (style.position === "fixed") break;
        }
        const window = { left: 0, right: document.documentElement.clientWidth };
        if (isOutside(shown, window, "left", "right")) shown.isCutOff = true;
        return shown;
    }

    const overlap = (a, b, low, high) => Math.min(a[high], b[high]) - Math.max(a[low], b[low]);
    const quote = ({ node }) => JSON.stringify(node.data.trim());

    const lines = [];
    const nodes = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    while (nodes.nextNode()) {
        const node = nodes.currentNode;
        const parent = node.parentElement;
        const isShown = parent.checkVisibility({ opacityProperty: true, visibilityProperty: true });
        if (isShown && node.data.trim() && !parent.closest(".visually-hidden, select"))
            lines.push(...linesOf(node).map(clip));
    }
    if (!lines.length) return ["The element shows no text."];

    const defects = new Set();
    for (const [index, line] of lines.entries()) {
        if (line.isCutOff) defects.add(`${quote(line)} is cut off.`);
        for (const other of lines.slice(index + 1)) {
            const width = overlap(line, other, "left", "right");
            const height = overlap(line, other, "top", "bottom");
            if (other.node !== line.node && Math.min(width, height) > TOLERANCE_PIXELS)
                defects.add(`${quote(line)} overlaps ${quote(other)}.`);
        }
    }
    return [...defects];
}"""


def list_illegible(element: Locator) -> list[str]:
    """Return a sentence for each text in `element` that overlaps another text or is cut off.

    A text is cut off if it leaves the side of the window, or a box that hides its overflow. That
    includes a CSS ellipsis and a line clamp. Text that the user can scroll to is not cut off.
    """
    return list(element.evaluate(_FIND_DEFECTS))


def expect_legible(element: Locator) -> None:
    """Assert that `element` shows text, and that none of it overlaps or is cut off.

    This measures once, after the next frame. Wait for the expected contents before the call.
    """
    defects = list_illegible(element)
    assert not defects, f"In a window of {element.page.viewport_size}: {' '.join(defects)}"
