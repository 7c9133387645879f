"""Pack the site's Python code into zip files, as a step of `ringscope.server.static_site.build`.

Modules that the engine imports at startup are packed as bytecode, which saves several seconds on
each visit. All other modules stay as source. This script runs under Pyodide in Node.js, because
only that Python can write matching bytecode.
"""

import marshal
import sys
from collections.abc import Iterable
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from zipfile import ZipFile, ZipInfo

from ringscope.server.static_site.browser.start import load_engine


def pack(folder: str) -> None:
    """Zip `folder/packages` and the standard library, with the startup modules as bytecode.

    The results are `packages.zip` and `python_stdlib.zip` in `folder`.
    """
    load_engine()
    packages = Path(folder, "packages")
    files = [file for file in packages.rglob("*") if file.is_file() and file.suffix != ".pyc"]
    contents = ((str(file.relative_to(packages)), file.read_bytes()) for file in files)
    _write(Path(folder, "packages.zip"), str(packages), contents)
    [library] = [path for path in sys.path if path.endswith(".zip")]
    with ZipFile(library) as archive:
        contents = ((name, archive.read(name)) for name in archive.namelist())
        _write(Path(folder, "python_stdlib.zip"), library, contents)


def _write(target: Path, root: str, files: Iterable[tuple[str, bytes]]) -> None:
    imported = {getattr(module, "__file__", None): module for module in list(sys.modules.values())}
    with ZipFile(target, "w") as archive:
        for name, content in sorted(files):
            if name.endswith(".py") and (module := imported.get(f"{root}/{name}")):
                cached = Path(getattr(module, "__cached__", None) or "")
                if cached.is_file():
                    code = cached.read_bytes()[16:]
                else:
                    # Level 2 removes docstrings.
                    code = marshal.dumps(compile(content, name, "exec", optimize=2))
                name = f"{name}c"
                content = MAGIC_NUMBER + bytes(12) + code
            archive.writestr(ZipInfo(name), content)
