"""Monitoring for operators: Prometheus metrics at `/metrics`, and a log of requests."""

import logging
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping

from flask import Flask, Response
from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, Histogram, ProcessCollector
from prometheus_client import generate_latest as as_text
from prometheus_client.metrics_core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from ringscope.server.services import Services
from ringscope.server.web.auth import Environ, StartResponse, Wsgi, address_of
from ringscope.server.web.clients import RateLimiter

_log = logging.getLogger(__name__)

#: Requests to this path are long polls, so their duration says nothing about the server's speed.
_UNTIMED_PATH = "/socket.io"
_BUCKETS = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0)


class Metrics(Collector):
    """Collects the server's Prometheus metrics, along with the standard metrics of the process."""

    def __init__(self, server: Services, clients: RateLimiter) -> None:
        self._server = server
        self._clients = clients
        self._answers: Counter[str] = Counter()  # by status
        self._registry = CollectorRegistry()
        self._seconds = Histogram(
            "ringscope_request_seconds", "Time to answer a request.", buckets=_BUCKETS,
            registry=self._registry,
        )  # fmt: skip
        ProcessCollector(registry=self._registry)
        self._registry.register(self)

    def serve(self, app: Flask) -> None:
        """Add the route `/metrics` to `app`, and count, time and log the responses of `app`."""
        app.add_url_rule("/metrics", "metrics", self._respond)
        app.wsgi_app = self._measure(app.wsgi_app)  # type: ignore[assignment, method-assign]

    def _respond(self) -> Response:
        return Response(as_text(self._registry), content_type=CONTENT_TYPE_LATEST)

    def _measure(self, app: Wsgi) -> Wsgi:
        now = self._server.runtime.now

        def measured(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
            began = now()

            def start(status: str, *more: object) -> object:
                seconds = now() - began
                self._answers[status[:3]] += 1
                if not environ["PATH_INFO"].startswith(_UNTIMED_PATH):
                    self._seconds.observe(seconds)
                    _log_request(environ, int(status[:3]), seconds)
                return start_response(status, *more)

            return app(environ, start)

        return measured

    def collect(self) -> Iterator[Metric]:
        """Yield the current metrics."""
        server = self._server
        clients = self._clients
        runs = server.runs
        viewers = server.broadcast.viewers()
        unread = sum(map(server.sender.unread, viewers))
        yield _gauge("runs", "Runs in memory.", Counter(runs.states()), "state")
        yield _counter("ticks", "Ticks computed.", runs.ticks)
        yield _gauge("viewers", "Clients that watch a run.", len(viewers))
        yield _gauge("unread_messages", "Messages that viewers have not read yet.", unread)
        yield _gauge("waiting_commands", "Commands without an answer yet.", clients.waiting)
        yield _gauge(
            "workers", "Worker processes that are busy.", server.workers.active_counts(), "work"
        )
        yield _counter("answers", "Answers to requests.", self._answers, "status")
        yield _counter(
            "refusals", "Socket.IO commands that were refused.", clients.refused, "status"
        )
        writable = server.storage.write_error is None
        yield _gauge("storage_writable", "1 if the server can store data, otherwise 0.", writable)


def _log_request(environ: Environ, status: int, seconds: float) -> None:
    fields = {
        "method": environ["REQUEST_METHOD"],
        "path": environ["PATH_INFO"],  # The query is left out, as it may be private.
        "status": status,
        "milliseconds": round(1000 * seconds, 1),
        "client": address_of(environ),
    }
    _log.info("%s %s", fields["method"], fields["path"], extra={"fields": fields})


def _gauge(name: str, help: str, value: float | Mapping[str, float], label: str = "") -> Metric:
    return _add_values(GaugeMetricFamily(f"ringscope_{name}", help, labels=[label]), value)


def _counter(name: str, help: str, value: float | Mapping[str, float], label: str = "") -> Metric:
    return _add_values(CounterMetricFamily(f"ringscope_{name}", help, labels=[label]), value)


def _add_values(
    metric: GaugeMetricFamily | CounterMetricFamily, value: float | Mapping[str, float]
) -> Metric:
    """Add `value` to `metric` and return the metric. A mapping adds one sample per label value."""
    if isinstance(value, Mapping):
        for label, sample in value.items():
            metric.add_metric([label], sample)
    else:
        metric.add_metric([], value)
    return metric
