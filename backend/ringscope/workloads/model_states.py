"""Number the states of a sequential model, so that a search only compares and stores integers."""

import marshal
from collections import deque
from collections.abc import Hashable, Sized
from copy import copy, deepcopy
from enum import Enum
from hashlib import blake2b
from itertools import islice
from typing import Any, Final

from ringscope.workloads.answers import answer_text
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.workload import Operation, RefusedError, Workload

#: The value of an `Effect` for a state in which the model's answer differs from the client's.
IMPOSSIBLE: Final = -1
#: The answer of an unanswered operation, which matches any answer. It is not valid JSON.
_ANY_ANSWER = ""

_SCALARS = frozenset({int, str, type(None)})
#: A model with more than `_LARGE` elements is large. A queue has thousands of large states, so we
#: keep only the last `_RECENT` and every `_KEPT_EVERY`th, and compute the others again if needed.
_LARGE = 32
_RECENT = 256
_KEPT_EVERY = 128
#: The longest text in a small model, in characters.
_LONG_TEXT = 2_000

#: The name and the value of each attribute. A tuple stands for a list.
type _SmallKey = tuple[tuple[str, Any], ...]


class ModelStates:
    """Runs operations on a workload's model, numbers the resulting states and caches the results.

    State 0 is the initial model `first`. Methods raise `WorkloadError` if the model's code fails.

    Attributes:
        runs: How often an operation was actually run, and not taken from the cache.
    """

    def __init__(self, workload: DeclaredWorkload, first: Workload) -> None:
        self.runs = 0
        self._workload = workload
        # For each state: the state and operation that first led to it, and its distance from state
        # 0.
        self._origins: list[tuple[int, Operation | None, int]] = [(0, None, 0)]
        self._results: dict[tuple[int, str], tuple[str | None, int]] = {}  # by state and request
        self._small: dict[int, _SmallKey] = {}  # A model can be rebuilt from its small key.
        self._kept = {0: first}
        self._recent: dict[int, Workload] = {}
        self._class = type(first)
        self._has_slots = hasattr(first, "__slots__")
        with workload.running("start"):
            small = None if self._has_slots else _small_key(first)
            self._numbers: dict[Hashable, int] = {_key(first) if small is None else small: 0}
        if small is not None:
            self._small[0] = small

    def apply(self, state: int, operation: Operation) -> tuple[str | None, int]:
        """Run `operation` in `state`. Return the JSON answer (None if refused) and new state."""
        if (result := self._results.get((state, operation.request))) is None:
            result = self._results[state, operation.request] = self._run(state, operation)
        return result

    def _run(self, state: int, operation: Operation) -> tuple[str | None, int]:
        self.runs += 1
        workload = self._workload
        kind = self._workload.operations[operation.kind]
        try:
            model = self._copy_of(state)
            answer = getattr(model, kind.kind)(*operation.arguments)
            text = answer_text(answer) if kind.has_answer and answer is not None else "null"
            small = None if self._has_slots else _small_key(model)
            key = _key(model) if small is None else small
        except RefusedError:
            return None, state
        except Exception, SystemExit:
            # We enter this block only after an error, because it is as slow as the operation
            # itself.
            with workload.running(f"“{operation.request}”"):
                raise
        after = self._numbers.setdefault(key, len(self._origins))
        if after == len(self._origins):
            _, _, distance = self._origins[state]
            self._origins.append((state, operation, distance + 1))
        if small is not None:
            self._small[after] = small
        elif after not in self._kept:
            self._keep(after, model)
        if kind.reads and after != state:
            raise WorkloadError(
                f"{workload.name}.{kind.kind} changes the model, but the attribute `reads` lists "
                "it as read-only; set reads = () in the class"
            )
        if kind.reads and answer is None:  # A read of a missing value counts as refused.
            return None, after
        return text, after

    def _keep(self, state: int, model: Workload) -> None:
        _, _, distance = self._origins[state]
        if not _is_large(model) or distance % _KEPT_EVERY == 0:
            self._kept[state] = model
            return
        self._recent[state] = model
        if len(self._recent) > _RECENT:
            del self._recent[next(iter(self._recent))]

    def _copy_of(self, state: int) -> Workload:
        since = []
        while state not in self._small and state not in self._kept and state not in self._recent:
            state, operation, _ = self._origins[state]
            since.append(operation)
        if (small := self._small.get(state)) is None:
            model = _copy(self._kept[state] if state in self._kept else self._recent[state])
        else:
            model = object.__new__(self._class)
            attributes = model.__dict__
            for name, value in small:
                attributes[name] = list(value) if type(value) is tuple else value
        for operation in reversed(since):
            assert operation is not None
            getattr(model, operation.kind)(*operation.arguments)
        return model


class Effect(dict[int, int]):
    """What one operation does to a model: a lazily filled map from state to next state.

    States are numbers from `ModelStates`. The value is `IMPOSSIBLE` for a state in which the model
    does not give the expected `answer`.

    Attributes:
        answer: The expected answer as JSON, None for a refusal, or "" to accept any answer.
    """

    __slots__ = ("_operation", "_states", "answer")

    def __init__(
        self, states: ModelStates, operation: Operation, answer: str | None = _ANY_ANSWER
    ) -> None:
        self._states = states
        self._operation = operation
        self.answer = answer

    def __missing__(self, state: int) -> int:
        answer, after = self._states.apply(state, self._operation)
        if self.answer not in (answer, _ANY_ANSWER):
            after = IMPOSSIBLE
        self[state] = after
        return after


def _small_key(model: Workload) -> _SmallKey | None:
    """Return the attributes of a small model as a hashable tuple, or None for other models.

    A small model has only integers, short strings, None, and at most one short list of scalars.
    """
    key = []
    has_list = False
    for name, value in model.__dict__.items():
        kind = type(value)
        if kind is list and not has_list:  # Two lists might be the same object.
            if len(value) > _LARGE or not _SCALARS.issuperset(map(type, value)):
                return None
            value = tuple(value)
            has_list = True
        elif kind not in _SCALARS or (kind is str and len(value) > _LONG_TEXT):
            return None
        key.append((name, value))
    return tuple(key)


def _is_large(model: Workload) -> bool:
    return sum(len(value) for value in vars(model).values() if isinstance(value, Sized)) > _LARGE


def _key(model: Workload) -> Hashable:
    identity = identity_of(model)
    return _digest(repr(identity).encode()) if _is_large(model) else (None, identity)


def _digest(data: bytes) -> bytes:
    return blake2b(data, digest_size=16).digest()


def _copy(model: Workload) -> Workload:
    """Return a deep copy of `model`, avoiding the slow `deepcopy` if its containers are flat."""
    containers = [value for value in vars(model).values() if type(value) not in _SCALARS]
    is_shared = len(set(map(id, containers))) < len(containers)
    if is_shared or hasattr(model, "__slots__") or not all(map(_is_flat, containers)):
        return deepcopy(model)
    other = object.__new__(type(model))
    vars(other).update({name: copy(value) for name, value in vars(model).items()})
    return other


def _is_flat(value: Any) -> bool:
    if type(value) is dict:
        return _SCALARS.issuperset(map(type, [*value, *value.values()]))
    return type(value) in (list, set, deque) and _SCALARS.issuperset(map(type, value))


def identity_of(value: Any) -> Hashable:
    """Return a hashable key for the type and content of `value`, to recognise equal states."""
    if type(value) in _SCALARS:
        return value  # type: ignore[no-any-return]
    if isinstance(value, dict):
        return type(value), *((identity_of(k), identity_of(v)) for k, v in value.items())
    if isinstance(value, list | tuple | deque):
        if not _is_flat(value):
            return type(value), *map(identity_of, value)
        if len(value) <= _LARGE:
            return type(value), tuple(value)
        # `marshal` is much faster than `repr`, and its version 2 gives equal values equal bytes.
        return type(value), _digest(marshal.dumps(list(value), 2))
    if isinstance(value, set | frozenset):
        return set, *sorted(map(identity_of, value), key=repr)
    if isinstance(value, Workload) and not hasattr(value, "__slots__"):
        return tuple(
            (name, identity_of(attribute)) for name, attribute in sorted(vars(value).items())
        )
    if isinstance(value, bool | float | bytes | Enum) or callable(value):
        return type(value), value  # type: ignore[return-value]  # mypy cannot hash a class
    # Any other object is identified by the data that `copy` would use to rebuild it.
    data = list(islice(value.__reduce_ex__(4), 1, 3))
    return type(value), identity_of(data)  # type: ignore[return-value]
