"""Exemptions (called excuses in the API): reasons why a violation breaks no guarantee.

For example, no store can return a key while all its replicas are down. Exemptions are kept narrow:
most cover one key or some peers, and end when their cause is over. They are evaluated only after a
violation, from the recorded events of the run (`Evidence`).

Start with `table`, which lists every `Exemption`. The other modules compute when each one applies.
"""
