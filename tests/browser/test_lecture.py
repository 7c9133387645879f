"""A lecture with three phones and a clicker, on a server whose token only the teacher has."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import expect
from tests.browser.diagnostics import serving

from ringscope.benchmarks.lecture import press_until

from .test_access import OpenPage, serious

PHONE = {"width": 390, "height": 844}
LESSON = """
title = "Who is left?"
summary = "Two guesses."
minutes = 1
seed = 1
scenario = "MAX_NNB: 4\\nTICKS: 40\\nAT 20 FAIL 3"
[[steps]]
wait = "tick 5"
text = "Four peers run."
question = { ask = "Will peer 3 crash?", choices = [
    { text = "Yes", when = "peer 3 is down", because = "It does." },
    { text = "No", when = "never peer 3 is down", because = "Wait and see." },
] }
[[steps]]
wait = "peer 3 is down"
text = "It has crashed."
question = { ask = "Will <b>peer 2</b> crash?", choices = [
    { text = "Yes", when = "peer 2 is down", because = "Crashes do not spread." },
    { text = "No", when = "never peer 2 is down", because = "It runs on." },
] }
[[steps]]
wait = "tick 25"
text = "Three are left."
"""
DROP = """text => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([text], "left.toml"));
    dispatchEvent(new DragEvent("drop", { dataTransfer }));
}"""

#: Holds back all animation frames until `release()`: the run stays on its way to the answer.
HOLD = """() => {
    const [request, held] = [requestAnimationFrame, []];
    window.requestAnimationFrame = (draw) => -held.push(draw);
    window.release = () => {
        window.requestAnimationFrame = request;
        held.forEach((draw) => request(draw));
    };
}"""


@pytest.fixture
def address(tmp_path: Path) -> Iterator[str]:
    (tmp_path / "token").write_text("secret")
    with serving(tmp_path / "instance", f"--token-file={tmp_path}/token") as found:
        yield found


@pytest.mark.release
def test_students_vote_by_phone_and_open_the_lesson_from_a_short_link(
    open_page: OpenPage, address: str
) -> None:
    wall = open_page("/learn", reduced_motion="reduce")
    expect(wall.get_by_role("main")).to_be_visible()
    wall.evaluate(DROP, LESSON)
    wall.get_by_role("button", name="Invite the class").click()
    wall.get_by_role("textbox", name="Token").fill("secret")
    wall.keyboard.press("Enter")
    path = str(wall.locator("[data-address]").get_attribute("href")).removeprefix(address)
    phones = [open_page(url, viewport=PHONE) for url in (path, path, "/join")]
    phones[2].get_by_label("The code").fill(path.removeprefix("/join/").upper())
    phones[2].keyboard.press("Enter")
    expect(wall.get_by_text("3 phones joined")).to_be_visible()

    for ask, right in ("Will peer 3 crash?", "Yes"), ("Will <b>peer 2</b> crash?", "No"):
        press_until(wall, f".quiz:has-text('{ask}')")
        guesses = [*zip(phones, ("Yes", "Yes", "No"), strict=True)]
        for phone, guess in guesses:
            expect(phone.get_by_role("heading")).to_have_text(ask)
            phone.get_by_role("button", name=guess).click()
        expect(wall.locator(".quiz button")).to_contain_text(
            [re.compile(r"Yes\s*2"), re.compile(r"No\s*1")]
        )
        wall.evaluate(HOLD)
        wall.keyboard.press("PageDown")
        for phone in phones:
            expect(phone.get_by_role("status")).to_contain_text(
                "Watch what happens on the big screen"
            )
            expect(phone.get_by_role("button", name="Yes")).to_be_disabled()
        expect(wall.locator(".quiz [data-votes]")).to_have_text(["2", "1"])
        expect(wall.locator(".quiz .right")).to_have_count(0)
        wall.evaluate("release()")
        expect(wall.locator(".quiz .right")).to_contain_text(right)
        expect(wall.locator('[data-peer="3"]')).not_to_have_attribute("data-status", "alive")
        for phone, guess in guesses:
            verdict = "Right." if guess == right else "Wrong."
            expect(phone.get_by_role("status")).to_contain_text(verdict)
    student = phones[0]
    student.reload()
    expect(student.get_by_role("status")).to_contain_text("Crashes do not spread.")
    assert serious(student) == []

    press_until(wall, "dialog")
    expect(student.get_by_role("heading")).to_have_text("You got 1 of 2 right.")
    hardest = wall.get_by_role("dialog").get_by_role("listitem").first
    expect(hardest).to_contain_text(re.compile("peer 2.*1 of 3 right.*2 guessed: Yes", re.S))
    wall.get_by_role("button", name="End the lecture").click()
    expect(wall.get_by_text("Lecture ended")).to_be_visible()

    wall.keyboard.press("Escape")
    wall.get_by_role("button", name="Share").click()
    wall.get_by_role("button", name="Make a short address").click()
    short = str(wall.locator("[data-address]").get_attribute("href"))
    assert re.fullmatch(r"/learn/\w{5}", short.removeprefix(address))
    student.emulate_media(reduced_motion="reduce")
    student.goto(short)
    press_until(student, "text=Three are left.")

    # The run of the teacher stays as it is: the student plays on in a branch.
    how = {"text": "MAX_NNB: 4\nTICKS: 40\n", "paused": True}
    token = {"Authorization": "Bearer secret"}
    run = wall.request.post(f"{address}/api/runs", data=how, headers=token).json()["id"]
    student.goto(f"{address}/runs/{run}?story=1")
    student.wait_for_selector(".story:not(.moving)")
    assert wall.request.get(f"{address}/api/runs/{run}").json()["tick"] == 0
