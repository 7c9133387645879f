"""Queries about a run, such as why an operation failed. Each query has an `answer` method."""

from typing import TypeAlias

from ringscope.history.message_tracker import MessageQuery
from ringscope.why.detection import WhyDetection
from ringscope.why.incident import WhyIncident
from ringscope.why.key_copies import WhyKey
from ringscope.why.listing import WhyListed
from ringscope.why.message import WhyMessage
from ringscope.why.operation import WhyOperation
from ringscope.why.violation import WhyProperty

Query: TypeAlias = (
    MessageQuery
    | WhyDetection
    | WhyIncident
    | WhyKey
    | WhyListed
    | WhyOperation
    | WhyMessage
    | WhyProperty
)
