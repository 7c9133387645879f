"""The parts of the failure search that depend on the kind of peer.

Start with `SearchProfile` in `profile`, which defines the interface and the defaults. `profile_of`
returns the profile for a scenario. To support a new kind of peer, add a subclass to `_PROFILES`.
"""

from collections.abc import Mapping

from ringscope.analysis.search.profiles.cpp import CppProfile
from ringscope.analysis.search.profiles.profile import SearchProfile, StoreProfile
from ringscope.analysis.search.profiles.program import ProgramProfile
from ringscope.analysis.search.profiles.python import PythonProfile
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.capabilities import PeerKind

_PROFILES: Mapping[PeerKind, type[SearchProfile]] = {
    "store": StoreProfile,
    "Python": PythonProfile,
    "C++": CppProfile,
    "program": ProgramProfile,
}


def profile_of(scenario: Scenario) -> SearchProfile:
    """Return the failure search's settings for the kind of peer in `scenario`, such as C++."""
    return _PROFILES[scenario.capabilities.kind](scenario)
