"""`Program`, the base class with which an ordinary Python program becomes the peers."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from ringscope.nodes.node import Node
from ringscope.nodes.programs.code import ProgramCode


class Program(Node):
    """A program with sockets, threads and a clock, which each peer runs with its source unchanged.

    The class says how to start it.  Its methods run inside the peer, and are all optional:

    - `prepare(self)`: before the program starts, as for stand-ins.
    - `view(self)`: returns a dict, whose entries become the attributes that the page shows and
      invariants read.  `members` and `suspects` among them are its member list.  It is called
      whenever a thread has run, and its exceptions are ignored until it has first worked.
    - `leave(self)`: by `LEAVE`, instead of typing `leaves`.
    - each operation of the `workload`, without `client`.  It may wait or be `async`, and returns
      the answer or calls `self.refuse()`.  After an exception the outcome is unknown.

    They have `main`, the program's module; `find("Class")`, its object of that class; `type(text)`;
    `id`, `peers`, `host`, `ip` and `port`; and `host_of`, `ip_of` and `port_of` for other peers.
    Invariants, `assumes`, `properties`, `tolerates` and `uses_disk` are as for a `Node`.
    `keeps_members = False` says that it is no failure detector, whatever lists of peers it has.

    Peer 1 starts first, and the others after a second, 0.2 s apart; with a `workload`, all start at
    once.  A member list counts from half a second after the last line of `types` until the peer
    leaves, since joining and leaving may empty it.  An entry with `alive: False` or a word such as
    "failed" is no member, and one with "suspect" is suspected.

    Attributes:
        folder: The program's folder, from that of this file.  Each peer works in a copy.
        command: What follows `python` there; `a.py & b.py` starts both on one peer.  Like `types`
            and `leaves` it may have `{n}`, `{host}`, `{ip}` and `{port}`, or be a method.
        hosts, ips: The names and addresses of the peers: a list, or a text with `{n}`.  A name
            finds its peer with any domain.
        ports: For peers that share `localhost`, the port of each, or several of each in a tuple.
            A port at a fixed distance from the peer's own, such as `port + 1000`, needs no entry.
        types, leaves: The lines that are typed at its prompt after its start, and by `LEAVE`.
            They come half a second apart.  A peer has 3 s to leave; without `leaves` it is killed.
        environment: Its environment variables, whose values are like `command`.  It gets none of
            the user's.
        member_list: The name of the variable with its member list, if the guess is wrong.
        detects_within: The seconds in which one list, and all, have to drop a crashed peer, as in
            `5, 10`; one number stands for both.  To suspect the peer is not enough, and a missed
            bound fails the run even if the lists become right later.
        libraries: Further folders to import from.
        python: The interpreter, if not that of Ringscope; it needs greenlet.
        tick_ms: The milliseconds of a tick, which is the longest that a message usually takes.
            Without it a tick has 100, or 10 if the program works only then.
    """

    folder: ClassVar[str]
    command: ClassVar[Any]
    hosts: ClassVar[str | Sequence[str]]
    ips: ClassVar[str | Sequence[str]]
    ports: ClassVar[Sequence[int | Sequence[int]]]
    types: ClassVar[Any]
    leaves: ClassVar[Any]
    environment: ClassVar[Mapping[str, object]]
    member_list: ClassVar[str]
    detects_within: ClassVar[float | tuple[float, float]]
    libraries: ClassVar[Sequence[str]]
    python: ClassVar[str]
    tick_ms: ClassVar[int]

    __code_class__ = ProgramCode
