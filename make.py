"""Install, start and test Ringscope. The Makefile calls this script, but it also works alone:

    py make.py run [PLAY=read] [PORT=5000] [HOST=127.0.0.1]
    py make.py notebook [PORT=8888]
    py make.py test [PYTEST=ARGUMENTS]

These commands first install and build anything that is missing or out of date. `run` starts the
server as soon as the packages and the dashboard are there, and the rest follows in the background.
"""

# This file uses only Python 3.6 syntax, so that an old Python can reach `check_python`.
import glob
import os
import platform
import re
import shlex
import shutil
import signal
import subprocess
import sys
import sysconfig
import venv
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager
from importlib.util import find_spec
from pathlib import Path
from threading import Event, current_thread, main_thread
from typing import TYPE_CHECKING, Any
from zipfile import ZipFile

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from contextlib import AbstractContextManager
    from typing import BinaryIO, NoReturn

# We avoid `resolve`, which turns a mapped drive into a network path, where npm cannot run scripts.
ROOT = Path(__file__).absolute().parent
VENV = ROOT / ".venv"
#: In `.venv`, Jupyter would slow down every start of the server: Socket.IO imports tornado and
#: aiohttp if they are installed.
NOTEBOOK_VENV = ROOT / "build/notebook-env"
LOCKS = ROOT / "build/locks"
FRONTEND = ROOT / "frontend"
PAGE = ROOT / "backend/ringscope/server/static/index.html"
SAVED_PAGE = PAGE.parent / "offline/page.js"
VERSION_FILE = ROOT / "backend/ringscope/__init__.py"
MANUAL = ROOT / "build/manual/index.html"
#: Each environment gets pip as an ordinary package, which is much faster than `ensurepip`.
PIP = "pip==26.3.1"
#: These variables would make pip install somewhere else, or something other than the pinned
#: packages. Its other variables, such as for a mirror, a proxy or constraints, still apply.
IGNORED_PIP_VARIABLES = (
    "PIP_USER", "PIP_TARGET", "PIP_PREFIX", "PIP_ROOT", "PIP_PYTHON", "PIP_REQUIRE_VIRTUALENV",
    "PIP_REQUIREMENT", "PIP_EDITABLE", "PIP_DRY_RUN",
)  # fmt: skip

#: The default settings. An argument NAME=value overrides one. An environment variable does not,
#: because other programs use the same names.
SETTINGS = {"PLAY": "read", "PORT": "", "HOST": "127.0.0.1", "PYTEST": ""}
#: The pytest markers of each lane, or group of tests. Every test is in exactly one lane.
LANES = {"quick": "not slow and not release", "slow": "slow and not release", "release": "release"}
#: The maximum number of pytest workers. Each one collects all tests and may start a browser, so
#: more would not be faster.
MAX_WORKERS = 8
#: A build in the background leaves the processors to the starting server for this long.
SERVER_START_SECONDS = 2
#: The main thread is given this long to handle a signal that may have ended a command.
SIGNAL_HANDLING_SECONDS = 1
#: The time between two attempts to take a lock that another command holds.
LOCK_POLL_SECONDS = 0.1
#: The minor version of the oldest Python 3 that can run Ringscope.
OLDEST_MINOR = 14
#: For each platform, the minor versions of Python 3 for which the pinned packages have wheels. With
#: another version, pip would fail with a compiler error.
WHEELS = {
    "win-amd64": range(14, 16),
    "win-arm64": range(14, 15),
    "win32": range(0),
}

NO_PYPI_ADVICE = (
    "pip could not install the packages (see above). It needs a connection to PyPI. Behind a "
    "proxy, set HTTPS_PROXY; for a mirror, set PIP_INDEX_URL. Then try again. To install without "
    "a connection, see docs/how-to/install.md."
)
NO_NPM_ADVICE = (
    "npm could not install the dashboard's packages (see above). It needs a connection to its "
    "registry. Behind a proxy, set HTTPS_PROXY; for a mirror, set NPM_CONFIG_REGISTRY. Or install "
    "a wheel that was built on another machine, which needs no npm; see docs/how-to/install.md."
)

running: "set[subprocess.Popen[str]]" = set()
#: Set after a signal or a failed command, so that no further command is started.
stopping = Event()


# --- Commands and files ---------------------------------------------------------------------------


def refuse(sentence: str) -> "NoReturn":
    """Print `sentence`, which tells the user what to do, and exit with code 2."""
    print(sentence, file=sys.stderr)
    sys.exit(2)


def attempt(program: object, *words: object, **options: Any) -> "tuple[int, str]":
    """Run a command and return its exit code and its output, which is None unless it is piped.

    A running command is waited for even after Ctrl-C. If `stopping` is already set, this exits
    instead of starting the command.
    """
    if stopping.is_set():
        sys.exit(130)
    command = [shutil.which(str(program)) or str(program), *map(str, words)]
    with subprocess.Popen(command, encoding="utf-8", **options) as process:
        running.add(process)
        output = process.communicate()[0]
    running.remove(process)
    if process.returncode and current_thread() is not main_thread():
        # Only the main thread runs `on_signal`, so this thread may see the effect of Ctrl-C first.
        # The exit code is no help: pip exits with 1 after Ctrl-C, as it does without a connection.
        stopping.wait(SIGNAL_HANDLING_SECONDS)
    return process.returncode, output


def call(*command: object, advice: str = "", **options: Any) -> None:
    """Run a command, and exit if it fails.

    The command is expected to print its own error. `advice` follows it, except after Ctrl-C.
    """
    code = attempt(*command, **options)[0]
    if code:
        was_stopping = stopping.is_set()
        stopping.set()
        if advice and not was_stopping:
            refuse(advice)
        sys.exit(code if 0 < code < 256 else 1)


def on_signal(number: int, frame: object) -> None:
    """Prevent new commands from starting, and pass SIGTERM on to the running commands.

    Ctrl-C need not be passed on, because the terminal sends it to the commands too.
    """
    stopping.set()
    if number == signal.SIGTERM:
        for process in list(running):
            process.terminate()


def together(*steps: "Callable[[], None]", at_once: int = 2) -> None:
    """Run the steps in parallel, at most `at_once` at a time, starting them in the given order."""
    with ThreadPoolExecutor(at_once) as pool:
        futures = [pool.submit(step) for step in steps]
        # On Windows, Ctrl-C does not interrupt a wait for threads, so we wake up for `on_signal`.
        while wait(futures, timeout=SIGNAL_HANDLING_SECONDS / 10).not_done:
            pass
    # After one step has failed, the others end with code 130. The failed step has the true code.
    for future in sorted(futures, key=lambda done: getattr(done.exception(), "code", 0) == 130):
        future.result()


def try_lock(file: "BinaryIO") -> bool:
    """Lock `file` until it is closed, and return whether the caller may go on.

    The result is False if another process has the lock, and True on a file system without locks.
    We lock before any package is installed, so we cannot use `filelock` as the server does. But we
    make the same system calls, so that the server sees our locks.
    """
    try:
        if sys.platform == "win32":
            import msvcrt

            msvcrt.locking(file.fileno(), msvcrt.LK_NBLCK, 1)
        else:
            import fcntl

            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        return False
    except OSError:
        pass
    return True


@contextmanager
def locked(folder: Path, work: str) -> "Iterator[None]":
    """Lock `folder` during the `with` block, so that two commands never do `work` at once."""
    folder.mkdir(parents=True, exist_ok=True)
    with open(os.open(folder / ".lock", os.O_RDONLY | os.O_CREAT, 0o666), "rb") as file:
        failures = 0
        while not try_lock(file):
            failures += 1
            if failures == 2:  # The first attempt may only have met the server's check of the lock.
                print(f"Waiting for another command, which is {work} ...", file=sys.stderr)
            if stopping.wait(LOCK_POLL_SECONDS):
                sys.exit(130)
        yield


def is_stale(made: Path, *sources: Path) -> bool:
    """Return whether the file `made` is missing or older than any of its `sources`."""
    if not made.exists():
        return True
    time = made.stat().st_mtime_ns
    return any(source.stat().st_mtime_ns > time for source in sources if source.exists())


def in_frontend() -> "list[Path]":
    """Return all files and folders below `frontend`, except node_modules."""
    found = []
    for folder, folders, files in os.walk(FRONTEND):
        folders[:] = set(folders) - {"node_modules"}
        found += [Path(folder, name) for name in folders + files]
    return found


# --- Environments ---------------------------------------------------------------------------------


def check_python(minors: range = range(OLDEST_MINOR, 100), where: str = "") -> None:
    """Exit with an error unless this Python's minor version is in `minors`.

    `where` names the platform that has this restriction, for the error message.
    """
    if sys.version_info[1] in minors:
        return
    if not minors:
        refuse(
            "Ringscope needs a 64-bit Python, but this Python is 32-bit.  Install a 64-bit Python."
        )
    if where:
        wanted = " or ".join(f"3.{minor}" for minor in minors) + f" on {where}"
        advised = f"3.{minors[-1]}"
    else:
        wanted = f"3.{minors[0]} or newer"
        advised = "3.15"
    refuse(
        f"Ringscope needs Python {wanted}; this is {platform.python_version()}.  "
        f"Try: make PYTHON=python{advised}, or on Windows: py -{advised} make.py run"
    )


def check_wheels() -> None:
    """Exit with an error if the pinned packages have no wheels for this Python and platform."""
    system = sysconfig.get_platform()
    if system in WHEELS:
        check_python(WHEELS[system], system)


def check_venv_location(environment: Path) -> None:
    """Exit with an error if a virtual environment was moved or copied, or its Python is gone."""
    config = environment / "pyvenv.cfg"
    text = config.read_text(encoding="utf-8") if config.exists() else ""
    name = environment.relative_to(ROOT)
    for created_at in re.findall(r"(?m)^command = .* -m venv (?:--\S+ )*(.+)$", text):
        if not (os.path.exists(created_at) and environment.samefile(created_at)):
            refuse(
                f"{name} was created at {created_at}, in another folder or on another system; "
                f"delete {name} and try again."
            )
    for home in re.findall(r"(?m)^home = (.+)$", text):
        if not os.path.exists(home):
            refuse(
                f"{name} needs the Python in {home}, which no longer exists; delete {name} and "
                "try again."
            )


def check_venv_python() -> None:
    """Exit with an error if an earlier release has set up `.venv` with a Python that is too old."""
    config = VENV / "pyvenv.cfg"
    text = config.read_text(encoding="utf-8") if config.exists() else ""
    for minor in re.findall(r"(?m)^version = 3\.(\d+)", text):
        if int(minor) < OLDEST_MINOR:
            refuse(
                f".venv has Python 3.{minor}, but Ringscope needs 3.{OLDEST_MINOR} or newer; "
                "delete .venv and build, and try again."
            )


def folder_of(environment: Path, kind: str) -> Path:
    """Return a virtual environment's folder of commands ("scripts") or packages ("purelib")."""
    return Path(sysconfig.get_path(kind, "venv", {"base": str(environment)}))


def find_uv() -> "str | None":
    """Return the path of the user's uv. The tests' copy is skipped, as it cannot replace itself."""
    others = (folder for folder in os.get_exec_path() if Path(folder).parent != VENV)
    return shutil.which("uv", path=os.pathsep.join(others))


def pip_command(environment: Path) -> "list[object]":
    """Return the command that runs pip for a virtual environment, which need not contain pip."""
    python = folder_of(environment, "scripts") / "python"
    if not any(folder_of(environment, "purelib").glob("pip-*.dist-info")):
        # `pip --python` starts this script too, but prints a traceback after Ctrl-C.
        pip = find_spec("pip")
        runner = pip and pip.origin and Path(pip.origin).with_name("__pip-runner__.py")
        if runner and runner.exists() and environment not in runner.parents:
            return [python, runner]
        piped = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        code, output = attempt(python, "-m", "ensurepip", "--default-pip", **piped)
        if code:
            advice = "Install pip (python3-venv on Debian or Ubuntu) or uv, and try again."
            refuse("Stopped." if stopping.is_set() else output + advice)
    return [python, "-m", "pip"]


def pip_install(environment: Path, *words: object) -> None:
    """Run `pip install` for a virtual environment, with `words` as further arguments.

    uv does this instead if it is installed. Neither looks for dependencies, because each file of
    pins is complete.
    """
    words = "--no-deps", *words
    variables = {
        name: value
        for name, value in os.environ.items()
        if name.upper() not in IGNORED_PIP_VARIABLES
    }
    # RECORD and INSTALLER are written last. A package that was interrupted before that would
    # otherwise count as installed.
    for notes in folder_of(environment, "purelib").glob("*.dist-info"):
        if not ((notes / "RECORD").exists() and (notes / "INSTALLER").exists()):
            shutil.rmtree(notes)
    uv = find_uv()
    if uv:
        command = uv, "pip", "install", "--quiet", "--python", environment
        if attempt(*command, *words, env=variables)[0] == 0:
            return
        if not stopping.is_set():  # For example, uv ignores a mirror in pip's configuration.
            print("uv has failed, so pip is used instead ...", flush=True)
    pip = [*pip_command(environment), "--disable-pip-version-check", "--quiet"]
    # These options override `user`, `target` and `prefix` in pip's configuration files.
    location = "--no-user", "--target=", "--prefix", environment
    # Few of the modules are ever imported, and compiling all takes longer than the installation.
    call(*pip, "install", *location, "--no-compile", *words, env=variables, advice=NO_PYPI_ADVICE)


def install_pins(environment: Path, pins: str) -> None:
    """Install the packages from the requirements file `pins`, and verify their hashes."""
    pip_install(environment, "--require-hashes", "-r", pins)


def installing(environment: Path) -> "AbstractContextManager[None]":
    """Return a context manager in which no other command changes a virtual environment."""
    return locked(LOCKS / environment.name, "installing packages")


def create(environment: Path) -> None:
    """Create an empty virtual environment, unless an earlier installation has completed it."""
    check_venv_location(environment)
    if not (environment / "installed").exists():
        check_wheels()
        try:
            venv.main(["--without-pip", str(environment)])
        except OSError as error:
            refuse(f"Cannot create {environment}: {error}")


def write_link_wheel(environment: Path) -> Path:
    """Write a wheel for `environment` that links to this checkout and has the `ringscope` command.

    `pip install --editable .` gives the same result, but first installs a build system into a
    temporary environment. That would be a quarter of the wait for the first page.
    """
    import tomllib  # This needs the Python of `check_python`.

    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
    version = re.findall(r'(?m)^__version__ = "(.+)"', VERSION_FILE.read_text("utf-8"))[0]
    metadata = ["Metadata-Version: 2.1", "Name: ringscope", f"Version: {version}"]
    metadata += [f"Requires-Dist: {package}" for package in project["dependencies"]]
    for extra, packages in project["optional-dependencies"].items():
        metadata.append(f"Provides-Extra: {extra}")
        metadata += [f"Requires-Dist: {package}; extra == '{extra}'" for package in packages]
    commands = [f"{name} = {function}" for name, function in project["scripts"].items()]
    info = f"ringscope-{version}.dist-info"
    files = {
        # Older Pythons on Windows read this file in the local code page. A relative path is ASCII.
        "ringscope.pth": [os.path.relpath(ROOT / "backend", folder_of(environment, "purelib"))],
        f"{info}/METADATA": metadata,
        f"{info}/WHEEL": ["Wheel-Version: 1.0", "Root-Is-Purelib: true", "Tag: py3-none-any"],
        f"{info}/entry_points.txt": ["[console_scripts]", *commands],
    }
    files[f"{info}/RECORD"] = [f"{name},," for name in [*files, f"{info}/RECORD"]]
    wheel = environment / f"ringscope-{version}-py3-none-any.whl"
    with ZipFile(wheel, "w") as archive:
        for name, lines in files.items():
            archive.writestr(name, "\n".join(lines) + "\n")
    return wheel


def install_checkout(environment: Path, pins: str) -> None:
    """Install the packages in `pins`, and link to this checkout."""
    install_pins(environment, pins)
    # pip would otherwise keep any Ringscope that has the same version.
    pip_install(environment, "--force-reinstall", PIP, write_link_wheel(environment))
    (environment / "installed").touch()


def has_node() -> bool:
    """Return whether npm and a recent enough Node.js are on the PATH."""
    try:
        is_recent = attempt("node", "frontend/check-node.js", stderr=subprocess.DEVNULL)[0] == 0
        return is_recent and shutil.which("npm") is not None
    except OSError:
        return False


def installed(*meanwhile: "Callable[[], None]") -> None:
    """Create or update `.venv`, and install Node.js into it if the system has no recent version.

    If there is anything to install, the steps in `meanwhile` run at the same time.
    """
    pins = "requirements.txt"
    node = "frontend/node-requirements.txt"
    with installing(VENV):
        create(VENV)
        if is_stale(VENV / "installed", ROOT / pins, ROOT / node, ROOT / "pyproject.toml"):
            if not has_node():
                print("Installing Node ...", flush=True)
                install_pins(VENV, node)
            print("Installing packages in .venv ...", flush=True)
            together(lambda: install_checkout(VENV, pins), *meanwhile, at_once=1 + len(meanwhile))


def test_installed() -> None:
    """Install the test dependencies into `.venv`, unless they are up to date."""
    pins = "tests/requirements.txt"
    with installing(VENV):
        if is_stale(VENV / "test-installed", VENV / "installed", ROOT / pins):
            print("Installing what the tests need ...", flush=True)
            install_pins(VENV, pins)
            (VENV / "test-installed").touch()


def keep_installed(environment: Path, pins: str, purpose: str) -> None:
    """Create or update an additional virtual environment, unless it is up to date."""
    with installing(environment):
        create(environment)
        if is_stale(environment / "installed", ROOT / pins, ROOT / "pyproject.toml"):
            print(f"Installing {purpose} ...", flush=True)
            install_checkout(environment, pins)


def notebook_installed() -> None:
    """Create or update the virtual environment with JupyterLab."""
    keep_installed(NOTEBOOK_VENV, "docs/notebooks/requirements.txt", "JupyterLab")


def docs_installed() -> None:
    """Create or update the virtual environment that builds the documentation."""
    keep_installed(ROOT / "build/docs-env", "docs/requirements.txt", "what the documentation needs")


# --- Building and running -------------------------------------------------------------------------


def compiled() -> None:
    """Compile the kernels (the engine's inner loops) now, so that later processes need not.

    `ringscope compile` returns at once unless a kernel, or a constant that it reads, has changed.
    """
    if is_stale(VENV / "compiled", VENV / "installed", *ROOT.glob("backend/ringscope/**/*.py")):
        call("ringscope", "compile")
        (VENV / "compiled").touch()


def bytecode() -> None:
    """Compile Ringscope's modules to bytecode, which the server's first start would have to do."""
    attempt("python", "-m", "compileall", "-qq", "backend/ringscope")


def install_npm_packages(*, with_tools: bool) -> None:
    """Install the dashboard's packages, unless they are up to date.

    The tools for tests and for the static site almost double the time, so they are optional.
    """
    names = ["installed", "tools-installed"] if with_tools else ["installed"]
    stamps = [FRONTEND / "node_modules" / f".{name}" for name in names]
    # A new environment may be on another OS, where npm needs other binaries.
    if is_stale(stamps[-1], FRONTEND / "package-lock.json", VENV / "pyvenv.cfg"):
        print("Installing the dashboard's packages ...", flush=True)
        for stamp in FRONTEND.glob("node_modules/.*installed"):
            stamp.unlink()
        tools = "--include=dev" if with_tools else "--omit=dev"
        command = "npm", "ci", tools, "--loglevel=error"
        # Asking the registry about cached packages would double the time. But a cached list of
        # versions can be too old, so we ask after a failure.
        silent = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        from_cache = "--fetch-retries=0", "--prefer-offline"
        if attempt(*command, *from_cache, cwd=FRONTEND, **silent)[0]:
            call(*command, cwd=FRONTEND, stdout=subprocess.DEVNULL, advice=NO_NPM_ADVICE)
        for stamp in stamps:
            stamp.touch()


def npm_tools_installed() -> None:
    """Install the dashboard's packages and tools, without building anything."""
    with locked(LOCKS / "dashboard", "building the dashboard"), locked_saved_page():
        install_npm_packages(with_tools=True)


def build_with_npm(script: str, made: Path) -> bool:
    """Run the script in package.json that builds the file `made`, and return whether it succeeded.

    After a failure or Ctrl-C, `made` does not exist, so the next command builds it again.
    """
    if attempt("npm", "run", "--silent", script, cwd=FRONTEND)[0]:
        made.unlink(missing_ok=True)
        return False
    os.utime(made)
    return True


def locked_saved_page() -> "AbstractContextManager[None]":
    """Return a context manager in which exports as HTML wait, see `saved_page.py`."""
    return locked(SAVED_PAGE.parent, "building the page for saved runs")


def dashboard(*, with_tools: bool = False) -> None:
    """Build the dashboard if it is out of date, which deletes the page for saved runs."""
    with locked(LOCKS / "dashboard", "building the dashboard"):
        is_outdated = is_stale(PAGE, *filter(Path.is_file, in_frontend()))
        with locked_saved_page():  # Another command may still need the packages for that page.
            if with_tools or is_outdated or is_stale(SAVED_PAGE, PAGE):
                install_npm_packages(with_tools=with_tools)
        if is_outdated:
            print("Building the dashboard ...", flush=True)
            if not build_with_npm("build-dashboard", PAGE):
                refuse("Stopped." if stopping.is_set() else "npm could not build the dashboard.")


def page() -> None:
    """Build the dashboard and the page for saved runs, if they are out of date."""
    dashboard(with_tools=True)
    with locked_saved_page():
        if is_stale(SAVED_PAGE, PAGE):
            print("Building the page for saved runs ...", flush=True)
            if not build_with_npm("build-saved-page", SAVED_PAGE):
                refuse("Stopped." if stopping.is_set() else "npm could not build that page.")


def is_manual_stale() -> bool:
    """Return whether the manual's web pages are missing, or older than one of their sources."""
    sources = [VERSION_FILE, ROOT / "mkdocs.yml", *ROOT.glob("*.md")]
    for folder in "docs", "testcases":
        sources += [path for path in (ROOT / folder).rglob("*.*") if path.suffix != ".pyc"]
    return is_stale(MANUAL, *sources)


def web_manual() -> None:
    """Build the manual that the server offers, if it is out of date.

    MkDocs gets an environment of its own, because the server may be running from `.venv`.
    """
    environment = ROOT / "build/manual-env"
    pins = "docs/tools/requirements.txt"
    with locked(LOCKS / "manual", "building the manual"):
        if not is_manual_stale():
            return
        print("Building the manual ...", flush=True)
        create(environment)
        if is_stale(environment / "installed", ROOT / pins):
            install_pins(environment, pins)
            (environment / "installed").touch()
        python = folder_of(environment, "scripts") / "python"
        call(python, "docs/tools/build.py", advice="MkDocs could not build the manual (see above).")


def setup() -> None:
    """Install, compile and build everything, so that no later command has to wait."""
    installed(page)
    together(compiled, page, web_manual)


def build_saved_page_beside_server() -> None:
    """Build the page for saved runs if it is out of date. A failure does not stop the server."""
    with locked_saved_page():
        if not is_stale(SAVED_PAGE, PAGE) or stopping.wait(SERVER_START_SECONDS):
            return
        if not build_with_npm("build-saved-page", SAVED_PAGE) and not stopping.is_set():
            print("Runs cannot be saved as HTML until `make setup` succeeds.", file=sys.stderr)


def build_manual_beside_server() -> None:
    """Build the manual if it is out of date. A failure does not stop the server."""
    if stopping.wait(SERVER_START_SECONDS):
        return
    try:
        web_manual()
    except SystemExit as stop:
        if stop.code == 2:  # Any other code means that the server is stopping.
            print("The server keeps running. `make setup` builds the manual.", file=sys.stderr)


def run() -> None:
    """Start the server with the scenario in the PLAY setting, and serve until Ctrl-C.

    The server compiles the kernels by itself. The page for saved runs and the manual are built
    while it runs.
    """
    installed(dashboard, bytecode)
    dashboard()
    port = ["--port", SETTINGS["PORT"]] if SETTINGS["PORT"] else []
    with ThreadPoolExecutor(1) as background:
        background.submit(build_saved_page_beside_server)
        if is_manual_stale():
            background.submit(build_manual_beside_server)
        call("ringscope", "serve", "--host", SETTINGS["HOST"], *port, "--demo", SETTINGS["PLAY"])


def notebook() -> None:
    """Open the user's copy of the tour in JupyterLab, and serve until Ctrl-C."""
    together(notebook_installed, compiled, page, web_manual)
    tour = ROOT / "notebooks/tour.ipynb"
    if not tour.exists():  # An existing copy holds the user's work.
        tour.parent.mkdir(exist_ok=True)
        shutil.copyfile(ROOT / "docs/notebooks/tour.ipynb", tour)
    port = ["--port", SETTINGS["PORT"]] if SETTINGS["PORT"] else []
    # With `default_url`, the printed address opens the tour too. Containers often have only root.
    options = "-y", "--allow-root", f"--LabApp.default_url=/lab/tree/{tour.name}"
    # Commands in cells, such as `!pip install`, must use the kernel's environment.
    scripts = folder_of(NOTEBOOK_VENV, "scripts")
    os.environ["PATH"] = os.pathsep.join([str(scripts), *os.get_exec_path()])
    call("jupyter-lab", *options, f"--ServerApp.root_dir={tour.parent}", *port)


# --- Tests ----------------------------------------------------------------------------------------


def test_types() -> None:
    """Run ruff's linter and format check, and mypy."""
    test_installed()
    call("ruff", "check", ".")
    call("ruff", "format", "--check", ".")
    call("mypy")


def test_page() -> None:
    """Run the dashboard's checks and unit tests, if `frontend` has changed since they passed."""
    page()
    if is_stale(VENV / "page-tested", PAGE, *filter(Path.is_dir, in_frontend())):
        # Prettier takes half a minute, and CI has already checked the files of a fresh clone.
        is_edited = is_stale(VENV / "pyvenv.cfg", *filter(Path.is_file, in_frontend()))
        check = "check" if is_edited or os.environ.get("CI") else "check-types"
        call("npm", "run", "--silent", check, cwd=FRONTEND)
        call("npm", "test", "--silent", cwd=FRONTEND)
        (VENV / "page-tested").touch()


def split_like_shell(text: str) -> "list[str]":
    """Split `text` into arguments like a shell, with quotes and glob patterns.

    A backslash is not an escape character, so that Windows paths work.
    """
    words = shlex.shlex(text, posix=True)
    words.whitespace_split = True
    words.escape = ""
    words.commenters = ""
    return [match for word in words for match in sorted(glob.glob(word)) or [word]]


def count_cores() -> int:
    """Return the number of cores that this process may use."""
    return len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1


def pytest(markers: str, *options: str, spare_workers: int = 1) -> None:
    """Run the tests that the marker expression `markers` selects, in parallel.

    If no browser is installed, the other tests still run, but the script then exits with an error.
    `spare_workers` is the number of workers beyond one per core. They help if tests wait for other
    processes.
    """
    lacks_browser, browser = attempt(
        "python", "-X", "utf8", "tests/browser/chromium.py", stdout=subprocess.PIPE
    )
    if lacks_browser:
        options += ("--ignore=tests/browser",)
    # Otherwise numpy would start idle, spinning threads in each of hundreds of processes.
    settings = {**os.environ, "OPENBLAS_NUM_THREADS": "1", "RINGSCOPE_CHROMIUM": browser.strip()}
    # Idle workers steal tests from the others. Otherwise one worker would get all browser tests.
    parallel = "-n", min(count_cores() + spare_workers, MAX_WORKERS), "--dist", "worksteal"
    # By default, pytest would also load the plugins of other packages and rewrite their modules.
    plugins = "--disable-plugin-autoload", "-pxdist", "-ppytest_cov", "-phypothesispytest"
    chosen = split_like_shell(SETTINGS["PYTEST"])
    # "-rfEs" names each failure and the reason of each skip.
    call("pytest", *plugins, *parallel, "-rfEs", "-m", markers, *options, *chosen, env=settings)
    if lacks_browser:
        refuse(
            "These tests have passed, but those in tests/browser were left out; "
            "install Chromium, Chrome or Edge, or set RINGSCOPE_CHROMIUM to the path of one."
        )


def test() -> None:
    """Run the linters, the type checks, the quick tests and a few end-to-end tests."""
    together(test_page, test_types, compiled)
    pytest(LANES["quick"], spare_workers=0)


def test_slow() -> None:
    """Run the slow tests, which cover browsers, compilers, servers, searches and upgrades."""
    together(compiled, page, test_installed, web_manual)
    pytest(LANES["slow"])


def test_all() -> None:
    """Run `test`, and then `test-slow`."""
    test()
    test_slow()


def release() -> None:
    """Run the release tests: Wine, fresh installations, other compilers, the site and notebooks."""
    together(compiled, page, test_installed, notebook_installed, web_manual)
    pytest(LANES["release"])


def coverage() -> None:
    """Run the quick and the slow tests with a coverage report.

    Compiled kernels are reported as not covered.
    """
    together(compiled, page, test_installed, web_manual)
    pytest("not release", "--cov=ringscope", "--cov-report=term:skip-covered")


TARGETS = {
    step.__name__.replace("_", "-"): step
    for step in (
        run, notebook, setup, test, test_slow, test_all, release, coverage, test_types, test_page,
        installed, test_installed, notebook_installed, docs_installed, npm_tools_installed,
        compiled,
    )
}  # fmt: skip


def main(words: "list[str]") -> None:
    """Run the targets in the command-line arguments `words`, which may also set NAME=value."""
    check_venv_python()
    check_python()
    targets = []
    for word in words:
        name, equals, value = word.partition("=")
        if equals and name in SETTINGS:
            SETTINGS[name] = value
        elif word in TARGETS:
            targets.append(TARGETS[word])
        else:
            known = [*TARGETS, *(f"{setting}=..." for setting in SETTINGS)]
            refuse(f"make.py does not know {word}. Choose from {', '.join(known)}.")
    os.chdir(ROOT)
    os.environ["PATH"] = os.pathsep.join([str(folder_of(VENV, "scripts")), *os.get_exec_path()])
    # Many containers set this, which would make every test process compile all modules again.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    signal.signal(signal.SIGINT, on_signal)
    signal.signal(signal.SIGTERM, on_signal)
    try:
        for target in targets or [run]:
            if target not in (run, setup):  # These two install while they build the dashboard.
                installed()
            target()
    except OSError as error:
        refuse(f"make.py: {error}; if .venv is damaged, delete it and try again.")


if __name__ == "__main__":
    main(sys.argv[1:])
