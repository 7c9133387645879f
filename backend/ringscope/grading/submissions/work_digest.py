"""Identify a student's work by its content, so that it is recognised in another download.

A *result* is a digest with the points that the work earns, such as `3fa9c1d2:50`. A *stamp*, such
as `#91ab02cd`, identifies all results of one grading.
"""

import hashlib
from collections.abc import Iterable

#: The digest of a student who has submitted nothing.
NO_WORK = "none"
#: Staff copy a digest from a message into a table, so it is short.
DIGEST_LENGTH = 8
#: The digest of work that is only known to differ from the current work.
UNKNOWN_WORK = "0" * DIGEST_LENGTH
STAMP_PREFIX = "#"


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


def name_result(digest: str, points: float) -> str:
    """Return the result of the work `digest`. Missing or unknown work has only its digest."""
    return digest if digest in ("", NO_WORK) else f"{digest}:{points:g}"


def split_result(result: str) -> tuple[str, float | None]:
    """Return the digest and the points of `result`. Release 0.14 recorded no points."""
    digest, _, points = result.partition(":")
    return digest, float(points) if points else None
