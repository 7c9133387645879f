"""The server's log on standard error: lines of text, or JSON objects for machines.

The environment passes the format on to worker processes, which write there, too.
"""

import logging
import os
from datetime import UTC, datetime
from typing import Literal

import msgspec

LogFormat = Literal["text", "json"]
LogLevel = Literal["warning", "info"]

_FORMAT, _LEVEL = "RINGSCOPE_LOG_FORMAT", "RINGSCOPE_LOG_LEVEL"


class _JsonFormatter(logging.Formatter):
    """Formats a record as a JSON object on one line, with the `fields` of its `extra`."""

    def format(self, record: logging.LogRecord) -> str:
        line = {
            "time": datetime.fromtimestamp(record.created, UTC).isoformat(),
            "level": record.levelname.lower(),
            "logger": record.name,
            "message": record.getMessage(),
            **getattr(record, "fields", {}),
        }
        if record.exc_info:
            line["traceback"] = self.formatException(record.exc_info)
        return msgspec.json.encode(line).decode()


def choose_log(log_format: LogFormat, level: LogLevel) -> None:
    """Log in this format from now on, also in new worker processes."""
    os.environ.update({_FORMAT: log_format, _LEVEL: level})
    start_log()


def start_log() -> None:
    """Log as the environment says; by default warnings as text."""
    handler = logging.StreamHandler()
    text = logging.Formatter("%(levelname)s %(name)s: %(message)s")
    handler.setFormatter(_JsonFormatter() if os.environ.get(_FORMAT) == "json" else text)
    logging.basicConfig(level=os.environ.get(_LEVEL, "warning").upper(), handlers=[handler])
