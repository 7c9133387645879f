"""Queries about a run, such as why an operation failed. Each query has an `answer` method."""

from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.incident import WhyIncident
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.analysis.why.listing import WhyListed
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.checking.history.message_tracker import MessageQuery

type Query = (
    MessageQuery
    | WhyDetection
    | WhyIncident
    | WhyKey
    | WhyListed
    | WhyOperation
    | WhyMessage
    | WhyProperty
)
