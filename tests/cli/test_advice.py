"""The advice on C++ comes with the provisional points, and a terminal shows no line twice."""

import pytest
from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.cli import advice as _advice
from ringscope.cli.advice import AdvicePrinter
from ringscope.cli.grade_report import confirmation_progress
from ringscope.grading.submissions.current_grade import Standing
from ringscope.grading.submissions.official_runs.result import Confirmation
from ringscope.simulation.run_name import RunName

LIVE = Standing("mine/", 1, [], Cause("STEP", "SEEN"), confirmation=Confirmation("pending"))


def test_advice_is_printed_before_the_build_with_make(capsys):
    with confirmation_progress(AdvicePrinter([]).print_provisional) as show:
        show(LIVE)
    output = capsys.readouterr()
    assert output.out == ""
    assert output.err.index("STEP") < output.err.index("Provisional points")


@pytest.mark.parametrize(
    ("final", "has_one_output", "printed"),
    [
        (Cause("STEP", "SEEN"), True, []),
        (Cause("STEP", "SEEN"), False, ["STEP", "SEEN"]),
        (Cause("STEP", "SEEN NOTE"), True, ["NOTE"]),
        (Cause("MEMORY", "FREED"), True, ["MEMORY", "FREED"]),
    ],
)
def test_final_advice_is_complete_unless_the_reader_has_seen_it(
    final, has_one_output, printed, capsys, monkeypatch
):
    monkeypatch.setattr(_advice, "_has_one_output", lambda: has_one_output)
    advice = AdvicePrinter([])
    advice.print_provisional(LIVE)
    advice.print_final(replace(LIVE, next=final), RunName.parse("create"))
    words = capsys.readouterr().out.split()
    assert [word for word in words if word.isupper()] == printed
