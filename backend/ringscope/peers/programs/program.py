"""`Program`, the base class for running an ordinary Python program as the peers."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from ringscope.peers.programs.code import ProgramCode
from ringscope.peers.python.node import Node


class Program(Node):
    """Runs an ordinary program, with sockets, threads and a clock, unchanged on every peer.

    Subclass it, and set the attributes to say how the program starts. Peer 1 starts first. The
    others follow after one second, 0.2 s apart. If the class has client operations, all peers start
    at once.

    Attributes:
        folder: The program's folder, relative to the file with this class. Each peer gets a copy.
        command: The arguments for `python` in that folder. `a.py & b.py` starts both scripts on the
            same peer. It may contain `{n}` (the peer's number), `{host}`, `{ip}` and `{port}`, or
            be a method that returns the text. The same holds for the next two attributes.
        types: The lines to type at the program's prompt after it starts, half a second apart.
        leaves: The lines to type on a `LEAVE` action, half a second apart. The peer then has 3 s to
            leave. Without `leaves` or a `leave` method, it is killed.
        hosts: The host names of the peers, as a list or as a string with `{n}`. The domain is
            ignored when a name is resolved.
        ips: The IP addresses of the peers, as a list or as a string with `{n}`.
        ports: If the peers share `localhost`, the port of each peer, or a tuple of ports for each.
            You need not list a port at a fixed offset from the peer's own, such as `port + 1000`.
        environment: The program's environment variables. Their values may contain the same
            placeholders as `command`. Your own environment is not passed on.
        member_list: The name of the variable with the member list, if Ringscope guesses wrongly.
        detects_within: Deadlines in seconds for removing a crashed peer. `5, 10` means from one
            member list within 5 s, and from all within 10 s. A single number sets both. Suspecting
            the peer is not enough. A missed deadline fails the run, even if the lists recover.
        libraries: Additional folders to import from.
        python: The Python interpreter to use instead of Ringscope's. It must have greenlet.
        tick_ms: The length of a tick in milliseconds. A message usually takes at most one tick. The
            default is 100. Ringscope uses 10 instead if the program needs a faster network.

    You may also define these methods, which run inside the peer:

    - `prepare(self)` is called before the program starts, for example to replace unsupported calls.
    - `view(self)` returns a dict of values for the dashboard and for invariants. The entries
      `members` and `suspects` form the member list. It is called after the program's threads have
      run. Its exceptions are ignored until it has succeeded once.
    - `leave(self)` is called on a `LEAVE` action, instead of typing the lines in `leaves`.
    - One method for each client operation of the class's `workload`, without a `client` parameter.
      It may block or be `async`. It returns the answer or calls `self.refuse()`. If it raises an
      exception, the outcome of the operation is unknown.

    These methods can use the following on `self`:

    - `main` is the program's main module, and `find("Class")` returns its instance of that class.
    - `type(text)` types a line at the program's prompt.
    - `id`, `host`, `ip` and `port` describe this peer, and `peers` lists the numbers of all peers.
    - `host_of`, `ip_of` and `port_of` return the same details for another peer.

    Invariants, `assumes`, `properties`, `tolerates` and `uses_disk` work as they do for a `Node`.
    Set `keeps_members = False` if the program has lists of peers but is not a failure detector.

    Ringscope reads the member list from half a second after the last typed line of `types` until
    the peer starts to leave, because joining and leaving may empty the list. An entry with
    `alive: False` or a word such as "failed" is not a member. One with "suspect" is suspected.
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
