"""Benchmark a lecture, in which a real browser presents a question and simulated phones answer.

All phones connect from the same IP address.
"""

import json
import random
import re
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import Any
from urllib.parse import urljoin

import numpy as np

from ringscope.benchmarks.browser import (
    CannotMeasureError,
    ask,
    browsing,
    check_built,
    frame_rates,
    serving,
)
from ringscope.benchmarks.measure import Bench

_TOKEN = "bench"
_MAX_PRESSES = 50
#: The maximum time that a phone's page waits before it polls again after a new question, in
#: seconds.
_MAX_PAUSE = 3.0


class SimulatedPhone:
    """Sends the same requests as a student's phone that has opened the lecture's join `url`.

    Each request uses a new connection, as it would behind a proxy.
    """

    def __init__(self, url: str, number: int) -> None:
        self._url = url.replace("/join/", "/api/lectures/") + "/ballot"
        self._headers = {"Ringscope-Guest": f"{number:016}"}
        for file in re.findall(r'(?:src|href)="([^"]+)"', ask(url).decode()):
            ask(urljoin(url, file))
        self._ballot = json.loads(ask(self._url, None, self._headers))

    def wait_for_question(self, revealed: bool) -> None:
        """Block until the phone has a question or, if `revealed` is true, its correct answer."""
        if revealed:
            time.sleep(random.uniform(0, _MAX_PAUSE))
        while not (poll := self._ballot["poll"]) or (revealed and poll["right"] is None):
            url = f"{self._url}?version={self._ballot['version']}"
            self._ballot = json.loads(ask(url, None, self._headers))

    def vote(self) -> None:
        """Answer the current question with a random choice."""
        poll = self._ballot["poll"]
        choice = random.randrange(len(poll["choices"]))
        ask(self._url, {"poll": poll["number"], "choice": choice}, self._headers)


def lecture(bench: Bench) -> None:
    """Measure vote latency, lost votes and the presenter's frame rate during a lecture.

    The server requires a token, which the presenter has and the phones do not.
    """
    check_built()
    folder = bench.folder("lecture")
    (folder / "token").write_text(_TOKEN)
    with (
        # The pool must close last, because its threads wait until the server stops.
        ThreadPoolExecutor(2 * bench.scale.phones) as pool,
        browsing() as browser,
        serving(folder / "instance", "--token-file", str(folder / "token")) as address,
    ):
        _run_lecture(
            bench, pool, browser.new_page(viewport={"width": 1920, "height": 1080}), address
        )


def press_until(wall: Any, selector: str) -> None:
    """Press PageDown on the presenter's page `wall` until an element matches `selector`.

    Raises `CannotMeasureError` if no such element appears.
    """
    for _ in range(_MAX_PRESSES):
        wall.wait_for_selector(".story:not(.moving)")
        if wall.locator(selector).count():
            return
        wall.keyboard.press("PageDown")
    raise CannotMeasureError(f"the presenter's page never showed {selector}")


def _run_lecture(bench: Bench, pool: ThreadPoolExecutor, wall: Any, address: str) -> None:
    phone_count = bench.scale.phones
    seconds = bench.scale.seconds
    lesson = json.loads(ask(f"{address}/api/lessons"))[0]["name"]
    wall.goto(f"{address}/learn/{lesson}#token={_TOKEN}")
    wall.get_by_role("button", name="Invite the class").click()
    url = wall.locator("[data-address]").get_attribute("href")
    phones = list(pool.map(lambda n: SimulatedPhone(url, n), range(phone_count)))
    waiting: list[Future[None]] = []

    def attend(phone: SimulatedPhone) -> float | None:
        """Wait for the question and vote. Return the vote's latency in ms, or None if it failed."""
        phone.wait_for_question(revealed=False)
        waiting.append(pool.submit(phone.wait_for_question, revealed=True))
        time.sleep(random.uniform(0, seconds))
        with suppress(OSError):
            return 1000 * bench.time(phone.vote)
        return None

    votes = pool.map(attend, phones)
    press_until(wall, ".quiz")
    frames = [frame_rates(wall, seconds / 3)[0] for _ in range(3)]
    waited = [latency for latency in votes if latency is not None]
    wall.keyboard.press("PageDown")
    # The page plays the run before it reveals the answer.
    wall.wait_for_function("() => document.querySelector('.quiz .right')")
    began = bench.clock()
    for phone in waiting:
        phone.result()
    revealed = 1000 * (bench.clock() - began)
    [result] = json.loads(ask(url.replace("/join/", "/api/lectures/")))["results"]
    note = f"{phone_count} phones answer within {seconds:g} s"
    bench.add(
        "lecture.lost",
        "answer",
        [phone_count - sum(result["votes"])],
        f"answers that were not counted; {note}",
    )
    bench.add(
        "lecture.p95", "ms", [float(np.percentile(waited, 95))], "time until an answer is counted"
    )
    bench.add(
        "lecture.wall", "frame/s", frames, "drawn by the presenter's page while the votes arrive"
    )
    bench.add("lecture.reveal", "ms", [revealed], "time until the last phone has the right answer")
