"""`ProgramCode` is one version of a user's program, with scenario defaults that fit its speed."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from inspect import isfunction, signature
from math import ceil
from pathlib import Path
from typing import Any, cast

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.request import Request
from ringscope.peers.programs.incarnation import starts_at
from ringscope.peers.programs.machine import GUEST
from ringscope.peers.programs.settings import MAX_PEERS, settings_of
from ringscope.peers.programs.trial import SHORT_TICK, Pace, measure
from ringscope.peers.python.assumptions import Assumptions, choose_crash
from ringscope.peers.python.inspection.feature_use import FeatureUse
from ringscope.peers.python.loading.code import LOADED, NodeCode
from ringscope.peers.python.loading.folder import NodeFolder
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.peers.python.node import Node
from ringscope.support.phrasing import clause_of, seconds_of
from ringscope.support.system import missing_posix
from ringscope.support.system.files import cache_folders
from ringscope.support.user_classes import own_members
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.draws import Draws
from ringscope.workloads.shipped import WORKLOADS

#: The default assumptions of a program with a member list. They match the course's requirements.
_DETECTOR_ASSUMPTIONS = Assumptions(
    loss=False, duplication=False, reordering=False, delay=0, crashes=3, restarts=False, skew=0
)
#: A deadline is this many times the duration measured in the trial.
_SLACK = 3


class ProgramCode(NodeCode):
    """A user's `Program` subclass with the program's files.

    Creating one may start a trial run, which measures the program's timing on a reliable network.

    Attributes:
        files: The same as `sources`, but never None.
        size: The number of peers in the default group.
        pace: The results of the trial run.
        checks_lists: Whether the member list was identified reliably enough to be checked.
        why_lists_unchecked: A message that explains why the member lists are not checked, and how
            to fix that. It is "" if they are checked, or if the class does not need that check.
    """

    language = "program"

    @classmethod
    def gather(cls, node: type[Node], file: str, folder: NodeFolder) -> None:
        """Add the program's folder and its library folders to `folder`. May raise `MoreFiles`."""
        folder.include(settings_of(file, own_members(node, Node)).folders)

    def __init__(
        self,
        reference: str,
        cls: type[Node],
        sources: NodeSources | None = None,
        scenario: str | None = None,
    ) -> None:
        if sources is None:
            name = cls.__name__
            raise ScenarioError(
                f"{name}: a Program class must be in its own file; pass that file instead of the "
                "class"
            )
        if refusal := missing_posix("a program with sockets"):
            raise ScenarioError(f"{sources.main}: {refusal}")
        self.files = sources
        self.class_name = cls.__name__
        self.settings = settings = settings_of(sources.main, declared := own_members(cls, Node))
        if not all(name in sources.folders for name in settings.folders):
            raise ScenarioError(
                f"{sources.main}: this is a copy of the Program class without the program's "
                "files; use the original file that defines the class"
            )
        super().__init__(reference, _with_clients(cls), sources, scenario)
        del LOADED[reference]  # It is registered again once the trial has succeeded.
        self._check_operations(declared)
        self.size = self._choose_size(scenario)
        for attribute, error in settings.bounds_errors.items():
            # Before release 0.11 these names were free, so the class may use them for itself.
            if not self._mentions.has_name(attribute):
                self.mistake = f"{sources.main}: {error}"
        self.pace = pace = self._measured(self._member_list_to_watch(declared))
        self.mistake = self.mistake or pace.refusal or None
        has_lists = bool(pace.member_list)
        self.features = self.assumed_features = FeatureUse(
            keeps_members=has_lists,
            uses_members=has_lists,
            uses_ring=False,
            uses_disk=bool(declared.get("uses_disk")),
        )
        self.checks_lists = has_lists and self._is_member_list_certain()
        self.why_lists_unchecked = (
            "" if self.checks_lists else self._explain_unchecked_lists(declared)
        )
        if not any(type(value) is Assumptions for value in declared.values()):
            self.assumptions = self._default_assumptions()
        if self.recovery.ticks is None:
            self.recovery = self.recovery._replace(ticks=self._recovery_ticks, is_measured=True)
        self.notes = [*self.notes, *self._trial_notes()]
        self.scenario = scenario or self._default_scenario()
        LOADED[reference] = self

    def _choose_size(self, scenario: str | None) -> int:
        given = re.search(r"(?:MAX_NNB|PEERS|NODES)\s*:\s*(\d+)", scenario or "", re.IGNORECASE)
        if given:
            return int(given[1])
        hosts = len(self.settings.hosts)
        if hosts < MAX_PEERS:  # The class lists its hosts. A pattern would give the maximum.
            usual = min(hosts, 10)
        elif self.operations:
            usual = 3
        else:
            usual = 10
        return self.assumptions.nearest_size(usual)

    def _member_list_to_watch(self, declared: dict[str, Any]) -> str:
        """Return the variable that holds the member list, "*" to guess it, or "" for none."""
        if self.settings.member_list:
            return self.settings.member_list
        has_other_job = self.operations or "view" in declared
        seems_detector = bool(self.settings.detects_within) or not has_other_job
        return "*" if declared.get("keeps_members", seems_detector) else ""

    def _is_member_list_certain(self) -> bool:
        """Return whether the class declares a member list, or the list dropped a crashed peer."""
        settings = self.settings
        pace = self.pace
        is_declared = settings.member_list or settings.detects_within or pace.member_list == "view"
        return bool(is_declared or pace.detected or pace.needs_kill)

    def _default_assumptions(self) -> Assumptions:
        if self.pace.member_list and not self.operations:
            return _DETECTOR_ASSUMPTIONS
        return Assumptions(restarts=self.features.uses_disk)

    def _check_handlers(self) -> None:
        """Skip the checks for handlers, because the methods of a program may block or be async."""

    def _check_operations(self, declared: dict[str, Any]) -> None:
        for kind in self.operations:
            if not isinstance(self.workload, DeclaredWorkload):
                fix = 'specify which workload has this operation, as in workload = "lin-kv"'
                raise ScenarioError(f"{self.files.main}: the class has a method {kind}; {fix}")
            names = ["self", *self.workload.parameters(kind)]
            try:
                signature(declared[kind]).bind(*names)
            except TypeError:
                fix = f"write def {kind}({', '.join(names)}), which returns the answer"
                raise ScenarioError(f"{self.files.main}: in a Program, {fix}") from None

    def describe_build(self) -> str:
        """Describe the program's measured timing, starting with "mp2: a tick is 100 ms." """
        pace = self.pace
        seen = [f"{self.name}: a tick is {pace.tick_ms} ms."]
        if pace.member_list not in ("", "view"):
            seen.append(f"Its member list is in the variable {pace.member_list}.")
        if pace.settled is not None:
            phrase = "answers clients after" if self.operations else "forms its group in"
            seen.append(f"It {phrase} {seconds_of(pace.settled, pace.tick_ms)}.")
        if pace.detected is not None:
            seen.append(f"It notices a crash in {seconds_of(pace.detected, pace.tick_ms)}.")
        return " ".join(seen)

    # --- times ----------------------------------------------------------------------------------

    def ticks(self, seconds: float) -> int:
        """Convert seconds to ticks, rounding up."""
        return ceil(seconds * 1000 / self.pace.tick_ms)

    @property
    def detects_within(self) -> tuple[int, int] | None:
        """The deadlines in ticks for removing a crashed peer: (from one member list, from all).

        None if the user's class does not set a valid `detects_within`.
        """
        bounds = self.settings.detects_within
        if bounds is None:
            return None
        first, last = bounds
        return self.ticks(first), self.ticks(last)

    @property
    def settle_ticks(self) -> int:
        """The tick by which the program should have started up on all peers, without faults.

        It is rounded up to a multiple of 10.
        """
        started = self.ticks(starts_at(self, self.size) + 1)
        return _rounded(max(started, (self.pace.settled or self.ticks(5)) * 3 // 2))

    @property
    def _recovery_ticks(self) -> int:
        """The default number of ticks that the program gets to recover from faults.

        A program with clients gets at least 300, as we do not know how long it takes to reconnect.
        """
        if self.operations:
            return max(300, self.ticks(10), _SLACK * self.settle_ticks)
        return self._cleanup_ticks + self.settle_ticks

    @property
    def _cleanup_ticks(self) -> int:
        stated = max(self.detects_within or [0])
        if self.pace.detected:
            measured = self.pace.detected
        elif stated:
            measured = 0
        else:  # Nothing is known, so we guess.
            measured = self.ticks(20 if self.pace.member_list else 5)
        return _rounded(max(_SLACK * measured, stated, self.settle_ticks, self.ticks(5), 20))

    @property
    def defaults(self) -> Sequence[tuple[str, int]]:
        """Default scenario settings that fit the program's timing, as (key, value) pairs."""
        lasting = 500 if self.operations else self._cleanup_ticks + 100
        return (
            ("TICKS", self.settle_ticks + lasting),
            ("STARTS_PER_TICK", MAX_PEERS),
            ("T_CLEANUP", self._cleanup_ticks),
            ("OPERATION_TIMEOUT", _rounded(max(20, _SLACK * (self.pace.answered or 0)))),
        )

    # --- the trial ------------------------------------------------------------------------------

    def _measured(self, member_list: str) -> Pace:
        """Measure the program's timing in a trial run, or return the cached result.

        `member_list` is the variable that holds the member list, "*" to guess it, or "" for none.
        """
        own_sources = [path.read_bytes() for path in sorted(GUEST.parent.rglob("*.py"))]
        key = sha256(repr((self.reference, self.settings.python, own_sources)).encode()).hexdigest()
        cache_files = [folder / key for folder in _pace_folders()]
        if key not in _PACES:
            for path in cache_files:
                with suppress(OSError, msgspec.DecodeError):
                    _PACES[key] = msgspec.json.decode(path.read_bytes(), type=Pace)
        if key not in _PACES:
            kills = not self.assumptions.power_cuts
            _PACES[key] = measure(self, self.size, member_list, self._calls, kills)
            for path in cache_files:
                with suppress(OSError):
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_bytes(msgspec.json.encode(_PACES[key]))
        return _PACES[key]

    def _requests(self) -> Iterator[Request]:
        """Yield an endless stream of random client operations, or none if the program has none."""
        draws = Draws(cast(DeclaredWorkload, self.workload), 1)
        while self.operations:
            yield draws.draw(0, None)

    def _calls(self) -> Iterator[tuple[str, list[Any]]]:
        """Yield random client operations as (method name, arguments) pairs."""
        workload = cast(DeclaredWorkload, self.workload)
        for op in self._requests():
            key = [op.key] if workload.has_keys else []
            yield op.kind, [*key, *workload.arguments(op.kind, op.words)]

    def _explain_unchecked_lists(self, declared: dict[str, Any]) -> str:
        pace = self.pace
        how = (
            "set member_list to the name of the list's variable, or return the key "
            '"members" from the method view()'
        )
        if self.settings.detects_within:
            self.mistake = f"{self.files.main}: detects_within needs a member list; {how}"
        has_other_job = self.operations or self.invariants or self.eventualities
        is_detector = declared.get("keeps_members", pace.member_list or not has_other_job)
        if not is_detector or self.cls.properties is not None:
            return ""
        other = "If the program is not a failure detector, write keeps_members = False."
        if not pace.member_list:
            return f"No member list was found, so member lists are not checked; {how}. {other}"
        if pace.settled is None:
            lacks = "never contained all peers"
        else:
            lacks = "did not drop a crashed peer"
        return (
            f"The variable {pace.member_list} {lacks} in a trial run, so it is not checked. If "
            f'this variable is the member list, write member_list = "{pace.member_list}". {other}'
        )

    def _trial_notes(self) -> Iterator[str]:
        name = self.name
        pace = self.pace
        if self.settings.tick_ms is None and pace.tick_ms == SHORT_TICK:
            yield (
                f"{name}: a tick is set to {SHORT_TICK} ms, because the program's timeouts only "
                "work if messages arrive quickly"
            )
        if self.settings.member_list and not pace.member_list:
            if pace.refusal:  # More likely, the program hit a limit of Ringscope and hid the error.
                raise ScenarioError(pace.refusal)
            raise ScenarioError(
                f"{self.files.main}: no variable called {self.settings.member_list} ever contains "
                "a peer's host, address or port; check the setting member_list, or return the "
                'key "members" from the method view()'
            )
        if self.why_lists_unchecked:
            yield f"{name}: {clause_of(self.why_lists_unchecked)}"
        elif pace.needs_kill:
            assumed = replace(self.assumptions, power_cuts=False)
            yield (
                f"{name}: in a trial run, the program detected a crash when a peer's process was "
                "killed, but not when a peer's machine lost power. If the program only has to "
                "detect killed processes, use KILL to crash peers, and write assumes = "
                f"{assumed!r}"
            )
        elif self.checks_lists and pace.settled and not (pace.detected or self.detects_within):
            yield (
                f"{name}: in a trial run, a crashed peer stayed in the member list; specify how "
                "many seconds the program may take to remove a crashed peer, as in "
                "detects_within = 5, 10"
            )
        if pace.error:
            yield (
                f"{name}: in a trial run, clients got no answers after a thread died at "
                f"{pace.error}"
            )
        if self.operations and pace.settled is None:
            yield f"{name}: at least one peer never answers clients, so progress is not checked"

    def _default_scenario(self) -> str:
        """Return a scenario's text, with client operations and a crash if the program fits them."""
        first = self.settle_ticks
        gap = dict(self.defaults)["OPERATION_TIMEOUT"]
        ticks = [first + n * gap for n in range(3)] + [first + 400 + n * 10 for n in range(5)]
        lines = [(tick, op.text) for tick, op in zip(ticks, self._requests(), strict=False)]
        if (victim := choose_crash(self.assumptions, self.size)) and self.size > 2:
            verb = "FAIL" if self.assumptions.power_cuts else "KILL"
            crash_tick = first + 3 * gap if lines else first  # After the first three operations.
            lines.append((crash_tick, f"{verb} {victim}"))
        timeline = "".join(f"AT {tick} {line}\n" for tick, line in sorted(lines))
        return f"MAX_NNB: {self.size}\n\n{timeline}"


#: Cached trial results, keyed by a digest of everything that they depend on.
_PACES: dict[str, Pace] = {}


def _pace_folders() -> list[Path]:
    return [folder / "paces" for folder in cache_folders(shared=True)[:1]]


def _rounded(ticks: int) -> int:
    return ceil(ticks / 10) * 10


def _with_clients(cls: type[Node]) -> type[Node]:
    """Return a subclass of `cls` whose operation methods take a `client` and do nothing.

    `NodeCode` expects this signature. The real methods run only in the peers' own processes.
    """
    members = own_members(cls, Node)
    workload = members.get("workload", "store")
    model = WORKLOADS.get(workload) if isinstance(workload, str) else workload
    kinds = [
        name for name, member in members.items() if isfunction(member) and hasattr(model, name)
    ]
    handlers: dict[str, Callable[..., None]] = dict.fromkeys(kinds, lambda self, client, *_: None)
    return type(cls.__name__, (cls,), {**handlers, "__module__": cls.__module__})
