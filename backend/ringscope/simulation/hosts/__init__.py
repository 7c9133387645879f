"""Hosts run the code of the peers on behalf of a `Cluster`.

Start reading with `host`, which defines the interface `Host`. `store_host` runs the built-in store,
`node_host` a user's Python node, `cpp_host` a C++ solution, and `program_host` a socket program. To
add a kind of peer, write a subclass of `Host` and select it in `host_class`.

Other code should not test the kind of peer. `simulation.scenario.node_capabilities` says what each
kind offers, and `analysis.search.profiles` says which faults and clients the search uses for it.
"""

from typing import Any

from ringscope.simulation.hosts.store_host import StoreHost
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.rules import CATCH_UP, FAITHFUL_SYSTEM


def host_class(scenario: Scenario) -> type[Any]:
    """Return the subclass of `Host` that can run the peers of `scenario`.

    Its constructor takes the scenario, the seed and `Ports`. A new host has no peers until
    `Host.grow` is called.
    """
    # A run needs only one host, so the others are not imported.
    match scenario.capabilities.kind:
        case "store":
            if scenario.rules >= CATCH_UP:
                return StoreHost
            from ringscope.simulation.old_rules.store_hosts import OLD_STORE_HOSTS

            return OLD_STORE_HOSTS[scenario.rules]
        case "Python":
            from ringscope.simulation.hosts.node_host import NodeHost

            return NodeHost
        case "C++":
            from ringscope.simulation.hosts.cpp_host import CppHost, CppStoreHost

            return CppHost if scenario.membership == "NODE" else CppStoreHost
        case "program":
            from ringscope.simulation.hosts.program_host import ProgramHost

            if scenario.rules >= FAITHFUL_SYSTEM:
                return ProgramHost
            from ringscope.simulation.old_rules.program_host9 import ProgramHost9

            return ProgramHost9
