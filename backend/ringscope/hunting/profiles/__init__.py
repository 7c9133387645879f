"""How the failure search treats each kind of peer.  `profile` has the interface.

Another kind of peer is a subclass of `SearchProfile`, and a line in `_PROFILES`.
"""

from collections.abc import Mapping

from ringscope.hunting.profiles.cpp import CppProfile
from ringscope.hunting.profiles.profile import SearchProfile
from ringscope.hunting.profiles.program import ProgramProfile
from ringscope.hunting.profiles.python import PythonProfile
from ringscope.hunting.profiles.store import StoreProfile
from ringscope.scenario import Scenario
from ringscope.scenario.capabilities import PeerKind

_PROFILES: Mapping[PeerKind, type[SearchProfile]] = {
    "store": StoreProfile,
    "Python": PythonProfile,
    "C++": CppProfile,
    "program": ProgramProfile,
}


def profile_of(scenario: Scenario) -> SearchProfile:
    """Return the profile of the peers of `scenario`."""
    return _PROFILES[scenario.capabilities.kind](scenario)
