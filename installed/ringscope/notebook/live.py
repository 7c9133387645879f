"""Import path of release 0.6; see `ringscope.notebook.dashboard`."""

from ringscope.notebook.dashboard import serve

__all__ = ["serve"]
