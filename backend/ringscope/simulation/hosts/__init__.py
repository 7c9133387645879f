"""Hosts run the code of the peers on behalf of a `Cluster`.

Start reading with `host`, which defines the interface `Host`. `store_host` runs the built-in store,
`node_host` a user's Python node, `cpp_host` a C++ solution, and `program_host` a socket program. To
add a kind of peer, write a subclass of `Host` and add it to `_HOSTS`.
"""

from collections.abc import Callable, Mapping
from typing import Any

from ringscope.simulation.hosts.store_host import StoreHost
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.capabilities import PeerKind
from ringscope.simulation.scenario.rules import CATCH_UP, FAITHFUL_SYSTEM


def _store_host(scenario: Scenario) -> type:
    if scenario.rules >= CATCH_UP:
        return StoreHost
    from ringscope.simulation.old_rules.store_hosts import OLD_STORE_HOSTS

    return OLD_STORE_HOSTS[scenario.rules]


def _node_host(scenario: Scenario) -> type:
    from ringscope.simulation.hosts.node_host import NodeHost  # Only Python nodes need this.

    return NodeHost


def _cpp_host(scenario: Scenario) -> type:
    from ringscope.simulation.hosts.cpp_host import CppHost, CppStoreHost  # Only C++ needs these.

    return CppHost if scenario.membership == "NODE" else CppStoreHost


def _program_host(scenario: Scenario) -> type:
    from ringscope.simulation.hosts.program_host import ProgramHost  # Only programs need this.

    if scenario.rules >= FAITHFUL_SYSTEM:
        return ProgramHost
    from ringscope.simulation.old_rules.program_host9 import ProgramHost9

    return ProgramHost9


#: Maps each kind of peer to a function that returns the host class for a scenario.
_HOSTS: Mapping[PeerKind, Callable[[Scenario], type]] = {
    "store": _store_host,
    "Python": _node_host,
    "C++": _cpp_host,
    "program": _program_host,
}


def host_class(scenario: Scenario) -> type[Any]:
    """Return the subclass of `Host` that can run the peers of `scenario`.

    Its constructor takes the scenario, the seed and `Ports`. A new host has no peers until
    `Host.grow` is called.
    """
    return _HOSTS[scenario.capabilities.kind](scenario)
