"""Exemptions (called excuses in the API): reasons why a violation breaks no guarantee.

For example, no store can return a key while all its replicas are down. Each exemption is kept
narrow: it covers one key or some peers, and ends when its cause is over. Exemptions are evaluated
only after a violation, from the recorded events of the run (`Evidence`).

Start with `table`, which lists every `Excuse`. The other modules compute when each one applies.
"""
