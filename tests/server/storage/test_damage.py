"""A server serves what it can read and reports the rest, or it refuses and changes nothing."""

import re
import shutil
import sqlite3
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from unittest.mock import Mock

import pytest
from flask.testing import FlaskClient
from tests.server.commands.test_classes import CORRECTION, exists, listed, upload
from tests.server.conftest import PATIENCE, VirtualTime, application, full_disk, stored
from tests.stored.releases import RELEASES
from tests.stored.test_stored_server import change

from ringscope.server.limits import ServerLimits
from ringscope.server.services import create_services
from ringscope.server.storage.open_database import CannotOpenError, DamagedFileError
from ringscope.server.storage.storage import Storage
from ringscope.server.web.factory import Config

FILE = "ringscope.sqlite"
WAL = "ringscope.sqlite-wal"
PAGE_BYTES = 4096
MANUAL = Path(__file__).parents[3] / "docs/how-to/server.md"
UPGRADE = MANUAL.with_name("upgrade.md")

needs_sqlite3 = pytest.mark.skipif(not shutil.which("sqlite3"), reason="needs the program sqlite3")


def copy_release(name: str, folder: Path) -> Path:
    [release] = (release for release in RELEASES if release.name == name)
    folder.mkdir(exist_ok=True)
    shutil.copy(release.folder / "instance" / FILE, folder)
    return folder


def read_files(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir() if path.is_file()}


def query(folder: Path, statement: str) -> list[tuple[object, ...]]:
    with closing(sqlite3.connect(folder / FILE)) as database:
        return database.execute(statement).fetchall()


def overwrite(file: Path, offset: int, count: int = PAGE_BYTES) -> None:
    with file.open("r+b") as stream:
        stream.seek(offset)
        stream.write(bytes(count))


def zero_root_page(folder: Path, name: str) -> None:
    [(page,)] = query(folder, f"SELECT rootpage FROM sqlite_master WHERE name = '{name}'")
    overwrite(folder / FILE, (page - 1) * PAGE_BYTES)


def assert_refused(folder: Path, message: str = "is damaged") -> None:
    before = read_files(folder)
    with pytest.raises(CannotOpenError, match=message):
        Storage(folder)
    assert read_files(folder) == before


def health(client: FlaskClient) -> str:
    return client.get("/healthz").json["status"]


@pytest.fixture
def killed(tmp_path: Path) -> Path:
    """The folder of a killed server, whose three scenarios are only in the write-ahead log."""
    with closing(Storage(tmp_path / "running")) as storage:
        for name in "abc":
            storage.save_scenario(name, "MAX_NNB: 4")
        return shutil.copytree(tmp_path / "running", tmp_path / "killed")


# --- starting ------------------------------------------------------------------------------------


@pytest.mark.parametrize("release", [release.name for release in RELEASES])
def test_no_damage_is_found_in_the_folder_of_a_release(tmp_path: Path, release: str) -> None:
    with closing(Storage(copy_release(release, tmp_path))) as storage:
        assert storage.runs()
        assert storage.gradings()
        assert storage.damage is None


@pytest.mark.slow
@pytest.mark.parametrize("release", ["0.12", "0.13"])
def test_every_zeroed_page_is_refused_or_reported(tmp_path: Path, release: str) -> None:
    sound = copy_release(release, tmp_path / "sound")
    query(sound, "VACUUM")  # Damage to an unused page would not matter.
    [(pages,)] = query(sound, "PRAGMA page_count")
    for page in range(pages):
        folder = shutil.copytree(sound, tmp_path / str(page))
        overwrite(folder / FILE, page * PAGE_BYTES)
        before = read_files(folder)
        try:
            with closing(Storage(folder)) as storage:
                assert storage.damage, page
        except DamagedFileError:
            assert read_files(folder) == before, page


@pytest.mark.parametrize("size", [0, 1, 100, PAGE_BYTES, 100_000])
def test_a_truncated_file_is_refused(tmp_path: Path, size: int) -> None:
    file = copy_release("0.13", tmp_path) / FILE
    file.write_bytes(file.read_bytes()[:size])
    assert_refused(tmp_path)


def test_a_file_that_lacks_a_table_is_refused(tmp_path: Path) -> None:
    change(copy_release("0.13", tmp_path), "DROP TABLE scenarios")
    assert_refused(tmp_path)


@pytest.mark.posix("reading the files of a running server")
class TestAfterAKill:
    @pytest.mark.parametrize("old_page", [b"", b"x" * PAGE_BYTES], ids=["new log", "reused log"])
    def test_an_interrupted_write_is_not_damage(self, killed: Path, old_page: bytes) -> None:
        content = (killed / WAL).read_bytes()
        (killed / WAL).write_bytes(content[:-PAGE_BYTES] + old_page)
        with closing(Storage(killed)) as storage:
            assert (storage.scenario_names(), storage.damage) == (["a", "b"], None)
        assert [*read_files(killed)] == [FILE]

    @pytest.mark.parametrize("offset", [0, 16, 5000, -2 * PAGE_BYTES])
    def test_a_damaged_write_ahead_log_is_refused(self, killed: Path, offset: int) -> None:
        content = bytearray((killed / WAL).read_bytes())
        content[offset] ^= 1
        (killed / WAL).write_bytes(content)
        assert_refused(killed, "-wal is damaged")

    @pytest.mark.parametrize("has_shared_memory", [False, True])
    def test_a_refusal_keeps_the_log_apart(self, killed: Path, has_shared_memory: bool) -> None:
        overwrite(killed / FILE, 3 * PAGE_BYTES)  # This page holds the table `runs`.
        if has_shared_memory:
            (killed / f"{FILE}-shm").write_bytes(bytes(32768))
        assert_refused(killed, "the table runs cannot be read")

    def test_a_log_without_its_file_is_refused(self, killed: Path) -> None:
        (killed / FILE).unlink()
        assert_refused(killed)

    def test_maintenance_makes_changes_independent_of_the_log(self, tmp_path: Path) -> None:
        server = create_services(tmp_path, ServerLimits(), VirtualTime().runtime, Mock())
        server.storage.save_scenario("mine", "MAX_NNB: 4")
        (copy := tmp_path / "copy").mkdir()
        server.run_maintenance(lambda: shutil.copy(tmp_path / FILE, copy), server.storage.close)
        assert query(copy, "SELECT name FROM scenarios") == [("mine",)]


@pytest.mark.slow
def test_the_command_refuses_with_one_message(tmp_path: Path) -> None:
    (tmp_path / FILE).write_bytes(b"no database" * 1000)
    command = [sys.executable, "-m", "ringscope", "serve", "--port", "0", "--instance", tmp_path]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    [message] = done.stderr.splitlines()
    assert done.returncode == 2
    assert message.startswith(f"ringscope: {tmp_path / FILE} is damaged")
    assert message.endswith('see "Repair a damaged database" in `ringscope manual how-to/server`')
    assert "## Repair a damaged database\n" in MANUAL.read_text("utf-8")


# --- serving -------------------------------------------------------------------------------------


@pytest.mark.slow
def test_damage_is_reported_at_every_start_and_the_rest_is_served(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    zero_root_page(copy_release("0.13", tmp_path), "classes")
    for _ in range(2):
        caplog.clear()
        with application(Config(tmp_path)) as client:
            assert "the table classes cannot be read" in caplog.text
            assert "damaged" in health(client)
            assert client.get("/api/runs").json
            refused = client.get("/api/classes").json
            assert (refused["status"], refused["title"]) == (500, "Damaged database")
        assert "Traceback" not in caplog.text


@pytest.mark.parametrize(
    "damage",
    [
        "log_gradings SET grading = substr(grading, 1, 50)",
        "log_gradings SET book = x'00'",
        "student_pages SET page = x''",
        "classes SET summary = '{'",
        "logs SET shown = 7",
        "lectures SET lecture = '{'",
        "runs SET seed = 'seven'",
        "scenarios SET text = CAST(x'ff' AS TEXT)",
    ],
)
def test_a_damaged_value_is_reported(tmp_path: Path, damage: str) -> None:
    change(copy_release("0.13", tmp_path), f"UPDATE {damage}")
    with closing(Storage(tmp_path)) as storage:
        assert storage.damage


@pytest.mark.slow
@pytest.mark.parametrize(
    ("damage", "path"),
    [
        ("log_gradings SET grading = substr(grading, 1, 50)", "grade-log/{upload}"),
        ("log_gradings SET grading = substr(grading, 1, 50)", "grade-log/{upload}/grades.csv"),
        ("log_gradings SET book = x'00'", "grade-program/{programs}"),
        ("student_pages SET page = x''", "grade-log/{page}"),
        ("logs SET shown = x'00'", "runs/{log}/history"),
        ("log_pieces SET data = x'00'", "runs/{log}/dbg.log"),
        ("lectures SET lecture = '{'", "lectures/{lecture}"),
    ],
)
def test_a_request_for_a_damaged_value_gets_a_clear_error(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, damage: str, path: str
) -> None:
    change(copy_release("0.13", tmp_path), f"UPDATE {damage}")
    queries = {
        "upload": "SELECT id FROM log_gradings",
        "programs": "SELECT id FROM classes",
        "page": "SELECT id FROM student_pages",
        "log": "SELECT log FROM log_pieces",
        "lecture": "SELECT code FROM lectures",
    }
    ids = {name: query(tmp_path, statement)[0][0] for name, statement in queries.items()}
    with application(Config(tmp_path)) as client:
        answer = client.get(f"/api/{path.format_map(ids)}", headers={"Accept-Encoding": "gzip"})
    assert (answer.status_code, answer.json["title"]) == (500, "Damaged database")
    assert "Traceback" not in caplog.text


@pytest.mark.slow
def test_a_log_with_a_damaged_end_is_not_sent_in_part(tmp_path: Path) -> None:
    [(log,), *_] = query(copy_release("0.13", tmp_path), "SELECT log FROM log_pieces")
    change(tmp_path, "INSERT INTO log_pieces VALUES (?, 1000000, 1, x'00')", log)
    with application(Config(tmp_path)) as client:
        assert client.get(f"/api/runs/{log}/dbg.log").status_code == 500


@pytest.mark.slow
class TestADamagedClass:
    @pytest.fixture
    def folder(self, tmp_path: Path, course: tuple[Path, dict]) -> Path:
        return shutil.copytree(course[0], tmp_path / "data")

    def test_is_listed_whole_if_only_its_summary_is_damaged(self, folder: Path) -> None:
        with application(Config(folder)) as client:
            classes = client.get("/api/classes").json
        change(folder, "UPDATE classes SET summary = '{'")
        with application(Config(folder)) as client:
            assert client.get("/api/classes").json == classes

    @pytest.mark.parametrize("is_summary_damaged", [False, True])
    def test_can_be_deleted_and_does_not_affect_new_uploads(
        self, folder: Path, *, is_summary_damaged: bool
    ) -> None:
        change(folder, "UPDATE log_gradings SET grading = substr(grading, 1, 50)")
        if is_summary_damaged:
            change(folder, "UPDATE classes SET summary = '{'")
        with application(Config(folder)) as client:
            [damaged] = listed(client)
            assert exists(client, upload(client)["id"])
            answer = client.post(f"/api/grade-log/{damaged}/withdraw", json={"hand_in": 1})
            assert (answer.status_code, answer.json["title"]) == (500, "Damaged database")
            assert client.delete(f"/api/grade-log/{damaged}").status_code == 204

    def test_gets_a_new_summary_and_new_pages_when_it_is_saved(self, folder: Path) -> None:
        change(folder, "UPDATE classes SET summary = '{'")
        change(folder, "UPDATE student_pages SET page = x'00'")
        with application(Config(folder)) as client:
            [damaged] = listed(client)
            client.post(f"/api/grade-log/{damaged}/choices", json=CORRECTION)
        with closing(Storage(folder)) as storage:
            assert storage.damage is None


def test_a_link_that_an_index_has_lost_is_reported(tmp_path: Path) -> None:
    file = copy_release("0.13", tmp_path) / FILE
    [(link,), *_] = query(tmp_path, "SELECT id FROM student_pages")
    index = "sqlite_autoindex_student_pages_1"
    [(page,)] = query(tmp_path, f"SELECT rootpage FROM sqlite_master WHERE name = '{index}'")
    overwrite(file, file.read_bytes().index(link.encode(), (page - 1) * PAGE_BYTES) + 5, 1)
    with closing(Storage(tmp_path)) as storage:
        assert storage.damage


def test_a_class_book_without_its_end_is_reported(tmp_path: Path) -> None:
    change(copy_release("0.15", tmp_path), "UPDATE class_books SET files = substr(files, 1, 50)")
    with closing(Storage(tmp_path)) as storage:
        assert storage.damage


def test_rows_that_refer_to_a_lost_row_are_reported(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    change(copy_release("0.15", tmp_path), "DELETE FROM log_gradings")
    with closing(Storage(tmp_path)) as storage:
        assert "lost rows" in storage.damage
    assert "the table log_gradings lacks" in caplog.text


def test_a_table_that_the_operator_has_added_is_not_damage(tmp_path: Path) -> None:
    change(copy_release("0.13", tmp_path), "CREATE TABLE notes (id PRIMARY KEY) WITHOUT ROWID")
    with closing(Storage(tmp_path)) as storage:
        assert storage.damage is None


def test_a_large_database_is_checked_after_the_start(tmp_path: Path) -> None:
    with closing(Storage(tmp_path)) as storage:
        storage.save_scenario("long", "#" * 3_000_000)
        storage.save_scenario("damaged", "MAX_NNB: 4" + "\0" * 100)
    server = create_services(tmp_path, ServerLimits(), VirtualTime().runtime, Mock())
    with closing(server.storage):
        assert server.storage.damage is None
        server.check_storage()
        assert server.storage.damage


def test_a_file_that_was_set_aside_is_reported_until_it_is_moved(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    (aside := tmp_path / f"{FILE}.damaged-20260102-030405").write_bytes(b"old")
    for _ in range(2):
        with closing(Storage(tmp_path)) as storage:
            assert "set aside" in storage.damage
    assert caplog.text.count(aside.name) == 2
    with closing(Storage(tmp_path)) as storage:
        aside.unlink()
        assert storage.damage is None


# --- full disks ----------------------------------------------------------------------------------


@contextmanager
def file_size_limit(max_bytes: int) -> Iterator[None]:
    import resource  # Windows has none.

    with full_disk():  # It restores the limit.
        _, hard_limit = resource.getrlimit(resource.RLIMIT_FSIZE)
        resource.setrlimit(resource.RLIMIT_FSIZE, (max_bytes, hard_limit))
        yield


@pytest.mark.posix("a limit on the size of files")
@pytest.mark.parametrize("max_bytes", [0, 20_000])
def test_a_migration_without_space_changes_nothing(tmp_path: Path, max_bytes: int) -> None:
    copy_release("0.12", tmp_path)
    with file_size_limit(max_bytes):
        assert_refused(tmp_path, "cannot be written")


@pytest.mark.posix("a limit on the size of files")
def test_a_committed_migration_is_served_even_if_the_file_cannot_grow(tmp_path: Path) -> None:
    size = (copy_release("0.12", tmp_path) / FILE).stat().st_size
    with file_size_limit(size), closing(Storage(tmp_path)) as storage:
        runs = storage.runs()
    with closing(Storage(tmp_path)) as storage:
        assert (storage.runs(), storage.damage) == (runs, None)


@pytest.mark.posix("a limit on the size of files")
def test_a_first_start_without_space_does_not_block_the_next(tmp_path: Path) -> None:
    with full_disk():
        assert_refused(tmp_path, "cannot be written")
    Storage(tmp_path).close()


# --- the manual's remedy -------------------------------------------------------------------------


def run_manual(folder: Path, start: str, file: str = FILE) -> str:
    """Run the manual's block of commands that begins with `start`, and return its output."""
    pages = MANUAL.read_text("utf-8") + UPGRADE.read_text("utf-8")
    [commands] = re.findall(f"```sh\n({start}.*?)```", pages, re.DOTALL)
    commands = commands.replace(f"file=data/{FILE}", f"file=data/{file}")
    return subprocess.check_output(["sh", "-ec", commands], cwd=folder, text=True)


def store_corrected_class(folder: Path) -> dict[str, object]:
    """Return the contents of the class's page and of its students' pages, by their paths."""
    with application(Config(folder)) as client:
        path = f"/api/grade-log/{upload(client)['id']}"
        graded = client.post(f"{path}/choices", json=CORRECTION).json
        pages = [f"/api/grade-log/{log_set['page']}" for log_set in graded["sets"]]
        return {page: client.get(page).json for page in (path, *pages)}


@pytest.fixture(scope="module")
def course(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, dict[str, object]]:
    folder = tmp_path_factory.mktemp("course")
    return folder, store_corrected_class(folder)


@needs_sqlite3
@pytest.mark.slow
@pytest.mark.posix("a shell")
class TestTheManual:
    @pytest.mark.parametrize("part", ["header", "runs", "classes", "sqlite_autoindex_logs_1"])
    def test_repairs_a_file(self, tmp_path: Path, course: tuple[Path, dict], part: str) -> None:
        original, pages = course
        folder = shutil.copytree(original, tmp_path / "data")
        if part == "header":
            overwrite(folder / FILE, 0, 100)
        else:
            zero_root_page(folder, part)
        before = read_files(folder)
        run_manual(tmp_path, "file=")
        assert read_files(folder) == before
        with application(Config(tmp_path / "repaired")) as client:
            assert {path: client.get(path).json for path in pages} == pages
            [row] = client.get("/api/classes").json["classes"]
            assert row["corrections"] == 1
            assert (health(client) == "ok") == (part not in ("runs", "classes"))

    @pytest.mark.parametrize("table", ["log_gradings", "runs", "actions", "scenarios", "lessons"])
    def test_has_a_loss_reported_until_it_is_accepted(
        self, tmp_path: Path, caplog: pytest.LogCaptureFixture, table: str
    ) -> None:
        zero_root_page(copy_release("0.15", tmp_path / "data"), table)
        run_manual(tmp_path, "file=")
        for _ in range(2):
            with closing(Storage(tmp_path / "repaired")) as storage:
                assert "lost rows" in storage.damage
        assert "has lost rows" in caplog.text
        run_manual(tmp_path, "echo 'PRAGMA")
        with closing(Storage(tmp_path / "repaired")) as storage:
            assert storage.damage is None

    def test_keeps_the_changes_of_a_killed_server(self, tmp_path: Path, killed: Path) -> None:
        overwrite(killed / FILE, 3 * PAGE_BYTES)
        killed.rename(tmp_path / "data")
        run_manual(tmp_path, "file=")
        with closing(Storage(tmp_path / "repaired")) as storage:
            assert storage.scenario_names() == ["a", "b", "c"]

    def test_does_not_treat_new_data_as_that_of_old_releases(self, tmp_path: Path) -> None:
        text = "MAX_NNB: 4\nSEED=7\n"
        with closing(Storage(tmp_path / "data")) as storage:
            storage.save_scenario("loose", text)
            storage.add_run(run := stored(label="Lesson: my own"))
        run_manual(tmp_path, "file=")
        with closing(Storage(tmp_path / "repaired")) as storage:
            assert (storage.scenario("loose"), storage.runs()) == (text, [run])

    def test_names_a_lost_class(self, tmp_path: Path, course: tuple[Path, dict]) -> None:
        folder = shutil.copytree(course[0], tmp_path / "data")
        [(lost,)] = query(folder, "SELECT id FROM classes")
        zero_root_page(folder, "log_gradings")
        run_manual(tmp_path, "file=")
        assert run_manual(tmp_path, "sqlite3 -readonly").split() == [lost]

    def test_deletes_a_damaged_row(self, tmp_path: Path, course: tuple[Path, dict]) -> None:
        folder = shutil.copytree(course[0], tmp_path / "repaired")
        change(folder, "UPDATE log_gradings SET number = 7, grading = x'00'")
        run_manual(tmp_path, "sqlite3 repaired")
        with application(Config(folder)) as client:
            assert (listed(client), health(client)) == ([], "ok")

    def test_brings_back_a_class_that_was_set_aside(
        self, tmp_path: Path, course: tuple[Path, dict]
    ) -> None:
        original, pages = course
        folder = shutil.copytree(original, tmp_path / "data")
        zero_root_page(folder, "runs")
        aside = (folder / FILE).rename(folder / f"{FILE}.damaged-20260102-030405")
        with application(Config(folder)) as client:
            newer = upload(client)["id"]
        run_manual(tmp_path, "file=", aside.name)
        Storage(tmp_path / "repaired").close()
        run_manual(tmp_path, "sqlite3 -bail")
        aside.unlink()
        with application(Config(folder)) as client:
            assert {path: client.get(path).json for path in pages} == pages
            [first, _] = listed(client)
            assert (first, exists(client, newer), health(client)) == (newer, True, "ok")
