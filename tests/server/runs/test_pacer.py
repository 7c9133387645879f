import pytest

from ringscope.server.runs.pacer import Pacer


def test_ticks_fall_due_at_their_time() -> None:
    pacer = Pacer(speed=10, now=100.0)
    assert pacer.due(100.05) == 0
    assert pacer.due(100.11) == 1
    pacer.count(1)
    assert pacer.due(100.11) == 0


def test_without_a_speed_ticks_are_always_due() -> None:
    pacer = Pacer(speed=0, now=0.0)
    assert pacer.due(0.0) is None
    assert pacer.wait(0.0) == 0.0


def test_pacer_waits_for_the_next_tick_but_at_most_50_ms() -> None:
    assert Pacer(speed=100, now=0.0).wait(0.004) == pytest.approx(0.006)
    assert Pacer(speed=0.5, now=0.0).wait(0.0) == 0.05


def test_pacer_catches_up_on_only_a_short_delay() -> None:
    pacer = Pacer(speed=100, now=0.0)
    assert pacer.due(60.0) == 10
    pacer.count(10)
    assert pacer.due(60.0) == 0


def test_no_ticks_are_due_right_after_a_speed_change() -> None:
    pacer = Pacer(speed=1, now=0.0)
    pacer.restart(5.0, speed=50)
    assert pacer.due(5.0) == 0
    assert pacer.due(5.11) == 5


@pytest.mark.parametrize(
    ("quiet", "speed"), [(0, 20 / 7), (2, 20 / 7), (20, 20), (50, 50), (400, 140)]
)
def test_ticks_pass_slowly_after_a_mark_and_fast_when_nothing_happens(
    quiet: int, speed: float
) -> None:
    pacer = Pacer(speed=20, now=10.0)
    pacer.adapt_to(10.0, quiet)
    assert pacer.wait(10.0 + 1 / speed - 0.002) == pytest.approx(0.002)
    assert pacer.speed == 20, "what is wished stays"


def test_full_speed_is_never_adapted() -> None:
    pacer = Pacer(speed=0, now=0.0)
    pacer.adapt_to(0.0, quiet_ticks=0)
    assert pacer.due(0.0) is None


def test_a_restart_forgets_the_counted_ticks_and_may_remove_the_limit() -> None:
    pacer = Pacer(speed=100, now=0.0)
    pacer.count(7)
    assert pacer.due(0.0) == 0
    pacer.restart(1.0)
    assert pacer.due(1.035) == 3
    pacer.restart(2.0, speed=0)
    assert pacer.due(2.0) is None


def test_only_a_change_of_pace_restarts_the_schedule() -> None:
    pacer = Pacer(speed=100, now=0.0)
    pacer.adapt_to(0.035, quiet_ticks=20)
    assert pacer.due(0.035) == 3
    pacer.adapt_to(0.035, quiet_ticks=40)
    assert pacer.due(0.035) == 0


def test_the_rest_of_a_shortened_backlog_stays_due() -> None:
    pacer = Pacer(speed=128, now=0.0)
    pacer.count(5)
    assert pacer.due(60.0) == 12
    pacer.count(3)
    pacer.count(1)
    assert pacer.due(60.0) == 8


def test_a_late_tick_does_not_delay_the_next_one() -> None:
    pacer = Pacer(speed=2, now=0.0)
    assert pacer.due(0.9) == 1
    pacer.count(1)
    assert pacer.due(1.0) == 1


@pytest.mark.parametrize(("now", "seconds"), [(0.0099, 0.0005), (0.0101, 0.0005), (0.011, 0)])
def test_pacer_sleeps_half_a_millisecond_unless_it_is_clearly_late(
    now: float, seconds: float
) -> None:
    assert Pacer(speed=100, now=0.0).wait(now) == seconds
