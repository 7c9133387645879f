"""Under each released rules number, a run is the same as in the release that introduced it."""

import pytest
from tests.stored.golden_runs import LONG_SEEDS, PARTS, SHORT_SEEDS, digest_run, make_conf
from tests.stored.releases import RELEASES

from ringscope.simulation.scenario.rules import NEWEST_RULES, RULES

FIRST_RELEASES = {release.rules: release for release in reversed(RELEASES)}
SEEDS = [*SHORT_SEEDS, *(pytest.param(seed, marks=pytest.mark.slow) for seed in LONG_SEEDS)]


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("rules", FIRST_RELEASES, ids="rules {}".format)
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
