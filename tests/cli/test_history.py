"""``ringscope export`` and ``ringscope why``."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from ringscope.cli import main

TEXT = (
    "MAX_NNB: 6\nTICKS: 60\nSTARTS_PER_TICK: 6\nAT 20 CREATE tea hot\nAT 25 FAIL 3\n"
    "AT 30 READ milk\n"
)


@pytest.fixture
def conf(tmp_path: Path) -> str:
    path = tmp_path / "small.conf"
    path.write_text(TEXT)
    return str(path)


def ringscope(*words: str) -> Result:
    return CliRunner().invoke(main, words)


@pytest.mark.parametrize(
    ("form", "begins"),
    [
        ("jsonl", '{"event":"RunStarted"'),
        ("messages-csv", "id,tick,layer"),
        ("operations-csv", "transaction,kind"),
        ("series-csv", "tick,sent"),
        ("shiviz", "(?<host>"),
        ("trace", '{"displayTimeUnit"'),
        ("conf", TEXT),
    ],
)
def test_export_writes_each_format(conf: str, tmp_path: Path, form: str, begins: str) -> None:
    printed = ringscope("export", conf, "--format", form, "--seed", "5")
    assert printed.exit_code == 0, printed.output
    assert printed.stdout.startswith(begins)
    out = tmp_path / "out"
    assert (
        ringscope("export", conf, "--format", form, "--seed", "5", "--out", str(out)).exit_code == 0
    )
    assert out.read_text() == printed.stdout


def test_export_is_limited_to_the_given_range_of_ticks(conf: str) -> None:
    words = ("export", conf, "--format", "messages-csv", "--from", "20", "--to", "22")
    rows = ringscope(*words).stdout.splitlines()[1:]
    assert {row.split(",")[1] for row in rows} == {"20", "21"}


def test_oversized_export_is_refused_before_overwriting_the_file(tmp_path: Path) -> None:
    conf, out = tmp_path / "large.conf", tmp_path / "out"
    conf.write_text("MAX_NNB: 200\nTICKS: 60\n")
    out.write_text("precious")
    refused = ringscope("export", str(conf), "--format", "shiviz", "--out", str(out))
    assert refused.exit_code == 2
    assert "at most 100 peers" in refused.stderr
    assert out.read_text() == "precious"
    late = ringscope("export", str(conf), "--format", "trace", "--from", "9999")
    assert late.exit_code == 2
    assert "change --from or --to" in late.stderr


def test_why_prints_the_steps(conf: str) -> None:
    result = ringscope("why", conf, "--suspect", "3", "--by", "1")
    assert result.exit_code == 0, result.output
    assert "* tick   25  Peer 3 crashed at tick 25 (AT 25 FAIL 3)." in result.stdout


def test_why_explains_all_failed_operations_as_json(conf: str) -> None:
    result = ringscope("why", conf, "--failed", "--json")
    [answer] = [json.loads(line) for line in result.stdout.splitlines()]
    assert "key milk did not exist" in answer["answer"]
    assert {"root", "effect"} <= {step["part"] for step in answer["steps"]}


@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        ((), "choose what to explain"),
        (("--suspect", "3"), "also need --by, the peer whose member list"),
        (("--suspect", "3", "--by", "9"), "there is no peer 9"),
        (("--operation", "7"), "there is no operation 7"),
        (("--message", "x"), "is not a message id"),
    ],
)
def test_why_refuses_an_incomplete_or_invalid_question(
    conf: str, words: tuple[str, ...], complaint: str
) -> None:
    refused = ringscope("why", conf, *words)
    assert refused.exit_code == 2
    assert complaint in refused.stderr
