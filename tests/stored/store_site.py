"""Visit the static site of a release, and keep its links and what the browser has stored.

`record.py` calls this module, after `store.py` has filled the folder.
"""

import gzip
import json
import re
from contextlib import suppress
from pathlib import Path

from playwright.sync_api import Error, Page, expect
from tests.stored.store import NODE, OWN

from ringscope.benchmarks.browser import browsing
from ringscope.benchmarks.site import READY, ask_engine, static_host
from ringscope.server.static_site.build import build_site

expect.set_options(timeout=180_000)


def shared(page: Page) -> dict[str, str]:
    """Return the link that the page offers for its run, and what the run is."""
    page.get_by_role("button", name="Share", exact=True).click()
    if (with_code := page.get_by_label("Include my code")).count():
        with_code.check()
    field = page.get_by_role("dialog").get_by_role("textbox").first
    expect(field).to_have_value(re.compile("/play/#"))
    while not (link := field.input_value().partition("/course/")[2]):
        pass  # it is made anew while the run plays
    page.keyboard.press("Escape")
    newest = max(json.loads(ask_engine(page, "/api/runs")), key=lambda run: run["created"])
    path = f"/api/runs/{newest['id']}"
    with suppress(Error):  # it is at its end already
        ask_engine(page, f"{path}/step", {"ticks": 200})
    state = json.loads(ask_engine(page, f"{path}/hash"))
    return {"link": link, "run": newest["id"], "run_id": newest["run_id"], **state}


def drop(page: Page, name: str, text: str) -> None:
    page.evaluate(
        """([name, text]) => {
          const dataTransfer = new DataTransfer();
          dataTransfer.items.add(new File([text], name));
          document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
        }""",
        [name, text],
    )


def store_visit(folder: Path, site: Path) -> None:
    build_site(site, demos=[])
    with browsing() as browser, static_host(site) as (address, _):
        page = browser.new_page(viewport={"width": 1440, "height": 900})
        page.set_default_timeout(180_000)
        page.goto(address)
        page.wait_for_selector(READY, state="attached")
        body = {"text": OWN, "name": "own", "tick": 150, "paused": True}
        run = json.loads(ask_engine(page, "/api/runs", body))["id"]
        ask_engine(page, f"/api/runs/{run}/actions", {"line": "FAIL 3"})
        ask_engine(page, f"/api/runs/{run}/step", {"ticks": 20})
        page.goto(f"{address}?at=runs/{run}")
        links = {"run": shared(page)}
        drop(page, "mine.py", NODE.format(3))
        page.get_by_role("button", name="Save and run").click()
        expect(page.locator("[data-peer]")).to_have_count(4)
        links["node"] = shared(page)
        drop(page, "coffee.toml", (folder / "lesson.toml").read_text("utf-8"))
        expect(page).to_have_url(re.compile("/learn/#"))
        links["lesson"] = {"link": page.url.partition("/course/")[2]}
        [storage] = page.context.storage_state(indexed_db=True)["origins"]
    del storage["origin"]
    (folder / "site-links.json").write_text(json.dumps(links, indent=1))
    (folder / "site-storage.json.gz").write_bytes(gzip.compress(json.dumps(storage).encode()))
