"""Identify a student's work by its content, so that it is recognised in another download."""

import hashlib
from collections.abc import Iterable

#: The digest of a student who has submitted nothing.
NO_WORK = "none"
#: Staff copy a digest from a message into a table, so it is short.
DIGEST_LENGTH = 8


def compute_digest(parts: Iterable[str | bytes]) -> str:
    """Return a digest of `parts`, which does not depend on their order or on repetitions."""
    hashes = set[bytes]()
    for part in parts:
        if isinstance(part, str):
            part = part.encode(errors="backslashreplace")
        hashes.add(hashlib.sha256(part).digest())
    return hashlib.sha256(b"".join(sorted(hashes))).hexdigest()[:DIGEST_LENGTH]


def combine_digests(digests: Iterable[str]) -> str:
    """Return one digest for several submissions, or "" if one of their digests is unknown."""
    distinct = set(digests)
    if not distinct:
        return NO_WORK
    if "" in distinct:
        return ""
    return compute_digest(distinct)
