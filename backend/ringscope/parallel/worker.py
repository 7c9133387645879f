"""The program of a process of `pool.ProcessPool`, and the messages between the two.

Tasks arrive on its standard input, and results leave by its standard output, each as a pickle after
its length. Whatever a task prints goes to standard error.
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

from ringscope.parallel.start import ENGINE, import_and_freeze

#: Ends what Python has printed while it started, such as the greeting of a `sitecustomize`.
READY = b"ringscope worker is ready\n"
_LENGTH_BYTES = 8


def send(pipe: IO[bytes], message: bytes) -> None:
    """Write a message; raises `OSError` if the other process has ended."""
    pipe.write(len(message).to_bytes(_LENGTH_BYTES))
    pipe.write(message)
    pipe.flush()


def receive(pipe: IO[bytes]) -> bytes:
    """Read a message; raises `EOFError` if the other process has ended."""
    head = pipe.read(_LENGTH_BYTES)
    message = pipe.read(length := int.from_bytes(head))
    if len(head) < _LENGTH_BYTES or len(message) < length:
        raise EOFError
    return message


def _receive_all(pipe: IO[bytes], messages: "SimpleQueue[bytes]") -> None:
    """Pass on messages, and end this process with the pipe, also in the middle of a task."""
    try:
        while True:
            messages.put(receive(pipe))
    finally:
        os._exit(0)


def _answer(task: bytes) -> bytes:
    """Return the pickle of the result and None, or of the exception and its traceback."""
    answer: tuple[Any, str | None]
    try:
        return bytes(cloudpickle.dumps((pickle.loads(task)(), None)))
    except BaseException as error:
        answer = error, traceback.format_exc()
    try:
        return bytes(cloudpickle.dumps(answer))
    except Exception:  # the exception holds something that cannot be pickled
        return pickle.dumps((RuntimeError(repr(answer[0])), answer[1]))


def main() -> None:
    """Run tasks until the parent process closes the pipe, or ends."""
    tasks, results = open(os.dup(0), "rb"), open(os.dup(1), "wb")  # noqa: SIM115  to the very end
    null = os.open(os.devnull, os.O_RDWR)
    os.dup2(null, 0)
    os.dup2(2 if sys.stderr else null, 1)
    sys.stdout = sys.stderr
    results.write(READY)
    results.flush()
    import_and_freeze(ENGINE)
    sys.path[:] = pickle.loads(receive(tasks))  # now, so that no module there hides one of ours
    messages = SimpleQueue[bytes]()
    threading.Thread(target=_receive_all, args=(tasks, messages), daemon=True).start()
    while True:
        send(results, _answer(messages.get()))


if __name__ == "__main__":
    with suppress(EOFError, OSError):  # the parent process has ended
        main()
    os._exit(0)  # without another attempt to flush the pipe
