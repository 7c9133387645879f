"""Import path of release 0.6; see `ringscope.actions`."""
