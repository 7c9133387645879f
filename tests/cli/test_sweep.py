"""``ringscope sweep``: the same table as in a notebook; and work for a Dask cluster."""

import csv
from io import StringIO
from pathlib import Path
from unittest.mock import patch

import pytest
from tests.cli.conftest import Invoke

import ringscope as rs
from ringscope.cli.sweep import MEASURES

SMALL = "MAX_NNB: 6\nTICKS: 60\nSTARTS_PER_TICK: 6\nAT 25 FAIL 3\n"


@pytest.fixture
def words(tmp_path: Path) -> list[str]:
    conf = tmp_path / "small.conf"
    conf.write_text(SMALL)
    return ["sweep", str(conf), "--measure", "detection", "--vary", "FANOUT=1,2", "--seeds", "1-3"]


@pytest.mark.slow
def test_sweep_command_gives_the_same_table_as_the_library(
    invoke: Invoke, words: list[str]
) -> None:
    found = rs.sweep(SMALL, rs.measures.detection, seeds=[1, 2, 3], fanout=[1, 2])
    table = [*csv.DictReader(StringIO(invoke(*words, "--jobs", "2").stdout))]
    assert [float(row["removed"]) for row in table] == [*found.removed]


@pytest.mark.release
def test_a_dask_cluster_gives_the_same_as_this_process(invoke: Invoke, words: list[str]) -> None:
    from distributed import LocalCluster

    here = invoke(*words, "--jobs", "1")
    with LocalCluster(n_workers=1, threads_per_worker=1, dashboard_address=":0") as cluster:
        dask = ["--dask", cluster.scheduler_address]
        assert invoke(*words, *dask).stdout == here.stdout
        graded = ["grade", "create", "--seeds", "1-3", "--json"]
        assert invoke(*graded, *dask).stdout == invoke(*graded).stdout
        with patch.object(rs, "__version__", "9.9"):
            assert "install that release" in invoke(*words, *dask).stderr


def test_sweep_refuses_invalid_settings_and_offers_every_measure(invoke: Invoke) -> None:
    words = ["sweep", "read", "--measure", "detection"]
    assert "the keys are MAX_NNB" in invoke(*words, "--vary", "FOO=1").stderr
    assert "FANOUT must be" in invoke(*words, "--vary", "FANOUT=0").stderr
    known = {measure for measure in vars(rs.measures).values() if isinstance(measure, type)}
    assert {*MEASURES} == {m.__name__ for m in known if issubclass(m, rs.Measure)} - {"Measure"}


@pytest.mark.slow
def test_sweep_tries_all_values_of_a_setting_including_the_seed(
    invoke: Invoke, small: Path
) -> None:
    varied = ["--vary=FANOUT=1", "--vary=FANOUT=2,1", "--vary=SEED=7,8"]
    found = invoke("sweep", str(small), "--measure=messages", "--jobs=1", *varied)
    rows = [",".join(row[:2]) for row in csv.reader(StringIO(found.stdout))]
    assert rows == ["fanout,seed", "1,7", "1,8", "2,7", "2,8"]


@pytest.mark.slow
def test_vary_fills_a_name_and_set_repeats_a_row(invoke: Invoke, tmp_path: Path) -> None:
    conf = tmp_path / "lossy.conf"
    conf.write_text(SMALL + "AT $start DROP $loss\n")
    varied = ["--vary=LOSS=0,50%", "--vary=FANOUT=2", "--set=start=10", "--seeds=4"]
    found = invoke("sweep", str(conf), "--measure=messages", "--jobs=1", *varied)
    rows = list(csv.DictReader(StringIO(found.stdout)))
    assert [(row["loss"], row["fanout"]) for row in rows] == [("0", "2"), ("0.5", "2")]

    row = ["--set=loss=0.5", "--set=fanout=2", "--set=$start=10", "--seed=4"]
    exported = invoke("export", str(conf), *row, "--format=conf").stdout
    by_hand = rs.run(SMALL + "AT 10 DROP 0.5\n", fanout=2, seed=4)
    assert rs.run(exported).id == by_hand.id
    assert int(rows[1]["messages"]) == rs.sweep(by_hand, "messages", seeds=[4]).messages[0]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("run", "lossy.conf, line 5: the name $loss has no value\nAdd --set loss=NUMBER."),
        ("grade", "--set loss=NUMBER"),
        ("sweep --measure=messages", "--vary loss="),
        ("sweep --measure=messages --vary=loss=0,1.5", "line 5: DROP needs"),
        ("sweep --measure=messages --vary=loss=0 --set=loss=1", "both --set and --vary"),
        ("run --set=loss=0 --set=lose=1", "its names are $loss"),
        ("run --set=loss", "--set needs a name and its value"),
    ],
)
def test_commands_refuse_a_missing_or_wrong_value_for_a_name(
    invoke: Invoke, tmp_path: Path, words: str, message: str
) -> None:
    conf = tmp_path / "lossy.conf"
    conf.write_text(SMALL + "AT 10 DROP $loss\n")
    result = invoke(*words.split(), str(conf))
    assert (result.exit_code, result.stdout) == (2, "")
    assert message in result.stderr


def test_since_sets_the_first_tick_of_the_availability(invoke: Invoke, tmp_path: Path) -> None:
    conf = tmp_path / "silent.conf"
    conf.write_text("MAX_NNB: 6\nTICKS: 70\nAT 20 CREATE tea hot\nAT 40 DROP 1\nAT 45 READ tea\n")
    words = ["sweep", str(conf), "--seeds", "1", "--jobs", "1", "--measure"]
    assert invoke(*words, "availability").stdout.splitlines()[1] == "1,0.5,0"
    assert invoke(*words, "availability", "--since", "21").stdout.splitlines()[1] == "1,0.0,0"
    assert invoke(*words, "recovery", "--since", "21").exit_code == 2
