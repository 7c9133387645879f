"""`NodeCode` is one version of a user's node class, with everything that is derived from it.

Create one with `from_source`, `from_folder` or `from_class`.
"""

import linecache
import re
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from functools import cached_property
from hashlib import sha256
from inspect import iscoroutinefunction, isfunction, isgeneratorfunction, signature
from itertools import count, filterfalse
from pathlib import Path, PurePath
from traceback import walk_stack, walk_tb
from types import CodeType, FrameType, ModuleType
from typing import Any, get_args

import cloudpickle

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.operations import OperationKind
from ringscope.events import Caller
from ringscope.peers.python.assumptions import assumptions_of
from ringscope.peers.python.conditions import NodeConditions, find_ignored_conditions, recovery_of
from ringscope.peers.python.constants import NodeConstants
from ringscope.peers.python.inspection.feature_use import FeatureUse, features_of
from ringscope.peers.python.inspection.mentions import Mentions
from ringscope.peers.python.inspection.outside import OutsideCall
from ringscope.peers.python.inspection.own_code import is_of_file
from ringscope.peers.python.inspection.shared import SharedState
from ringscope.peers.python.layout import CheckedLayout, RingLayout
from ringscope.peers.python.loading.folder import MoreFiles, NodeFolder
from ringscope.peers.python.loading.frozen_class import (
    ASSUMPTIONS_OF_0_11,
    freeze,
    is_compiled_from,
    without_default_assumptions,
)
from ringscope.peers.python.loading.importer import NodeImporter, folder_of
from ringscope.peers.python.loading.sources import NodeSources, may_hide_files
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import describe_error, is_plain_container
from ringscope.peers.ring import OWN_POSITIONS, Positions
from ringscope.support.phrasing import clause_of
from ringscope.support.scratch import spare_root
from ringscope.support.user_classes import is_deferred, never_runs, own_copies, own_members
from ringscope.workloads.always_true import ClassSource
from ringscope.workloads.declared import DeclaredWorkload, declared_workload
from ringscope.workloads.vacuous import can_raise

#: The number of hexadecimal digits in the digest of a reference.
DIGEST_DIGITS = 12
_HANDLER = re.compile(r"on_.*|start|tick|leave|members_changed|create|read|update|delete")
HOW_TO_WAIT = "wait with self.after(ticks, self.method)"
#: All versions that this process has loaded, by reference.
LOADED: dict[str, "NodeCode"] = {}
#: Maps the reference of a class to the fingerprint of the functions in its closures.
_enclosed: dict[str, str] = {}
#: Maps the reference of a class to the one that release 0.11 gave it, if these differ.
EARLIER_CLASS_REFERENCES: dict[str, str] = {}
_copy_numbers = count(1)


class NodeCode:
    """One version of a user's `Node` subclass. It is pickled with its scenario for workers.

    Attributes:
        reference: `name@digest`, as in a scenario's `NODE` line. The digest depends on the code.
        sources: The node's files, or None for a class from a notebook or a script.
        source: The text of the main file, or None if `sources` is None.
        scenario: The text of the node's `SCENARIO` variable, or None.
        members: The attributes and methods that the user defined in the class and its bases.
        operations: The kinds of client operation that the class handles.
        workload: The workload of these operations, or None for the key-value store.
        class_state: Mutable class attributes that are copied per peer. See `NodeRunner._own_class`.
        shared: The mutable objects that all peers can reach.
        outside: The uses of the real clock or of unseeded randomness during the import.
        functions: The user's functions that were reachable from the class after loading.
        texts: The known source texts of these functions, by file.
        entered_at_import: The file and first line of each function called during the import.
        notes: Warnings about declarations in the class that have no effect.
        ignored_conditions: The methods that look like invariants, but have another name.
        mistake: The message for the first error found in the code, or None.
        _doubts: Warnings about lines that did nothing in a run, which may be harmless.
        has_limits: Whether a run stops if the code sends, logs or loops too much. A sandbox has its
            own limits instead.
        language: "Python", except in the subclasses for C++ and for programs.
        positions: The functions that place peers and keys on the ring.
        layout: The `RingLayout` that the class declares, if any.
        _is_from_users_file: Whether it was last loaded from outside Ringscope's examples. The
            reference cannot show this for an unchanged copy of an example.
        _solution_path: The folder or zip file from which this process last loaded the C++, if any.
    """

    language = "Python"
    positions = OWN_POSITIONS
    layout: CheckedLayout | None = None
    notes: Sequence[str] = ()
    mistake: str | None = None
    has_limits = True
    _is_from_users_file = False
    _solution_path: Path | None = None

    def __init__(
        self,
        reference: str,
        cls: type[Node],
        sources: NodeSources | None = None,
        scenario: str | None = None,
        texts: Mapping[str, str] | None = None,
    ) -> None:
        self.reference = reference
        self.name = reference.partition("@")[0]
        self.cls = cls
        self.sources = sources
        self.scenario = scenario
        self._doubts: list[str] = []
        self.source = sources.modules[sources.main] if sources else None
        self.members = own_members(cls, Node)
        others = {
            name: value for name, value in self.members.items() if not is_plain_container(value)
        }
        self.class_state = own_copies(others)
        self._mentions = Mentions(cls, self.members)
        self._files = {code.co_filename for code in self._mentions.codes}
        if sources:
            self._files.update(sources.modules)
        self.shared = SharedState(cls)
        self.outside: Collection[OutsideCall] = ()
        self.functions = list(self.shared.functions)
        self.texts = sources.modules if sources else texts or self._cached_texts()
        self.entered_at_import: Collection[tuple[str, int]] = ()
        kinds: Sequence[str] = get_args(OperationKind)
        self.operations = tuple(kind for kind in kinds if callable(self.members.get(kind)))
        reserved = {*dir(Node), "start", "tick", "leave", "members_changed"}
        self.workload = declared_workload(self.name, self.members, reserved)
        self.model_classes: tuple[type, ...] = ()
        self.waiting: frozenset[str] = frozenset()
        notes: list[str] = []
        if self.workload:
            self._adopt(self.workload, notes)
        # In a notebook or a script, a function beside the class may belong to another class.
        module = sys.modules.get(cls.__module__) if sources else None
        module_globals = vars(module) if module else {}
        conditions = NodeConditions(
            cls, self.members, self._mentions, module_globals, self._source_of(self.members)
        )
        self.invariants = conditions.by_kind["invariant"]
        self.eventualities = conditions.by_kind["eventually"]
        self.flawed_conditions = conditions.flawed
        self.liveness_forms = conditions.forms
        self.ignored_conditions = find_ignored_conditions(self.members, self._mentions)
        notes += self._notes_on_conditions(conditions)
        self.recovery = recovery_of(self.name, self.members, notes)
        self.notes = notes
        is_used = self._mentions.has_name
        self.assumptions = assumptions_of(self.name, self.members, module_globals, is_used, notes)
        self._adopt_layout(module_globals, notes)
        self._check_handlers()
        LOADED[reference] = self

    @classmethod
    def gather(cls, node: type[Node], file: str, folder: NodeFolder) -> None:
        """Add the files that the class `node` needs, other than its imports, to `folder`.

        `file` is the name of the node's main file. This does nothing by default, and subclasses
        override it.
        """

    def __reduce__(self) -> tuple[Any, ...]:
        if self.sources:
            origin = {"_is_from_users_file": self._is_from_users_file}
            return from_source, (self.name, self.sources.text), origin
        # The code of the base classes has to be unpickled before the class.
        bases = [LOADED.get(base.__module__.partition(".")[0]) for base in self.cls.__mro__]
        cls = cloudpickle.dumps(self.cls)
        whole = self._with_modules
        return _from_pickle, (self.reference, cls, self.scenario, bases, whole, self.texts)

    def _adopt(self, workload: DeclaredWorkload, notes: list[str]) -> None:
        """Make the node handle the operations of `workload`, and check the workload's own code.

        Warnings are appended to `notes`.
        """
        self.operations = workload.handled
        self.model_classes = workload.cls.__mro__
        for name, method in workload.methods.items():
            if is_deferred(method):
                report = self.blame if workload.decides_verdicts(name) else self._doubt
                report(method.__code__, never_runs(f"the workload's {name}"))
        self.waiting = workload.waiting
        workload.check_judge(self._source_of(workload.members))
        if workload.judge_fix:
            notes.append(f"{workload.name}: {clause_of(workload.judge_fix)}")

    def _notes_on_conditions(self, conditions: NodeConditions) -> Iterator[str]:
        for helper in conditions.helpers:
            yield (
                f"{self.name}: Ringscope does not check the condition {helper}, because other "
                "code in the class calls this function; move the code that both need into a "
                "helper function with a different name"
            )
        for name in self.ignored_conditions:
            yield (
                f"{self.name}: the function {name} is not checked; if it is a condition, rename "
                f"it to invariant_{name} or eventually_{name}"
            )
        for advice in conditions.flawed.values():
            yield f"{self.name}: {clause_of(advice)}"

    def _adopt_layout(self, variables: Mapping[str, Any], notes: list[str]) -> None:
        """Use the node class's `RingLayout`, if it has one, to place peers and keys on the ring.

        A layout in a method or in the global `variables` has no effect, so `notes` gets a warning.
        """
        if found := [value for value in self.members.values() if type(value) is RingLayout]:
            self.layout = CheckedLayout(found[-1], self)  # A subclass's layout comes last.
            self.positions = Positions(self.layout.of_peer, self.layout.of_key)
        elif self._mentions.has_name("RingLayout") or RingLayout in map(type, variables.values()):
            notes.append(
                f"{self.name}: the RingLayout object is in the wrong place, so it has no effect; "
                "write ring = rs.RingLayout(...) in the class, outside its methods"
            )

    def _source_of(self, members: Mapping[str, Any]) -> ClassSource:
        return ClassSource(members, self.texts.values(), self._text_of)

    def _text_of(self, compiled: CodeType) -> str | None:
        if self.sources or compiled.co_filename in self.texts:
            return self.texts.get(compiled.co_filename)
        # A class loses its file names when it is sent to a worker, so match by content.
        return next(
            (text for text in self.texts.values() if is_compiled_from(compiled, text)), None
        )

    def _cached_texts(self) -> Mapping[str, str]:
        paths = dict.fromkeys(func.__code__.co_filename for func in self.functions)
        return {path: "".join(linecache.getlines(path)) for path in paths}

    @cached_property
    def _with_modules(self) -> bytes | None:
        """The class pickled together with the user's modules, for a process that lacks them.

        None if the class uses no such modules, or if they cannot be pickled.
        """
        names = set(self.shared.modules) - {
            "__main__",
            *cloudpickle.list_registry_pickle_by_value(),
        }
        modules = [
            sys.modules[name] for name in names if name in sys.modules and not is_of_file(name)
        ]
        # The modules may hold values that cannot be pickled.
        with ExitStack() as undo, suppress(Exception):
            for module in modules:
                cloudpickle.register_pickle_by_value(module)
                undo.callback(cloudpickle.unregister_pickle_by_value, module)
            return cloudpickle.dumps(self.cls) if modules else None
        return None

    @cached_property
    def features(self) -> FeatureUse:
        """How the node uses `members`, `replicas` and `disk`.

        The first access runs a few peers briefly to find out.
        """
        with self.shared.as_loaded():
            return features_of(self.cls, self.members, self.operations, self._mentions)

    @cached_property
    def constants(self) -> NodeConstants:
        """The class constants that a scenario may override. Empty for C++ and for programs."""
        members = self.members if self.language == NodeCode.language else {}
        return NodeConstants.of(
            self.cls, members, self.texts, self.file_name, self._mentions.has_name
        )

    @cached_property
    def assumed_features(self) -> FeatureUse:
        """The node's use of `members`, `replicas` and `disk`, guessed from the names in its code.

        Release 0.8 worked this way, so its stored runs need this instead of `features`.
        """
        uses = self._mentions.uses()
        named = FeatureUse.of(uses, are_observed=False)
        may_leave = "members=" in uses and not self._mentions.has_name("suspects")
        return named._replace(leaves_suspicion=may_leave)

    @property
    def kinds(self) -> tuple[Sequence[str], Sequence[str]]:
        """The node's message kinds, as a pair of (membership layer, store layer)."""
        return (), [name[3:] for name in self.members if name.startswith("on_")]

    def _checks_itself(self) -> bool:
        """Return whether the author relies on exceptions, as from `assert`, to find bugs."""
        if self.cls.properties is not None:  # The class says that exceptions are enough.
            return True
        if self.ignored_conditions:  # The author expects more to be checked.
            return False
        if self.language == "program" and self.sources:
            return self.sources.has_assertion()
        return can_raise(
            tuple(self.functions), frozenset(filterfalse(self.is_handler, self.members))
        )

    def prepare(self, keys: Sequence[str] = ()) -> None:
        """Do slow preparation, such as compiling, before a run that uses these keys.

        This does nothing for Python. A subclass may raise `ScenarioError`.
        """

    def _find_refusal(self) -> str:
        """Return why Ringscope cannot simulate this code, although the course may accept it.

        The result is "" if there is no such reason, which is always so for Python.
        """
        return ""

    def describe_build(self) -> str:
        """Return a sentence on how the code was built, or "" if it needs no build step."""
        return ""

    def obstacles(self) -> list[str]:
        """Return a message for each problem that could cost points when the code is handed in.

        Python code has none.
        """
        return []

    def warnings(self) -> list[str]:
        """Return the compiler's warnings, one line each. Python code has none."""
        return []

    def locate(self, error: BaseException, handler: object) -> tuple[str, int]:
        """Return the file and line of the innermost user code in the traceback of `error`.

        If the traceback has no user code, return the location where `handler` is defined.
        """
        compiled = getattr(handler, "__code__", None)
        found = (compiled.co_filename, compiled.co_firstlineno) if compiled else (self.name, 0)
        for frame, line in walk_tb(error.__traceback__):
            if frame.f_code.co_filename in self._files:
                found = frame.f_code.co_filename, line
        return self.file_name(found[0]), found[1]

    def callers(self, frame: FrameType) -> tuple[Caller, ...]:
        """Return the frames of the user's code in the call stack of `frame`, innermost first."""
        return tuple(
            Caller(self.file_name(caller.f_code.co_filename), line, caller.f_code.co_name)
            for caller, line in walk_stack(frame)
            if caller.f_code.co_filename in self._files
        )

    def blame(self, compiled: CodeType, sentence: str, line: int = 0) -> None:
        """Remember `sentence` as an error in the user's function `compiled`, or at its `line`.

        Only the first error is kept, to be reported later. The run continues, because stopping it
        would change the results of stored runs.
        """
        self.mistake = self.mistake or self._with_line(compiled, sentence, line)

    def _doubt(self, compiled: CodeType, sentence: str, line: int = 0) -> None:
        """Record the warning `sentence` about the function `compiled`. It changes no verdict."""
        if (doubt := self._with_line(compiled, sentence, line)) not in self._doubts:
            self._doubts.append(doubt)

    def _with_line(self, compiled: CodeType, sentence: str, line: int) -> str:
        file = self.file_name(compiled.co_filename)
        return f"{file}:{line or compiled.co_firstlineno}: {sentence}"

    def file_name(self, path: str) -> str:
        """Return the name that error messages use for the user's file at `path`."""
        if self.sources is None:
            return self.name
        return path if path in self.sources.modules else PurePath(path).name

    def is_handler(self, name: str) -> bool:
        """Return whether `name` is the name of a handler, such as `start`, `tick` or `on_ping`."""
        return bool(_HANDLER.fullmatch(name)) or name in self.operations

    def _check_handlers(self) -> None:
        for name, member in self.members.items():
            is_method = isfunction(member) or (isinstance(member, property) and name != "members")
            if is_method and name in Node.__slots__:
                raise ScenarioError(
                    f"{self.name}: Ringscope sets self.{name}, so a method cannot have this name; "
                    f"rename the method {name}"
                )
            if not (isfunction(member) and self.is_handler(name)):
                continue
            where = self.locate(Exception(), member)
            if iscoroutinefunction(member) or isgeneratorfunction(member):
                raise ScenarioError.in_code(
                    where, f"{never_runs(f'the handler {name}')}; {HOW_TO_WAIT}"
                )
            if name in ("on_start", "on_tick") and len(signature(member).parameters) < 2:
                raise ScenarioError.in_code(
                    where,
                    f"{name} has the name of a message handler, but it has no sender parameter; "
                    f"did you mean {name[3:]}?",
                )


def reference_of(name: str, text: str) -> str:
    """Return `name@digest` for the code `text`, replacing any unsafe characters in `name`."""
    word = re.sub(r"[^A-Za-z0-9_-]+", "-", name).strip("-")[:40] or "node"
    return f"{word}@{sha256(text.encode()).hexdigest()[:DIGEST_DIGITS]}"


def from_source(name: str, source: str) -> NodeCode:
    """Execute `source` as the file `name.py`, and return the code of its last `Node` subclass.

    `source` may also be the `NodeSources.text` of several files. It runs without a sandbox, so pass
    only code that the user of this machine has named. Raises `ScenarioError` if loading fails.
    """
    reference = reference_of(name, source)
    if reference in LOADED:
        return LOADED[reference]
    sources = _sources_of(reference, source)
    folder = Path()
    if sources.mention("__file__"):
        folder = spare_root() / reference / "node"
        sources.write(folder)
    importer = NodeImporter(reference, sources, folder.absolute())
    try:
        return _execute(reference, sources, importer)
    except BaseException:
        importer.unload()
        raise


def from_folder(name: str, folder: NodeFolder) -> NodeCode:
    """Load the Python node whose files `folder` collects. Raises `ScenarioError` on failure.

    If the node turns out to need another file, that file is added and loading starts again.
    """
    while True:
        text = folder.sources().text
        if (reference := reference_of(name, text)) in LOADED:
            return LOADED[reference]
        sources = _sources_of(reference, text)
        is_complete = False
        importer = NodeImporter(reference, sources, folder.top)
        importer.on_missing = folder.on_missing
        try:
            with suppress(MoreFiles):
                with folder.watching() if sources.mention("__file__") else nullcontext():
                    code = _execute(reference, sources, importer, folder)
                    if may_hide_files(text):
                        _ = code.features  # The trial reveals which files the handlers need.
                is_complete = True
        finally:
            importer.on_missing = None
            if sources.data or not is_complete:
                LOADED.pop(reference, None)
                importer.unload()
        if is_complete:
            # Load data files from a copy, so that later edits do not change this version.
            if sources.data:
                code = from_source(name, text)
            _report_default_encodings(code, folder)
            return code


def import_again(code: NodeCode) -> NodeCode:
    """Execute the files of a Python node again, and return the result as a separate copy.

    `code` keeps working, because the copy's modules have other names. A class from a notebook, a
    program and C++ are returned as they are. Raises `ScenarioError` if loading fails.
    """
    if code.sources is None or code.language != NodeCode.language:
        return code
    alias = f"{code.reference}-{next(_copy_numbers)}"
    importer = NodeImporter(alias, code.sources, folder_of(code.reference))
    copy = _execute(alias, code.sources, importer)
    del LOADED[alias]
    copy.reference = code.reference
    copy._is_from_users_file = code._is_from_users_file
    return copy


@contextmanager
def in_place_of_loaded(copy: NodeCode) -> Iterator[None]:
    """Make the scenarios that are parsed in the `with` block use a `copy` from `import_again`."""
    loaded = LOADED[copy.reference]
    LOADED[copy.reference] = copy
    try:
        yield
    finally:
        LOADED[copy.reference] = loaded


def _report_default_encodings(code: NodeCode, folder: NodeFolder) -> None:
    for sentence, is_misread in folder.find_default_encodings():
        if is_misread:
            code.mistake = code.mistake or sentence
        elif sentence not in code._doubts:
            code._doubts.append(sentence)


def _sources_of(reference: str, text: str) -> NodeSources:
    return NodeSources.of(reference.partition("@")[0] + ".py", text)


def _code_class(cls: type[Node]) -> type[NodeCode]:
    """Return `ProgramCode` if `cls` is a `Program`, and `NodeCode` for an ordinary node."""
    return getattr(cls, "__code_class__", NodeCode)


def _execute(
    reference: str, sources: NodeSources, importer: NodeImporter, folder: NodeFolder | None = None
) -> NodeCode:
    try:
        module = importer.load()
    except (Exception, SystemExit) as error:
        where = _locate_import_error(error, sources)
        text = describe_error(error).replace(f"{reference}.", "")
        raise ScenarioError.in_code(where, text) from None
    cls = _find_node_class(module, reference)
    if cls is None:
        raise ScenarioError(
            f"{sources.main}: has no class derived from ringscope.Node; run `ringscope new store` "
            "to create an example"
        )
    code_class = _code_class(cls)
    if folder:
        code_class.gather(cls, sources.main, folder)
    code = code_class(reference, cls, sources, _scenario(sources.main, cls, module))
    code.outside = importer.outside.calls
    importer.on_loaded = code.shared.add
    for loaded in importer.modules:
        code.shared.add(loaded)
    code.functions = list(code.shared.functions)
    code.entered_at_import = set(importer.outside.entered)
    return code


def _locate_import_error(error: BaseException, sources: NodeSources) -> tuple[str, int]:
    """Return the innermost file and line of the user's code, or else the main file's first line."""
    locations = [(frame.f_code.co_filename, line) for frame, line in walk_tb(error.__traceback__)]
    if isinstance(error, SyntaxError):
        locations.append((error.filename or "", error.lineno or 1))
    for file, line in reversed(locations):
        if file in sources.modules:
            return file, line
    return sources.main, 1


def _find_node_class(module: ModuleType, reference: str) -> type[Node] | None:
    """Return the last node class that `module` defines, or else imports from the user's files."""
    classes = [value for value in vars(module).values() if isinstance(value, type)]
    nodes = [cls for cls in classes if issubclass(cls, Node)]
    defined = [cls for cls in nodes if cls.__module__ == module.__name__]
    if defined:
        return defined[-1]
    imported = [cls for cls in nodes if cls.__module__.startswith(reference)]
    return imported[-1] if imported else None


def from_class(cls: type) -> NodeCode:
    """Return a `NodeCode` for a class from a notebook or a script.

    The class is copied, so that redefining it later does not change the result. Raises
    `ScenarioError` if `cls` is not a subclass of `Node`.
    """
    if not issubclass(cls, Node):
        raise ScenarioError(
            f"{cls.__name__} is not a node class; write class {cls.__name__}(rs.Node)"
        )
    frozen, fingerprint, enclosed = freeze(cls)
    reference = reference_of(cls.__name__, fingerprint)
    # The ids of stored runs do not cover functions in closures. Include these in the digest only if
    # two classes would otherwise get the same reference.
    if _enclosed.setdefault(reference, enclosed) != enclosed:
        fingerprint += enclosed
        reference = reference_of(cls.__name__, fingerprint)
    if (earlier := without_default_assumptions(fingerprint, ASSUMPTIONS_OF_0_11)) != fingerprint:
        EARLIER_CLASS_REFERENCES[reference] = reference_of(cls.__name__, earlier)
    scenario = _scenario(cls.__name__, cls)
    return LOADED.get(reference) or _code_class(cls)(reference, frozen, None, scenario)


def find_loaded(reference: str) -> NodeCode | None:
    """Return the loaded code that has this reference, or that had it in an earlier release."""
    if reference in LOADED:
        return LOADED[reference]
    for current, earlier in EARLIER_CLASS_REFERENCES.items():
        if earlier == reference and (code := LOADED.get(current)):
            return type(code)(reference, code.cls, None, code.scenario)
    return None


def _scenario(where: str, *owners: object) -> str | None:
    text = next((owner.SCENARIO for owner in owners if hasattr(owner, "SCENARIO")), None)
    if text is None:  # Under another spelling, accept only text that is clearly a scenario.
        for owner in owners:
            for name in ("scenario", "Scenario"):
                value = getattr(owner, name, None)
                if isinstance(value, str) and "MAX_NNB" in value.upper():
                    return value
        return None
    if isinstance(text, str):
        return text
    raise ScenarioError(
        f'{where}: SCENARIO must be a string with the text of a .conf file, such as "MAX_NNB: 5"'
    )


def _from_pickle(
    reference: str,
    cls: bytes,
    scenario: str | None,
    _bases: object,
    whole: bytes | None = None,
    texts: Mapping[str, str] | None = None,
) -> NodeCode:
    """Rebuild the `NodeCode` of a class that another process has pickled.

    Args:
        cls: The pickled class, which imports the user's modules by name.
        whole: A slower fallback that contains these modules, in case they are missing or differ.
        texts: The source texts by file. This process cannot read those of a notebook's cells.
    """
    if reference not in LOADED:
        NodeCode(reference, _unpickled_class(reference, cls, whole), None, scenario, texts)
    return LOADED[reference]


def _unpickled_class(reference: str, cls: bytes, whole: bytes | None) -> Any:
    if not whole:
        return cloudpickle.loads(cls)
    with suppress(ImportError, AttributeError):
        frozen = cloudpickle.loads(cls)
        fingerprint = freeze(frozen.__base__)[1]
        texts = fingerprint, without_default_assumptions(fingerprint, ASSUMPTIONS_OF_0_11)
        if any(reference_of(frozen.__name__, text) == reference for text in texts):
            return frozen
    return cloudpickle.loads(whole)
