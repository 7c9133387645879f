"""The rules that keep the causes of a wrong value differ from those for a stuck run."""

import pytest

from ringscope.analysis.why.nodes.data_flow import DataFlow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.selection import Selection
from ringscope.analysis.why.nodes.story_rules import (
    keep_causes_of_stuck_run,
    keep_causes_of_wrong_value,
)
from ringscope.analysis.why.nodes.suspects import Ranking


def new_call(tick, name, **fields):
    return HandlerCall(tick, 1, name, 0, None, [], [], number=tick, **fields)


def selection_of(*calls):
    flow = DataFlow(calls)
    ranking = Ranking(flow, symptoms=[], written=(), is_stuck=False, aside=())
    return Selection(flow, ranking)


def test_restart_without_effect_is_essential_only_in_a_stuck_run():
    restart = new_call(1, "start", is_restart=True)
    wrong = selection_of(restart)
    keep_causes_of_wrong_value(wrong, affected=[restart], blocked=[])
    stuck = selection_of(restart)
    keep_causes_of_stuck_run(stuck, affected=[restart], blocked=[], symptoms=[])
    assert list(wrong.essential) == []
    assert list(stuck.essential) == [restart]


def test_stuck_run_keeps_the_last_cancellation_of_a_timer_that_a_kept_call_set():
    setter = new_call(1, "ask", timers=["retry"])
    earlier = new_call(2, "on_no", cancelled=["retry"])
    last = new_call(3, "on_no", cancelled=["retry"])
    unrelated = new_call(4, "on_ping", cancelled=["suspect"])
    selection = selection_of(setter, earlier, last, unrelated)
    selection.keep(setter)
    keep_causes_of_stuck_run(selection, affected=[], blocked=[], symptoms=[])
    assert list(selection.essential) == [setter, last]


@pytest.mark.parametrize(("steps", "keeps_writer"), [(8, True), (9, False)])
def test_writer_of_a_read_value_may_take_one_step_beyond_a_short_story(steps, keeps_writer):
    writer = new_call(1, "vote", before={"term": 1}, after={"term": 2})
    readers = [new_call(2 + number, "tick") for number in range(steps)]
    selection = selection_of(writer, *readers)
    selection.keep(*readers)
    keep_causes_of_wrong_value(selection, affected=[], blocked=[])
    assert (writer in selection.essential) == keeps_writer
