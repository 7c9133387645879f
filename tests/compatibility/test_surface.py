"""The public names of each release are still there, and a new one is public only on purpose."""

import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import pytest
from tests.compatibility.releases import RELEASES, Release
from tests.compatibility.surface import surface

from ringscope.simulation.cluster import Cluster

DOCS = Path(__file__).parents[2] / "docs"
#: OpenAPI forbids that two routes share an id; `read_health` remains that of `/api/health`.
CORRECTED = {"rest GET /healthz is read_health of scenarios"}
#: The OpenAPI documents of some releases described these events, which no client ever received.
NEVER_SENT = (
    "schema InvariantsUnchanged.",
    "schema OperationAnsweredLate.",
    "schema OperationForwarded.",
    "schema _OperationMessagesSent.",
    "schema _RepliesChanged.",
)

each_release = pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
surface_today = cache(surface)


def read_surface(release: Release) -> set[str]:
    """Return the lines that `surface.py` printed with this release."""
    return {
        *Path(__file__).with_name(f"surface-{release.name}.txt").read_text("utf-8").splitlines()
    }


@each_release
def test_no_released_public_name_is_removed(release: Release) -> None:
    missing = read_surface(release) - {*surface_today()} - CORRECTED
    missing = {line for line in missing if not line.startswith(NEVER_SENT)}
    # A parameter that needed a value may have a default now.
    assert (
        sorted(line for line in missing if line.removesuffix(" needed") not in surface_today())
        == []
    )


@each_release
def test_no_released_function_gains_a_required_parameter(release: Release) -> None:
    """A call of an earlier release still gives all that has to be given."""
    old = read_surface(release)
    known = {line.split("(")[0] for line in old if "(" in line}
    new = (line for line in surface_today() if line.endswith(" needed") and line not in old)
    assert [line for line in new if line.split("(")[0] in known] == []


def list_undocumented_names(lines: Iterable[str], pages: list[str]) -> list[str]:
    """Return the names of the library that no release had and no page documents.

    A page documents `rs.Cluster.step` if both `Cluster` and `step` appear in its code. The
    parameters of a new function are documented with it. Options, routes and settings are not
    checked, because `--help`, `/api` and the generated tables list them all.
    """
    released = {line.removesuffix(" needed") for old in RELEASES for line in read_surface(old)}
    names = {line.removesuffix(" needed") for line in lines if line.startswith("rs.")} - released
    code_pattern = re.compile(r"```.*?```|`[^`]+`|^::: .*?\n\n", re.DOTALL | re.MULTILINE)
    words = [{*re.findall(r"\w+", " ".join(code_pattern.findall(page)))} for page in pages]
    return sorted(
        name
        for name in names
        if not ("(" in name and name.partition("(")[0] in names)
        and not any({*re.findall(r"\w+", name)[-2:]} <= page_words for page_words in words)
    )


def test_new_library_names_are_private_or_documented() -> None:
    pages = [page.read_text("utf-8") for page in DOCS.rglob("*.md")]
    assert list_undocumented_names(surface_today(), pages) == [], (
        "The next release would have to keep these names for good. Begin each with an "
        "underscore, move it to a module that `rs` does not export, or document it in the manual."
    )


def test_new_public_method_is_reported_until_documented(monkeypatch) -> None:
    monkeypatch.setattr(Cluster, "_peek", Cluster.step, raising=False)
    monkeypatch.setattr(Cluster, "peek", Cluster.step, raising=False)
    lines = [line for line in surface() if "peek" in line]
    for pages in [], ["A Cluster can peek."], ["`rs.Cluster`", "`queue.peek()`"]:
        assert list_undocumented_names(lines, pages) == ["rs.Cluster.peek"]
    assert list_undocumented_names(lines, ["Call `peek()` of a `Cluster`."]) == []
