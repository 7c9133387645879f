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


@pytest.mark.slow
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
