"""Finds causes of lost points: each function searches a log for one of them."""
