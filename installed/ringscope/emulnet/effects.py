"""Import path of release 0.6; see `ringscope.emulnet.effect`."""

from ringscope.emulnet.effect import CUT, HELD, LOST, Effect

__all__ = ["CUT", "HELD", "LOST", "Effect"]
