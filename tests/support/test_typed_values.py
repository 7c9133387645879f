"""Options, queries and lessons take the spellings that a scenario takes."""

from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.server.conftest import application

from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.cli import main
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.recorded import recorded_run

SMALL = "MAX_NNB: 4\nTICKS: 40\nAT 9 CREATE tea hot\nAT 20 FAIL 4\n"
LESSON = f'''title = "Crash"
summary = "One peer."
minutes = 2
seed = 1000
scenario = """\n{SMALL}"""
[[steps]]
wait = "key tea has 3 copies"
highlight = ["peer 4", "key tea"]
text = "It is “stored”."
[steps.question]
ask = "When?"
choices = [
  {{text = "Soon", when = "peer 4 is down after 1-15 ticks", because = "Yes."}},
  {{text = "Never", when = "never peer 4 is down", because = "No."}},
]
[[steps]]
wait = "peer 4 is down"
text = "Down."
'''


@pytest.mark.slow
def test_options_accept_alternative_spellings(tmp_path: Path) -> None:
    (conf := tmp_path / "small.conf").write_text(SMALL)
    plain, typed = (
        CliRunner().invoke(main, ["sweep", str(conf), *options.split()])
        for options in (
            "--measure false_alarms --jobs 1 --seeds 999-1000 --vary T_FAIL=4,5",
            "--measure False-Alarms --jobs 1.0 --seeds 999–1,000 --vary t-fail=4..5",
        )
    )
    assert (typed.exit_code, typed.stdout) == (0, plain.stdout)
    assert "1 or 1000" in CliRunner().invoke(main, ["run", "read", "--seed", "1.000"]).output


@pytest.mark.slow
def test_query_parameters_accept_alternative_spellings(tmp_path: Path) -> None:
    with application(Config(tmp_path)) as client:
        run = client.post("/api/runs", json={"text": SMALL, "tick": 9, "paused": True}).get_json()
        plain, typed, unclear = (
            client.get(f"/api/runs/{run['id']}/messages?{query}").get_json()
            for query in ("kind=gossip", "kind=GOSSIP&layer=Membership&limit=1,000", "limit=1.000")
        )
    assert typed == plain
    assert plain["total"] > 0
    assert "1 or 1000" in unclear["detail"]


def test_lessons_accept_alternative_spellings() -> None:
    typed = f"```toml\n{LESSON}```"
    for plain, other in {
        'title = "Crash"': "Title: “Crash”", "= 2": '=\xa0"2"', "1000": "1,000", "1-15": "1 – 15",
        "peer 4": "Peer  4", "key tea": "key ‘tea’", "never": "Never", "\n": "\r",
        "Peer  4 is": "node 4 is", "[[steps]]": "[[Steps]]",
    }.items():  # fmt: skip
        typed = typed.replace(plain, other)
    assert resolve_lesson(parse_lesson(typed, "my")) == resolve_lesson(parse_lesson(LESSON, "my"))


def test_lesson_error_shows_the_line_with_carriage_return_line_endings() -> None:
    with pytest.raises(LessonError, match=r"line 3 cannot be read .*: minutes 2"):
        parse_lesson(LESSON.replace("minutes =", "minutes").replace("\n", "\r"), "my")


@pytest.mark.parametrize("sign", "[9")
def test_extremely_long_or_nested_values_are_refused(sign: str) -> None:
    with pytest.raises(ScenarioError, match="not a complete recording"):
        recorded_run(['{"seed":' + sign * 50_000])
    with pytest.raises(LessonError):
        parse_lesson("seed = " + sign * 50_000, "my")
