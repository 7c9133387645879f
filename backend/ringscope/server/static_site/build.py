"""Build the static site from a source checkout. `make site` runs this and adds the manual."""

import gzip
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator
from hashlib import sha256
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import quote
from zipfile import ZipFile

import msgspec

from ringscope.server.static_site import prepared
from ringscope.server.static_site.javascript import all_kernels, translate
from ringscope.support.parallel.start import python_command
from ringscope.support.testcases import TESTCASES_DIR, shipped

_PACKAGE = Path(__file__).parents[2]
_FRONTEND = _PACKAGE.parents[1] / "frontend"
#: Pure Python packages that are copied from this environment, so that the site has the same
#: versions as the server. If the server's commands get a new dependency, add it in this file too.
_PURE_PACKAGES = (
    "blinker", "charset_normalizer", "click", "cloudpickle", "flask", "itsdangerous", "jinja2",
    "markupsafe", "werkzeug",
)  # fmt: skip
_PLATFORM = ("--python-version=3.14", "--platform=pyemscripten_2026_0_wasm32")
_UNUSED_OF_NUMPY = {"tests", "testing", "f2py", "fft", "random", "include", "_pyinstaller"}
#: Folders that get a copy of index.html, so that links look the same as on a server.
_LINK_FOLDERS = ("play", "learn")


def build_site(site: Path, demos: Iterable[str]) -> None:
    """Build the static site in the folder `site`, which must not exist yet.

    The scenarios named in `demos` are precomputed unless they are too large, so the page can show
    them before Python has loaded.
    """
    site.mkdir(parents=True)
    _run("npx", "vite", "build", "--mode=site", "--logLevel=warn", f"--outDir={site.absolute()}")
    with TemporaryDirectory() as work, prepared.empty_server(Path(work, "server")) as app:
        start = {"answers": prepared.lists(app), **prepared.node_sources()}
        manifest = {
            "engine": {name: _write_asset(site, name, data) for name, data in _engine(Path(work))},
            "start": _write_asset(site, "start.json", msgspec.json.encode(start)),
            "demos": {
                name: _write_asset(site, f"demo-{name}.json", msgspec.json.encode(demo))
                for name in demos
                if (demo := prepared.demo(app, name))
            },
        }
    page = (
        (site / "index.html")
        .read_text("utf-8")
        .replace("MANIFEST", msgspec.json.encode(manifest).decode())
    )
    # Inline the icon, because browsers resolve its relative URL again whenever the page's URL
    # changes.
    icon = quote((site / "favicon.svg").read_text("utf-8").strip())
    page = page.replace("./favicon.svg", f"data:image/svg+xml,{icon}")
    (site / "index.html").write_text(page, "utf-8")
    for folder in _LINK_FOLDERS:
        (site / folder).mkdir()
        (site / folder / "index.html").write_text(page.replace('"./', '"../'), "utf-8")
    _write_service_worker(site, page)
    (site / ".nojekyll").touch()  # Without this file, GitHub Pages omits files that begin with "_".


def _write_asset(site: Path, name: str, content: bytes) -> dict[str, object]:
    """Write `content` as a gzipped asset, and return its path and size for the manifest.

    The file name does not end in ".gz", because some web hosts would then decompress it.
    """
    path = f"assets/{name.replace('.', '-')}-{sha256(content).hexdigest()[:10]}.bin"
    return {"path": path, "size": (site / path).write_bytes(gzip.compress(content, 6, mtime=0))}


def _engine(work: Path) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of each file that the web worker needs to run Python."""
    _collect_packages(work / "packages")
    _run("node", "pack-engine.js", str(work))
    for name in ("packages.zip", "python_stdlib.zip"):
        yield name, (work / name).read_bytes()
    for name in ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "pyodide-lock.json"):
        yield name, (_FRONTEND / "node_modules/pyodide" / name).read_bytes()
    yield "kernels.js", translate(all_kernels()).encode()


def _collect_packages(packages: Path) -> None:
    unused = shutil.ignore_patterns("__pycache__", "*.so", "assets", "benchmarks", "cli")
    shutil.copytree(_PACKAGE, packages / "ringscope", ignore=unused)
    shutil.copytree(TESTCASES_DIR, packages / "ringscope/testcases", ignore=unused)
    for name in _PURE_PACKAGES:
        spec = find_spec(name)
        assert spec is not None
        folder = Path(str(spec.origin)).parent
        for part in (folder, *folder.parent.glob(f"{name}-*.dist-info/licenses")):
            shutil.copytree(part, packages / part.relative_to(folder.parent), ignore=unused)
    wheels = packages.with_name("wheels")
    _run(
        *python_command("pip"), "download", "--quiet", "--disable-pip-version-check",
        "--no-deps", "--require-hashes", "-r", "site-requirements.txt", *_PLATFORM,
        f"--dest={wheels}",
    )  # fmt: skip
    for wheel in wheels.iterdir():
        with ZipFile(wheel) as archive:
            archive.extractall(packages, [name for name in archive.namelist() if _is_used(name)])


def _is_used(name: str) -> bool:
    is_code = name.endswith((".py", ".so")) and _UNUSED_OF_NUMPY.isdisjoint(name.split("/"))
    return is_code or "/licenses/" in name


def _write_service_worker(site: Path, page: str) -> None:
    """Write the service worker, with the site's version and the list of files to cache.

    The version is the hash of `page`, which changes with the assets because their names have
    hashes.
    """
    paths = sorted(file.relative_to(site).as_posix() for file in site.rglob("*") if file.is_file())
    files = [path.removesuffix("index.html") or "./" for path in paths if "/demo-" not in path]
    constants = msgspec.json.encode(
        {"VERSION": sha256(page.encode()).hexdigest()[:10], "FILES": files}
    ).decode()
    script = (_FRONTEND / "service-worker.js").read_text("utf-8")
    (site / "service-worker.js").write_text(
        f"const {{ VERSION, FILES }} = {constants};\n{script}", "utf-8"
    )


def _run(*command: str) -> None:
    subprocess.run(command, cwd=_FRONTEND, check=True)


if __name__ == "__main__":
    build_site(Path(sys.argv[1]), shipped())
