"""Measure the static site, which runs Ringscope inside the browser, without a server.

This can also check that the site gives the same results as a server. Run
`python -m ringscope.benchmarks.site --help` for the options.
"""

import json
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import click
from flask import Flask

from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.benchmarks.browser import browsing
from ringscope.server.static_site.prepared import empty_server
from ringscope.simulation.scenario import parse_scenario

READY = "[data-engine=ready]"
_COMPARED_TOPICS = ("dbg.log", "grade", "hash")
_FETCH_JS = """async ([path, body]) => {
  const headers = { "Content-Type": "application/json" };
  const init = body ? { method: "POST", headers, body: JSON.stringify(body) } : {};
  const answer = await ringscope.fetch(path, init);
  if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
  return answer.text();
}"""
#: JavaScript that resumes the open run until its end. It returns the total time and the gaps
#: between frames, in milliseconds.
_PLAY_JS = """async ([run, last]) => {
  const began = performance.now(), gaps = [];
  await ringscope.fetch(`/api/runs/${run}/resume`, { method: "POST" });
  let before = await new Promise(requestAnimationFrame);
  while (document.querySelector("[data-tick]").dataset.tick < last) {
    const now = await new Promise(requestAnimationFrame);
    gaps.push(now - before);
    before = now;
  }
  return [performance.now() - began, gaps];
}"""


@contextmanager
def static_host(site: Path) -> Iterator[tuple[str, list[str]]]:
    """Serve the folder `site` over HTTP under a sub-path, during the `with` block.

    Yields the site's URL, and a list to which each requested path is appended.
    """
    requested: list[str] = []

    class Handler(SimpleHTTPRequestHandler):
        def log_message(self, *_: object) -> None:
            requested.append(self.path)

    class Host(ThreadingHTTPServer):
        def handle_error(self, *_: object) -> None:
            """Ignore errors, because the browser drops its connections when it leaves a page."""

    with Host(("127.0.0.1", 0), partial(Handler, directory=site.parent)) as host:
        threading.Thread(target=host.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{host.server_port}/{site.name}/", requested
        finally:
            host.shutdown()


def ask_engine(page: Any, path: str, body: dict[str, Any] | None = None) -> str:
    """Send a REST request to the Ringscope that runs inside `page`, and return the response text.

    The request is a POST if there is a `body`, and a GET otherwise.
    """
    return str(page.evaluate(_FETCH_JS, [path, body]))


def random_scenario(number: int) -> str:
    """Return the text of a scenario with a course test, random faults and competing clients.

    `number` is the random seed.
    """
    choose = random.Random(number).choice
    tests = ["SINGLE_FAILURE: 0", "SINGLE_FAILURE: 1", "CRUD_TEST: CREATE", "CRUD_TEST: DELETE"]
    text = (
        f"MAX_NNB: {choose([7, 10, 10, 16, 30])}\nTICKS: {choose([200, 400])}\n{choose(tests)}\n"
        f"MEMBERSHIP: {choose(['GOSSIP', 'GOSSIP', 'ALL_TO_ALL'])}\nRULES: {choose([6, 7, 7])}\n"
        f"SEED: {number}\n"
    )
    return RandomSchedules(parse_scenario(text, "random")).schedule(number).scenario.text


def differences(
    page: Any, server: Flask, text: str, topics: Sequence[str] = _COMPARED_TOPICS
) -> list[str]:
    """Run the scenario `text` both in the browser and on `server`, and return what differs.

    `topics` are the REST resources of the run to compare, such as "grade". The result lists those
    that differ, and "run id" if the run ids differ.
    """

    def answers(send: Callable[..., str]) -> dict[str, str]:
        body = {"text": text, "tick": parse_scenario(text, "compared").ticks, "paused": True}
        run = json.loads(send("/api/runs", body))
        found = {topic: send(f"/api/runs/{run['id']}/{topic}") for topic in topics}
        without_id = {topic: answer.replace(run["id"], "") for topic, answer in found.items()}
        return {"run id": run["run_id"], **without_id}

    def ask_server(path: str, body: object = None) -> str:
        method = "POST" if body else "GET"
        return server.test_client().open(path, method=method, json=body, buffered=True).text

    in_browser = answers(partial(ask_engine, page))
    on_server = answers(ask_server)
    return [topic for topic in in_browser if in_browser[topic] != on_server[topic]]


def _compare(page: Any, address: str, count: int) -> None:
    page.goto(address)
    page.wait_for_selector(READY, state="attached")
    equal = 0
    with TemporaryDirectory() as instance, empty_server(Path(instance)) as server:
        for number in range(count):
            if found := differences(page, server, random_scenario(number)):
                click.echo(f"random_scenario({number}) differs in {', '.join(found)}")
            equal += not found
    click.echo(
        f"{equal} of {count} scenarios match the server in run id, {', '.join(_COMPARED_TOPICS)}"
    )
    raise SystemExit(equal < count)


def _measure(page: Any, address: str, megabits: float) -> None:
    network = page.context.new_cdp_session(page)
    network.send("Network.enable")
    conditions = {"latency": 30, "downloadThroughput": megabits * 125_000, "uploadThroughput": -1}
    network.send("Network.emulateNetworkConditions", {"offline": False, **conditions})
    loaded = "performance.getEntries().reduce((sum, e) => sum + (e.transferSize ?? 0), 0) / 1e6"
    for visit in (f"first visit, {megabits:g} Mbit/s", "second visit"):
        began = time.monotonic()
        page.goto(f"{address}?at=runs/demo-two-crashes&story=1", wait_until="commit")
        for part, selector in (("story", ".story [data-peer]"), ("engine", READY)):
            page.wait_for_function("selector => document.querySelector(selector)", arg=selector)
            seconds = time.monotonic() - began
            click.echo(f"{visit}: {part} after {seconds:.1f} s, {page.evaluate(loaded):.2f} MB")
        page.evaluate("navigator.serviceWorker.ready")
    for peers, ticks in ((10, 700), (100, 700)):
        text = f"MAX_NNB: {peers}\nTICKS: {ticks}\nCRUD_TEST: READ\n"
        run = json.loads(ask_engine(page, "/api/runs", {"text": text, "paused": True, "speed": 0}))
        page.goto(f"{address}?at=runs/{run['id']}")
        page.wait_for_selector("[data-tick]")
        milliseconds, gaps = page.evaluate(_PLAY_JS, [run["id"], ticks - 1])
        click.echo(
            f"{peers} peers, {ticks} ticks, watched: {ticks / milliseconds * 1000:.0f} ticks and "
            f"{len(gaps) / milliseconds * 1000:.0f} frames a second, the longest "
            f"{max(gaps, default=0):.0f} ms"
        )


@click.command()
@click.argument("site", default="build/site", type=click.Path(exists=True, path_type=Path))
@click.option(
    "--compare",
    default=0,
    help="Compare this many random runs with a server's results, instead of measuring.",
)
@click.option("--megabits", default=20.0, help="Emulate a connection with this speed, in Mbit/s.")
def main(site: Path, compare: int, megabits: float) -> None:
    """Measure the download size and speed of the static site that `make site` wrote to SITE."""
    with static_host(site.resolve()) as (address, _), browsing() as browser:
        page = browser.new_page(viewport={"width": 1440, "height": 900})
        page.set_default_timeout(300_000)
        if compare:
            _compare(page, address, compare)
        else:
            _measure(page, address, megabits)


if __name__ == "__main__":
    main()
