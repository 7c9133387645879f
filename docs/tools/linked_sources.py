"""Copy the source files that the manual links to: `python linked_sources.py FOLDER`.

MkDocs publishes only what is in its folder, so links to other files would lead nowhere.
"""

import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
_LINK = re.compile(r"\]\((?:\.\./)+((?:backend|tests)/[^)#]+)")


def copy_linked_sources(folder: Path) -> None:
    """Add to `folder` each file of the back end or the tests that one of its pages links to."""
    for page in sorted(folder.rglob("*.md")):
        for path in _LINK.findall(page.read_text("utf-8")):
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / path, folder / path)


if __name__ == "__main__":
    copy_linked_sources(Path(sys.argv[1]))
