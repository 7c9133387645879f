"""Warn about parts of a scenario that are valid but do not have the effect that they suggest.

An example of such an "idle word" is `FANOUT: 5` for a node that never reads that setting. This
module checks before the run. `checking.properties.faults` finds further cases during the run.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from posixpath import basename
from typing import TYPE_CHECKING, NamedTuple

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Delete, Read
from ringscope.peers.python.assumptions import ASSUMPTION_NAMES
from ringscope.simulation.faults.peers import FailBystander, FailReplicas, Restart
from ringscope.simulation.scenario.capabilities import Capabilities
from ringscope.simulation.scenario.settings import RESERVED_SETTINGS, SETTINGS, ScenarioSettings
from ringscope.support.intake.values import shown
from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import join_words, pluralize

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode

#: Matches the values that the course's driver logs next to a key. They get no note, because
#: Ringscope itself writes them when it turns a course test into `AT` lines.
_DRIVER_VALUE = lazy_pattern(r"value\d+")
#: The course's files have this `MSG_DROP_PROB` even with `DROP_MSG: 0`.
_USUAL_LOSS = 0.1
#: Other names that users' code commonly gives to its own constant for a setting.
_CONSTANTS = {
    "T_FAIL": ("TFAIL",),
    "T_CLEANUP": ("TCLEANUP", "TREMOVE", "T_REMOVE"),
    "READ_QUORUM": ("QUORUM",),
    "WRITE_QUORUM": ("QUORUM",),
}


class IdleWords(NamedTuple):
    """Builds warnings about the settings and `AT` lines of a scenario that have no effect.

    Attributes:
        offered: The features that the peers support.
        lines: The line number of each action in `timeline`.
    """

    settings: ScenarioSettings
    offered: Capabilities
    code: "NodeCode | None"
    timeline: Sequence[Action]
    lines: Sequence[int]

    def note_settings(self, names: Iterable[str]) -> list[str]:
        """Return a note for each setting in `names` that has no effect, whatever its value is."""
        unread = self._unread_settings()
        return [f"sets {name}, {unread[name]}" for name in names if name in unread]

    def note_all(self, given: Collection[str]) -> list[str]:
        """Return warnings such as "sets FANOUT, which raft never reads", for the whole scenario.

        Args:
            given: The names of the settings in the scenario's file.
        """
        first: dict[str, int] = {}
        for line, action in zip(self.lines, self.timeline, strict=True):
            if sentence := self._describe_action(action):
                first.setdefault(sentence, line)
        chosen = (name for name in given if self._is_chosen(name, given))
        about_lines = [f"line {line}: {sentence}" for sentence, line in first.items()]
        return self.note_settings(chosen) + about_lines

    def _describe_action(self, action: Action) -> str:
        offered = self.offered
        replicas = self.settings.replicas
        if isinstance(action, Restart) and action.keep and "KEEP" in offered.unread:
            return f"KEEP has no effect, because {offered.name} {offered.unread['KEEP']}"
        if isinstance(action, ClientOperation) and not offered.handles(action.kind):
            kind = action.kind
            return f"{offered.name} has no {kind} handler, so {kind.upper()} lines have no effect"
        if isinstance(action, FailReplicas) and action.count > replicas:
            return (
                f"a key has only {pluralize(replicas, 'replica')} (the setting REPLICAS), so this "
                f"line crashes fewer than {action.count} peers"
            )
        if isinstance(action, Read | Delete) and action.value and not is_driver_value(action.value):
            return (
                f"the value {shown(action.value)} in this {action.verb()} line is only written to "
                "the log and has no other effect"
            )
        return ""

    def _is_chosen(self, name: str, given: Collection[str]) -> bool:
        """Return whether the setting `name` seems chosen on purpose, and is not just a default.

        `given` are the names of the settings in the scenario's file.
        """
        if name in self.offered.constants or name not in SETTINGS:
            return True
        field = SETTINGS[name].field
        offered = self.offered
        usual = [getattr(ScenarioSettings, field), dict(offered.default_settings).get(name)]
        if name.endswith("_QUORUM"):
            usual.append(self.settings.replicas // 2 + 1)
        if name == "MSG_DROP_PROB" and "DROP_MSG" in given:
            usual.append(_USUAL_LOSS)
        value = getattr(self.settings, field)
        if value in usual:
            return False
        is_raised = name == "T_CLEANUP" and value > ScenarioSettings.t_cleanup
        if is_raised and offered.unread.get(name) and "T_FAIL" not in given:
            # Raising T_CLEANUP is the normal way to give a slow node more time. It is misleading
            # only if the node has its own constant of that name.
            is_nodes_own = f"{name}: {value}\n" in (getattr(self.code, "scenario", None) or "")
            return bool(find_constant(self.code, (name,))) and not is_nodes_own
        return True

    def _unread_settings(self) -> Mapping[str, str]:
        """Map settings known to have no effect to a reason, such as "which raft never reads"."""
        unread = self._unread_by_code()
        aims_at_replicas = self.settings.crud_test in ("READ", "UPDATE") or any(
            isinstance(action, FailReplicas | FailBystander) for action in self.timeline
        )
        if aims_at_replicas:  # Then these settings decide which peers crash.
            for name in "REPLICAS", "VIRTUAL_NODES", "KEYS":
                unread.pop(name, None)
        if self.settings.membership == "ALL_TO_ALL":
            unread["FANOUT"] = (
                "which only affects gossip and has no effect with MEMBERSHIP: ALL_TO_ALL"
            )
        if self.settings.crud_test is None:
            unread["KEYS"] = "which has no effect without CRUD_TEST"
        if not self.settings.drop_messages:
            unread["MSG_DROP_PROB"] = "which has no effect without DROP_MSG: 1"
        if reason := self._explain_unused_allow():
            unread["ALLOW"] = reason
        return unread

    def _unread_by_code(self) -> dict[str, str]:
        offered = self.offered
        unread = {}
        for name, clause in offered.unread.items():
            if name in SETTINGS:
                definition = find_constant(self.code, (name, *_CONSTANTS.get(name, ())))
                parts = f"which {offered.name} never reads", clause, definition
                unread[name] = "; ".join(filter(None, parts))
        for name, constant in offered.constants.items():
            if constant.bypass:
                unread[name] = (
                    f"but {constant.bypass} still uses the value defined in the class; write "
                    f"self.{name} there to get the scenario's value"
                )
            elif not constant.is_read and name not in RESERVED_SETTINGS:
                unread[name] = f"which {offered.name} never reads"
        return unread

    def _explain_unused_allow(self) -> str | None:
        offered = self.offered
        declared = offered.assumptions.declared
        if not declared:
            return f"but {offered.name} declares no assumptions, so ALLOW has no effect"
        allowed = (self.settings.allow or "").split(",")
        others = [name for name in allowed if name and name not in declared]
        # `ALLOW: ALL` is stored as the list of all names, and needs no note.
        if others and len(allowed) < len(ASSUMPTION_NAMES):
            return f"but {offered.name} declares no assumption about {join_words(others)}"
        return None


def is_driver_value(value: str) -> bool:
    """Return whether `value` has the form of the values in the course's tests, like `value96`."""
    return bool(_DRIVER_VALUE.fullmatch(value))


@lru_cache(maxsize=64)
def find_constant(code: "NodeCode | None", names: tuple[str, ...]) -> str:
    """Search the user's source for a definition of any of `names`, and describe the first.

    Returns a text such as "node.py:7 has its own TFAIL", or an empty string if there is none.
    """
    for name in names:
        definition = rf"^([ \t]*#define\s+{name}\b|[\w \t]*?(self\.)?\b{name}\s*(:[^=\n]+)?=(?!=))"
        for path, text in getattr(code, "texts", {}).items():
            if name in text and (found := re.search(definition, text, re.MULTILINE)):
                line = text.count("\n", 0, found.end()) + 1
                return f"{basename(path)}:{line} defines its own {name}"
    return ""
