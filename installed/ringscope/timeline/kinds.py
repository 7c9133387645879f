"""Import path of release 0.6; see `ringscope.actions.param_types`."""

from ringscope.actions.param_types import (
    Count,
    Flag,
    Groups,
    Key,
    Links,
    LinkSet,
    Newcomer,
    Offset,
    ParamType,
    Peer,
    Probability,
    Span,
    Text,
    Ticks,
    TicksFromTwo,
    Until,
    Via,
)

Kind = ParamType

__all__ = [
    "Count", "Flag", "Groups", "Key", "Kind", "LinkSet", "Links", "Newcomer", "Offset", "Peer",
    "Probability", "Span", "Text", "Ticks", "TicksFromTwo", "Until", "Via",
]  # fmt: skip
