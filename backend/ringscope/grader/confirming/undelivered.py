"""Find the messages with which a solution fills the course's network.

Ringscope's network drops a message to a failed peer, but the course's network keeps it forever. We
count such messages in a run with Ringscope's driver, which shows their kinds and who sends them.
"""

from collections import Counter
from contextlib import closing
from typing import cast

from msgspec.structs import replace

from ringscope.course.report import Cause
from ringscope.grader.programs.full_network import full_network_cause
from ringscope.nodes.cpp import wire
from ringscope.nodes.cpp.code import UNNAMED, CppCode
from ringscope.simulation.hosts.cpp_host import CppCall, CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import deferred_gc

#: The number of undelivered messages at which we treat the course's network as full. It is below
#: the capacity, because messages in transit need space too, and the count varies with the seed.
_NEARLY_FULL = wire.MAX_SENT * 9 // 10


def find_full_network(inputs: RunInputs) -> Cause | None:
    """Run a C++ solution, and predict whether undelivered messages fill the course's network.

    If so, the result names the most frequent of these messages. Otherwise it is None.
    """
    code = cast(CppCode, inputs.scenario.code)
    backlog: Counter[tuple[str, bytes]] = Counter()  # Keyed by (kind, sender's call stack).
    running: set[int] = set()
    failed: set[int] = set()

    def count(call: CppCall) -> None:
        backlog.update((sent.kind, sent.stack) for _, target, sent in call.sent if target in failed)
        for kind, *fields in call.records:
            if kind == wire.REFUSED and 0 <= fields[1] <= wire.MAX_PAYLOAD:
                backlog[UNNAMED[0], fields[2]] += 1

    with deferred_gc(), closing(inputs.cluster()) as cluster:
        host = cast(CppHost, cluster.hosting)
        host.watched = range(inputs.ticks)
        host.watcher = count
        host.splits_mp1 = False
        while not cluster.finished and backlog.total() < wire.MAX_SENT:
            cluster.step()
            running.update(host.running_peers())
            failed.update(running.difference(host.running_peers()))
        tick = cluster.tick - 1
    if backlog.total() < _NEARLY_FULL:
        return None
    [((kind, stack), most)] = backlog.most_common(1)
    messages = "messages" if kind in UNNAMED else f"{kind} messages"
    details = f"{most / backlog.total():.0%} of them are {messages}"
    locations = code.lines.of(stack)
    details += f" sent in {code.lines.origin(stack)}." if locations else "."
    # The innermost line is often a helper for all messages, and its caller chooses the target.
    chooser = next(
        (location for location in locations if "send" not in location.function.lower()), None
    )
    return replace(
        full_network_cause(tick, details), place=str(chooser or "".join(map(str, locations[:1])))
    )
