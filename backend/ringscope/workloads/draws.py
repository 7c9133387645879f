"""Generate random workload operations, for the failure search and for nodes without a scenario."""

from collections.abc import Iterable, Iterator
from random import Random

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.actions.request import Request
from ringscope.workloads.declared import DeclaredWorkload, Signature, WorkloadError
from ringscope.workloads.workload import Convergent, Workload

#: The default key of generated operations.
USUAL_KEY = "x"
#: How often to draw again when an operation is unsuitable, for example if it has no handler.
_ATTEMPTS = 100
#: The final reads start this many ticks before the end of the run, so that they can be answered.
_FINAL_READ_TICKS = 8


class Draws:
    """Generates random operations of a workload for one run. Equal seeds give equal operations."""

    def __init__(self, workload: DeclaredWorkload, seed: int | str) -> None:
        self._workload = workload
        self._random = Random(seed)
        self._drawers: dict[str, Workload] = {}  # by key
        self._count = 0

    def draw(self, tick: int, via: int | None, key: str = USUAL_KEY) -> Request:
        """Return the next random operation, of a kind that the node has a handler for.

        `via` is the peer to send it to, or None to leave that open. Raises `WorkloadError` if the
        workload's `draw` method fails or returns nothing usable.
        """
        workload = self._workload
        key = key if workload.has_keys else workload.subject
        if key not in self._drawers:
            self._drawers[key] = workload.new_model()
        self._count += 1
        for _ in range(_ATTEMPTS):
            with workload.running("draw"):
                drawn = self._drawers[key].draw(self._random, self._count)
            kind, *words = self._words(drawn)
            if kind in workload.handled:
                return workload.request(tick, kind, key, words, via)
        raise WorkloadError(
            f"{workload.name}.draw returns the operation {kind}, but the node has no handler for it"
        )

    def translate(self, operation: ClientOperation) -> Request:
        """Return an operation of the workload in place of an `operation` of the store.

        Where possible, a read is replaced by a read, and a write by a random write.
        """
        arguments = operation.tick, operation.via, operation.key
        if not operation.writes and (
            read := self._workload.final_read(operation.tick, operation.key, operation.via)
        ):
            return read
        for _ in range(_ATTEMPTS):
            drawn = self.draw(*arguments)
            if drawn.writes:
                return drawn
        return self.draw(*arguments)

    def _words(self, drawn: object) -> list[str]:
        workload = self._workload
        if drawn is None:
            return self._default_words()
        kind, *values = drawn if isinstance(drawn, tuple | list) and drawn else (drawn,)
        known = workload.operations.get(kind) if isinstance(kind, str) else None
        if known is None or not known.needed <= len(values) <= len(known.arguments):
            forms = [_tuple_form(operation) for operation in workload.operations.values()]
            raise WorkloadError(
                f"{workload.name}.draw returned {drawn!r}; return ({') or ('.join(forms)})"
            )
        for argument, value in zip(known.arguments, values, strict=False):
            if type(value) not in (int, str) or not argument.takes(str(value)):
                raise WorkloadError(
                    f"{workload.name}.draw returned {value!r}, which {kind} cannot take as its "
                    f"{argument.name}; arguments must be whole numbers or strings"
                )
        pairs = zip(known.arguments, values, strict=False)
        return [kind, *(argument.as_choice(str(value)) for argument, value in pairs)]

    def _default_words(self) -> list[str]:
        """Draw an operation for a workload whose `draw` method returns None."""
        kind = self._random.choice(self._workload.handled)
        words = [kind]
        for argument in self._workload.operations[kind].arguments:
            if argument.choices:
                words.append(self._random.choice(argument.choices))
            else:
                words.append(str(self._count))
        return words


def _tuple_form(operation: Signature) -> str:
    """Return what `draw` has to return for `operation`, such as `'write', value`."""
    names = [argument.name for argument in operation.arguments]
    return ", ".join([repr(operation.kind), *names])


def translated(actions: Iterable[Action], workload: DeclaredWorkload) -> Iterator[Action]:
    """Yield `actions`, with each store operation replaced by an operation of `workload`."""
    draws = Draws(workload, 1)
    for action in actions:
        yield draws.translate(action) if isinstance(action, ClientOperation) else action


def with_workload(
    actions: Iterable[Action], workload: DeclaredWorkload, seed: int, ticks: int, peers: int
) -> Iterator[Action]:
    """Yield `actions`, with each store operation replaced by a random operation of `workload`.

    Ticks, peers and any keys are kept. If the workload is eventually consistent and has a plain
    read, each peer also reads each key near the end of the run.
    """
    draws = Draws(workload, seed)
    keys = dict[str, None]()
    for action in actions:
        if isinstance(action, ClientOperation):
            if not isinstance(action, Request):
                action = draws.draw(action.tick, action.via, action.key)
            keys[action.key] = None
        yield action
    if issubclass(workload.cls, Convergent):
        last = max(0, ticks - _FINAL_READ_TICKS)
        reads = (workload.final_read(last, key, peer + 1) for key in keys for peer in range(peers))
        yield from filter(None, reads)
