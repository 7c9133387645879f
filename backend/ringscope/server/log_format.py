"""Configure the server's log on standard error, as lines of text or as JSON objects.

Worker processes write to the same log. They get its format and level from environment variables.
"""

import logging
import os
from datetime import UTC, datetime
from typing import Literal

import msgspec

LogFormat = Literal["text", "json"]
LogLevel = Literal["warning", "info"]

_FORMAT_VARIABLE = "RINGSCOPE_LOG_FORMAT"
_LEVEL_VARIABLE = "RINGSCOPE_LOG_LEVEL"


class _JsonFormatter(logging.Formatter):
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
    """Set up logging with this format and level, here and in worker processes started later."""
    os.environ.update({_FORMAT_VARIABLE: log_format, _LEVEL_VARIABLE: level})
    start_log()


def start_log() -> None:
    """Set up logging from environment variables. The default is to log warnings as text."""
    handler = logging.StreamHandler()
    text = logging.Formatter("%(levelname)s %(name)s: %(message)s")
    handler.setFormatter(_JsonFormatter() if os.environ.get(_FORMAT_VARIABLE) == "json" else text)
    logging.basicConfig(
        level=os.environ.get(_LEVEL_VARIABLE, "warning").upper(), handlers=[handler]
    )
