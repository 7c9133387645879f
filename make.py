"""Installs, starts and tests Ringscope.  The Makefile calls this, and it works without make:

    py make.py run [PLAY=read] [PORT=5000] [HOST=127.0.0.1]
    py make.py test [PYTEST=ARGUMENTS]

Both first install and build what is missing or stale.
"""

# This file keeps to the syntax of Python 3.6, so that an old Python gets as far as `check_python`.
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
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import NoReturn

# Not resolved: a mapped drive would become a network path, in which npm cannot run its scripts.
ROOT = Path(__file__).absolute().parent
VENV = ROOT / ".venv"
FRONTEND = ROOT / "frontend"
PAGE = ROOT / "backend/ringscope/server/static/index.html"

#: As in make, a word NAME=value sets one, and so does the environment.
SETTINGS = {"PLAY": "read", "PORT": "", "HOST": "127.0.0.1", "PYTEST": ""}
#: The markers that select the tests of each lane. Every test is in exactly one lane.
LANES = {"quick": "not slow and not release", "slow": "slow and not release", "release": "release"}
#: Each worker collects all tests and may start a browser, so more than these gain nothing.
MAX_WORKERS = 8
#: The minor versions of Python for which the pinned packages have wheels.  On these systems pip
#: would otherwise end with the error of a compiler.
WHEELS = {
    "an Intel Mac": range(11, 14),
    "win-amd64": range(11, 16),
    "win-arm64": range(12, 15),
    "win32": range(0),
}

running: "set[subprocess.Popen[str]]" = set()
#: Set by a signal or a failure.  No further command starts then.
stopping = Event()


# --- Commands and files ---------------------------------------------------------------------------


def refuse(sentence: str) -> "NoReturn":
    """End with a sentence on what to do."""
    print(sentence, file=sys.stderr)
    sys.exit(2)


def attempt(program: object, *words: object, **options: Any) -> "tuple[int, str]":
    """Run a command to its end, also after Ctrl-C; return its exit code and any piped output."""
    if stopping.is_set():
        sys.exit(130)
    command = [shutil.which(str(program)) or str(program), *map(str, words)]
    with subprocess.Popen(command, encoding="utf-8", **options) as process:
        running.add(process)
        output = process.communicate()[0]
    running.remove(process)
    return process.returncode, output


def call(*command: object, **options: Any) -> None:
    """Run a command; if it fails, it has said why, and this program ends too."""
    code = attempt(*command, **options)[0]
    if code:
        stopping.set()
        sys.exit(code if 0 < code < 256 else 1)


def on_signal(number: int, frame: object) -> None:
    """Start nothing more.  Ctrl-C has reached the commands by itself, but SIGTERM has not."""
    stopping.set()
    if number == signal.SIGTERM:
        for process in [*running]:
            process.terminate()


def together(*steps: "Callable[[], None]") -> None:
    """Take the steps in their order, two at a time."""
    with ThreadPoolExecutor(2) as pool:
        for future in [pool.submit(step) for step in steps]:
            future.result()


def is_stale(made: Path, *sources: Path) -> bool:
    """Return whether a file is missing, or older than one that it is made from."""
    if not made.exists():
        return True
    time = made.stat().st_mtime_ns
    return any(source.stat().st_mtime_ns > time for source in sources if source.exists())


def in_frontend() -> "list[Path]":
    """Return the files and folders of the page's sources."""
    found = []
    for folder, folders, files in os.walk(FRONTEND):
        folders[:] = set(folders) - {"node_modules"}
        found += [Path(folder, name) for name in folders + files]
    return found


# --- Environments ---------------------------------------------------------------------------------


def check_python(minors: range = range(11, 100), where: str = "") -> None:
    """Refuse a Python that is not among these versions of Python 3."""
    if sys.version_info[1] in minors:
        return
    if not minors:
        refuse("Ringscope needs a 64-bit Python; this one has 32 bits.  Install the other kind.")
    wanted = f"to 3.{minors[-1]} on {where}" if where else "or newer"
    refuse(
        f"Ringscope needs Python 3.{minors[0]} {wanted}; this is {platform.python_version()}.  "
        "Try: make PYTHON=python3.13, or on Windows: py -3.13 make.py run"
    )


def check_wheels() -> None:
    """Refuse a Python for which the pinned packages would have to be compiled."""
    is_intel_mac = (sys.platform, platform.machine()) == ("darwin", "x86_64")
    system = "an Intel Mac" if is_intel_mac else sysconfig.get_platform()
    if system in WHEELS:
        check_python(WHEELS[system], system)


def check_place(environment: Path) -> None:
    """Refuse an environment whose commands would start another folder's Python, or none."""
    notes = environment / "pyvenv.cfg"
    text = notes.read_text(encoding="utf-8") if notes.exists() else ""
    name = environment.relative_to(ROOT)
    for place in re.findall(r"(?m)^command = .* -m venv (?:--\S+ )*(.+)$", text):
        if not (os.path.exists(place) and environment.samefile(place)):
            refuse(
                f"{name} was made as {place}, in another folder or by another system; "
                f"delete {name} and try again."
            )
    for home in re.findall(r"(?m)^home = (.+)$", text):
        if not os.path.exists(home):
            refuse(
                f"{name} needs the Python in {home}, which is gone; delete {name} and try again."
            )


def folder_of(environment: Path, kind: str) -> Path:
    """Return where an environment has its "scripts", or its packages: "purelib"."""
    return Path(sysconfig.get_path(kind, "venv", {"base": str(environment)}))


def pip_install(environment: Path, *words: object, **options: Any) -> None:
    """Install into an environment."""
    pip = [folder_of(environment, "scripts") / "python", "-m", "pip", "--disable-pip-version-check"]
    # Few of the modules are ever imported, and compiling all takes longer than installing them.
    call(*pip, "--quiet", "install", "--no-compile", *words, **options)


def install_pins(environment: Path, pins: str) -> None:
    """Install exactly the files that have the hashes in `pins`."""
    pip_install(environment, "--require-hashes", "-r", pins)


def create(environment: Path, pins: str) -> None:
    """Make or renew an environment with pinned packages, and `ringscope` from these sources."""
    if not (environment / "installed").exists():
        check_wheels()
        try:
            venv.main([str(environment)])
        except (OSError, subprocess.CalledProcessError) as error:
            refuse("Stopped." if stopping.is_set() else f"Cannot create {environment}: {error}")
    install_pins(environment, pins)
    pure = {**os.environ, "RINGSCOPE_PURE": "1"}
    pip_install(environment, "--no-deps", "--editable", ".", env=pure)
    # The path in this file is UTF-8, which an older Python on Windows reads in its code page.
    # A relative path has none of the letters that would suffer.
    for link in folder_of(environment, "purelib").glob("*ringscope.pth"):
        link.write_text(os.path.relpath(ROOT / "backend", link.parent), encoding="ascii")


def has_node() -> bool:
    """Return whether a new enough Node is on the PATH."""
    try:
        check = "npm", "run", "--silent", "check-node"
        return attempt(*check, cwd=FRONTEND, stderr=subprocess.DEVNULL)[0] == 0
    except OSError:
        return False


def installed() -> None:
    """Make the environment, with Node unless there is one."""
    pins, node = "requirements.txt", "frontend/node-requirements.txt"
    check_place(VENV)
    if is_stale(VENV / "installed", ROOT / pins, ROOT / node, ROOT / "pyproject.toml"):
        print("Creating the environment in .venv ...", flush=True)
        create(VENV, pins)
        if not has_node():
            print("Installing Node ...", flush=True)
            install_pins(VENV, node)
        (VENV / "installed").touch()


def test_installed() -> None:
    """Add what the tests need to the environment."""
    pins = "tests/requirements.txt"
    if is_stale(VENV / "test-installed", VENV / "installed", ROOT / pins):
        print("Installing what the tests need ...", flush=True)
        install_pins(VENV, pins)
        (VENV / "test-installed").touch()


def docs_installed() -> None:
    """Make the environment of the documentation."""
    environment, pins = ROOT / "build/docs-env", "docs/requirements.txt"
    check_place(environment)
    if is_stale(environment / "installed", ROOT / pins, ROOT / "pyproject.toml"):
        print("Installing what the documentation needs ...", flush=True)
        create(environment, pins)
        (environment / "installed").touch()


# --- Building and running -------------------------------------------------------------------------


def compiled() -> None:
    """Compile the kernels once, here, and not in every process that needs them first.

    The command returns at once unless a kernel has changed, or a constant that one reads.
    """
    if is_stale(VENV / "compiled", VENV / "installed", *ROOT.glob("backend/ringscope/**/*.py")):
        call("ringscope", "compile")
        (VENV / "compiled").touch()


def page() -> None:
    """Build the page.  `npm run build` is the whole recipe, here and in hatch_build.py."""
    # A new environment may be that of another system, for which npm installs other programs.
    if is_stale(PAGE, VENV / "pyvenv.cfg", *filter(Path.is_file, in_frontend())):
        print("Building the page ...", flush=True)
        call("npm", "run", "--silent", "build", cwd=FRONTEND)
        os.utime(PAGE)


def setup() -> None:
    """Do all that `ringscope serve` needs."""
    together(compiled, page)


def run() -> None:
    """Play a scenario on the dashboard, until Ctrl-C."""
    setup()
    port = ["--port", SETTINGS["PORT"]] if SETTINGS["PORT"] else []
    call("ringscope", "serve", "--host", SETTINGS["HOST"], *port, "--demo", SETTINGS["PLAY"])


# --- Tests ----------------------------------------------------------------------------------------


def test_types() -> None:
    """Run the linters, and check the types."""
    test_installed()
    call("ruff", "check", ".")
    call("ruff", "format", "--check", ".")
    call("mypy")


def test_page() -> None:
    """Check and test the page.  That reads only frontend, so it is repeated only after a change."""
    page()
    if is_stale(VENV / "page-tested", PAGE, *filter(Path.is_dir, in_frontend())):
        # Prettier takes half a minute, and CI has already checked the files of a fresh clone.
        is_edited = is_stale(VENV / "pyvenv.cfg", *filter(Path.is_file, in_frontend()))
        check = "check" if is_edited or os.environ.get("CI") else "check-types"
        call("npm", "run", "--silent", check, cwd=FRONTEND)
        call("npm", "test", "--silent", cwd=FRONTEND)
        (VENV / "page-tested").touch()


def as_in_a_shell(text: str) -> "list[str]":
    """Return the words of a text with quotes and patterns; a backslash is part of a path."""
    words = shlex.shlex(text, posix=True)
    words.whitespace_split, words.escape, words.commenters = True, "", ""
    return [one for word in words for one in sorted(glob.glob(word)) or [word]]


def count_cores() -> int:
    """Return the number of cores that this process may use."""
    return len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1


def pytest(markers: str, *options: str, spare_workers: int = 1) -> None:
    """Run the tests with these markers.  Without a browser the others run, which is no success.

    `spare_workers` are started beyond one for each core, for tests that wait for other processes.
    """
    lacks_browser, browser = attempt(
        "python", "-X", "utf8", "tests/browser/chromium.py", stdout=subprocess.PIPE
    )
    if lacks_browser:
        options += ("--ignore=tests/browser",)
    # In each of hundreds of processes, numpy would start threads that spin and get no work.
    settings = {**os.environ, "OPENBLAS_NUM_THREADS": "1", "RINGSCOPE_CHROMIUM": browser.strip()}
    # An idle worker takes tests from the others, or one worker would get all browser tests.
    parallel = "-n", min(count_cores() + spare_workers, MAX_WORKERS), "--dist", "worksteal"
    # pytest would also load those that come with other packages, and rewrite all their modules.
    plugins = "--disable-plugin-autoload", "-pxdist", "-ppytest_cov", "-phypothesispytest"
    chosen = as_in_a_shell(SETTINGS["PYTEST"])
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
    """Run all other tests of behaviour: browsers, compilers, servers, searches and upgrades."""
    together(compiled, page, test_installed)
    pytest(LANES["slow"])


def test_all() -> None:
    """Run `test`, and then `test-slow`."""
    test()
    test_slow()


def release() -> None:
    """Run the tests of Wine, fresh installations, other compilers, the site and the notebooks."""
    together(compiled, page, test_installed)
    pytest(LANES["release"])


def coverage() -> None:
    """Show what the tests of `test-all` reach; compiled kernels count as not reached."""
    together(compiled, page, test_installed)
    pytest("not release", "--cov=ringscope", "--cov-report=term:skip-covered")


TARGETS = {
    step.__name__.replace("_", "-"): step
    for step in (
        run, setup, test, test_slow, test_all, release, coverage, test_types, test_page,
        installed, test_installed, docs_installed, compiled,
    )
}  # fmt: skip


def main(words: "list[str]") -> None:
    """Make the targets among `words`, with the settings among them."""
    check_python()
    SETTINGS.update({name: os.environ[name] for name in SETTINGS if os.environ.get(name)})
    targets = []
    for word in words:
        name, equals, value = word.partition("=")
        if equals and name in SETTINGS:
            SETTINGS[name] = value
        elif word in TARGETS:
            targets.append(TARGETS[word])
        else:
            known = [*TARGETS, *(f"{one}=..." for one in SETTINGS)]
            refuse(f"make.py takes {', '.join(known)}, but not {word}.")
    os.chdir(ROOT)
    os.environ["PATH"] = os.pathsep.join([str(folder_of(VENV, "scripts")), *os.get_exec_path()])
    # Many containers set this.  Each process of the tests would compile all modules.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    signal.signal(signal.SIGINT, on_signal)
    signal.signal(signal.SIGTERM, on_signal)
    try:
        for target in [installed, *(targets or [run])]:
            target()
    except OSError as error:
        refuse(f"make.py: {error}; if .venv is damaged, delete it and try again.")


if __name__ == "__main__":
    main(sys.argv[1:])
