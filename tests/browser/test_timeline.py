"""The timeline at every width: each span has the ends of its fault, and each label can be read.

The expected ticks come from the simulation's events. Their positions come from the cursor, which
the test moves to each of those ticks. Everything else is measured in the drawn page.
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from itertools import combinations
from typing import Any

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.legible import expect_legible
from tests.browser.workbench import expect_tick, visit

from ringscope import events
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

RunAt = Callable[..., str]
Measured = dict[str, Any]

READ = "MAX_NNB: 10\nCRUD_TEST: READ\n"
CREATE = "MAX_NNB: 10\nCRUD_TEST: CREATE\n"
WINDOWS = ((360, 740), (768, 1024), (1366, 768), (1920, 1080))
TOLERANCE_PIXELS = 1
#: A span of a single tick is drawn this wide, and an open span has an arrowhead of this width.
MIN_BAR_PIXELS = 3
ARROW_PIXELS = 6
#: A label outside its bar is at least this much nearer to that bar than to any other.
CLEARANCE_PIXELS = 6

TEN_CRASHES = zip(
    (109, 111, 113, 115, 117, 118, 120, 122, 123, 125), (10, 8, 5, 9, 7, 6, 4, 3, 2, 1), strict=True
)
#: For each case: a course test, the user's lines, and the newest tick.
CASES = {
    "loss and crash": (READ, ["120 DROP 0.3", "160 FAIL 3"], 300),
    "replaced loss": (CREATE, ["110 DROP 0.1", "150 DROP 0.2", "190 DROP 0"], 250),
    "healed split": (READ, ["107 PARTITION HALVES", "226 HEAL"], 260),
    "pause ended by a crash": (CREATE, ["110 PAUSE 4", "116 FAIL 4"], 200),
    "crash and restart": (READ, ["112 FAIL 3", "126 RESTART 3"], 180),
    "ten crashes": (CREATE, [f"{tick} FAIL {peer}" for tick, peer in TEN_CRASHES], 699),
    "fault in the newest tick": (CREATE, ["699 SLOW 2 EVERY 3"], 699),
}

MEASURE = """timeline => {
    const boxOf = (element) => element?.getBoundingClientRect().toJSON() ?? null;
    const spans = [...timeline.querySelectorAll("[data-span]")].map((span) => ({
        lane: span.parentElement.ariaLabel,
        label: span.textContent.trim(),
        state: span.dataset.span,
        isOpen: "open" in span.dataset,
        bar: boxOf(span.querySelector(".bar")),
        suspicion: boxOf(span.querySelector(".suspicion")),
        texts: [...span.querySelectorAll("text")].map(boxOf),
    }));
    const axis = boxOf(timeline.querySelector(".slider .base"));
    const cursor = boxOf(timeline.querySelector(".slider .cursor"));
    const { height } = boxOf(timeline);
    return { spans, axis, height, cursorShare: (cursor.x - axis.x) / axis.width };
}"""
#: Unlike `visit`, this keeps the run open, which is much faster.
MOVE_CURSOR = """tick => {
    history.replaceState(null, "", `${location.pathname}?tick=${tick}`);
    dispatchEvent(new PopStateEvent("popstate"));
}"""


@dataclass(eq=False)
class Fault:
    """A fault as the events show it. `ended` is None if it is still active in the newest tick."""

    lane: str
    began: int
    ended: int | None = None
    suspected: int | None = None
    is_crash: bool = False


class FaultReader:
    """Finds the `faults` in the events, with member lists of its own."""

    def __init__(self, user_lines: list[str]) -> None:
        self.faults: list[Fault] = []
        self._user_lines = user_lines
        self._lasting: dict[object, Fault] = {}
        self._crashes: dict[int, Fault] = {}
        self._lists: dict[int, set[int]] = defaultdict(set)

    def read(self, event: events.AnyEvent) -> None:
        match event:
            case events.FaultBegan(tick, fault):
                self._lasting[fault] = self._add(Fault("Yours", tick))
            case events.FaultEnded(tick, fault):
                self._lasting.pop(fault).ended = tick
            case events.PeerFailed(tick, peer):
                lane = "Yours" if f"{tick} FAIL {peer}" in self._user_lines else "Test faults"
                self._crashes[peer] = self._add(Fault(lane, tick, is_crash=True))
                del self._lists[peer]
            case events.PeerStarted(tick, peer):
                if peer in self._crashes:
                    self._crashes.pop(peer).ended = tick
                    self._add(Fault("Yours", tick, tick))
            case events.MembersJoined(_, observers, members):
                for observer, member in zip(observers, members, strict=True):
                    self._lists[observer].add(member)
            case events.MembersRemoved(_, observers, members):
                for observer, member in zip(observers, members, strict=True):
                    self._lists[observer].discard(member)
            case events.MembersSuspected(tick, _, members):
                for peer in self._crashes.keys() & set(members):
                    self._crashes[peer].suspected = self._crashes[peer].suspected or tick
            case events.TickEnded(tick) if self._lists:
                for peer in self._crashes.keys() - set().union(*self._lists.values()):
                    self._crashes.pop(peer).ended = tick

    def _add(self, fault: Fault) -> Fault:
        self.faults.append(fault)
        return fault


def list_faults(text: str, user_lines: list[str], newest_tick: int) -> list[Fault]:
    cluster = RunInputs.of(parse_scenario(text, "test")).cluster()
    reader = FaultReader(user_lines)
    for _ in range(newest_tick + 1):
        for event in cluster.step():
            reader.read(event)
    return reader.faults


def timeline_of(page: Page) -> Locator:
    return page.get_by_role("region", name="Timeline")


def open_run(page: Page, path: str, newest_tick: int) -> None:
    visit(page, path)
    expect_tick(page, newest_tick)
    expect(page.get_by_role("group", name="Tests")).to_be_visible()


def measure_at(page: Page, width: int, height: int) -> Measured:
    page.set_viewport_size({"width": width, "height": height})
    page.wait_for_function("""() => {
        const drawing = document.querySelector("[aria-label=Spans]");
        return Math.abs(drawing.viewBox.baseVal.width / drawing.viewBox.baseVal.height
            - drawing.clientWidth / drawing.clientHeight) < 0.05;
    }""")
    expect_legible(timeline_of(page))
    if width >= 1366:
        assert page.evaluate("document.documentElement.scrollHeight <= innerHeight")
    return dict(timeline_of(page).evaluate(MEASURE))


def move_cursor(page: Page, tick: int) -> Measured:
    page.evaluate(MOVE_CURSOR, tick)
    expect_tick(page, tick)
    return dict(timeline_of(page).evaluate(MEASURE))


def gap_between(a: Measured, b: Measured) -> float:
    """Return the horizontal distance of two boxes, which is negative if they overlap."""
    return float(max(a["left"], b["left"]) - min(a["right"], b["right"]))


def is_in_row_of(box: Measured, bar: Measured) -> bool:
    return bool(bar["top"] < (box["top"] + box["bottom"]) / 2 < bar["bottom"])


def check_labels(spans: list[Measured]) -> None:
    """Assert that no border or mark crosses a label, and that each label is nearest to its bar."""
    for span in spans:
        bar = span["bar"]
        assert span["label"], span
        label = {
            "left": min(text["left"] for text in span["texts"]),
            "right": max(text["right"] for text in span["texts"]),
        }
        if span["suspicion"]:
            assert gap_between(label, span["suspicion"]) >= 0, span
        if bar["left"] <= label["left"] and label["right"] <= bar["right"]:
            continue
        distance = gap_between(label, bar)
        assert distance >= 0, span
        for other in spans:
            is_on_same_side = (other["bar"]["left"] < bar["left"]) == (label["left"] < bar["left"])
            if other is not span and is_on_same_side and is_in_row_of(other["bar"], bar):
                assert gap_between(label, other["bar"]) >= distance + CLEARANCE_PIXELS, span
    for a, b in combinations(spans, 2):
        if is_in_row_of(a["bar"], b["bar"]):
            assert gap_between(a["bar"], b["bar"]) >= -TOLERANCE_PIXELS, (a, b)


class Ruler:
    """Compares the bars in one window with the ticks of faults."""

    def __init__(self, axis: Measured, shares: dict[int, float], newest_tick: int) -> None:
        self._axis = axis
        self._shares = shares
        self._newest_tick = newest_tick

    def x_of(self, tick: int | None) -> float:
        share = self._shares[self._newest_tick if tick is None else tick]
        return float(self._axis["left"] + share * self._axis["width"])

    def starts_at(self, span: Measured, fault: Fault) -> bool:
        return bool(abs(span["bar"]["left"] - self.x_of(fault.began)) <= TOLERANCE_PIXELS)

    def ends_at(self, span: Measured, fault: Fault) -> bool:
        end = max(self.x_of(fault.ended), span["bar"]["left"] + MIN_BAR_PIXELS)
        if fault.ended is None:
            end += ARROW_PIXELS
        is_near = abs(span["bar"]["right"] - end) <= TOLERANCE_PIXELS
        return bool(is_near and span["isOpen"] == (fault.ended is None))

    def covers(self, span: Measured, fault: Fault) -> bool:
        left = span["bar"]["left"] - TOLERANCE_PIXELS
        right = span["bar"]["right"] + TOLERANCE_PIXELS
        is_inside = left <= self.x_of(fault.began) and self.x_of(fault.ended) <= right
        return bool(is_inside and span["lane"] == fault.lane)


def check_ends(spans: list[Measured], faults: list[Fault], ruler: Ruler) -> None:
    """Assert that each fault is in a bar, and that each bar starts and ends with such a fault."""
    for fault in faults:
        assert any(ruler.covers(span, fault) for span in spans), fault
    for span in spans:
        covered = [fault for fault in faults if ruler.covers(span, fault)]
        assert any(ruler.starts_at(span, fault) for fault in covered), span
        assert any(ruler.ends_at(span, fault) for fault in covered), span
        assert (span["state"] == "active") == span["isOpen"], span
        if mark := span["suspicion"]:
            expected = [ruler.x_of(fault.suspected) for fault in covered if fault.suspected]
            assert any(mark["left"] - 1 <= x <= mark["right"] + 1 for x in expected), span


@pytest.mark.parametrize("case", CASES)
def test_spans_end_with_their_faults_and_labels_are_legible(
    page: Page, run_at: RunAt, case: str
) -> None:
    test, lines, newest_tick = CASES[case]
    text = test + "".join(f"AT {line}\n" for line in lines)
    faults = list_faults(text, lines, newest_tick)
    open_run(page, run_at(newest_tick + 1, text, "timeline"), newest_tick)
    windows = [measure_at(page, width, height) for width, height in WINDOWS]
    ticks = {tick for fault in faults for tick in (fault.began, fault.ended, fault.suspected)}
    shares = {tick: move_cursor(page, tick)["cursorShare"] for tick in ticks if tick}
    shares[newest_tick] = windows[-1]["cursorShare"]

    # Peers that crash in the same tick share a span. The user's faults have at most four rows.
    starts = {(fault.lane, fault.began, fault.is_crash) for fault in faults}
    for (width, _), window in zip(WINDOWS, windows, strict=True):
        check_labels(window["spans"])
        spans = [span for span in window["spans"] if span["lane"] in ("Test faults", "Yours")]
        check_ends(spans, faults, Ruler(window["axis"], shares, newest_tick))
        if width >= 1366:
            assert len(spans) == (4 if case == "ten crashes" else len(starts))


def test_the_cursor_decides_which_faults_are_active_and_moves_no_span(
    page: Page, run_at: RunAt
) -> None:
    text = f"{READ}AT 120 PARTITION HALVES UNTIL 200\nAT 160 DELAY 1\n"
    open_run(page, run_at(260, text, "timeline"), 259)
    bars = []
    for tick, expected in (
        (119, ["ahead", "ahead"]),
        (120, ["active", "ahead"]),
        (199, ["active", "active"]),
        (200, ["over", "active"]),
    ):
        spans = move_cursor(page, tick)["spans"]
        assert [span["state"] for span in spans if span["lane"] == "Yours"] == expected
        bars.append([span["bar"] for span in spans])
    assert all(each == bars[0] for each in bars)


@pytest.mark.release
def test_the_span_of_a_test_lasts_until_the_next_test_starts(page: Page, run_at: RunAt) -> None:
    open_run(page, run_at(300, READ, "timeline"), 299)
    window = measure_at(page, 1366, 768)
    # The course's schedule starts the first four read tests at 150, 175, 225 and 275.
    periods = [(150, 174), (175, 224), (225, 274)]
    shares = {tick: move_cursor(page, tick)["cursorShare"] for each in periods for tick in each}
    ruler = Ruler(window["axis"], shares, 299)
    _, *spans = [span for span in window["spans"] if span["lane"] == "Tests"]
    for span, (first, last) in zip(spans[:3], periods, strict=True):
        assert ruler.starts_at(span, Fault("Tests", first, last))
        assert ruler.ends_at(span, Fault("Tests", first, last))


@pytest.mark.release
def test_a_crash_has_a_mark_where_the_peer_was_first_suspected(page: Page, run_at: RunAt) -> None:
    text = f"{CREATE}AT 130 FAIL 5\n"
    [crash] = list_faults(text, ["130 FAIL 5"], 200)
    open_run(page, run_at(201, text, "timeline"), 200)
    span = page.get_by_role("group", name="Yours").get_by_role("button")
    expect(span.locator(".suspicion")).to_be_visible()
    assert f"tick {crash.suspected}" in str(span.get_attribute("aria-label"))


@pytest.mark.release
def test_a_compressed_range_is_hatched_and_its_edges_are_labelled(
    page: Page, run_at: RunAt
) -> None:
    open_run(page, run_at(700, CREATE, "timeline"), 699)
    slider = page.get_by_role("slider", name="Tick")
    expect(slider.locator(".compressed")).to_be_visible()
    # The test's only events are its creates, at tick 100 and just after it.
    assert {"0", "90", "120", "700"} <= set(slider.locator("text").all_text_contents())


@pytest.mark.release
def test_the_height_is_the_same_before_and_after_many_faults(page: Page, run_at: RunAt) -> None:
    pauses = "".join(f"AT {20 + 4 * i} PAUSE {1 + i % 5} UNTIL {22 + 4 * i}\n" for i in range(50))
    crowded = (
        "NODE: raft\nMAX_NNB: 5\nTICKS: 2000\nAT 10 DELAY 1\nAT 12 DUPLICATE 0.1\n"
        f"{pauses}AT 230 CREATE k v\nAT 240 CHURN EVERY 9\n"
    )
    heights = []
    for newest_tick in 5, 1200:
        path = run_at(newest_tick + 1, crowded, "crowded")
        visit(page, path)
        expect_tick(page, newest_tick)
        if newest_tick > 5:
            page.get_by_role("button", name="Crash a peer").click()
            expect(page.get_by_role("group", name="Yours")).to_be_visible()
            page.request.post(f"{page.url.split('/runs/')[0]}/api{path}/pause")
        windows = [measure_at(page, width, height) for width, height in WINDOWS]
        for window in windows:
            check_labels(window["spans"])
        heights.append([window["height"] for window in windows])
    assert heights[0] == heights[1]
