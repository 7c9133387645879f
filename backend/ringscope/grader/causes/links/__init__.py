"""Follows one heartbeat or one operation through a live run, up to the first link that breaks.

A finding says what was seen at that link.  A single reason needs proof; a guess gets company, or is
left out.
"""
