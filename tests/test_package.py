"""The package: what ``pip install`` brings from a git address is all that its commands need."""

import fcntl
import os
import shutil
import subprocess
import sys
import tarfile
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest
import requests
from hatchling.build import build_sdist, build_wheel, get_requires_for_build_wheel
from hatchling.builders.wheel import WheelBuilder
from tests.installing import copy_sources, in_shell, install
from tests.server.conftest import PATIENCE, serving

import ringscope as rs
from ringscope.support.kernel import extension
from ringscope.support.testcases import shipped, shipped_nodes

ROOT = Path(__file__).parent.parent
RUNNING = "{}.{}".format(*sys.version_info)
SUPPORTED = ("3.14", "3.15")

#: Puts a shell script on the PATH as ``npm``.
FakeNpm = Callable[[str], None]
DRIVER = "backend/ringscope/peers/cpp/driver"
PAGE = "backend/ringscope/server/static/index.html"


def python(version: str) -> str:
    """Return the path of a Python of that version; pyenv has to be told which one is meant."""
    if version == RUNNING:
        return sys.executable
    command = ["sh", "-c", f"python{version} -c 'import sys; print(sys.executable)'"]
    environment = os.environ | {"PYENV_VERSION": version}
    found = subprocess.run(command, env=environment, capture_output=True, text=True)
    if found.returncode:
        pytest.skip(f"there is no python{version} here")
    return found.stdout.strip()


def commands(folder: Path, *names: str) -> Path:
    """Return a folder for a PATH that has only these commands of the machine."""
    folder.mkdir()
    for name in names:
        (folder / name).symlink_to(str(shutil.which(name)))
    return folder


@pytest.fixture(scope="session")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The package as pip builds it from a git address, on a machine without Node or a compiler.

    The first worker that needs it builds it for all.
    """
    folder = tmp_path_factory.getbasetemp()
    if "PYTEST_XDIST_WORKER" in os.environ:
        folder = folder.parent
    with (folder / "package.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not list(folder.glob("package/*.whl")):
            address = f"git+file://{committed(folder / 'ringscope.git')}"
            build = [sys.executable, "-m", "pip", "wheel", "--no-deps", "--wheel-dir", "package"]
            in_shell(folder, *build, address, path=commands(folder / "bin", "git", "sh"))
    [built] = folder.glob("package/*.whl")
    return built


def committed(repository: Path) -> Path:
    """Make a repository whose only commit is the working tree, without the files git ignores."""
    git = ["git", f"--git-dir={repository}", f"--work-tree={ROOT}"]
    in_shell(ROOT, *git, "init", "--quiet")
    in_shell(ROOT, *git, "add", "--all")
    author = ["-c", "user.name=Ringscope", "-c", "user.email=tests@ringscope.example"]
    in_shell(ROOT, *git, *author, "commit", "--quiet", "--message=Working tree")
    assert PAGE not in in_shell(ROOT, *git, "ls-files"), "the page has to be built"
    return repository


@pytest.fixture
def sources(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(copy_sources(tmp_path / "copy"))


@pytest.fixture
def sdist(sources: None, tmp_path: Path) -> Path:
    return tmp_path / build_sdist(str(tmp_path))


@pytest.fixture
def compiled_wheel(sources: None, tmp_path: Path) -> Path:
    return tmp_path / build_wheel(str(tmp_path))


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "package"),
    [
        (RUNNING, "compiled_wheel"),
        (RUNNING, "sdist"),
        *((version, "wheel") for version in sorted({*SUPPORTED, RUNNING})),
    ],
)
def test_installed_package_works_in_a_bare_environment(
    version: str,
    package: str,
    request: pytest.FixtureRequest,
    tmp_path: Path,
) -> None:
    bare = tmp_path / "bare"
    # One case has the pinned dependencies, and the others have the newest ones.
    is_pinned = package == "compiled_wheel"
    install(request.getfixturevalue(package), python(version), bare, is_pinned=is_pinned)

    assert "Passed (90 + 90 of" in in_shell(tmp_path, bare / "bin/ringscope", "grade")
    [notes] = bare.glob("lib/*/site-packages/ringscope-*.dist-info/WHEEL")
    has_machine_code = any(bare.glob("lib/*/site-packages/ringscope/support/kernel/_built_*"))
    assert has_machine_code == (package != "wheel" and extension.installed() is not None)
    assert ("Tag: py3-none-any" in notes.read_text()) != has_machine_code
    in_shell(tmp_path, bare / "bin/python", "-m", "ringscope", "new", "raft", "--example")
    assert rs.run("raft").id in in_shell(tmp_path, bare / "bin/ringscope", "run", "raft.py")
    program = "import ringscope as rs; rs.run('read').save('there')"
    in_shell(tmp_path, bare / "bin/python", "-c", program)
    rs.run("read").save(tmp_path / "here")
    log = (tmp_path / "there/dbg.log").read_bytes()
    assert log == (tmp_path / "here/dbg.log").read_bytes(), "a run is the same in every Python"

    demo = serving(tmp_path / "instance", "--demo", "read", python=str(bare / "bin/python"))
    with demo as server, requests.Session() as client:
        assert "<script" in client.get(server.url, timeout=PATIENCE).text
        assert "<article" in client.get(f"{server.url}/manual/", timeout=PATIENCE).text
        [run] = client.get(f"{server.url}/api/runs", timeout=PATIENCE).json()
        assert run["name"] == "read"
        assert client.get(f"{server.url}/api/lessons", timeout=PATIENCE).json()
        scenarios = client.get(f"{server.url}/api/scenarios", timeout=PATIENCE).json()
        assert {scenario["name"] for scenario in scenarios} == {*shipped(), *shipped_nodes()}


@pytest.fixture
def fake_npm(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeNpm:
    """Go to a checkout with few files, on a machine with few commands and, at first, no npm."""
    for name in ("pyproject.toml", "hatch_build.py", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, tmp_path)
    for name in ("frontend", "testcases", "backend/ringscope"):
        (tmp_path / name).mkdir(parents=True)
    shutil.copy(rs.__file__, tmp_path / "backend/ringscope")
    shutil.copytree(ROOT / DRIVER, tmp_path / DRIVER)
    shutil.copy(shipped()["read"], tmp_path / "testcases")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(commands(tmp_path / "bin", "sh", "mkdir")))

    def write(script: str) -> None:
        npm = tmp_path / "bin/npm"
        npm.write_text(f"#!/bin/sh\n{script}\n")
        npm.chmod(0o755)

    return write


def add_manual_build(script: str) -> None:
    """Give the checkout in the current folder a manual that is built by the Python `script`."""
    Path("mkdocs.yml").touch()
    Path("docs/tools").mkdir(parents=True)
    Path("docs/tools/build.py").write_text(script)
    shutil.copy(ROOT / "docs/tools/requirements.txt", "docs/tools")


def test_an_sdist_contains_the_page_and_the_manual_and_needs_no_npm(fake_npm: FakeNpm) -> None:
    add_manual_build("import os; os.makedirs('build/manual'); open('build/manual/index.html', 'x')")
    fake_npm(f"mkdir -p ../{Path(PAGE).parent} && echo page > ../{PAGE}")
    sdist = build_sdist("dist")
    fake_npm("exit 1")
    with tarfile.open(f"dist/{sdist}") as archive:
        archive.extractall()
    os.chdir(sdist.removesuffix(".tar.gz"))
    with zipfile.ZipFile(build_wheel(".")) as package:
        assert package.read("ringscope/server/static/index.html") == b"page\n"
        assert "ringscope/manual/index.html" in package.namelist()
        assert b"int main(" in package.read("ringscope/peers/cpp/driver/driver.cpp")
        assert package.read("ringscope/testcases/read.conf") == shipped()["read"].read_bytes()


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        (None, "Building the page needs npm and Node 24 or newer on the PATH."),
        ("[ $3 = check-node ]", "npm failed to build the page (see above)"),
    ],
    ids=["no npm", "a failing build"],
)
def test_failed_page_build_stops_packaging_with_a_clear_message(
    script: str | None, reason: str, fake_npm: FakeNpm, capsys: pytest.CaptureFixture[str]
) -> None:
    if script:
        fake_npm(script)
    with pytest.raises(SystemExit):
        build_wheel("dist")
    message = capsys.readouterr().err
    assert message.startswith(reason)
    assert "pip wheel" in message


def test_no_package_is_built_without_its_manual(fake_npm, capsys):
    fake_npm("exit 0")
    add_manual_build("exit(1)")
    assert any(name.startswith("mkdocs-material==") for name in get_requires_for_build_wheel())
    with pytest.raises(SystemExit):
        build_wheel("dist")
    assert "MkDocs" in capsys.readouterr().err


@pytest.mark.parametrize(("skip", "works"), [("", True), ("1", True), ("", False)])
def test_an_editable_install_builds_the_page_if_it_can(fake_npm, monkeypatch, skip, works) -> None:
    fake_npm(f"mkdir -p ../{Path(PAGE).parent} && echo page > ../{PAGE}" if works else "exit 1")
    monkeypatch.setenv("RINGSCOPE_SKIP_PAGE", skip)
    list(WheelBuilder(".").build(versions=["editable"], hooks_only=True))
    assert Path(PAGE).exists() == (works and not skip)
