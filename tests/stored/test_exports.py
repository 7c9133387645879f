"""A command may replace the file that the same command wrote in an earlier release."""

from collections import defaultdict

import pytest
from tests.stored.releases import RELEASES
from tests.upgrade.examples import read_testcases
from tests.upgrade.files import _get_scenario

import ringscope as rs
from ringscope.support.output import EDITED_SCENARIOS, check_output, scenario_digest
from ringscope.support.testcases import LEGACY_NODES_DIR, shipped, shipped_nodes


def list_edited_scenarios() -> list[str]:
    today = {path: path.read_text("utf-8") for path in (shipped() | shipped_nodes()).values()}
    names, digests = {(path.parent.name, path.name) for path in today}, defaultdict(dict)
    for files in *map(read_testcases, RELEASES), today:
        for path, text in files.items():
            if (path.parent.name, path.name) in names:
                conf = _get_scenario(text) if path.suffix == ".py" else text
                digests[path.stem][scenario_digest(conf)] = None
    return [" ".join([name, *found]) for name, found in sorted(digests.items()) if len(found) > 1]


@pytest.mark.slow
def test_every_released_text_of_an_edited_scenario_is_listed():
    listed = EDITED_SCENARIOS.read_text("utf-8").splitlines()
    missing = [line for line in list_edited_scenarios() if line not in listed]
    assert not missing, f"put these lines into {EDITED_SCENARIOS.name}: {missing}"


@pytest.mark.slow
@pytest.mark.parametrize("old", ["swim@d4ca0301845e", "cassandra@b3a702ce4e5d"])
def test_old_export_is_replaced_unless_it_has_a_users_note(old, tmp_path):
    text = _get_scenario((LEGACY_NODES_DIR / f"{old}.py").read_text("utf-8")).strip()
    exported, file = f"{text}\nNODE: {old}\nSEED: 425\nRULES: 10\n", tmp_path / "old.conf"
    today = rs.load(old.partition("@")[0]).text
    file.write_text(exported, "utf-8")
    check_output(file, "conf", today)
    with pytest.raises(FileExistsError):
        check_output(file, "conf", rs.load("partition").text)
    file.write_text(f"# Show this on Monday.\n{exported}", "utf-8")
    with pytest.raises(FileExistsError):
        check_output(file, "conf", today)


@pytest.mark.parametrize(
    "report",
    [
        "Any wording.\n[ringscope report]\n",
        "This does not protect against an\nattacker.\n",
        "ann\nWhat to mend\n1. There is no log\nMP2 key-value store, official rubric\n┏━┓\n",
        "ann\nWhat to fix\n1. There is no log\nMP2 key-value store, official rubric\n┏━┓\n",
    ],
)
def test_text_report_of_any_release_is_recognised(report, tmp_path):
    (tmp_path / "report").write_bytes(report.encode())
    check_output(tmp_path / "report", "text")
