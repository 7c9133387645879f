"""The main job, as a person does it. The server and the static site must both allow it."""

import re

from playwright.sync_api import Page, expect

#: As the course hands it out: no seed, no length, and no newline at the end.
READ_CONF = "MAX_NNB: 10\nCRUD_TEST: READ"
#: A run that stands ten ticks before its first read, and is so slow that no click comes too late.
BEFORE_THE_READ = {"scenario": "read", "tick": 140, "paused": True, "speed": 0.1}
SMALL_LAPTOP = {"width": 1280, "height": 720}

DROP = """text => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([text], "read.conf"));
    document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
}"""


def drops_a_conf_and_sees_it_pass(page: Page, hurry: bool = True) -> None:
    """Without `hurry` the person touches nothing, and the run takes about 40 seconds."""
    expect(page.get_by_role("button", name="Load a .conf")).to_be_in_viewport(ratio=1)
    page.evaluate(DROP, READ_CONF)
    status = page.get_by_role("region", name="Status")
    expect(page.get_by_role("banner")).to_contain_text("built-in store")
    page.evaluate("""() => {
        window.tones = new Set();
        const note = () => tones.add(document.querySelector("[data-tone].status")?.dataset.tone);
        new MutationObserver(note).observe(document.body, { subtree: true, attributes: true });
    }""")
    if hurry:
        page.get_by_label("Speed").select_option("0")
    expect(status).to_contain_text("Passed all 6 checks.")
    assert not {"bad", "doubtful"} & {*page.evaluate("[...tones]")}, "the course's test is calm"

    in_sight = (
        page.locator("[data-picture=ring]"),
        page.get_by_role("application", name="Membership matrix"),
        page.get_by_role("region", name="Events").get_by_role("listitem").first,
        page.get_by_label("Operation to send"),
        page.locator("[data-transaction]").first,
        page.locator("[data-verdict=passed]").nth(5),
    )
    for part in in_sight:
        expect(part).to_be_in_viewport(ratio=0.99)
    expect(page.get_by_role("region", name="Events")).to_contain_text("Read of banut succeeds")


def crashes_two_replicas_and_asks_why(page: Page) -> None:
    """The page shows a run that was started with `BEFORE_THE_READ`."""
    for replica in 8, 10:
        peer = page.locator(f'[data-peer="{replica}"]')
        peer.click()
        page.get_by_role("button", name="Crash", exact=True).click()
        expect(peer).to_have_attribute("data-status", "crashed")
    page.get_by_label("Speed").select_option("fast")

    lost = page.locator("[data-verdict=inapplicable]", has_text="Read a key").first
    expect(lost).to_be_in_viewport(ratio=0.99)
    status = page.get_by_role("region", name="Status")
    expect(status).to_have_attribute("data-tolerance", "beyond_limits")
    expect(status).to_have_attribute("data-tone", "doubtful")
    expect(status).to_contain_text(re.compile(r"your crash of peers 8 and 10\. .*no answer"))
    status.get_by_role("button", name="Why?").click()
    why = page.get_by_role("dialog", name=re.compile("^Why .*banut"))
    expect(why.locator("li.root")).to_contain_text(["(AT 140 FAIL 8)", "FAIL 10)"])
    expect(why.locator("[data-what-happened] [data-caption]")).to_contain_text(
        "1 answered, 2 needed"
    )
    expect(why.locator("[data-other-run] [data-caption=good]")).to_contain_text("read banut")
