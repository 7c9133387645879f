"""Record the stored examples of a release, which all later releases must open.

Run `python -m tests.stored.record` on the release's commit. A release needs this only if it has new
rules, or has changed a stored format.
"""

import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.stored import golden_runs, store, store_site
from tests.stored.releases import RELEASES, Release

from ringscope import __version__
from ringscope.simulation.scenario.rules import NEWEST_RULES


def main() -> None:
    head = subprocess.check_output(["git", "rev-parse", "--short=8", "HEAD"], text=True)
    release = Release(__version__.removesuffix(".0"), head.strip(), NEWEST_RULES)
    if release.folder.exists():
        sys.exit(f"{release.folder} exists, and must not change. Set the new version first.")
    with TemporaryDirectory() as work:
        store.store_examples(release.folder, Path(work))
    with TemporaryDirectory() as work:
        store_site.store_visit(release.folder, Path(work, "course"))
    if release.rules != RELEASES[-1].rules:
        (release.folder / "golden-runs.txt").write_text(golden_runs.list_digests(release.rules))
    entry = f'Release("{release.name}", "{release.commit}", {release.rules}),'
    print(f"Add this line to RELEASES in tests/stored/releases.py:\n    {entry}")


if __name__ == "__main__":
    main()
