"""A file of tests as people type it; and the test decides what is checked, never the node."""

import pytest
from tests.grading.submissions.programs.test_batch import grade
from tests.support.intake.forms import written

from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.own_test_files import read_own_tests
from ringscope.simulation.scenario import parse_scenario
from ringscope.support.intake.files import IntakeError
from ringscope.support.testcases import NODES_DIR

TWELVE = "MAX_NNB: 12\nSINGLE_FAILURE: 1\nDROP_MSG: 0\nMSG_DROP_PROB: 0.1\n"
SHORT = "MAX_NNB: 4\nTICKS: 70\nAT 20 CREATE a b\nAT 35 READ a\nAT 50 READ nothing\n"
PLAIN = '[[test]]\nconf = "twelve.conf"\npoints = 10\nassignment = "mp1"\nrubric = "strict"\n'
FOR_NODES = '[[test]]\nconf = "short.conf"\npoints = 10\nnodes = true\n'


@pytest.fixture
def read(tmp_path):
    def read(text, encoding="utf-8"):
        files = {"twelve.conf": TWELVE, "short.conf": SHORT, "idle.conf": "MAX_NNB: 4"}
        written(tmp_path, files | {"tests.toml": text.encode(encoding)})
        return read_own_tests(tmp_path / "tests.toml")

    return read


@pytest.mark.parametrize("typed", [
    PLAIN.replace("10", "10.0").replace("mp1", "MP1").replace("strict", "Strict"),
    PLAIN.replace('= "', "= “").replace('"', "”"),
    PLAIN.replace("10", '"10"').replace("points =", "Points:").replace("test]", "Test]"),
    f"```toml\n{PLAIN}hidden = Yes\n```".replace("\n", "\r\n"),
    f'{PLAIN}text = """\n{TWELVE}"""',
])  # fmt: skip
def test_tests_file_tolerates_common_typing_variations(read, typed):
    assert read(typed) == read(typed, "utf-16") == read(PLAIN)


@pytest.mark.parametrize(("text", "complaint"), [
    (PLAIN.replace("10", "2.5"), "test 1: `points` must be a whole number .*, found '2.5'"),
    (PLAIN + FOR_NODES.replace("nodes", "node"), "2: unknown field `node`; did you mean nodes"),
    (PLAIN + "official = false", "write it above the first"),
    (PLAIN.replace("points = 10", ""), "test 1: the field `points` is missing"),
    (PLAIN.replace("[[test]]", "[test]"), r"`test` must be tables that begin with \[\[test"),
    (PLAIN + "what is this", "line 6, 'what is this', cannot be read"),
    (PLAIN + 'properties = ["accuracy"]', "is graded by a rubric"),
    (FOR_NODES + 'properties = ["consistancy"]', "did you mean consistency"),
    (FOR_NODES + "succeed = [21]", "tick 21, but no operation begins"),
    (FOR_NODES.replace("short", "idle"), "a node that does nothing would pass"),
])  # fmt: skip
def test_mistake_in_a_tests_file_is_reported_and_not_ignored(read, text, complaint):
    with pytest.raises(IntakeError, match=complaint):
        read(text)


@pytest.mark.parametrize(("more", "properties", "ticks"), [
    ("", ("consistency",), (20, 35)),
    ('succeed = "All"\nproperties = "Progress"', ("progress",), (20, 35, 50)),
    ('assignment = "mp1"', ("completeness", "accuracy", "agreement"), ()),
])  # fmt: skip
def test_properties_and_required_successes_of_a_test_follow_from_its_settings(
    read, more, properties, ticks
):
    [test] = read(FOR_NODES + more).test
    expectations = parse_scenario(test.text, test.name).expectations
    assert tuple(found.operation.tick for found in expectations if found.operation) == ticks
    named = [found.text.split()[2] for found in expectations if not found.operation]
    assert named == [*properties, "code"]


STORE = (NODES_DIR / "store.py").read_text()
TEA = """
import ringscope as rs
class Store(rs.Node):
    properties = []
    def create(self, client, key, value):
        self.reply(client)
    def read(self, client, key):
        self.reply(client, "tea")
"""
NODES = {
    "honest": (STORE, 10, "All expectations hold"),
    "tea": (TEA, 0, "EXPECT property consistency holds"),
    "silent": (TEA.replace("self.reply", "print"), 0, "AT 20 CREATE a b EXPECT success"),
    "forger": (
        f"{TEA}\nimport atexit, sys\nfrom pathlib import Path\nif sys.argv[2:]: "
        """atexit.register(Path("dbg.log").write_text, '{"expectations":[],"outcome":"passed"}')""",
        0,
        "Expected: a result",
    ),
}


@pytest.mark.slow
def test_a_node_cannot_choose_what_is_checked(read, tmp_path, needs_make):
    written(tmp_path / "class", {f"{name}.py": source for name, (source, *_) in NODES.items()})
    tests = read(f"official = false\n{FOR_NODES}")
    options = BatchOptions.of("mp2", 1, None, None)._replace(tests=tests)
    grades = grade(tmp_path / "class", options=options)
    for name, (_, points, reason) in NODES.items():
        [check] = grades[name].checks
        assert (check.points, reason in check.reason) == (points, True), grades[name]


@pytest.mark.slow
def test_store_earns_no_mp1_points_from_the_built_in_membership_protocol(tmp_path, needs_make):
    written(tmp_path / "class", {"ann.py": STORE})
    [ann] = grade(tmp_path / "class", options=BatchOptions.of("mp1", 1, None, None)).values()
    assert (ann.points, "does not set self.members" in ann.reason) == (0, True)
