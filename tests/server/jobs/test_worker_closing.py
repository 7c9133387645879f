"""A worker that another thread closes while it starts is ended once."""

import pytest

from ringscope.server.jobs import worker_process
from ringscope.server.jobs.current_grades import grade_node
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError


def test_worker_closed_during_startup_reports_the_reason_for_closing(monkeypatch):
    task = grade_node("gossip", None)
    worker, limits = Worker(TaskKind("checked it", 1, "")), worker_process.encode

    def closed_meanwhile(*given):
        worker.close("the server stops")
        return limits(*given)

    monkeypatch.setattr(worker_process, "encode", closed_meanwhile)
    monkeypatch.setattr(worker_process.Channel, "send", lambda *_: None)
    with pytest.raises(WorkerDiedError, match="The server stops"):
        worker.run(task)
