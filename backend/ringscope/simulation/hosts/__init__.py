"""Hosts: all that a cluster knows of its peers.  `host` has the interface.

Another kind of peer is a subclass of `Host`, and a line in `_HOSTS`.
"""

from collections.abc import Callable, Mapping
from typing import Any

from ringscope.scenario import Scenario
from ringscope.scenario.capabilities import PeerKind
from ringscope.simulation.hosts.store_host import StoreHost


def _store_host(scenario: Scenario) -> type:
    if scenario.rules > 8:
        return StoreHost
    from ringscope.simulation.hosts.store_host7 import StoreHost7
    from ringscope.simulation.hosts.store_host8 import StoreHost8

    return StoreHost8 if scenario.rules == 8 else StoreHost7


def _node_host(scenario: Scenario) -> type:
    from ringscope.simulation.hosts.node_host import NodeHost  # only Python nodes need it

    return NodeHost


def _cpp_host(scenario: Scenario) -> type:
    from ringscope.simulation.hosts.cpp_host import CppHost, CppStoreHost  # only C++ needs them

    return CppHost if scenario.membership == "NODE" else CppStoreHost


def _program_host(scenario: Scenario) -> type:
    from ringscope.simulation.hosts.program_host import ProgramHost  # only programs need it

    return ProgramHost


#: By kind of peer, what returns its host's class for a scenario.
_HOSTS: Mapping[PeerKind, Callable[[Scenario], type]] = {
    "store": _store_host,
    "Python": _node_host,
    "C++": _cpp_host,
    "program": _program_host,
}


def host_class(scenario: Scenario) -> type[Any]:
    """Return the subclass of `Host` for the peers of a run.

    It is called with the scenario, the seed and `Ports`, and has no peers until `Host.grow`.
    """
    return _HOSTS[scenario.capabilities.kind](scenario)
