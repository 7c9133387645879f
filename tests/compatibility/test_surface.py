"""What a program could rely on in an earlier release is still there."""

from pathlib import Path

import pytest
from tests.compatibility.surface import surface

#: Made by ``surface.py`` of each release.
RELEASES = sorted(Path(__file__).parent.glob("surface-*.txt"))
#: OpenAPI forbids that two routes share an id; `read_health` remains that of `/api/health`.
CORRECTED = {"rest GET /healthz is read_health of scenarios"}


@pytest.mark.parametrize("release", RELEASES, ids=lambda path: path.stem)
def test_nothing_is_taken_away(release: Path) -> None:
    missing = {*release.read_text(encoding="utf-8").splitlines()} - {*surface()}
    # what needed a value may do without one now
    found = {line for line in surface() if not line.endswith(" needed")}
    assert (
        sorted(line for line in missing - CORRECTED if line.removesuffix(" needed") not in found)
        == []
    )


@pytest.mark.parametrize("release", RELEASES, ids=lambda path: path.stem)
def test_nothing_more_is_needed(release: Path) -> None:
    """A call of an earlier release still gives all that has to be given."""
    old = {*release.read_text(encoding="utf-8").splitlines()}
    known = {line.split("(")[0] for line in old if "(" in line}
    new = (line for line in surface() if line.endswith(" needed") and line not in old)
    assert [line for line in new if line.split("(")[0] in known] == []
