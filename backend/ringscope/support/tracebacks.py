"""Show a user's mistake in IPython as one message, without the frames of Ringscope.

If an exception has a method `_render_traceback_`, IPython shows the lines that the method returns
instead of a traceback. The exception is otherwise unchanged, so scripts and `%debug` work as usual.
"""

import linecache
import os
import sys
import traceback
from functools import partial
from types import FrameType

#: At most this many of the user's calls are listed below the message, starting with the innermost.
_MAX_CALLS = 3


def brief[Error: BaseException](error: Error) -> Error:
    """Mark `error` so that IPython shows only its message and the user's line, and return it."""
    vars(error)["_render_traceback_"] = partial(render_briefly, error)
    return error


def render_briefly(error: BaseException) -> list[str]:
    """Return the message and notes of `error`, and the lines of the user's code that led to it.

    If the environment variable `RINGSCOPE_TRACEBACK` is set, return the whole traceback instead.
    """
    if os.environ.get("RINGSCOPE_TRACEBACK"):
        return "".join(traceback.format_exception(error)).splitlines()
    name = type(error).__name__
    calls = [
        _describe_call(frame.f_code.co_filename, line)
        for frame, line in traceback.walk_tb(error.__traceback__)
        if _is_user_code(frame)
    ]
    message = f"{name}: {error}" if str(error) else name
    return [message, *reversed(calls[-_MAX_CALLS:]), *getattr(error, "__notes__", ())]


def _is_user_code(frame: FrameType) -> bool:
    package = str(frame.f_globals.get("__name__")).partition(".")[0]
    is_installed = f"-packages{os.sep}" in frame.f_code.co_filename
    return not (is_installed or package in {"ringscope", "IPython", *sys.stdlib_module_names})


def _describe_call(file: str, line: int) -> str:
    try:
        # The file of a cell has a temporary name, which IPython translates to "Cell In[3]".
        name = " ".join(sys.modules["IPython"].get_ipython().compile.format_code_name(file))
    except KeyError, AttributeError, TypeError:
        name = file
    return f"  {name}, line {line}: {linecache.getline(file, line).strip()}"
