"""The main program of a `ProcessPool` worker, and the message format of its pipes.

Tasks arrive on standard input, and results are written to standard output. Each message is a pickle
that is prefixed with its length. Anything that a task prints goes to standard error.
"""

import os
import pickle
import sys
import threading
import traceback
from contextlib import suppress
from queue import SimpleQueue
from typing import IO, Any

import cloudpickle

from ringscope.support.parallel.start import ENGINE, import_and_freeze

#: The worker prints this line first. The pool skips earlier output, such as from `sitecustomize`.
READY = b"ringscope worker is ready\n"
_LENGTH_BYTES = 8


def send(pipe: IO[bytes], message: bytes) -> None:
    """Write a length-prefixed message to `pipe`. Raises `OSError` if the reader has exited."""
    pipe.write(len(message).to_bytes(_LENGTH_BYTES))
    pipe.write(message)
    pipe.flush()


def receive(pipe: IO[bytes]) -> bytes:
    """Read a length-prefixed message from `pipe`. Raises `EOFError` if the writer has exited."""
    head = pipe.read(_LENGTH_BYTES)
    message = pipe.read(length := int.from_bytes(head))
    if len(head) < _LENGTH_BYTES or len(message) < length:
        raise EOFError
    return message


def _receive_all(pipe: IO[bytes], messages: "SimpleQueue[bytes]") -> None:
    """Queue the messages from `pipe`. When it closes, exit the process, even during a task."""
    try:
        while True:
            messages.put(receive(pipe))
    finally:
        os._exit(0)


def _run_task(task: bytes) -> bytes:
    """Run a pickled task, and return a pickle of `(result, None)` or `(exception, traceback)`."""
    answer: tuple[Any, str | None]
    try:
        return bytes(cloudpickle.dumps((pickle.loads(task)(), None)))
    except BaseException as error:
        answer = error, traceback.format_exc()
    try:
        return bytes(cloudpickle.dumps(answer))
    except Exception:  # The exception contains something that cannot be pickled.
        return pickle.dumps((RuntimeError(repr(answer[0])), answer[1]))


def main() -> None:
    """Run tasks until the parent process closes the pipe or exits."""
    tasks, results = open(os.dup(0), "rb"), open(os.dup(1), "wb")  # noqa: SIM115  to the very end
    null = os.open(os.devnull, os.O_RDWR)
    os.dup2(null, 0)
    os.dup2(2 if sys.stderr else null, 1)
    sys.stdout = sys.stderr
    results.write(READY)
    results.flush()
    import_and_freeze(ENGINE)
    # The parent's path is set after the import, so that its modules cannot shadow Ringscope's.
    sys.path[:] = pickle.loads(receive(tasks))
    messages = SimpleQueue[bytes]()
    threading.Thread(target=_receive_all, args=(tasks, messages), daemon=True).start()
    while True:
        send(results, _run_task(messages.get()))


if __name__ == "__main__":
    with suppress(EOFError, OSError):  # The parent process has exited.
        main()
    os._exit(0)  # A normal exit would try to flush the closed pipe again.
