"""A run in a notebook: a value, tables of what happened, answers and files."""

import pickle
import re
import subprocess
import sys
from base64 import b64decode
from functools import cached_property
from html import escape
from inspect import getmembers, signature
from pathlib import Path
from xml.etree import ElementTree

import msgspec
import pandas as pd
import pytest

import ringscope as rs
from ringscope.notebook.dashboard import Dashboard
from ringscope.notebook.run import RunSnapshot
from ringscope.notebook.tables import Table, table
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.scenario.settings import SETTINGS

TEXT = (
    "MAX_NNB: 6\nTICKS: 60\nSTARTS_PER_TICK: 6\nAT 20 CREATE tea hot\nAT 25 FAIL 3\n"
    "AT 30 READ milk\n"
)


@pytest.fixture(scope="module")
def run() -> rs.Run:
    return rs.run(TEXT, seed=7)


def test_importing_ringscope_loads_no_heavy_modules() -> None:
    program = "import sys, ringscope as rs; print(*sys.modules); assert 'sweep' in dir(rs)"
    loaded = subprocess.run([sys.executable, "-c", program], capture_output=True, check=True)
    assert not {"numpy", "msgspec", "ringscope.simulation.scenario"} & set(
        loaded.stdout.decode().split()
    )


def test_a_scenario_is_a_name_a_path_or_a_text_and_can_be_varied(tmp_path: Path) -> None:
    (tmp_path / "mine.conf").write_text(TEXT)
    varied = rs.load(tmp_path / "mine.conf", timeline="AT 40 FAIL 2", fanout=1, seed=3)
    assert (varied.name, varied.fanout, varied.seed) == ("mine", 1, 3)
    assert [str(action) for action in varied.timeline][-1] == "AT 40 FAIL 2"
    assert rs.run(varied).id == rs.run(varied.text).id, "its text says all of it"
    assert rs.load("read").crud_test == "READ"
    with pytest.raises(rs.ScenarioError, match="FANOUT"):
        rs.load(TEXT, fanout=0)
    with pytest.raises(rs.ScenarioError, match="timeline, line 1"):
        rs.load(TEXT, timeline="AT 40 FAIL 3")  # it is down already


def test_repr_of_a_run_is_a_summary_line_and_survives_pickling(run: rs.Run) -> None:
    assert repr(run) == (
        f"Run {run.id} of scenario, seed 7, passed: 6 peers, 60 ticks, 2 operations, 1 of them "
        "unsuccessful, does not check consistency"
    )
    assert repr(pickle.loads(pickle.dumps(run))) == repr(run)


def test_tables_of_a_run_agree_with_each_other(run: rs.Run) -> None:
    assert [*run.operations.outcome] == ["success", "failure"]
    assert run.messages.transaction.dtype == "Int64", "whole numbers, though some have none"
    assert len(run.messages) == run.series.sent.sum()
    removed = run.members.query("change == 'removed'")
    assert {*removed.member} == {3}
    assert {*removed.observer} == {1, 2, 4, 5, 6}
    assert [*run.events.query("event == 'PeerFailed'").peer] == [3]
    assert run.properties.kept.all()
    assert run.grade.empty
    assert rs.run("read").grade.points.sum() == 40


def test_without_pandas_a_table_is_a_dict_of_columns(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setitem(sys.modules, "pandas", None)
    found = table(["peer", "key"], [(1, "tea"), (2, None)])
    assert type(found) is Table
    assert found == {"peer": [1, 2], "key": ["tea", None]}
    assert "2 rows" in repr(found)
    assert table(["peer"], []) == {"peer": []}


def test_run_at_gives_peers_keys_and_ring_picture_of_a_tick(run: rs.Run) -> None:
    moment = run.at(30)
    assert repr(moment) == "scenario after 30 ticks: 6 peers (5 member, 1 failed), 1 keys"
    assert [*moment.peers.query("state == 'failed'").peer] == [3]
    assert [*moment.keys.key] == ["tea"]
    picture = moment.ring()
    assert len(re.findall("<title>Peer", picture.svg)) == 6
    assert "1 crashed" in picture.svg
    assert "Picture of scenario after 30 ticks" in repr(picture)
    with pytest.raises(ValueError, match="from 0 to 60"):
        run.at(61)


def pictures_in(html: str) -> list[str]:
    """Return the words of each picture; that fails unless it is valid XML."""
    found = re.findall('base64,([^"]*)', html)
    return [" ".join(ElementTree.fromstring(b64decode(data)).itertext()) for data in found]


def test_an_explanation_is_drawn_as_a_headline_two_pictures_and_folded_steps() -> None:
    lines = "AT 20 CREATE <b> <i>\nAT 30 FAIL REPLICAS 2 <b>\nAT 32 READ <b>\n"
    why = rs.run("MAX_NNB: 4\nTICKS: 50\n" + lines).why(2)
    html = why._repr_html_()
    shown, folded = html.split("<details>")
    assert f"<strong>{escape(why.headline)}</strong>" in shown
    happened, without = pictures_in(shown)
    assert re.search("read <b> timed out .* 1 of 3 replies arrived.* tick 42 2 crashed", happened)
    assert re.search("read <b> <i> .* 3 of 3 replies.* Without the cause · tick 42$", without)
    assert escape(why.answer) in folded
    assert folded.count("<li>") == len(why.steps)
    assert not re.search("<b>|<i>|<script|<iframe", html)


def test_an_explanation_draws_one_key_but_counts_all_keys_that_lack_a_copy() -> None:
    run = rs.run("read", "AT 120 FAIL 3", seed=7)
    happened, _ = pictures_in(run.why(103)._repr_html_())
    assert "81 of 100 keys lack a copy" in happened
    assert happened.count("held by peers") == 1


def test_a_ring_does_not_take_the_keys_that_it_draws_for_all_keys() -> None:
    creates = "".join(f"AT 20 CREATE key{number} value\n" for number in range(501))
    run = rs.run(f"MAX_NNB: 4\nTICKS: 40\n{creates}AT 30 FAIL 3\n")
    assert "of the first 500 keys lack a copy" in run.at(31).ring().svg


def test_a_ring_marks_and_counts_lost_keys_until_they_are_back() -> None:
    run = rs.run("read", "AT 120 FAIL 10\nAT 120 FAIL 5\nAT 120 FAIL 2\nAT 150 RESTART 2 KEEP")
    before, lost, back = (run.at(ticks).ring().svg for ticks in (120, 121, 174))
    assert "13 of 100 keys are on no running peer" in lost
    assert lost.count("is on no running peer</title>") == 13
    assert "no running peer" not in before + back


def test_a_run_without_its_frame_shows_its_answer_and_its_last_ring(run: rs.Run) -> None:
    _, still = run._repr_html_().split("</iframe>")
    assert escape(run.verdict.answers[0].title) in still
    [picture] = pictures_in(still)
    assert "at tick 59" in picture


def test_no_public_member_hides_its_type_from_tab_completion() -> None:
    for kind in rs.Run, RunSnapshot, Dashboard, rs.Scenario, rs.Cluster:
        cached = getmembers(kind, lambda member: isinstance(member, cached_property))
        assert [name for name, _ in cached if not name.startswith("_")] == []


@pytest.mark.parametrize("function", [rs.load, rs.run, rs.serve, rs.sweep])
def test_help_names_the_argument_for_the_users_code(function) -> None:
    assert "`node=`" in function.__doc__


def test_an_explanation_without_a_cause_has_a_single_picture(run: rs.Run) -> None:
    assert len(pictures_in(run.why(1)._repr_html_())) == 1


def test_pictures_of_an_explanation_are_not_compared_encoded_or_pickled(run: rs.Run) -> None:
    why = run.why(2)
    copy = pickle.loads(pickle.dumps(why))
    assert (copy, msgspec.json.encode(copy)) == (why, msgspec.json.encode(why))
    assert pictures_in(copy._repr_html_()) == []


def test_why_explains_operations_removals_and_messages(run: rs.Run) -> None:
    assert str(run.why(2)).startswith("Why did operation 2 (read milk")
    assert "Why did operation 2 (read milk" in run.why(2)._repr_html_()
    first = run.members.query("change == 'removed'").observer.iloc[0]
    assert run.why(removed=3, by=first).steps[0].text.startswith("Peer 3 crashed")
    assert run.why(run.messages.id[0]).steps
    with pytest.raises(QueryError):
        run.why(99)
    with pytest.raises(TypeError, match="ask exactly one question"):
        run.why(removed=3)


def test_why_warns_if_the_question_cannot_be_limited_to_earlier_ticks(run: rs.Run, caplog) -> None:
    run.why(key="tea", before=24)
    whole = run.why(1)
    assert not caplog.records
    assert run.why(1, before=5) == whole
    [warning] = caplog.messages
    assert "before=5" in warning


def test_a_branch_equals_its_parent_run_until_the_added_action(run: rs.Run) -> None:
    found = run.compare(run.branch(40, "FAIL 5"))
    assert (found.differ_at, found.actions_b) == (41, ["AT 40 FAIL 5"])
    assert "+ AT 40 FAIL 5" in repr(found)
    assert "are the same" in repr(run.compare(run))
    assert "settings differ between the runs: FANOUT" in repr(
        run.compare(rs.run(run.scenario, fanout=1))
    )


def test_a_run_can_be_saved_as_html_conf_jsonl_and_logs(run: rs.Run, tmp_path: Path) -> None:
    for name in ("run.html", "run.conf", "run.jsonl", "logs"):
        run.save(tmp_path / name)
    assert rs.run(tmp_path / "run.conf").id == run.id
    assert (tmp_path / "logs/events.jsonl").read_bytes() == (tmp_path / "run.jsonl").read_bytes()
    assert '<script id="run"' in (tmp_path / "run.html").read_text("utf-8")
    with pytest.raises(ValueError, match=r"must end with \.html, \.conf or \.jsonl"):
        run.save(tmp_path / "run.pdf")


def test_a_run_is_shown_as_a_dashboard_unless_too_large(run: rs.Run) -> None:
    assert run._repr_html_().startswith("<iframe srcdoc=")
    assert "does not fit in one HTML file" in rs.run("MAX_NNB: 100\nTICKS: 2")._repr_html_()
    assert run.plot("traffic").data[0].name == "sent"


@pytest.mark.slow
def test_a_comparison_has_the_numbers_of_both_runs() -> None:
    run = rs.run("read", seed=7)
    found = {
        number.name: (number.a, number.b)
        for number in run.compare(run.branch(170, "FAIL 5")).numbers
    }
    assert found["timeout"] == (1, 1)
    assert found["removed"][0] != found["removed"][1]


def test_a_table_without_pandas_has_the_length_and_columns_of_a_frame() -> None:
    table = Table({"tick": [1, 2, 3], "sent": [4, 5, 6]})
    assert (len(table), list(table), table.columns) == (3, ["tick", "sent"], ["tick", "sent"])
    frame = pd.DataFrame(table)
    assert (len(frame), list(frame), list(frame.columns)) == (3, ["tick", "sent"], table.columns)


@pytest.mark.slow
def test_hunt_accepts_scenario_text() -> None:
    [found] = rs.hunt("MAX_NNB: 4\nTICKS: 200\nSTORE: CASE-1\n", faults=["none"], schedules=50)
    assert found.broken.property == "consistency"
    assert "STORE: CASE-1" in found.conf


def test_settings_and_options_have_no_name_in_common() -> None:
    """Both are keywords of `rs.run` and `rs.sweep`."""
    settings = {setting.field for setting in SETTINGS.values()}
    for function in (rs.load, rs.run, rs.sweep):
        assert not settings & signature(function).parameters.keys()


def test_the_table_of_keys_has_every_key() -> None:
    keys = [f"k{number:03}" for number in range(600)]
    run = rs.run("MAX_NNB: 4\nTICKS: 50\n", "".join(f"AT 40 CREATE {key} v\n" for key in keys))
    assert [*run.at(50).keys.key] == keys


def test_numbers_from_run_tables_can_be_passed_to_why_and_at() -> None:
    run = rs.run("MAX_NNB: 4\nTICKS: 50\nAT 40 CREATE tea hot\n")
    assert run.why(run.operations.transaction[0]) == run.why(1)
    assert run.at(run.operations.started[0]).snapshot == run.at(40).snapshot


def test_history_grade_and_attributes_come_from_a_single_simulation(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    run, simulated, new_cluster = rs.run("create"), [], RunInputs.cluster
    monkeypatch.setattr(
        RunInputs, "cluster", lambda *given: simulated.append(1) or new_cluster(*given)
    )
    assert (len(run.history.operations), run.grade.points.sum(), len(run.attributes)) == (100, 3, 0)
    assert len(simulated) == 1


def test_a_group_too_large_for_a_live_grade_is_graded() -> None:
    assert rs.run("singlefailure", peers=65).grade.points.sum() == 30


def test_save_replaces_a_conf_only_with_the_same_scenario(tmp_path: Path) -> None:
    file = tmp_path / "run.conf"
    for seed in (1, 2):
        rs.run("MAX_NNB: 3\nTICKS: 9", seed=seed).save(file)
    with pytest.raises(FileExistsError):
        rs.run("MAX_NNB: 4\nTICKS: 9").save(file)
    assert {"MAX_NNB: 3", "SEED: 2"} <= set(file.read_text().splitlines())
