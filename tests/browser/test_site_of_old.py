"""A visitor of an earlier release's static site comes back, and follows its links."""

import gzip
import json

import pytest
from playwright.sync_api import expect
from tests.stored.test_stored import since_0_8

from ringscope.benchmarks.site import READY, ask_engine, static_host


@pytest.mark.release
@since_0_8
def test_browser_storage_and_links_of_an_older_site_still_open(release, browser, static_site):
    kept = json.loads(gzip.decompress((release.folder / "site-storage.json.gz").read_bytes()))
    with static_host(static_site) as (address, _):
        state = {"cookies": [], "origins": [kept | {"origin": address.removesuffix("/course/")}]}
        with browser.new_context(storage_state=state) as context:
            page = context.new_page()
            page.goto(f"{address}?at=write/mine")
            expect(page.get_by_role("textbox", name="mine.py")).to_contain_text("AT 20 CREATE tea")
            page.wait_for_selector(READY, state="attached")
            for then in (release.links["run"], release.links["node"]):
                found = ask_engine(page, f"/api/runs/{then['run']}/hash?tick={then['tick']}")
                assert json.loads(found)["hash"] == then["hash"]

        with browser.new_context() as context:
            page = context.new_page()
            page.goto(address + release.links["lesson"]["link"])
            expect(page.locator("body")).to_contain_text(
                release.expected["lesson"]["played"]["title"]
            )
            expect(page.locator("[data-peer]")).to_have_count(6)
            for kind, peers in {"run": 6, "node": 4}.items():
                page.goto(address + release.links[kind]["link"])
                if kind == "node":
                    page.get_by_role("button", name="Run this code").click()
                expect(page.locator("[data-peer]")).to_have_count(peers)
                runs = json.loads(ask_engine(page, "/api/runs"))
                assert release.links[kind]["run_id"] in [run["run_id"] for run in runs]
