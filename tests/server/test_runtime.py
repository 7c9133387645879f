from unittest.mock import MagicMock

from ringscope.server.runtime import SLICE_SECONDS, Runtime


def test_a_time_slice_ends_with_a_yield() -> None:
    seconds = [0.0]
    sleeps: list[float] = []
    yield_if_due = Runtime(lambda: seconds[0], sleeps.append, lambda task: None).time_slice()
    yield_if_due()
    assert sleeps == []
    seconds[0] += SLICE_SECONDS
    yield_if_due()
    assert sleeps == [0]
    yield_if_due()
    assert sleeps == [0], "a new slice has begun"


def test_only_long_work_queues_behind_long_work_and_it_yields_for_each_slice_used() -> None:
    seconds, sleeps, long_turn = [0.0], [], MagicMock()
    runtime = Runtime(lambda: seconds[0], sleeps.append, print, _long_turn=long_turn)
    yield_if_due = runtime.time_slice()

    def work(slices: float) -> tuple[int, bool]:
        sleeps.clear()
        seconds[0] += slices * SLICE_SECONDS
        yield_if_due()
        return len(sleeps), long_turn.__enter__.called

    assert [work(100), work(1.5)] == [(1, False), (1, False)]
    assert [work(1.5) for _ in range(10)][-1] == (1, True)
    assert work(4.5) == (4, True)
