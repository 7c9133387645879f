"""Check the arguments of `Run.why`, and turn them into a query."""

import logging
from operator import index
from typing import NamedTuple, SupportsIndex, SupportsInt

from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.analysis.why.listing import WhyListed
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.notebook.errors import check_types
from ringscope.support.tracebacks import brief

Query = WhyDetection | WhyKey | WhyListed | WhyMessage | WhyOperation | WhyProperty


class Question(NamedTuple):
    """The arguments of `Run.why`, which describes them. They may have any type until validated."""

    what: int | str | None
    suspect: int | None
    removed: int | None
    by: int | None
    before: int | None
    violated: str | None
    listed: int | None
    key: str | None
    check: str | None

    def validate(self) -> None:
        """Raise `TypeError` unless this is exactly one question. Warn if `before` is ignored."""
        peers = {"suspect": self.suspect, "removed": self.removed, "listed": self.listed}
        texts = {"violated": self.violated, "key": self.key, "check": self.check}
        subjects = [self.what, *peers.values(), *texts.values()]
        asked = [subject for subject in subjects if subject is not None]
        needs_observer = tuple(peers.values()) != (None, None, None)
        has_observer = self.by is not None
        if len(asked) != 1 or needs_observer != has_observer:
            raise brief(
                TypeError(
                    "ask exactly one question, such as why(103), why('100m5') or "
                    "why(suspect=3, by=5)"
                )
            )
        check_types(SupportsInt | None, "the number of a peer", **peers, by=self.by)
        check_types(str | None, "a text", **texts)
        check_types(
            SupportsIndex | str | None, "an operation's number or a message's id", what=self.what
        )
        if needs_observer or self.key is not None:
            check_types(SupportsInt | None, "the number of a tick", before=self.before)
        elif self.before is not None:
            logging.getLogger("ringscope").warning(
                "before=%s is ignored, so the answer is about the whole run; only questions with "
                "by= or key= can be limited to earlier ticks",
                self.before,
            )

    def to_query(self) -> Query:
        """Return the query for a valid question. A question about a `check` has none."""
        if self.violated is not None:
            return WhyProperty(self.violated)
        if self.key is not None:
            return WhyKey(self.key, self.before)
        if isinstance(self.what, str):
            return WhyMessage(self.what)
        if self.what is not None:  # A number taken from a table is a numpy integer, not an `int`.
            return WhyOperation(index(self.what))
        assert self.by is not None
        if self.listed is not None:
            return WhyListed(self.by, self.listed, self.before)
        if self.suspect is not None:
            return WhyDetection("suspect", self.by, self.suspect, self.before)
        assert self.removed is not None
        return WhyDetection("remove", self.by, self.removed, self.before)
