"""Run the template process, which is forked for each new peer so that Python starts only once.

Ringscope sends the pipe of each new peer over a socket, called the channel. The channel closes when
Ringscope exits or is killed. The template then kills its peers and deletes all their files.
"""

import _socket
import ast
import gc
import os
import shutil
import signal
import sys
from contextlib import suppress
from typing import Any, NoReturn

from . import system
from .guard import GUARD
from .journal import PIPE, RECORDS, give_up, real_exit, user_location
from .loops import COMPILER

#: Modules that must not be preloaded, because importing them has side effects or a peer replaces
#: them.
_NEVER_PRELOADED = ("antigravity", "this", "ringscope", "__main__", "tkinter", "turtle", "readline")
_MODULE_ENDINGS = (".py", "/__init__.py")


def main(channel_fd: int, root: str, patience: int, roots: list[str], scripts: list[str]) -> None:
    """Switch to simulated sockets and clocks, then fork a peer for each pipe from `channel_fd`.

    Args:
        root: The temporary folder for the files of all peers. It is deleted at the end.
        patience: The real seconds that a peer may take to run one tick.
        roots: The folders with the user's code.
        scripts: The program's main files. Their libraries are imported in advance, to save time.
    """
    name = os.environ["PYTHONHASHSEED"]  # In their sandboxes, all templates have the same pid.
    channel = _socket.socket(fileno=channel_fd)
    alarm = signal.alarm
    children = set[int]()
    os.set_blocking(channel_fd, True)
    signal.signal(signal.SIGALRM, lambda _, frame: _on_hang(patience, frame))
    system.install()
    # These import `threading`, so they must follow `system.install`.
    from .old_rules import choose_system
    from .peer import Peer

    def new_peer(setup: dict[str, Any]) -> Peer:
        choose_system(setup)
        return Peer(setup)

    sys.dont_write_bytecode = True
    GUARD.install()
    user_files: dict[str, None] = {}
    for script in scripts:
        _preload_imports(script, [os.path.dirname(script), *roots], user_files)
    COMPILER.roots = roots
    COMPILER.cache = os.path.join(root, "compiled")
    GUARD.is_on = False
    for file in user_files:
        with suppress(Exception):  # The peer will hit the same error, and report it.
            COMPILER.code_of(file)
    sys.path[:0] = COMPILER.roots = roots[1:]  # Each peer gets its own copy of `roots[0]`.
    RECORDS.clear()  # Discard any output of the preloaded libraries.
    gc.disable()
    gc.freeze()
    for number in range(sys.maxsize):
        _, attachments, _, _ = channel.recvmsg(1, 64)
        if not attachments:
            break
        _, _, passed_fds = attachments[0]
        fd = int.from_bytes(passed_fds[:4], sys.byteorder)
        if (child := os.fork()) == 0:
            channel.close()
            os.close(0)
            os.open(os.devnull, os.O_RDWR)  # Reopen stdin, so that peers do not share its flags.
            os.set_blocking(fd, True)
            PIPE.fd = fd
            PIPE.home = os.path.join(root, f"{name}-{number}")
            GUARD.is_on = True
            _serve(new_peer, alarm, patience)
        os.close(fd)
        children = {
            peer_pid for peer_pid in (*children, child) if not os.waitpid(peer_pid, os.WNOHANG)[0]
        }
    for child in children:
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)
    shutil.rmtree(root, ignore_errors=True)
    real_exit(0)


def _serve(new_peer: Any, alarm: Any, patience: int) -> NoReturn:
    try:
        peer = new_peer(PIPE.receive())
        PIPE.send(None)
        while True:
            request = PIPE.receive()
            alarm(patience)
            reply = peer.turn(*request) if request else peer.disk()
            alarm(0)
            PIPE.send(reply)
    except BaseException as error:
        give_up(f"the virtual system failed with {error!r}; this is a bug in Ringscope", "")


def _on_hang(patience: int, frame: Any) -> None:
    sentence = (
        f"one tick took {patience} seconds of real time, and the program was running this code. "
        "Simulated time passes only while a program"
    )
    sentence += " waits in a way that Ringscope supports, or runs a `while` loop"
    give_up(sentence, user_location(frame))


def _preload_imports(file: str, roots: list[str], seen: dict[str, None]) -> None:
    """Import the libraries that `file` imports at top level, directly or via user modules.

    The user's own modules are only parsed and added to `seen`. They are not executed.
    """
    seen[file] = None
    try:
        with open(file, "rb") as source:
            statements = ast.parse(source.read()).body
    except (OSError, SyntaxError, ValueError):
        return
    for node in statements:  # The list grows during the loop.
        if isinstance(node, ast.Try | ast.If):
            statements += (*node.body, *node.orelse)
        for handler in getattr(node, "handlers", ()):
            statements += handler.body
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        level = getattr(node, "level", 0)  # The number of leading dots in a relative import.
        folders = [os.path.join(os.path.dirname(file), *[".."] * (level - 1))] if level else roots
        for name in _imported_names(node):
            stems = _module_stems(name, folders)
            paths = [os.path.normpath(stem + end) for stem in stems for end in _MODULE_ENDINGS]
            for path in filter(os.path.isfile, paths):
                if path not in seen:
                    _preload_imports(path, roots, seen)
            is_own = level or any(map(os.path.exists, (*stems, *paths)))
            if not is_own and name.partition(".")[0] not in _NEVER_PRELOADED:
                with suppress(Exception):  # The peer will hit the same error, and report it.
                    __import__(name)


def _imported_names(statement: ast.Import | ast.ImportFrom) -> list[str]:
    """Return the names of all possible modules: "a" and "a.b" for `from a import b`."""
    names = [alias.name for alias in statement.names]
    if isinstance(statement, ast.ImportFrom) and statement.module:
        return [statement.module, *(f"{statement.module}.{name}" for name in names)]
    return names


def _module_stems(name: str, folders: list[str]) -> list[str]:
    """Return the paths, without an ending, where the module `name` and its packages might be."""
    parts = name.split(".")
    prefixes = [parts[:length] for length in range(1, len(parts) + 1)]
    return [os.path.join(folder, *prefix) for folder in folders for prefix in prefixes]
