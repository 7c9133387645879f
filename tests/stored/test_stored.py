"""What earlier releases stored opens, with equal operations, outcomes and grades."""

import gzip
import json
import shutil
from pathlib import Path

import pytest
from tests.stored.releases import RELEASES, Release

import ringscope as rs
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson

each_release, since_0_8, since_0_9, since_0_10 = (
    pytest.mark.parametrize("release", RELEASES[first:], ids=lambda release: release.folder.name)
    for first in range(4)
)


def operations(run: rs.Run) -> list[str]:
    return [
        f"{op.kind} {op.key} {op.started}-{op.ended} {op.outcome}"
        for op in run.history.operations
        if op.kind != "create" or op.outcome != "success"
    ]


@each_release
def test_old_recording_reproduces_its_run(release: Release, tmp_path: Path) -> None:
    recording = tmp_path / "events.jsonl"
    recording.write_bytes(gzip.decompress((release.folder / "events.jsonl.gz").read_bytes()))
    run = rs.run(recording)
    run.save(tmp_path / "again.jsonl")
    first, *events = recording.read_bytes().splitlines()
    started, *again = (tmp_path / "again.jsonl").read_bytes().splitlines()
    assert again == events
    assert json.loads(started) == json.loads(first) | {"scenario": run.scenario.text}


@each_release
def test_old_saved_scenario_reproduces_its_run(release: Release) -> None:
    [expected] = [
        stored for stored in release.expected["runs"].values() if stored["label"] == "lecture 3"
    ]
    # Release 0.6 wrote no rules into the file, so the manual tells its users to add them.
    options = {"rules": 6} if release.name == "0.6" else {}
    run = rs.run(release.folder / "run.conf", **options)
    assert run.id == expected["run_id"]
    assert operations(run) == expected["operations"]


@since_0_10
def test_old_finding_reproduces_its_run_and_its_violation(release: Release) -> None:
    node = release.folder / "instance/ringscope.nodes/tally.py"
    run, then = rs.run(release.folder / "finding.conf", node=node), release.expected["finding"]
    assert run.id == then["run_id"]
    assert [*run.properties.query("standing == 'violated'")["name"]] == then["violated"] != []


@each_release
def test_old_sweep_resumes_without_recomputing(release: Release, tmp_path: Path) -> None:
    kept = shutil.copy(release.folder / "sweep.jsonl", tmp_path)
    before = Path(kept).read_bytes()
    found = rs.sweep(
        release.expected["scenarios"]["own"] + f"\nRULES: {release.rules}\n", rs.measures.outcomes,
        seeds=range(1, 4), t_fail=[5, 10], resume=kept,
    )  # fmt: skip
    assert len(found) == 6
    assert Path(kept).read_bytes() == before, "nothing was computed again"


@each_release
def test_old_lesson_keeps_the_rules_of_its_release(release: Release) -> None:
    lesson = resolve_lesson(
        parse_lesson((release.folder / "lesson.toml").read_text("utf-8"), "lesson")
    )
    assert f"RULES: {release.rules}" in lesson.conf.splitlines()
    assert rs.run(lesson.conf).id in [
        stored["run_id"] for stored in release.expected["runs"].values()
    ]
