"""Represent one version of a student's C++ solution, with the facts derived from its source."""

import re
import shlex
from collections import Counter
from collections.abc import Callable, Sequence
from itertools import chain
from pathlib import Path
from posixpath import basename
from typing import Any

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.build import Built, build
from ringscope.peers.cpp.compiler_errors import BuildError, refuse
from ringscope.peers.cpp.compiler_warnings import find_missing_return
from ringscope.peers.cpp.layouts import Layout, message_layouts
from ringscope.peers.cpp.lines import Lines
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.process import ask
from ringscope.peers.cpp.review import Review, compiles_without_prelude, review
from ringscope.peers.cpp.text import enums, without_comments
from ringscope.peers.cpp.wire import CAN_TAKE_MEMBERS, KINDS, WITHOUT_MP1
from ringscope.peers.python.inspection.feature_use import FeatureUse
from ringscope.peers.python.loading.code import LOADED, NodeCode, reference_of
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.peers.python.node import Node
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import CACHED_KEYS, Positions
from ringscope.support.parallel.locks import once

#: The fallback kind for a message whose kind is not recognised, indexed by network.
UNNAMED = ("MP1", "MP2")
_LOGS_MEMBER = re.compile(r"[.>]\s*logNode(Add|Remove)\b")
#: The default scenarios. Their timeouts are longer than those of any solution, so that the
#: solution's own timeouts expire first. Clients start in the same tick as in the course.
_DETECTOR = "MAX_NNB: 10\nTICKS: 250\nT_CLEANUP: 50\n\nAT 100 FAIL 4\n"
_STORE = """MAX_NNB: 10
TICKS: 250
T_CLEANUP: 50
OPERATION_TIMEOUT: 30

AT 100 CREATE coffee black
AT 110 READ coffee
AT 120 UPDATE coffee white
AT 130 FAIL REPLICAS 1 coffee
AT 135 READ coffee
AT 190 READ coffee
AT 200 DELETE coffee
"""
#: The number of peers whose positions are computed in one request.
_BATCH = 256


class CppCode(NodeCode):
    """A student's C++ solution. It is compiled when its executable is first needed.

    Attributes:
        names: For each of the two networks (MP1 and MP2), the message names by enum value.
        has_mp1: False if the solution has only a store, and needs a built-in membership protocol.
        logs_members: Whether the code calls both `logNodeAdd` and `logNodeRemove`.
        has_run_away: Whether a run in this process hit a resource limit or an endless loop.
    """

    language = "C++"
    has_run_away = False

    def __init__(self, reference: str, sources: NodeSources) -> None:
        texts = {basename(path): text for path, text in sorted(sources.modules.items())}
        has_store = "MP2Node.cpp" in texts
        super().__init__(reference, Node, sources, _STORE if has_store else _DETECTOR)
        self.source = None
        self._sources = sources
        self.has_mp1 = "MP1Node.cpp" in texts
        self._built: Built | None = None
        self._refused: BuildError | None = None
        self._review = once(lambda: review(sources, None if self._find_refusal() else self.built()))
        question = CAN_TAKE_MEMBERS, 1, 0, ()
        self._takes_members = once(lambda: ask(self.program(), [question], WITHOUT_MP1))
        self._layouts: dict[int, list[Layout]] = {}
        self.operations = KINDS if has_store else ()
        self.features = self.assumed_features = FeatureUse(
            keeps_members=True, uses_members=True, uses_ring=has_store, uses_disk=False
        )
        self.lines = Lines(sources, self.program)
        self._asked = SolutionPositions(self.program)
        if has_store:
            self.positions = Positions(self._asked.of_peer, self._asked.of_key)
        declared = {name.lower(): names for name, names in enums(texts.values()).items()}
        mp1_enum = declared.get("msgtypes") or declared.get("msgtype", {})
        message_enums = mp1_enum, declared.get("messagetype", {})
        code = "".join(map(without_comments, texts.values()))
        self.logs_members = set(_LOGS_MEMBER.findall(code)) == {"Add", "Remove"}
        uses = Counter(re.findall(r"\w+", code))
        del uses["DUMMYLASTMSGTYPE"]  # This name only marks the end of the template's enum.
        self.names = [
            {n: name for n, name in enum.items() if uses[name] > 1} for enum in message_enums
        ]
        gossip_kinds, store_kinds = (
            [*enum.values(), UNNAMED[n]] for n, enum in enumerate(self.names)
        )
        self._kinds = gossip_kinds, store_kinds if has_store else []

    def __reduce__(self) -> tuple[Any, ...]:
        return from_sources, (self.name, self._sources), {"_solution_path": self._solution_path}

    @property
    def kinds(self) -> tuple[Sequence[str], Sequence[str]]:
        """The names of the membership (MP1) message kinds and of the store (MP2) message kinds."""
        return self._kinds

    def prepare(self, keys: Sequence[str] = ()) -> None:
        """Build the solution and, if it has a store, look up the ring positions of `keys`.

        Raises `ScenarioError` if the build fails.
        """
        self.program()
        if self.operations:
            self._asked.prepare(keys)

    def check_takes_members(self) -> None:
        """Raise `ScenarioError` if Ringscope cannot supply the solution's member list.

        That is needed to run the student's store on a built-in membership protocol.
        """
        if self._takes_members() == [[False]]:
            raise ScenarioError(
                f"{self.name} cannot run with a built-in membership protocol. Such a protocol "
                "needs the fields `addr`, `inGroup` and `memberList` in the class `Member`. "
                "Restore these fields from the template, or run the solution with its own MP1"
            )

    def built(self) -> Built:
        """Build the solution if necessary. Raises `ScenarioError` with any compiler errors."""
        if self._refused:
            raise self._refused.with_traceback(None)
        if self._built is None or not self._built.program.is_file():
            try:
                self._built = build(self.name, self._sources)
            except BuildError as error:
                self._refused = self._as_refusal(error)
                raise self._refused or error from None
        return self._built

    def _as_refusal(self, error: BuildError) -> BuildError | None:
        """Return the error to report if Ringscope's driver causes `error`, and otherwise None."""
        if error._refusal:
            return error
        is_suspect = error._may_be_prelude and bool(error.errors)
        if is_suspect and compiles_without_prelude(self._sources, error.errors):
            reason = f"The code conflicts with the headers of Ringscope's driver: {error.errors[0]}"
            return refuse(self.name, reason)
        return None

    def _find_refusal(self) -> str:
        """Build the solution. Return why it does not fit Ringscope's driver, or "" if it does.

        Raises `ScenarioError` if the build fails for another reason.
        """
        try:
            self.built()
        except BuildError as error:
            if not error._refusal:
                raise
            return error._refusal
        return ""

    def program(self) -> Path:
        """Return the path of the executable, and build it first if necessary."""
        return self.built().program

    @property
    def review(self) -> Review:
        """The problems that the solution would have with its own `make`, or when it is handed in.

        The first access takes about a second, so a background thread may compute it in advance.
        """
        return self._review()

    def layouts(self, channel: int) -> Sequence[Layout]:
        """Return the layouts of the C++ structs that may be messages on the network `channel`."""
        if channel not in self._layouts:
            flags = self.built().flags
            kinds = self.names[channel].values()
            units = (unit for unit in flags if basename(unit) == f"{UNNAMED[channel]}Node.cpp")
            found = (message_layouts(self._sources, unit, flags[unit], kinds) for unit in units)
            self._layouts[channel] = next(found, [])
        return self._layouts[channel]

    def missing_return(self, stack: Sequence[CodeLocation]) -> CodeLocation | None:
        """Find a missing `return` that may have caused a crash with the call stack `stack`.

        Returns the end of the method that lacks the `return`, or None if there is no such method.
        """
        return find_missing_return(self._sources.modules, self.built().warnings, stack)

    def describe_build(self) -> str:
        """Return a sentence that names the compiler and the flags taken from the Makefile."""
        built = self.built()
        flags = shlex.join(dict.fromkeys(chain(*built.flags.values())))
        return f"{self.name} is built with {built.compiler} and {flags}."

    def obstacles(self) -> list[str]:
        """Return messages on why the solution may not build, or may differ, once handed in."""
        return self.review.obstacles

    def warnings(self) -> list[str]:
        """Return the compiler's warnings about code that may fail on another machine."""
        return list(map(str, self.built().warnings))


def from_sources(name: str, sources: NodeSources) -> NodeCode:
    """Return the `CppCode` for these files, reusing it if it is already loaded.

    Call this only for files that the user has chosen, because their code will be executed.
    """
    reference = reference_of(name, sources.text)
    return LOADED.get(reference) or CppCode(reference, sources)


# Find out where a C++ solution places peers and keys on its ring. The course uses `std::hash`,
# which differs between libraries, and students may replace it. So the positions are computed by
# running the solution's own hash functions.


class SolutionPositions:
    """Computes and caches ring positions by running a C++ solution's hash functions.

    Positions are computed in batches. If the solution crashes, the rest of the batch gets position
    0.
    """

    def __init__(self, program: Callable[[], Path]) -> None:
        self._program = program
        self._peers: dict[int, int] = {}
        self._keys: dict[str, int] = {}

    def of_peer(self, peer: int, count: int = 1) -> tuple[int, ...]:
        """Return the ring position of `peer` as a tuple with one element. `count` is ignored."""
        if peer not in self._peers:
            peers = range(peer - peer % _BATCH, peer - peer % _BATCH + _BATCH)
            self._peers |= zip(
                peers, self._ask(wire.PLACE_PEER, list(map(str, peers))), strict=True
            )
        return (self._peers[peer],)

    def of_key(self, key: str) -> int:
        """Return the ring position of `key`."""
        if key not in self._keys:
            self.prepare([key])
        return self._keys[key]

    def prepare(self, keys: Sequence[str]) -> None:
        """Compute and cache the positions of `keys`. This starts one process for all of them."""
        if new := list(dict.fromkeys(key for key in keys if key not in self._keys)):
            if len(self._keys) > 8 * CACHED_KEYS:
                self._keys = {}
                new = list(keys)
            self._keys |= zip(new, self._ask(wire.PLACE_KEY, new), strict=True)

    def _ask(self, step: int, texts: Sequence[str]) -> list[int]:
        answers = ask(self._program(), [(step, 1, 0, [wire.argument(text)]) for text in texts])
        found = [position % size * FULL_CIRCLE // size for position, size in answers]
        return found + [0] * (len(texts) - len(found))
