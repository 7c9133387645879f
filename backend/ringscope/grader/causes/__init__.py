"""Finds causes of lost points: `registry` has all detectors, and `explain` asks them."""
