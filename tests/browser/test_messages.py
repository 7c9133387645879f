"""The space-time diagram, explanations, and saved images."""

import re
from collections.abc import Callable
from time import monotonic

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.test_access import serious_in_both_themes
from tests.browser.workbench import (
    expect_text,
    expect_tick,
    open_steps,
    option,
    part,
    status,
    visit,
)

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

READ = "MAX_NNB: 10\nCRUD_TEST: READ\n"
#: Start of the read that queries three replicas, of which two crash in the same tick.
STARTED = 225

#: The point of a tooltip, which is above and beside it.
POINTED = """tip => {
    const box = tip.getBoundingClientRect();
    return [tip.style.left === "auto" ? box.right + 14 : box.left - 14, box.top - 10];
}"""


def diagram(page: Page) -> Locator:
    return page.get_by_role("application", name=re.compile("^Space-time diagram"))


def explanation(page: Page) -> Locator:
    return page.get_by_role("dialog", name=re.compile("^Why did operation"))


@pytest.fixture(scope="module")
def read(run_at: RunAt) -> str:
    """A run of read.conf in which the read of tick 225 has timed out."""
    return run_at(300, READ, "read")


def test_messages_around_the_cursor_are_shown_and_their_filter_is_kept_in_the_url(
    page: Page, read: str
) -> None:
    visit(page, f"{read}?tick=235")
    page.get_by_role("tab", name="Messages").click()
    expect(diagram(page)).to_be_visible()
    expect_text(page, re.compile(r"^\d+ messages in ticks 2\d\d to 2\d\d(?!\. Only)"))
    expect(page).to_have_url(re.compile("tab=messages"))
    expect(page.get_by_role("list", name="Legend")).to_contain_text("suspects")

    amount = page.get_by_text(re.compile(r"messages in ticks"))
    expect(amount).to_be_visible()
    page.get_by_role("combobox", name="Shown").select_option("read")
    expect_text(page, re.compile("^9 messages in ticks"))
    page.get_by_role("searchbox", name=re.compile("^Peer")).fill("2")
    page.keyboard.press("Enter")
    expect_text(page, re.compile("^4 messages in ticks"))
    expect(page).to_have_url(re.compile(r"messages=show%3Aread\+peer%3A2"))
    page.reload()
    expect_text(page, re.compile("^4 messages in ticks"))
    page.get_by_role("searchbox", name=re.compile("^Peer")).fill("99")
    page.keyboard.press("Enter")
    expect_text(page, "No message matches the filter in these ticks.")
    page.get_by_role("button", name="Clear the filter").click()
    expect(amount).to_be_visible()


@pytest.mark.release
def test_without_store_messages_the_view_offers_gossip(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=40&tab=messages")
    expect_text(page, "The store sends no messages in these ticks.")
    page.get_by_role("button", name="Show gossip too").click()
    expect(page.get_by_role("combobox", name="Shown")).to_have_value("all")
    expect_text(page, re.compile(r"^[\d,]{3,5} messages in ticks(?!.* Only 1 in)"))


@pytest.mark.release
def test_omitted_messages_are_counted(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=200&tab=messages&messages=show:all")
    for _ in range(6):
        page.get_by_role("button", name="Zoom out").click()
    text = re.compile(
        r"^\d,\d+ messages .*\. Only 1 in \d+ is shown\. Zoom in or filter to see more\."
    )
    expect_text(page, text)


def test_the_headline_explains_why_the_read_failed(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=240")
    status(page).get_by_role("button", name=re.compile("^Why")).first.click()
    expect(explanation(page)).to_be_focused()
    expect(explanation(page)).to_contain_text("the quorum is 2")
    expect(open_steps(page).get_by_text("root cause").first).to_be_visible()
    expect(page).to_have_url(re.compile("why=operation%3D103"))
    # The cursor moves to the deciding moment, and a step shows the replicas that were queried.
    happened = page.locator("[data-what-happened]")
    expect(happened.locator("[data-caption]")).to_contain_text("1 answered, 2 needed")
    explanation(page).get_by_role("button", name=re.compile(f"tick {STARTED}")).first.click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(STARTED))
    expect(happened.locator('[data-mark="vote"]')).to_have_text(["?", "?", "?"])
    page.keyboard.press("Escape")
    expect(explanation(page)).to_have_count(0)


@pytest.mark.release
def test_focus_moves_to_the_next_explanation_when_a_message_is_followed(
    page: Page, read: str
) -> None:
    visit(page, f"{read}?tick=240&tab=messages&why=operation%3D103")
    explanation(page).get_by_role("button", name="Follow this message").first.press("Enter")
    panel = page.get_by_role("dialog", name=re.compile("message"))
    expect(panel).to_be_focused()
    expect(panel.get_by_text("root cause")).to_be_visible()
    page.keyboard.press("Escape")
    expect(panel).to_have_count(0)


@pytest.mark.release
def test_a_suspicion_has_an_explanation(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=240&peer=2")
    page.get_by_role("button", name="Why does peer 8 suspect peer 2?").click()
    panel = page.get_by_role("dialog", name=re.compile("suspect peer 2"))
    expect(panel).to_contain_text("heartbeat")
    expect(open_steps(page).get_by_text("root cause")).to_be_visible()


@pytest.mark.release
def test_a_cell_of_the_matrix_has_an_explanation(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=240&tab=members")
    matrix = page.get_by_role("application", name=re.compile("^Membership matrix"))
    matrix.focus()
    page.keyboard.press("ArrowRight")
    page.keyboard.press("Enter")
    page.locator("#view").get_by_role(
        "button", name=re.compile("^Why.*peer 1's view of peer 2")
    ).click()
    expect(page.get_by_role("dialog", name=re.compile("suspect peer 2"))).to_be_visible()


def test_messages_are_explained_by_keyboard(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=232&tab=messages&messages=show:read")
    expect_text(page, re.compile("^9 messages in ticks"))
    diagram(page).focus()
    page.keyboard.press("ArrowRight")
    description = page.locator("#message-description")
    expect(description).to_contain_text(f"Sent in tick {STARTED}, arrives in tick {STARTED + 1}")
    before = description.inner_text()
    page.keyboard.press("ArrowRight")
    expect(description).not_to_have_text(before)
    page.keyboard.press("Enter")
    panel = page.get_by_role("dialog", name=re.compile(f"{STARTED}s"))
    expect(panel).to_be_focused()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(STARTED + 1))
    page.keyboard.press("Escape")
    expect(diagram(page)).to_be_focused()
    expect_tick(page, 232)  # where the question was asked
    ticks = page.get_by_role("button", name=re.compile("^Ticks shown"))
    for key in "+", "Shift+ArrowRight":
        before = ticks.text_content() or ""
        page.keyboard.press(key)
        expect(ticks).not_to_have_text(before)
    expect_tick(page, 232)


@pytest.mark.release
def test_clicking_the_diagram_moves_the_cursor_or_explains_a_message(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=232&tab=messages&messages=show:read")
    expect_text(page, re.compile("^9 messages in ticks"))
    box = diagram(page).bounding_box()
    assert box is not None
    page.mouse.click(box["x"] + box["width"] - 60, box["y"] + 12)
    expect(page.locator("[data-tick]")).not_to_have_attribute("data-tick", "232")
    diagram(page).focus()
    page.keyboard.press("ArrowRight")
    tip = page.locator(".tip")
    expect(tip).to_contain_text("read: peer")
    page.mouse.click(*tip.evaluate(POINTED))
    expect(page.get_by_role("dialog", name=re.compile(f"{STARTED}s|operation 103"))).to_be_visible()


@pytest.mark.release
def test_the_wheel_zooms_at_the_pointer_and_does_not_scroll_the_page(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=232&tab=messages")
    ticks = page.get_by_role("button", name=re.compile("^Ticks shown"))
    expect(ticks).to_have_text(re.compile("220 – 245"))
    diagram(page).hover()
    page.mouse.wheel(0, -100)
    expect(ticks).to_have_text(re.compile("22[2-7] – 2(3[89]|4[0-3])"))
    option(page, "View", "Show as").click()
    expect(page.get_by_role("region", name="Messages as a table")).to_be_visible()
    assert page.evaluate("document.documentElement.scrollHeight <= innerHeight")


@pytest.mark.release
def test_message_table_lists_the_messages_of_the_diagram(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=232&tab=messages&messages=show:read")
    option(page, "View", "Show as").click()
    table = page.get_by_role("region", name="Messages as a table")
    expect(table.get_by_role("row")).to_have_count(10)
    expect(table).to_contain_text(f"arrives in tick {STARTED + 1}")
    table.get_by_role("button", name=re.compile(f"Why. Message {STARTED}s0")).click()
    expect(page.get_by_role("dialog", name=re.compile(f"{STARTED}s0"))).to_be_visible()


@pytest.mark.release
def test_the_shown_ticks_follow_a_running_run(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(90, f"{READ}TICKS: 10000\n", "read") + "?tab=messages")
    requests: list[str] = []
    page.on("request", lambda request: requests.append(request.url))
    page.get_by_label("Speed").select_option("slow")
    timeline = page.get_by_role("region", name="Timeline")
    since = monotonic()
    timeline.get_by_role("button", name="Play", exact=True).click()
    # The creates begin at tick 100.  A slow page may skip them, so any later tick will do.
    expect_text(page, re.compile(r"^[1-9][\d,]* messages? in ticks \d+ to \d{3,}(?!.* Only 1 in)"))
    timeline.get_by_role("button", name="Pause").click()
    # At most two queries per second, and a few at the start and end.
    queries = [address for address in requests if "/messages?" in address]
    assert len(queries) <= 2 * (monotonic() - since) + 4


def test_views_are_saved_as_images(open_page: OpenPage, read: str) -> None:
    page = open_page(f"{read}?tick=240")
    expect(page.get_by_role("group", name="Ring at tick 240", exact=True)).to_be_visible()

    def save(choice: str, file: str) -> bytes:
        with page.expect_download() as saved:
            option(page, "View", choice).click()
        name = saved.value.suggested_filename
        assert re.fullmatch(rf"ringscope-read-seed\d+-tick240-{file}", name)
        return saved.value.path().read_bytes()

    text = save("This view as SVG", "ring.svg").decode()
    assert "suspected by 7/7" in text
    assert re.search(r"read, seed \d+, tick 240", text), "an image has a caption"
    assert "http" not in text.replace("http://www.w3.org/", "")
    assert save("This view as PNG", "ring.png").startswith(b"\x89PNG")
    assert save("Timeline as PNG", "timeline.png").startswith(b"\x89PNG")
    for key, tab in ("m", "messages"), ("l", "members"):
        page.keyboard.press(key)
        expect(page.locator(f"[data-picture={tab}] canvas")).to_be_visible()
        assert save("This view as PNG", f"{tab}.png").startswith(b"\x89PNG")


@pytest.mark.release
def test_message_view_is_accessible_also_on_a_phone(page: Page, read: str) -> None:
    visit(page, f"{read}?tick=240&tab=messages&why=operation%3D103")
    expect(explanation(page).get_by_text("root cause").first).to_be_visible()
    assert serious_in_both_themes(page, "#view") == []
    option(page, "View", "Show as").click()
    expect(page.get_by_role("region", name="Messages as a table")).to_be_visible()
    assert serious_in_both_themes(page, "#view") == []

    page.set_viewport_size({"width": 360, "height": 740})
    visit(page, f"{read}?tick=240&tab=messages&why=operation%3D103")
    expect(explanation(page)).to_contain_text("the quorum is 2")
    expect(diagram(page)).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") <= 360


@pytest.mark.release
def test_a_replay_of_a_log_offers_no_messages(
    open_page: OpenPage, run_at: RunAt, read: str
) -> None:
    page = open_page("/")
    log = page.evaluate("run => fetch(`/api${run}/dbg.log`).then((r) => r.text())", read)
    grading = page.evaluate(
        """async log => {
            const form = new FormData();
            form.append("log", new File([log], "dbg.log"));
            const answer = await fetch("/api/grade-log", { method: "POST", body: form });
            return answer.json();
        }""",
        log,
    )
    replay = grading["sets"][0]["logs"][0]["replay"]
    page.goto(page.url.split("/", 3)[0] + "//" + page.url.split("/")[2] + f"/runs/{replay}")
    expect(part(page, "members")).to_be_visible()
    expect(page.get_by_role("tab", name="Messages")).to_have_count(0)
    expect(page.get_by_role("button", name=re.compile("^Why"))).to_have_count(0)


@pytest.mark.release
def test_one_click_creates_a_branch_in_which_a_message_is_lost(
    open_page: OpenPage, run_at: RunAt
) -> None:
    run = run_at(30, "MAX_NNB: 3\nTICKS: 60\nAT 20 CREATE tea hot VIA 1\n", "three")
    page = open_page(f"{run}?tick=25&tab=messages&why=message%3D20s1")
    page.get_by_role("button", name="Lose it").click()
    expect(page).not_to_have_url(re.compile(re.escape(run)))
    expect(
        page.get_by_text("the next 'create' message from peer 1 to peer 3 is lost").first
    ).to_be_attached()
