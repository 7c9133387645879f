"""The detectors that find the causes of lost points in a log.

Start with `registry`, which lists all detectors in the order in which they run.
"""
