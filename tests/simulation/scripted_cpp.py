"""A C++ solution without a compiler: a Python function gives the replies of its process."""

from itertools import count
from pathlib import Path
from typing import NamedTuple

from ringscope.peers.cpp import wire
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.process import Launch
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.peers.ring import OWN_POSITIONS
from ringscope.simulation.hosts import cpp_host

#: A call stack, and the line that any stack stands for.
STACK = b"\1\0\0\0"
LINE = CodeLocation("MP1Node.cpp", 2, "nodeLoop")
SOURCE = "#define TREMOVE 20\nif (unset) send();\ntext = to_string(replica);\n"

_numbers = count()


class UnbuiltCode(CppCode):
    """A solution with the given parts, "MP1" and "MP2"."""

    def __init__(self, *parts, source=SOURCE):
        files = {f"{part}Node.cpp": source for part in parts}
        super().__init__(f"unbuilt@{next(_numbers):012x}", NodeSources(min(files), files))
        self.positions = OWN_POSITIONS
        self.lines.of = lambda stack: [LINE] if stack else []
        self.lines.is_advancing_iterator = lambda stack: False
        self.prepared_keys = None
        self.takes_members = False

    def program(self):
        return Path(self.reference)

    def prepare(self, keys=()):
        self.prepared_keys = keys

    def check_takes_members(self):
        self.takes_members = True

    def missing_return(self, stack):
        return None


class Request(NamedTuple):
    tick: int
    peers: int
    options: int
    calls: list
    scale: int


class Call(NamedTuple):
    tick: int
    step: int
    peer: int
    launch: Launch


def use_script(monkeypatch, script=lambda call: ()):
    """Let `script` return the records of each `Call`. Return the list of started processes."""
    processes = []

    class ScriptedProcess:
        def __init__(self, program, seed, conf, launch):
            self.seed = seed
            self.conf = conf
            self.launch = launch
            self.requests = []
            self.is_closed = False
            processes.append(self)

        def exchange(self, tick, peers, options, calls, scale):
            self.requests.append(Request(tick, peers, options, list(calls), scale))
            records = []
            for index, (step, peer, _, _) in enumerate(calls):
                records.append([wire.CALL, index, -1])
                records += script(Call(tick, step, peer, self.launch)) or ()
            return records

        def calls_in(self, tick):
            """Return the step and the peer of each call of `tick`."""
            requests = [request for request in self.requests if request.tick == tick]
            return [call[:2] for request in requests for call in request.calls]

        def payloads_of(self, step):
            """Return the tick, the peer and the arguments of each `step` that has arguments."""
            return [
                (request.tick, call[1], list(call[3]))
                for request in self.requests
                for call in request.calls
                if call[0] == step and call[3]
            ]

        def close(self):
            self.is_closed = True

    monkeypatch.setattr(cpp_host, "Process", ScriptedProcess)
    return processes


def sent(target, payload, channel=wire.MP1, stack=STACK):
    return [wire.SENT, target, channel, payload, stack]


def crashed():
    return [wire.CRASHED, b"divides by zero", [STACK]]


def script_of(records):
    """Return a script that looks up the records of a call by (tick, step, peer)."""
    return lambda call: records.get(call[:3])
