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
