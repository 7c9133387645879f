"""make.py and the Makefile: which commands they run and when, and what they refuse."""

import ast
import os
import re
import runpy
import shutil
import signal
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path

import pytest
from uv import find_uv_bin

import ringscope

ROOT = Path(__file__).parents[1]
PAGE = "backend/ringscope/server/static/index.html"
SAVED_PAGE = "backend/ringscope/server/static/offline/page.js"
MANUAL = "build/manual/index.html"
PINS = "requirements.txt", "tests/requirements.txt", "frontend/node-requirements.txt"
#: Stands for each tool: notes its call, and fails if that begins with $FAILING.
TOOL = """#!/bin/sh
call="${0##*/} $*"
echo "$call" >> "$CALLS"
case "$call" in
"${FAILING:-nothing}"*) exit 3 ;;
*build-dashboard) touch ../backend/ringscope/server/static/index.html ;;
*build-saved-page) touch ../backend/ringscope/server/static/offline/page.js ;;
*tools/build.py) touch build/manual/index.html ;;
*chromium.py) echo /chromium ;;
pytest*) printf '%s\\n' "$RINGSCOPE_CHROMIUM" "$@" ;;
esac
"""
SERVER = """#!{}
import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, ends := [signal.SIGINT, signal.SIGTERM])
print("Serving.", flush=True)
signal.sigwait(ends)
sys.stdin.read()
print("Stopped.")
"""

with_sh = pytest.mark.posix("tools that are shell scripts")


class Checkout:
    """One in which everything is built and tested, with tools that do nothing."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        for name in "make.py", "Makefile":
            shutil.copy(ROOT / name, folder)
        sources = *PINS, "backend/ringscope/a.py", "frontend/src/a.ts"
        stamps = (f".venv/{name}" for name in ("installed", "compiled", "test-installed"))
        for name in *sources, PAGE, SAVED_PAGE, MANUAL, *stamps, ".venv/page-tested":
            self.write(name, "")
        shutil.copy(ROOT / "pyproject.toml", folder)
        self.write("backend/ringscope/__init__.py", '__version__ = "1.2"')
        for name in "installed", "tools-installed":
            self.write(f"frontend/node_modules/.{name}", "")
        self.add_package(".venv", "pip")
        self.write(".venv/pyvenv.cfg", f"command = python -m venv {folder / '.venv'}\n")
        for tool in "python", "ringscope", "node", "npm", "ruff", "mypy", "pytest":
            self.write(f".venv/bin/{tool}", TOOL).chmod(0o755)
        self.add_package("build/manual-env", "pip")
        self.write("build/manual-env/installed", "")
        self.write("build/manual-env/bin/python", TOOL).chmod(0o755)
        for path in folder.rglob("*"):
            os.utime(path, (0, 0))

    def write(self, name: str, text: str) -> Path:
        (file := self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, "utf-8")
        return file

    def add_package(self, environment, name, files=("RECORD", "INSTALLER")):
        packages = sysconfig.get_path("purelib", "venv", {"base": environment})
        return [self.write(f"{packages}/{name}-1.dist-info/{file}", "") for file in files][
            -1
        ].parent

    def settings(self):
        """Return an environment in which the only uv is the one that a test puts into `tools`."""
        folders = [folder for folder in os.get_exec_path() if not shutil.which("uv", path=folder)]
        path = os.pathsep.join([str(self.folder / "tools"), *folders])
        return {"PATH": path, "CALLS": str(self.folder / "calls")}

    def start(self, target, **settings):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        command, settings = (
            (sys.executable, self.folder / "make.py", target),
            settings | self.settings(),
        )
        return subprocess.Popen(command, text=True, start_new_session=True, env=settings, **pipes)

    def make(self, *words, program=(sys.executable, "make.py"), **settings):
        """Return the ended process, whose `calls` are those of the tools."""
        calls = self.write("calls", "")
        settings |= self.settings()
        done = subprocess.run(
            [*program, *words], cwd=self.folder, env=settings, capture_output=True, text=True
        )
        done.calls = calls.read_text().splitlines()
        return done


@pytest.fixture
def checkout(tmp_path):
    (folder := tmp_path / "Zoë's ring").mkdir()
    return Checkout(folder)


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(
    ("changed", "repeated"),
    [
        ("backend/ringscope/a.py", {"ringscope compile"}),
        ("frontend/src/a.ts", {"build-dashboard", "build-saved-page"}),
        ("frontend/package-lock.json", {"--prefer-offline", "build-dashboard", "build-saved-page"}),
        ("frontend/node_modules/a.js", set()),
        ("tests/requirements.txt", set()),
        ("docs/how-to/a.md", {"docs/tools/build.py"}),
        ("docs/tools/requirements.txt", {"-r docs/tools/requirements.txt", "docs/tools/build.py"}),
        ("requirements.txt", {"-r requirements.txt", "any.whl", "check-node.js", "compile"}),
    ],
)
def test_setup_repeats_only_the_steps_affected_by_a_change(checkout, changed, repeated):
    checkout.write(changed, "")
    calls = checkout.make("setup").calls
    assert len(calls) == len(repeated)
    assert all(any(call.endswith(ending) for call in calls) for ending in repeated), calls
    assert checkout.make("setup").calls == []


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(
    ("is_edited", "ci", "check"),
    [(False, "", "check-types"), (True, "", "check"), (False, "true", "check")],
)
def test_the_format_of_the_page_is_checked_after_an_edit_and_in_ci(checkout, is_edited, ci, check):
    (checkout.folder / ".venv/page-tested").unlink()
    if is_edited:
        checkout.write("frontend/src/a.ts", "")
    calls = checkout.make("test-page", CI=ci).calls
    assert calls[-2:] == [f"npm run --silent {check}", "npm test --silent"]


@pytest.mark.slow
@with_sh
def test_make_notebook_installs_jupyterlab_once_and_keeps_the_users_copy_of_the_tour(checkout):
    checkout.write("docs/notebooks/tour.ipynb", "shipped")
    for tool in "python", "jupyter-lab":
        checkout.write(f"build/notebook-env/bin/{tool}", TOOL).chmod(0o755)
    checkout.add_package("build/notebook-env", "pip")
    os.utime(checkout.write("build/notebook-env/installed", ""), (0, 0))
    checkout.write("docs/notebooks/requirements.txt", "")
    calls = checkout.make("notebook").calls
    calls.remove("python docs/tools/build.py")
    install, _, start = calls
    assert install.endswith("--require-hashes -r docs/notebooks/requirements.txt")
    assert (checkout.folder / "notebooks/tour.ipynb").read_text() == "shipped"
    copy = checkout.write("notebooks/tour.ipynb", "edited")
    assert checkout.make("notebook", "PORT=9000").calls == [f"{start} --port 9000"]
    assert copy.read_text() == "edited"


def test_jupyterlab_is_pinned_to_the_same_packages_as_the_environment_that_compiles_the_kernels():
    main, notebook = (
        {*re.findall(r"(?m)^(\S+)==(\S+)", (ROOT / folder / "requirements.txt").read_text())}
        for folder in (".", "docs/notebooks")
    )
    assert "jupyterlab" in dict(notebook)
    assert main <= notebook


@pytest.mark.slow
@with_sh
def test_nodejs_is_installed_if_missing(checkout):
    (checkout.folder / "pyproject.toml").touch()
    calls = checkout.make("installed", FAILING="node").calls
    assert calls[1].endswith("--require-hashes -r frontend/node-requirements.txt")


@pytest.mark.slow
@with_sh
def test_failing_step_stops_make_and_is_retried_next_time(checkout):
    checkout.write("backend/ringscope/a.py", "")
    for _ in range(2):
        done = checkout.make("setup", FAILING="ringscope compile")
        assert (done.returncode, done.calls, done.stderr) == (3, ["ringscope compile"], "")


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(
    "program", [(sys.executable, "make.py"), ("make", "-s", f"PYTHON={sys.executable}")]
)
def test_makefile_and_make_py_take_the_same_settings(checkout, program):
    served = checkout.make("run", "PLAY=partition", "PORT=8080", program=program)
    assert served.calls == ["ringscope serve --host 127.0.0.1 --port 8080 --demo partition"]
    tested = checkout.make("test", r"PYTEST=-k 'a or b' tests/r*.txt tests\why", program=program)
    browser, *words = tested.stdout.splitlines()
    assert browser == "/chromium"
    assert words[-5:-3] == ["not slow and not release", "-k"]
    assert words[-3:] == ["a or b", "tests/requirements.txt", r"tests\why"]


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(
    "program", [(sys.executable, "make.py"), ("make", "-s", f"PYTHON={sys.executable}")]
)
def test_settings_in_the_environment_are_left_to_other_programs(checkout, program):
    others = {"HOST": "x86_64-conda-linux-gnu", "PORT": "3000", "PLAY": "1", "PYTEST": "py.test"}
    served = checkout.make("run", program=program, **others)
    assert served.calls == ["ringscope serve --host 127.0.0.1 --demo read"]
    served = checkout.make("run", "HOST=::1", program=program, **others)
    assert served.calls == ["ringscope serve --host ::1 --demo read"]
    assert "py.test" not in checkout.make("test", program=program, **others).calls[-1]


@pytest.mark.slow
@with_sh
def test_pip_installs_into_the_environment_whatever_the_users_settings_are(checkout):
    checkout.write("requirements.txt", "")
    checkout.write(".venv/bin/python", TOOL + "env | grep ^PIP_")
    elsewhere = dict.fromkeys(["PIP_USER", "PIP_TARGET", "PIP_PREFIX", "PIP_ROOT"], "1")
    done = checkout.make("installed", PIP_RETRIES="9", **elsewhere)
    assert {line for line in done.stdout.split() if "PIP_" in line} == {"PIP_RETRIES=9"}
    installs = [call for call in done.calls if " install " in call]
    location = f"--no-user --target= --prefix {checkout.folder / '.venv'}"
    assert [location in call for call in installs] == [True, True]


@with_sh
def test_make_test_without_a_browser_runs_the_other_tests_and_then_fails(checkout):
    done = checkout.make("test", FAILING="python -X utf8 tests/browser/chromium.py")
    assert done.calls[-1].endswith("--ignore=tests/browser")
    assert (done.returncode, "those in tests/browser were left out" in done.stderr) == (2, True)


@with_sh
@pytest.mark.parametrize("ending", ["Ctrl-C", "kill"])
def test_make_run_ends_after_its_server_and_without_a_traceback(checkout, ending):
    checkout.write(".venv/bin/ringscope", SERVER.format(sys.executable))
    with checkout.start("run") as make:
        assert make.stdout.readline() == "Serving.\n"
        if ending == "Ctrl-C":
            os.killpg(make.pid, signal.SIGINT)
        else:
            make.terminate()
        assert (*make.communicate(), make.returncode) == ("Stopped.\n", "", 0)


@pytest.mark.parametrize(
    ("notes", "reason"),
    [
        ("command = python -m venv /mnt/c/ring/.venv", "was created at /mnt/c/ring/.venv"),
        (r"command = C:\py.exe -m venv --copies C:\a b\.venv", r"was created at C:\a b\.venv"),
        ("command = python -m venv frontend", "in another folder"),
        ("home = /gone", "needs the Python in /gone"),
    ],
)
def test_virtual_environment_created_elsewhere_is_refused(checkout, notes, reason):
    checkout.write(".venv/pyvenv.cfg", f"{notes}\n")
    done = checkout.make("run", **os.environ)
    assert (done.returncode, done.calls) == (2, [])
    assert reason in done.stderr
    assert done.stderr.endswith("delete .venv and try again.\n")


@pytest.mark.slow
@with_sh
def test_make_run_serves_before_it_builds_the_rest_and_survives_a_failure_there(checkout):
    checkout.write("backend/ringscope/a.py", "")
    checkout.write("frontend/src/a.ts", "")
    checkout.write(".venv/bin/ringscope", SERVER.format(sys.executable))
    with checkout.start("run", FAILING="npm run --silent build-saved-page") as make:
        assert "Serving.\n" in make.stdout
        assert "`make setup`" in make.stderr.readline()
        make.terminate()
        assert (make.communicate()[0], make.returncode) == ("Stopped.\n", 0)
    checkout.write(".venv/bin/ringscope", TOOL)
    calls = checkout.make("setup").calls
    assert sorted(calls) == ["npm run --silent build-saved-page", "ringscope compile"]


@pytest.mark.slow
@with_sh
def test_make_run_serves_before_it_builds_the_manual_and_survives_a_failure_there(checkout):
    checkout.write("README.md", "")
    checkout.write(".venv/bin/ringscope", SERVER.format(sys.executable))
    with checkout.start("run", FAILING="python docs/tools/build.py") as make:
        assert make.stdout.readline() == "Serving.\n"
        assert any("`make setup`" in line for line in make.stderr)
        make.terminate()
        assert make.communicate()[0].endswith("Stopped.\n")
        assert make.returncode == 0


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(
    ("changed", "failing", "mirror"),
    [
        ("frontend/package-lock.json", "npm ci", "NPM_CONFIG_REGISTRY"),
        ("requirements.txt", "python -m pip", "PIP_INDEX_URL"),
    ],
)
def test_an_unreachable_registry_stops_make_with_advice(checkout, changed, failing, mirror):
    checkout.write(changed, "")
    done = checkout.make("run", FAILING=failing)
    assert (done.returncode, done.stderr.count(mirror)) == (2, 1)


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(
    ("changed", "tool"),
    [
        ("requirements.txt", ".venv/bin/python"),
        ("requirements.txt", "tools/uv"),
        ("frontend/package-lock.json", ".venv/bin/npm"),
    ],
)
def test_ctrl_c_that_ends_an_installer_before_it_reaches_make_gets_no_advice(
    checkout, changed, tool
):
    checkout.write(changed, "")
    (checkout.folder / "pyproject.toml").touch()
    # The signal is sent as soon as make has collected the exit code of the tool.
    late_ctrl_c = "(while kill -0 $$; do :; done; kill -INT $PPID) 2>/dev/null & exit 1"
    checkout.write(tool, TOOL + late_ctrl_c).chmod(0o755)
    done = checkout.make("run")
    assert done.returncode != 0
    assert (done.stderr, "failed" in done.stdout) == ("", False)


def test_parallel_steps_exit_with_the_code_of_the_step_that_has_failed():
    together = runpy.run_path(str(ROOT / "make.py"))["together"]
    with pytest.raises(SystemExit) as stop:
        together(lambda: sys.exit(130), lambda: sys.exit(2))
    assert stop.value.code == 2


@pytest.mark.slow
@with_sh
def test_make_run_builds_the_dashboard_while_it_installs_packages(checkout):
    checkout.write("requirements.txt", "")
    checkout.write("frontend/src/a.ts", "")
    # Each end of this pipe blocks until the other one is open.
    os.mkfifo(checkout.folder / "pipe")
    checkout.write(".venv/bin/python", TOOL + 'case "$call" in *.txt) cat pipe ;; esac')
    checkout.write(".venv/bin/npm", TOOL + 'case "$call" in *dashboard) echo met > ../pipe ;; esac')
    assert "met" in checkout.make("run").stdout.splitlines()


@pytest.mark.slow
@with_sh
def test_a_second_command_waits_for_the_installation_and_repeats_it_after_ctrl_c(checkout):
    checkout.write("requirements.txt", "")
    checkout.write(".venv/bin/python", TOOL + '[ -z "$SLOW" ] || { echo begun; read line; }')
    with checkout.start("installed", SLOW="yes") as first:
        assert "begun\n" in first.stdout
        half = checkout.add_package(".venv", "numpy", ["METADATA"])
        with checkout.start("installed") as second:
            assert second.stderr.readline().startswith("Waiting for another command")
            assert half.exists()
            os.killpg(first.pid, signal.SIGINT)
            assert (second.wait(), first.stderr.read()) == (0, "")
    assert not half.exists()
    assert (checkout.folder / "calls").read_text().count("-r requirements.txt") == 2


@pytest.mark.slow
@with_sh
@pytest.mark.parametrize(("failing", "tools"), [("", ["uv"]), ("uv", ["uv", "python"])])
def test_uv_installs_the_packages_and_pip_takes_over_if_it_fails(checkout, failing, tools):
    checkout.write("tools/uv", TOOL).chmod(0o755)
    checkout.write("requirements.txt", "")
    done = checkout.make("installed", FAILING=failing)
    installs = [call for call in done.calls if "--require-hashes -r requirements.txt" in call]
    assert (done.returncode, [call.split()[0] for call in installs]) == (0, tools)


@pytest.mark.slow
@with_sh
def test_npm_asks_its_registry_if_its_cache_is_not_enough(checkout):
    checkout.write("frontend/package-lock.json", "")
    from_registry = "npm ci --omit=dev --loglevel=error"
    from_cache = f"{from_registry} --fetch-retries=0 --prefer-offline"
    done = checkout.make("run", FAILING=from_cache)
    assert (done.returncode, done.calls[:2]) == (0, [from_cache, from_registry])


@pytest.mark.slow
@pytest.mark.parametrize("installer", ["pip", "uv"])
def test_the_link_wheel_installs_the_command_and_imports_the_checkout(installer, tmp_path):
    make = runpy.run_path(str(ROOT / "make.py"))
    environment = tmp_path / "environment"
    venv.create(environment)
    scripts = make["folder_of"](environment, "scripts")
    python = shutil.which("python", path=scripts)
    pip = [sys.executable, "-m", "pip", "--python", python, "install"]
    uv = [find_uv_bin(), "pip", "install", "--python", python]
    wheel = make["write_link_wheel"](environment)
    subprocess.run([*(pip if installer == "pip" else uv), "--no-deps", wheel], check=True)
    program = (
        "import importlib.metadata, ringscope\n"
        "print(importlib.metadata.version('ringscope'), ringscope.__file__, sep='\\n')"
    )
    output = subprocess.check_output([python, "-I", "-c", program], text=True)
    version, file = output.splitlines()
    assert version == ringscope.__version__
    assert Path(file).samefile(ROOT / "backend/ringscope/__init__.py")
    assert shutil.which("ringscope", path=scripts)


def test_unknown_argument_is_refused(checkout):
    done = checkout.make("run", "PROT=80", **os.environ)
    assert (done.returncode, "does not know PROT=80. Choose from " in done.stderr) == (2, True)


@pytest.mark.parametrize(
    ("platform", "minor", "reason"),
    [
        ("linux x86_64 linux-x86_64", 13, "needs Python 3.14 or newer"),
        ("win32 ARM64 win-arm64", 15, "needs Python 3.14 on win-arm64"),
        ("win32 AMD64 win32", 15, "needs a 64-bit Python"),
    ],
)
def test_setup_refuses_a_python_without_wheels_and_gives_advice(checkout, platform, minor, reason):
    shutil.rmtree(checkout.folder / ".venv")
    pretend = (
        "import make, platform, sys, sysconfig; sysconfig.get_config_vars()\n"
        f"sys.platform, machine, name = {platform.split()}; sys.version_info = 3, {minor}\n"
        "import contextlib; make.installing = contextlib.nullcontext\n"
        "platform.machine, sysconfig.get_platform = lambda: machine, lambda: name\n"
        "make.main(['setup'])"
    )
    done = checkout.make(pretend, program=(sys.executable, "-c"), **os.environ)
    assert (done.returncode, reason in done.stderr) == (2, True), done.stderr
    assert not (checkout.folder / ".venv").exists()


def test_environment_with_an_old_python_is_refused_before_anything_is_installed(checkout):
    (checkout.folder / ".venv/pyvenv.cfg").write_text("version = 3.11.2\n")
    done = checkout.make("run", **os.environ)
    assert (done.returncode, ".venv has Python 3.11" in done.stderr) == (2, True), done.stderr


def test_make_py_is_valid_python_3_6():
    ast.parse((ROOT / "make.py").read_text("utf-8"), feature_version=(3, 6))


@pytest.mark.release
@pytest.mark.parametrize(("name", "machine"), [("amd64", "x86_64"), ("arm64", "aarch64")])
def test_make_py_lists_the_windows_pythons_with_wheels_for_all_pins(name, machine, tmp_path):
    def has_wheels(minor):
        command = [
            find_uv_bin(), "pip", "install", "--dry-run", "--no-deps", "--only-binary", ":all:",
            "--python", sys.executable, "--target", tmp_path, "--python-version", f"3.{minor}",
            "--python-platform", f"{machine}-pc-windows-msvc", "-r", PINS[1], "-r", PINS[2],
        ]  # fmt: skip
        return subprocess.run(command, cwd=ROOT, check=False).returncode == 0

    known = runpy.run_path(str(ROOT / "make.py"))["WHEELS"][f"win-{name}"]
    assert [*filter(has_wheels, range(14, 16))] == [*known]
