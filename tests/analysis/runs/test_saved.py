"""A saved run says the same as the run itself, at every tick."""

import json
import zlib
from base64 import b64decode, b64encode
from hashlib import sha256
from html.parser import HTMLParser
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from ringscope.analysis.exports.traces import ExportTooLargeError
from ringscope.analysis.runs import saved_page as saved_run
from ringscope.analysis.runs.engine import RunEngine
from ringscope.analysis.runs.info import run_info
from ringscope.analysis.runs.saved_page import (
    SavedRun,
    SaveError,
    check_size,
    difference,
    save_run,
    saved_page,
    whole_page,
)
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.snapshot import Snapshot

#: Peers join late, fail, and are cut off; keys come, change and go.
EVENTFUL = """MAX_NNB: 5
TICKS: 120
AT 40 CREATE a one
AT 41 CREATE b two
AT 50 FAIL 3
AT 60 UPDATE a three
AT 70 JOIN 6
AT 80 DELETE b
AT 90 PARTITION 1,2 | 4,5,6 UNTIL 110
"""


def inputs_of(text: str = EVENTFUL) -> RunInputs:
    return RunInputs("eventful", text, 7, ("AT 55 RESTART 3",))


def save(inputs: RunInputs, until: int) -> SavedRun:
    return save_run(inputs, run_info(inputs, "r", until, "finished"))


def plain(snapshot: Snapshot) -> dict[str, Any]:
    return dict(msgspec.to_builtins(snapshot))


def unpack(saved: SavedRun) -> list[dict[str, Any]]:
    """The snapshots, as the page computes them from the file."""
    first, *differences = msgspec.json.decode(msgspec.json.encode(saved.pictures))
    snapshots = [first]
    for changed in differences:
        snapshot = snapshots[-1] | changed
        for field in changed.keys() & {"peers", "keys"}:
            changes = changed[field]
            snapshot[field] = changes["all"] if "all" in changes else list(snapshots[-1][field])
            for at, new in zip(changes.get("at", ()), changes.get("to", ()), strict=True):
                snapshot[field][at] = new
        snapshots.append(snapshot)
    return snapshots


@pytest.mark.slow
def test_a_saved_run_has_every_snapshot_and_every_grade() -> None:
    inputs = inputs_of()
    saved = save(inputs, 120)
    snapshots = unpack(saved)
    engine = RunEngine(inputs, "r")
    assert len(snapshots) == 121
    for tick, snapshot in enumerate(snapshots):
        assert msgspec.json.encode(snapshot) == msgspec.json.encode(
            plain(engine.cluster.snapshot())
        )
        last = [grade for grade in saved.grades if grade.tick <= tick][-1]
        assert msgspec.structs.replace(last, tick=tick) == engine.grade(tick, injected=True)
        if tick < 120:
            engine.advance(tick + 1)
    assert saved.history == engine.history()
    assert saved.consistency == engine.keys(120)


@pytest.mark.slow
def test_a_saved_run_has_all_messages_and_explanations_up_to_its_limits(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    inputs = inputs_of(f"{EVENTFUL}AT 100 READ nothing\n")
    saved = save(inputs, 120)
    assert saved.messages is not None
    series = saved.history.series
    assert saved.messages.total == len(saved.messages.ids) == sum(series.sent)
    assert saved.plots["traffic"]["data"][0]["y"] == list(series.sent)
    rerun = inputs.rerun(120)
    assert {query: replace(why, other_run="") for query, why in saved.why.items()} == {
        f"operation={op.transaction}": WhyOperation(op.transaction).answer(rerun)
        for op in saved.history.operations
    } | {"violated=accuracy": WhyProperty("accuracy").answer(rerun)}
    monkeypatch.setattr(saved_run, "MAX_SAVED_MESSAGES", 10)
    monkeypatch.setattr(saved_run, "MAX_EXPLAINED", 1)
    less = save(inputs, 120)
    assert less.messages is None
    [answer] = (why for query, why in less.why.items() if query.startswith("operation="))
    assert "(read nothing" in answer.question, "the failed one is explained first"


def test_a_saved_run_includes_the_run_without_the_cause_at_the_explained_ticks(monkeypatch) -> None:
    text = "MAX_NNB: 3\nTICKS: 60\nAT 20 CREATE a one\nAT 32 READ a VIA 1\n"
    inputs = RunInputs("x", text, 1, ("AT 30 FAIL 2", "AT 30 FAIL 3"))
    saved = save(inputs, 60)
    answer = saved.why["operation=2"]
    other = saved.other_runs[answer.other_run]
    assert [op.outcome for op in other.history.operations] == ["success", "success"]
    assert {picture["tick"] - 1 for picture in other.pictures[1:]} >= {
        step.tick for step in answer.steps
    }
    assert len(other.pictures) < 10
    monkeypatch.setattr(saved_run, "MAX_OTHER_RUNS", 0)
    assert save(inputs, 60).why["operation=2"].other_run == ""


def test_a_saved_run_ends_at_the_live_tick() -> None:
    saved = save(inputs_of(), 60)
    assert len(saved.pictures) == 61
    assert saved.info.tick == 60
    assert all(operation.started < 60 for operation in saved.history.operations)


def test_snapshot_difference_contains_only_the_changes() -> None:
    before = inputs_of().cluster().snapshot()
    assert difference(before, before) == {}
    changed = msgspec.structs.replace(before.peers[1], copies=99)
    peers = (before.peers[0], changed, *before.peers[2:])
    after = msgspec.structs.replace(before, peers=peers)
    assert difference(before, after) == {"peers": {"at": [1], "to": [changed]}}


@pytest.mark.parametrize(("peers", "ticks"), [(65, 10), (64, 600), (10, 30_000)])
def test_a_too_large_run_is_refused_with_an_alternative(peers: int, ticks: int) -> None:
    with pytest.raises(
        ExportTooLargeError, match=r"Save the run as \.conf or events\.jsonl instead"
    ):
        check_size(peers, ticks)


@pytest.mark.parametrize(("peers", "ticks"), [(64, 400), (10, 700), (1, 100_000)])
def test_usual_runs_pass_the_size_check(peers: int, ticks: int) -> None:
    check_size(peers, ticks)


SCRIPT = 'const html = "<!--[--></script><script>alert(1)</script>";'
HOSTILE = """MAX_NNB: 3
TICKS: 30
AT 20 CREATE "</script><img src=x onerror=alert(1)>" "<!--<script>"
"""


class Reader(HTMLParser):
    """Collects the elements of a page, each with its attributes and its text."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.elements: list[tuple[str, dict[str, str | None], str]] = []
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append((tag, dict(attrs), ""))

    def handle_endtag(self, tag: str) -> None:
        self.elements.append(("", {}, ""))

    def handle_data(self, data: str) -> None:
        if self.elements:
            tag, attributes, text = self.elements[-1]
            self.elements[-1] = (tag, attributes, text + data)

    def named(self, tag: str) -> list[tuple[dict[str, str | None], str]]:
        return [(attributes, text) for name, attributes, text in self.elements if name == tag]


@pytest.fixture
def static(tmp_path: Path) -> Path:
    (tmp_path / "offline").mkdir()
    (tmp_path / "offline" / "page.js").write_text(SCRIPT)
    (tmp_path / "offline" / "page.css").write_text("p::before { content: '</style>' }")
    return tmp_path


def test_a_saved_page_embeds_the_compressed_run(static: Path) -> None:
    saved = save(inputs_of(), 60)
    page = Reader(saved_page(saved, static))
    [(_, packed)] = [script for script in page.named("script") if script[0].get("id") == "run"]
    found: dict[str, Any] = json.loads(zlib.decompress(b64decode(packed)))
    assert found["info"]["name"] == "eventful"
    assert len(found["pictures"]) == 61


def test_no_text_of_a_run_becomes_markup(static: Path) -> None:
    text = saved_page(save(inputs_of(HOSTILE), 30), static)
    page = Reader(text)
    assert [tag for tag, _, _ in page.elements].count("script") == 2
    assert page.named("img") == []
    assert len(page.named("style")) == 1
    assert text.count("<!--") == 0
    assert text.count("</script") == 2


def test_only_the_script_of_the_page_may_run_and_nothing_is_loaded(static: Path) -> None:
    page = Reader(saved_page(save(inputs_of(), 10), static))
    [policy] = [m["content"] for m, _ in page.named("meta") if "http-equiv" in m]
    [script] = [text for attributes, text in page.named("script") if "id" not in attributes]
    digest = b64encode(sha256(script.encode()).digest()).decode()
    assert policy is not None
    assert f"script-src 'sha256-{digest}'" in policy
    assert policy.startswith("default-src 'none'")
    assert not [a for _, a, _ in page.elements if "src" in a or "href" in a]


def test_the_same_run_gives_the_same_file(static: Path) -> None:
    assert saved_page(save(inputs_of(), 60), static) == saved_page(save(inputs_of(), 60), static)


def test_saving_without_a_built_frontend_suggests_make_setup(tmp_path: Path) -> None:
    with pytest.raises(SaveError, match="build it with `make setup`"):
        saved_page(save(inputs_of(), 2), tmp_path)


def test_a_scenario_becomes_a_page_without_a_server(static: Path) -> None:
    scenario = parse_scenario("MAX_NNB: 3\nTICKS: 30\n", "small")
    page = Reader(whole_page(RunInputs.of(scenario, 5), static))
    [(_, packed)] = [script for script in page.named("script") if script[0].get("id") == "run"]
    info = json.loads(zlib.decompress(b64decode(packed)))["info"]
    assert (info["name"], info["seed"], info["tick"], info["state"]) == ("small", 5, 30, "finished")
