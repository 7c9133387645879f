"""Keep CI short: it runs a fixed sample of the cases of the most expensive tests.

The other cases are moved to the release lane. `pytest FILE` without a lane still runs all of them.
"""

import tomllib
from collections import defaultdict
from math import ceil
from pathlib import Path
from zlib import crc32

import pytest

SAMPLED_TESTS = Path(__file__).with_suffix(".toml")


def read_sampled_tests() -> dict[str, int]:
    """Map the id of each sampled test, without its case, to N. CI runs one case of every N."""
    files = tomllib.loads(SAMPLED_TESTS.read_text("utf-8"))
    return {f"tests/{file}::{test}": every for file in files for test, every in files[file].items()}


@pytest.hookimpl(tryfirst=True)  # The lane is selected by a later call of this hook.
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    sampled = read_sampled_tests()
    cases = defaultdict(list)
    for item in items:
        test = item.nodeid.partition("[")[0]
        is_in_slow_lane = item.get_closest_marker("slow") and not item.get_closest_marker("release")
        if test in sampled and is_in_slow_lane:
            cases[test].append(item)
    for test, group in cases.items():
        # Every Nth case of a product would always have the same value of its last parameter.
        group.sort(key=lambda item: crc32(item.name.encode()))
        for item in group[ceil(len(group) / sampled[test]) :]:
            item.add_marker("release")
