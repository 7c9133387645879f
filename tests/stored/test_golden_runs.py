"""Under each released rules number, a run is the same as in the release that introduced it."""

import pytest
from tests.stored.golden_runs import LONG_SEEDS, PARTS, SHORT_SEEDS, digest_run, make_conf
from tests.stored.releases import RELEASES

from ringscope.simulation.scenario.rules import NEWEST_RULES, RULES

FIRST_RELEASES = {release.rules: release for release in reversed(RELEASES)}


def as_case(rules, seed):
    """The slow lane has each long run under one rules number, and the release lane has the rest."""
    if seed in SHORT_SEEDS:
        marks = []
    elif rules == list(FIRST_RELEASES)[seed % len(FIRST_RELEASES)]:
        marks = [pytest.mark.slow]
    else:
        marks = [pytest.mark.release]
    return pytest.param(rules, seed, id=f"rules {rules}-{seed}", marks=marks)


@pytest.mark.parametrize(
    ("rules", "seed"),
    [as_case(rules, seed) for rules in FIRST_RELEASES for seed in (*SHORT_SEEDS, *LONG_SEEDS)],
)
def test_released_run_is_unchanged(rules, seed, tmp_path_factory):
    release = FIRST_RELEASES[rules]
    rows = map(str.split, (release.folder / "golden-runs.txt").read_text().splitlines())
    [recorded] = [dict(zip(PARTS, row[1:], strict=True)) for row in rows if int(row[0]) == seed]
    conf = f"RULES: {rules}\n{make_conf(seed, rules)}\n"
    if changed := [part for part, digest in digest_run(conf).items() if digest != recorded[part]]:
        path = tmp_path_factory.mktemp("golden") / "changed.conf"
        path.write_text(conf)
        pytest.fail(
            f"Released runs have changed: under rules {rules}, the {', '.join(changed)} of {path} "
            f"differ from release {release.name}. Users' stored runs and links would change, too. "
            'Do not renew the record. Follow "Change the store\'s behaviour" in CONTRIBUTING.md.',
            pytrace=False,
        )


def test_only_the_newest_rules_may_be_unreleased():
    assert RULES.keys() - FIRST_RELEASES.keys() <= {NEWEST_RULES}
