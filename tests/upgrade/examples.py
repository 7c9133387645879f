"""Find the examples of a release in its commit, so that nobody has to choose what to test.

An example is a page of the manual with commands or Python, a notebook, or a shipped scenario, node
or lesson.
"""

import io
import subprocess
import tarfile
from pathlib import Path

from tests.stored.releases import RELEASES, Release
from tests.upgrade import files, pages
from tests.upgrade.results import Results

ROOT = Path(__file__).parents[2]
#: The release whose examples are run. A new release need not replace it, because what an earlier
#: manual has shown must keep working, too.
[RELEASE] = [release for release in RELEASES if release.name == "0.15"]
#: The results that this release got from its own examples.
RECORD = Path(__file__).with_name("examples.json")
PAGE_SUFFIXES = (".md", ".ipynb")
#: These are paths in the release. Its pages copy some folders of C++ from its tests.
_PARTS = ("README.md", "docs/", "testcases/", "tests/cpp/")


def extract_release(release: Release, folder: Path) -> Path:
    """Write the manual and the examples of a release into `folder`, and return that folder."""
    with tarfile.open(fileobj=io.BytesIO(_git("archive", release.commit, *_PARTS))) as archive:
        for member in archive:
            if content := archive.extractfile(member):
                (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
                (folder / member.name).write_bytes(content.read())
    return folder


def read_testcases(release: Release) -> dict[Path, str]:
    """Return the text of each scenario and node that a release has shipped, by its path."""
    with tarfile.open(fileobj=io.BytesIO(_git("archive", release.commit, "testcases"))) as archive:
        return {
            Path(member.name): content.read().decode().replace("\r\n", "\n")
            for member in archive
            if member.name.endswith((".conf", ".py")) and (content := archive.extractfile(member))
        }


def _git(*arguments: str) -> bytes:
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, check=False)
    if done.returncode:
        raise RuntimeError(
            "The upgrade test reads earlier releases from the git history. If this clone is "
            f"shallow, run `git fetch --unshallow`. Git says: {done.stderr.decode()}"
        )
    return done.stdout


def list_examples(source: Path) -> list[str]:
    """Return the paths of all examples, relative to the extracted release in `source`."""
    manual = [source / "README.md", *source.glob("docs/**/*.md"), *source.glob("docs/**/*.ipynb")]
    paths = [page for page in manual if pages.read_steps(page, source)] + files.list_files(source)
    return sorted(path.relative_to(source).as_posix() for path in paths)


def run_example(release: Release, source: Path, example: str, folder: Path) -> Results:
    """Run an example in an empty folder, with the `ringscope` that Python imports."""
    if example.endswith(PAGE_SUFFIXES):
        return pages.run_page(source / example, source, folder)
    return files.run_file(source / example, release.rules, folder)
