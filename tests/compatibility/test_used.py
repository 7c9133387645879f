"""Users' scenarios, nodes, folders, programs and scripts do today what they did in each release."""

import json
import shutil

import pytest
from tests.compatibility.releases import RELEASES, Release
from tests.compatibility.test_stored import each_release
from tests.compatibility.test_stored_server import as_then
from tests.compatibility.use import outcome, uses_of

USES = {use.line: use for release in RELEASES for use in uses_of(release.folder)}


def used(release: Release) -> dict[str, object]:
    return json.loads((release.folder / "used.json").read_text())


@each_release
def test_each_user_command_is_recorded_for_every_release_that_supported_it(
    release: Release,
) -> None:
    assert [*used(release)] == [use.line for use in uses_of(release.folder)]


@pytest.mark.slow
@pytest.mark.parametrize("line", USES)
def test_user_command_gives_the_results_recorded_by_earlier_releases(line: str) -> None:
    is_cpp = any(word.endswith("/") for word in line.split())
    if is_cpp and not any(map(shutil.which, ("g++", "clang++"))):
        pytest.skip("needs a C++ compiler")
    # Only a user's scenario or a stored file makes a line differ from release to release.
    varies, today = ".conf" in line or "{stored}" in line, None
    for release in (old for old in RELEASES if line in used(old)):
        if varies or today is None:
            today, errors = outcome(USES[line], release.folder, f"RULES: {release.rules}\n")
        then = used(release)[line]
        assert as_then(today, then) == then, f"{release.folder.name}\n{errors}"
