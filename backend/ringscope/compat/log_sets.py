"""Let programs create and `replace` a `LogSet` with the fields that it had in release 0.11.

Fields cannot be added to a `Struct` afterwards, so this needs a base class instead of an alias.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import msgspec

from ringscope.compat.aliases import accept_old_call
from ringscope.testcases import COURSE_SCENARIOS


def _convert(
    cls: Any,
    path: str,
    kind: str | None,
    logs: Mapping[str, Any] | None = None,
    wanted: tuple[str, ...] | None = None,
    notes: tuple[str, ...] = (),
    scenario: object = None,
    problem: str | None = None,
    student: object = None,
    needs_scenario: bool = False,
) -> tuple[Any, ...] | None:
    # Today, the third argument has evidence instead of files. The fourth has notes instead of
    # the names of scenarios, and the fifth is a scenario instead of the notes.
    if logs:
        is_current = all(hasattr(found, "logs") for found in logs.values())
    else:
        names = {*COURSE_SCENARIOS, getattr(scenario, "name", None)}
        is_current = not (names.issuperset(wanted or ()) and isinstance(notes, tuple | list))
    if is_current or (logs is None and wanted is None):
        return None
    empty = cls(path, kind)
    evidence = msgspec.structs.replace(empty, logs=logs, wanted=wanted).evidence
    student = student or empty.student
    return cls, path, kind, evidence, notes, scenario, problem, student, needs_scenario


class _AcceptsOldCall(msgspec.StructMeta):
    __call__ = accept_old_call(msgspec.StructMeta.__call__, _convert)


class OldLogSetFields(msgspec.Struct, metaclass=_AcceptsOldCall, frozen=True, kw_only=True):
    """Has the fields `logs` and `wanted`, which `LogSet` converts into its evidence."""

    if not TYPE_CHECKING:  # New code should not use them.
        logs: Any = None
        wanted: Any = None

    def _pop_old_field(self, name: str) -> Any:
        # `LogSet` hides these fields behind properties, so `getattr` would not find them.
        field = vars(OldLogSetFields)[name]
        value = field.__get__(self)
        field.__set__(self, None)
        return value
