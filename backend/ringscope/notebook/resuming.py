"""Store the results of a sweep in a file, and reuse only those whose inputs have not changed.

The file has lines of JSON of two kinds. A line of inputs precedes the results that name it:

    [["inputs"], DIGEST, {KEY: STATE, ...}]
    [[MEASURE, ...], RUN_ID, {COLUMN: NUMBER, ...}, DIGEST]

A node may read files while it is imported, which may have been long before the sweep. So each
process imports the node again, under an `InputRecorder`, and runs that copy.
"""

import json
import sys
from collections.abc import Iterable, Sequence
from functools import cache, lru_cache
from hashlib import blake2b
from os import PathLike
from secrets import token_hex
from threading import Lock
from traceback import walk_stack
from typing import BinaryIO, NamedTuple

from ringscope.checking.history.measures import Numbers
from ringscope.events import to_json_value
from ringscope.notebook.fingerprint import clear_caches, fingerprint, fingerprint_of_node
from ringscope.notebook.inputs import CHANGED, RELEASE, UNKNOWN, InputRecorder, Inputs, read_state
from ringscope.notebook.measuring import AnyMeasure, apply_measures, get_module
from ringscope.peers.python.loading.code import NodeCode, import_again, in_place_of_loaded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.support.output import check_output

_INPUTS_LINE = ["inputs"]
_NODE = "node:"
#: The kinds of input that have to be equal in all rows, with their names in messages. The others
#: may differ between the machines of a cluster.
_SHARED_KINDS = {"file": "the file", "path": "the file", "variable": "the environment variable"}
#: The number of sweeps whose recorders and nodes a process keeps.
_KEPT_SWEEPS = 4
_lock = Lock()


class RecordedMeasuring(NamedTuple):
    """A function that measures a run in any process, and also returns the inputs of the result.

    Attributes:
        sweep: A random name of this sweep.
        callers: The modules that have started the sweep. They are no input, so that a user can add
            seeds there. Their measures and nodes have fingerprints.
    """

    measures: Sequence[AnyMeasure]
    sweep: str
    callers: frozenset[str]

    @classmethod
    def of(cls, measures: Sequence[AnyMeasure]) -> RecordedMeasuring:
        """Begin a sweep with these `measures`."""
        frames = walk_stack(sys._getframe())
        callers = frozenset(str(frame.f_globals.get("__name__")) for frame, _ in frames)
        return cls(measures, token_hex(), callers)

    def __call__(self, run: RunInputs) -> tuple[Numbers, Inputs]:
        """Return the numbers of `run`, and the inputs that they may depend on."""
        release = {RELEASE: read_state(RELEASE)}
        if not _has_users_code(self.measures, run):
            return apply_measures(self.measures, run), release
        if (code := run.scenario.code) and (copy := self.renew(code)) is not code:
            with _lock, in_place_of_loaded(copy):
                # `parse_scenario` would return its cached scenario, with the earlier code.
                scenario = Scenario(run.text, run.name, default_rules=run.rules)
            run = RunInputs.of(scenario, run.seed)
        with _lock:
            recorder = self._process().recorder
        with recorder.recording():
            numbers = apply_measures(self.measures, run)
        return numbers, recorder.collect() | release

    def renew(self, code: NodeCode) -> NodeCode:
        """Return this process's copy of `code` for the sweep, which has cached nothing before."""
        with _lock:
            process = self._process()
            if code.reference not in process.nodes:
                with process.recorder.recording():
                    copy = import_again(code)
                process.nodes[code.reference] = copy
                process.fingerprints[code.reference] = fingerprint_of_node(copy)
                clear_caches(copy.cls)
            return process.nodes[code.reference]

    def describe_node(self, run: RunInputs) -> Inputs:
        """Return the values that the node of `run` has in memory, as an input.

        They may come from files that a notebook's cell or a library has read before the sweep.
        """
        if (code := run.scenario.code) is None:
            return {}
        self.renew(code)
        return {_NODE: self._process().fingerprints[code.reference]}

    def _process(self) -> _Process:
        process = _process_of(self.sweep, self.callers, _list_packages(self.measures))
        if not process.has_begun:
            process.has_begun = True
            for measure in self.measures:
                if _list_packages([measure]):
                    clear_caches(measure)
        return process


class _Process:
    """What one process keeps during one sweep. The nodes and fingerprints are by reference."""

    def __init__(self, recorder: InputRecorder) -> None:
        self.recorder = recorder
        self.has_begun = False
        self.nodes: dict[str, NodeCode] = {}
        self.fingerprints: dict[str, str] = {}


@lru_cache(_KEPT_SWEEPS)
def _process_of(sweep: str, callers: frozenset[str], packages: frozenset[str]) -> _Process:
    return _Process(InputRecorder(packages, callers))


def _list_packages(measures: Iterable[AnyMeasure]) -> frozenset[str]:
    return frozenset(get_module(measure).partition(".")[0] for measure in measures) - {"ringscope"}


def _has_users_code(measures: Iterable[AnyMeasure], run: RunInputs) -> bool:
    return bool(run.scenario.code or _list_packages(measures))


class ResumeFile:
    """The file at `path`, with the results of earlier sweeps.

    Lines for other measures are ignored, as are damaged lines, which an interruption can leave.

    Attributes:
        measuring: The function whose results `add` expects.
    """

    def __init__(self, path: PathLike[str] | str, measuring: RecordedMeasuring) -> None:
        self.measuring = measuring
        self._names = list(map(fingerprint, measuring.measures))
        self._read_state = cache(read_state)
        self._inputs: dict[str, Inputs] = {}
        #: The stored results of each run, oldest first, with the digests of their inputs.
        self._results: dict[str, list[tuple[Numbers, str | None]]] = {}
        #: The digests of the inputs of the results that this sweep has found or added.
        self._used: set[str] = set()
        check_output(path, "sweep")
        self._file = open(path, "a+b")  # noqa: SIM115  see close
        for line in _read_finished_lines(self._file):
            self._load_line(line)

    def close(self) -> None:
        """Close the file."""
        self._file.close()

    def find(self, run: RunInputs) -> Numbers | None:
        """Return the stored numbers of `run`, unless an input has changed since."""
        for numbers, digest in reversed(self._results.get(run.run_id, ())):
            if digest is None:
                # Releases up to 0.15 stored no inputs. Without a user's code, there are none.
                if not _has_users_code(self.measuring.measures, run):
                    return numbers
            elif digest in self._inputs and self._are_current(self._inputs[digest], run):
                self._used.add(digest)
                return numbers
        return None

    def list_run_ids(self) -> set[str]:
        """Return the ids of the runs that were stored by this release, or without their inputs."""
        release = read_state(RELEASE)
        return {
            run
            for run, results in self._results.items()
            for _, digest in results
            if digest is None or self._inputs.get(digest, {}).get(RELEASE) == release
        }

    def add(self, run: RunInputs, numbers: Numbers, inputs: Inputs) -> None:
        """Append the `numbers` of `run`, and its `inputs` if the file does not have them yet."""
        inputs = dict(sorted((inputs | self.measuring.describe_node(run)).items()))
        digest = blake2b(json.dumps(inputs).encode(), digest_size=8).hexdigest()
        if digest not in self._inputs:
            self._inputs[digest] = inputs
            self._write(_INPUTS_LINE, digest, inputs)
        self._used.add(digest)
        self._write(self._names, run.run_id, dict(numbers), digest)

    def check_same_inputs(self) -> None:
        """Raise `ScenarioError` if the results of this sweep come from different inputs."""
        states: Inputs = {}
        for digest in self._used:
            for key, state in self._inputs[digest].items():
                kind, _, name = key.partition(":")
                has_changed = state == CHANGED or states.setdefault(key, state) != state
                if has_changed and kind in _SHARED_KINDS:
                    raise ScenarioError(
                        f"{_SHARED_KINDS[kind]} {name} was not the same in all runs of the sweep, "
                        "so their results cannot be compared; keep it unchanged, and repeat the "
                        "sweep"
                    )

    def _are_current(self, inputs: Inputs, run: RunInputs) -> bool:
        node = self.measuring.describe_node(run)
        for key, state in inputs.items():
            current = node.get(key) or self._read_state(key)
            if state == UNKNOWN or state != current:
                return False
        return True

    def _load_line(self, line: bytes) -> None:
        try:
            names, key, values, *rest = json.loads(line)
        except TypeError, ValueError:
            return
        if not (isinstance(key, str) and isinstance(values, dict)):
            return
        if names == _INPUTS_LINE:
            self._inputs[key] = values
        elif names == self._names:
            digest = str(rest[0]) if rest else None
            self._results.setdefault(key, []).append((values, digest))

    def _write(self, *row: object) -> None:
        # We do not use msgspec here, because it writes infinity as null.
        line = json.dumps(row, separators=(",", ":"), default=to_json_value)
        self._file.write(f"{line}\n".encode())
        self._file.flush()


def _read_finished_lines(file: BinaryIO) -> list[bytes]:
    """Return the lines of a file of results, and repair its end so that a line can be appended."""
    file.seek(0)
    text = file.read()
    last = text.rpartition(b"\n")[2]
    if b'[["'.startswith(last[:3]):  # The last line is empty or an unfinished result.
        text = text.removesuffix(last)
        file.truncate(len(text))
    else:  # The user has written the last line, so we keep it.
        file.write(b"\n")
    return text.splitlines()
