"""Let programs create and `replace` a `LogSet` with the fields that it had in release 0.11.

    0.11:   LogSet(path, kind, logs,     wanted, notes,    scenario, problem, ...)
    today:  LogSet(path, kind, evidence, notes,  scenario, problem,  student, ...)

The base class `OldLogSetFields` adds `logs` and `wanted` as keywords, which `replace` needs. An
alias cannot do that, because fields cannot be added to a `Struct` afterwards. Its metaclass moves
the positional arguments of an old call to their current positions.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from ringscope.compat.aliases import accept_old_call
from ringscope.testcases import COURSE_SCENARIOS


class _CurrentCall(NamedTuple):
    """The class to create, followed by the positional arguments of today's `LogSet`."""

    cls: type
    path: str
    kind: str | None
    evidence: Mapping[str, Any]
    notes: tuple[str, ...]
    scenario: object
    problem: str | None
    student: object
    needs_scenario: bool


def _convert_old_call(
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
) -> _CurrentCall | None:
    """Return today's form of a call for release 0.11, or None if the call needs no conversion.

    The parameters must be those of 0.11, because old calls use them as keywords. A current call
    may fit them too, so their names are only true once `_is_old_call` has confirmed them.
    """
    if not _is_old_call(third=logs, fourth=wanted, fifth=notes, sixth=scenario):
        return None
    empty = cls(path, kind)
    # `replace` bypasses the metaclass, and `LogSet.__post_init__` converts the two old fields.
    evidence = msgspec.structs.replace(empty, logs=logs, wanted=wanted).evidence
    student = student or empty.student
    return _CurrentCall(
        cls, path, kind, evidence, notes, scenario, problem, student, needs_scenario
    )


def _is_old_call(third: Any, fourth: Any, fifth: object, sixth: object) -> bool:
    """Return whether the arguments in these positions have the types of release 0.11."""
    if third is None and fourth is None:
        return False  # There are no logs or names to convert.
    if third:
        # The values were files. Today they are `Evidence`, which has the attribute `logs`.
        return not all(hasattr(value, "logs") for value in third.values())
    # The fourth argument had the names of scenarios: those of the course, or that of the sixth
    # argument. Today it has notes, which are sentences.
    scenario_names = {*COURSE_SCENARIOS, getattr(sixth, "name", None)}
    fourth_has_only_names = scenario_names.issuperset(fourth or ())
    # The fifth argument had the notes. Today it is a scenario or None.
    fifth_has_notes = isinstance(fifth, tuple | list)
    return fourth_has_only_names and fifth_has_notes


class _AcceptsOldCall(msgspec.StructMeta):
    """Converts the arguments of `LogSet(...)` before msgspec assigns them to the fields.

    A `Struct` may not define `__init__` or `__new__`, so only its metaclass can do this.
    """

    __call__ = accept_old_call(msgspec.StructMeta.__call__, _convert_old_call)


class OldLogSetFields(msgspec.Struct, metaclass=_AcceptsOldCall, frozen=True, kw_only=True):
    """Has the fields `logs` and `wanted`, which `LogSet` converts into its evidence."""

    if not TYPE_CHECKING:  # New code should not use them.
        logs: Any = None
        wanted: Any = None

    def _pop_old_field(self, name: str) -> Any:
        """Return the value of an old field, and reset the field to None.

        Otherwise a later `replace` would copy the value, and it would override the new evidence.
        """
        # `LogSet` hides these fields behind read-only properties of the same names. So we use the
        # descriptor of the field's slot in this class, which can also write to a frozen struct.
        slot = vars(OldLogSetFields)[name]
        value = slot.__get__(self)
        slot.__set__(self, None)
        return value
