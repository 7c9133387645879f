"""Ringscope finds a program's Python, preloads its libraries, and explains a lost process."""

import json
import os
import socket
import subprocess
from types import SimpleNamespace

import pytest
from tests.peers.programs.forked import version_with

from ringscope import ScenarioError
from ringscope.peers.programs import interpreter
from ringscope.peers.programs.guest import template
from ringscope.peers.programs.machine import Machine, Process


def test_only_top_level_libraries_of_the_reached_files_are_preloaded(tmp_path, monkeypatch):
    files = {
        "main.py": "import one, tkinter, pkg.inner\nfrom two import name\ndef f(): import late\n"
        "try: import tried\nexcept OSError: import handled\nif x: import then\nelse: import other",
        "pkg/__init__.py": "import main, broken",
        "pkg/inner.py": "from . import near\nfrom .. import far\nfrom . import absent",
        "pkg/near.py": "import three",
        "far.py": "",
        "broken.py": "import never\n(",
    }
    (tmp_path / "pkg").mkdir()
    for name, text in {**files, "unused.py": "import never"}.items():
        (tmp_path / name).write_text(text)
    imported, seen = set(), {}
    monkeypatch.setitem(vars(template), "__import__", imported.add)
    template._preload_imports(str(tmp_path / "main.py"), [str(tmp_path)], seen)
    assert imported == {"one", "two", "two.name", "three", "tried", "handled", "then", "other"}
    assert set(seen) == {str(tmp_path / name) for name in files}


@pytest.fixture
def find_in_sandbox(monkeypatch):
    """Return the interpreter for a wrapper script that prints `output`. Its isolation is a list."""

    def find(output):
        done = SimpleNamespace(stdout=output.encode())
        monkeypatch.setattr(interpreter, "has_bubblewrap", lambda: True)
        monkeypatch.setattr(interpreter, "Isolation", list)
        monkeypatch.setattr(interpreter, "parts_of_installation", lambda path: [path])
        monkeypatch.setattr(subprocess, "run", lambda *_, **__: done)
        return interpreter.find_interpreter.__wrapped__("wrapper")

    return find


def test_the_sandbox_gets_the_real_interpreter_with_its_editable_packages(
    find_in_sandbox, tmp_path
):
    for name, is_editable, has_finder in ("a", True, True), ("b", False, True), ("c", True, False):
        (record := tmp_path / f"{name}-1.dist-info").mkdir()
        origin = {"url": f"file:///my%20code/{name}", "dir_info": {"editable": is_editable}}
        (record / "direct_url.json").write_text(json.dumps(origin))
        if has_finder:
            (tmp_path / f"__editable___{name}_1_finder.py").touch()
    answer = ["/env/python", {"A": "1"}, "/env", "/base", [str(tmp_path)]]
    program, variables, paths = find_in_sandbox(f"A greeting.\n{json.dumps(answer)}\n")
    assert (program, variables) == ("/env/python", {"A": "1"})
    needed = ["/env/python", "/env/pyvenv.cfg", "/base/lib", str(tmp_path), "/my code/a"]
    assert list(map(str, paths[-5:])) == needed


def test_a_program_that_is_not_python_is_refused(find_in_sandbox):
    with pytest.raises(OSError, match="does not answer like Python"):
        find_in_sandbox("usage")


@pytest.mark.parametrize(("status", "reason"), [(3, "with the package greenlet"), (1, "has died")])
def test_a_process_without_a_complete_reply_is_explained(status, reason):
    version = version_with()
    machine = Machine("unstarted@0", version.files, version.settings)
    ours, theirs = socket.socketpair()
    with ours, theirs:
        process = Process(ours, machine, SimpleNamespace(wait=lambda _: status))
        theirs.sendall(b"\0\0\0\2ok")
        assert (process.ask(b"?"), theirs.recv(9)) == (b"ok", b"\0\0\0\1?")
        theirs.sendall(b"\0\0\0\2o")
        theirs.shutdown(socket.SHUT_WR)
        with pytest.raises(ScenarioError, match=reason):
            process.ask(b"?")
    machine.close()
    assert not os.path.exists(machine.folder)
