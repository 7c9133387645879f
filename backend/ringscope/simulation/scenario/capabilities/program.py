"""Describe which features a user's program supports, if it runs over simulated sockets."""

from typing import TYPE_CHECKING, cast

from ringscope.simulation.scenario.capabilities.declaration import Capabilities
from ringscope.simulation.scenario.capabilities.python import python_capabilities
from ringscope.simulation.scenario.rules import FAITHFUL_SYSTEM

if TYPE_CHECKING:
    from ringscope.peers.programs.code import ProgramCode
    from ringscope.peers.python.loading.code import NodeCode

_MEMBERSHIP_PROPERTIES = ("completeness", "accuracy", "agreement")
_POWER_CUT = (
    "{line} simulates a power cut, so the peer's connections were not closed. Use KILL to end "
    "only the process."
)


def program_capabilities(code: "NodeCode", membership: str, rules: int) -> Capabilities:
    """Return the features that the user's socket program `code` supports.

    `membership` names the membership protocol, and `rules` is the version of the simulator.
    """
    offered = python_capabilities(code, membership, rules)
    program = cast("ProgramCode", code)
    unchecked = ["convergence"]
    if not program.checks_lists:
        unchecked += _MEMBERSHIP_PROPERTIES
    if program.pace.settled is None:
        unchecked.append("progress")
    implied = [name for name in offered.properties or () if name not in unchecked]
    fixes = {"completeness": program.why_lists_unchecked} if program.why_lists_unchecked else {}
    # `KEEP` always has an effect, because it keeps the program's files.
    unread = {word: text for word, text in offered.unread.items() if word != "KEEP"}
    if unread.get("T_CLEANUP"):
        unread["T_CLEANUP"] += (
            "; to set a time limit for detecting crashes, define detects_within in the program's "
            "class"
        )
    words = offered.words._replace(
        no_answer="The method that sends the request has not returned",
        no_error=(
            "The program has not caused a violation with an exception, or with too many messages."
        ),
        returns_with_disk="starts again, with its files",
        returns_without_disk="starts again, without the files that it has written",
        keeps_members="keeps its member list",
        title=f"program {code.name}.py",
        power_cut=_POWER_CUT if program.pace.has_connections else "",
    )
    return offered._replace(
        kind="program",
        words=words,
        properties=[*implied, *fixes] if code.cls.properties is None else offered.properties,
        detects_within=program.detects_within,
        flawed_conditions={**offered.flawed_conditions, **fixes},
        has_message_sizes=rules >= FAITHFUL_SYSTEM,
        messages=None,
        default_settings=program.defaults,
        settle_ticks=program.settle_ticks,
        tick_ms=program.pace.tick_ms,
        has_course_points=False,
        is_remote=True,
        has_steps=False,
        unread=unread,
    )
