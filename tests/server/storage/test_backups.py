"""A running server backs up its database, and never replaces a good backup with a bad one."""

import shutil
import stat
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from unittest.mock import Mock

import pytest
from tests.server.conftest import SMALL, VirtualTime, full_disk
from tests.server.storage.test_damage import run_manual

from ringscope.server.limits import ServerLimits
from ringscope.server.services import create_services
from ringscope.server.storage import backups as module
from ringscope.server.storage.backups import Backups
from ringscope.server.storage.storage import Storage

HOUR = 3600


@pytest.fixture
def storage(tmp_path: Path) -> Iterator[Storage]:
    with closing(Storage(tmp_path / "data")) as opened:
        opened.save_scenario("first", SMALL)
        yield opened


@pytest.fixture
def backups(storage: Storage, time: VirtualTime, monkeypatch: pytest.MonkeyPatch) -> Backups:
    """Backups of which the first is due. The date is 31 January 2027."""
    monkeypatch.setattr(module, "_today", lambda: "2027-01-31")
    made = Backups(storage, time.runtime)
    time.sleep(60)
    return made


def list_files(storage: Storage) -> list[Path]:
    return sorted(storage.folder.glob("ringscope.backups/*"))


def read_scenarios(storage: Storage) -> list[str]:
    """Return the names of the scenarios in the only backup."""
    [file] = list_files(storage)
    restored = storage.folder.with_name("restored")
    restored.mkdir(exist_ok=True)
    shutil.copy(file, restored / "ringscope.sqlite")
    with closing(Storage(restored)) as opened:
        assert opened.damage is None
        return opened.scenario_names()


def test_a_server_makes_a_backup_in_its_first_minute(tmp_path: Path, time: VirtualTime) -> None:
    server = create_services(tmp_path / "data", ServerLimits(), time.runtime, Mock())
    server.storage.save_scenario("mine", SMALL)
    time.at(60, server.close)
    server.check_storage()
    time.run()
    assert read_scenarios(server.storage) == ["mine"]


@pytest.mark.posix("a shell and file modes")
def test_a_backup_is_private_and_the_manual_restores_it(storage: Storage, backups: Backups) -> None:
    backups.write_if_due()
    assert [stat.S_IMODE(file.stat().st_mode) for file in list_files(storage)] == [0o600]
    run_manual(storage.folder.parent, "mkdir -m 700 restored")
    with closing(Storage(storage.folder.with_name("restored"))) as restored:
        assert restored.scenarios() == {"first": SMALL}


def test_changes_during_a_backup_succeed_and_are_in_it(
    storage: Storage, backups: Backups, time: VirtualTime
) -> None:
    storage.save_scenario("long", "#" * 3_000_000)
    time.at(time.seconds, lambda: storage.save_scenario("meanwhile", SMALL))
    backups.write_if_due()
    assert read_scenarios(storage) == ["first", "long", "meanwhile"]


def test_a_backup_is_renewed_hourly_but_only_after_a_change(
    storage: Storage, backups: Backups, time: VirtualTime
) -> None:
    backups.write_if_due()
    storage.save_scenario("second", SMALL)
    backups.write_if_due()
    assert read_scenarios(storage) == ["first"]
    time.sleep(HOUR)
    backups.write_if_due()
    assert read_scenarios(storage) == ["first", "second"]
    list_files(storage)[0].unlink()
    time.sleep(HOUR)
    backups.write_if_due()
    assert list_files(storage) == []


def test_the_backups_of_three_days_are_kept(
    storage: Storage, backups: Backups, time: VirtualTime, monkeypatch: pytest.MonkeyPatch
) -> None:
    days = ["2026-12-01", "2026-12-30", "2026-12-31", "2027-01-01"]
    for day in days:
        monkeypatch.setattr(module, "_today", lambda day=day: day)
        storage.save_scenario(day, SMALL)
        time.sleep(HOUR)
        backups.write_if_due()
    assert [file.stem for file in list_files(storage)] == days[1:]


@pytest.mark.parametrize("trouble", ["damage", "stop"])
def test_trouble_during_a_backup_keeps_the_earlier_one(
    storage: Storage, backups: Backups, time: VirtualTime, trouble: str
) -> None:
    backups.write_if_due()
    storage.save_scenario("long", "#" * 3_000_000)
    time.sleep(HOUR)
    troubles = {"damage": lambda: storage.database.on_damage("a table"), "stop": storage.close}
    time.at(time.seconds, troubles[trouble])
    backups.write_if_due()
    assert read_scenarios(storage) == ["first"]


@pytest.mark.posix("a limit on the size of files")
def test_a_full_disk_keeps_the_earlier_backup_and_is_logged(
    storage: Storage, backups: Backups, time: VirtualTime, caplog: pytest.LogCaptureFixture
) -> None:
    backups.write_if_due()
    storage.save_scenario("second", SMALL)
    time.sleep(HOUR)
    with full_disk():
        backups.write_if_due()
    assert read_scenarios(storage) == ["first"]
    assert "no backup was written" in caplog.text
