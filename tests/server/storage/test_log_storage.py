"""The size of a grading decides when it is deleted to make space."""

from contextlib import closing

import pytest

from ringscope.server.storage.log_storage import ArchivedLog, GradedUpload, LogChunk
from ringscope.server.storage.storage import Storage


def upload(size):
    return GradedUpload("class", bytes(size), {"ann": bytes(size)}, book=bytes(size))


@pytest.mark.parametrize("size", [10, 1000])
def test_a_replaced_grading_counts_with_its_new_book_and_pages(tmp_path, size):
    with closing(Storage(tmp_path)) as storage:
        logs, log = storage.logs, ArchivedLog("log", bytes(5), [LogChunk(1, 1, bytes(2))])
        logs.save(upload(100), [log], max_gradings=9, capacity=9999)
        logs.replace(upload(size))
        capacity = 3 * size + 5 + 2

        logs.save(GradedUpload("empty", b""), [], max_gradings=9, capacity=capacity)
        assert logs.has("log")
        logs.save(GradedUpload("one byte", b"1"), [], max_gradings=9, capacity=capacity)
        assert not logs.has("log")
