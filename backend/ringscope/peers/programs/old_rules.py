"""Start the peers of a program as in rules 9 and earlier, which stored runs need."""

from collections.abc import Mapping

from ringscope.peers.programs.incarnation import Incarnation


class Incarnation9(Incarnation):
    """A peer whose setup names no version of the virtual system, so it gets `guest.old_rules`."""

    system: Mapping[str, bool] = {}
