from collections.abc import Iterator
from pathlib import Path

import pytest

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.storage.library import ScenarioLibrary, _summary
from ringscope.server.storage.storage import Storage
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, parse_scenario


@pytest.fixture
def library(tmp_path: Path) -> Iterator[ScenarioLibrary]:
    storage = Storage(tmp_path)
    yield ScenarioLibrary(storage, ServerLimits(stored_scenarios=2))
    storage.close()


def test_course_scenarios_are_listed_first(library: ScenarioLibrary) -> None:
    names = [info.name for info in library.all()]
    assert tuple(names[:7]) == COURSE_SCENARIOS
    assert all(info.summary and info.shipped for info in library.all())


def test_an_uploaded_scenario_can_be_read_and_replaced(library: ScenarioLibrary) -> None:
    library.save("mine.conf", "# Three peers.\n# No more.\nMAX_NNB: 3\n")
    assert library.find("mine").summary == "Three peers. No more."
    library.save("mine", "MAX_NNB: 4\nSINGLE_FAILURE: 1\n")
    found = library.find("mine")
    assert (found.summary, found.shipped) == ("4 peers, one of them fails.", False)


@pytest.mark.parametrize(
    ("name", "text", "reason"),
    [
        ("", "MAX_NNB: 3\n", "cannot be the name"),
        ("../../etc/passwd", "MAX_NNB: 3\n", "cannot be the name"),
        ("a?b", "MAX_NNB: 3\n", "cannot be the name"),
        ("x" * 65, "MAX_NNB: 3\n", "cannot be the name"),
        ("mine", "", "is empty"),
        ("mine", "MAX_NBB: 3\n", "MAX_NNB"),
        ("mine", "MAX_NNB: 5001\n", "at most 5000"),
        ("mine", "MAX_NNB: 3\nTICKS: 10001\n", "TICKS is 10001"),
        ("mine", "MAX_NNB: 3\nKEYS: 2001\n", "KEYS is 2001"),
        ("mine", "MAX_NNB: 1000\nFANOUT: 101\n", "FANOUT of at most 100"),
        ("mine", f"MAX_NNB: 3\nSEED: {2**53}\n", "SEED is 9007199254740992"),
        ("mine", "MAX_NNB: 3\n" + " at 5 FAIL 1\n" * 10_001, "timeline has 10001 lines"),
        ("mine", "#" * 1_000_001, "more than 1000000 characters"),
        (
            "mine",
            "MAX_NNB: 5000\n" + "AT 9 CUT FROM 1-5000\n" * 21,
            "timeline mentions 104979 peers",
        ),
    ],
)
def test_an_invalid_upload_is_rejected(
    library: ScenarioLibrary, name: str, text: str, reason: str
) -> None:
    with pytest.raises(ProblemError, match=reason):
        library.save(name, text)
    assert all(info.shipped for info in library.all())


def test_finding_a_scenario_does_not_read_other_scenarios(
    library: ScenarioLibrary, monkeypatch: pytest.MonkeyPatch
) -> None:
    library.save("other", "MAX_NNB: 3\n")
    library.save("mine", "MAX_NNB: 5\n")
    parsed: list[str] = []

    def parse(text: str, name: str) -> Scenario:
        parsed.append(name)
        return parse_scenario(text, name)

    monkeypatch.setattr("ringscope.server.storage.library.parse_scenario", parse)
    _summary.cache_clear()
    assert library.find("mine").summary == library.find("mine").summary == "5 peers."
    assert parsed == ["mine"]


def test_the_number_of_uploaded_scenarios_is_limited(library: ScenarioLibrary) -> None:
    library.save("one", "MAX_NNB: 3\n")
    library.save("two", "MAX_NNB: 3\n")
    with pytest.raises(ProblemError, match="2 scenarios are already stored"):
        library.save("three", "MAX_NNB: 3\n")
    library.save("two", "MAX_NNB: 4\n")
    library.delete("one")
    library.save("three", "MAX_NNB: 3\n")


def test_a_shipped_scenario_cannot_be_changed(library: ScenarioLibrary) -> None:
    with pytest.raises(ProblemError, match="cannot be deleted"):
        library.delete("read")
    with pytest.raises(ProblemError, match="no scenario called"):
        library.delete("nothing")


def test_a_run_has_the_seed_of_its_scenario_by_default(library: ScenarioLibrary) -> None:
    assert library.run_inputs("MAX_NNB: 4\nSEED: 9\n", "small").seed == 9
    assert library.run_inputs("MAX_NNB: 4\nSEED: 9\n", "small", seed=4).seed == 4


def test_listing_scenarios_parses_no_timeline(
    library: ScenarioLibrary, monkeypatch: pytest.MonkeyPatch
) -> None:
    library.save("mine", "MAX_NNB: 5\nAT 60 FAIL 2\nAT 61 FAIL 3\n")
    read: list[str] = []

    def parse(text: str, name: str) -> Scenario:
        read.append(text)
        return parse_scenario(text, name)

    monkeypatch.setattr("ringscope.server.storage.library.parse_scenario", parse)
    _summary.cache_clear()
    assert library.all()[-1].summary == "5 peers, 2 actions on the timeline."
    assert read
    assert not any("AT " in line for line in read)


def test_parsing_a_long_scenario_yields_to_other_requests(tmp_path: Path) -> None:
    turns: list[int] = []
    storage = Storage(tmp_path)
    library = ScenarioLibrary(storage, ServerLimits(), lambda: lambda: turns.append(1))
    library.check("MAX_NNB: 10\n" + "AT 20 READ tea\n" * 500, "long")
    yields = len(turns)
    assert yields > 500
    parse_scenario("MAX_NNB: 11\n" + "AT 20 READ tea\n" * 500, "here")
    assert len(turns) == yields, "only the library yields"
    storage.close()


@pytest.mark.parametrize(
    "line",
    [
        "AT 5 WRITE phone 217-333100",
        "at tick 5: write day 2026-01-05",
        "AT 5 FAIL REPLICAS 1 217-333100",
        "AT 5 CUT FROM 1 # since 2026-01-05",
    ],
)
def test_keys_values_and_comments_do_not_count_towards_the_peer_limit(line: str) -> None:
    ServerLimits().check_text("MAX_NNB: 3\n" + f"{line}\n" * 60, "mine")


@pytest.mark.parametrize("line", ["at tick 5: cut from 1-5000", "t=5 PARTITION 1-4999 | 5000"])
def test_peers_in_faults_count_towards_the_limit_in_any_spelling(line: str) -> None:
    with pytest.raises(ProblemError, match="peers"):
        ServerLimits().check_text("MAX_NNB: 5000\n" + f"{line}\n" * 60, "mine")
