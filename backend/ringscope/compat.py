"""Compatibility between releases: old module paths, old method names, and remote workers.

When you move a module or package, add it to `MOVED`. When you rename a released function or class,
add an alias at the end of its module. `tests/compatibility/` runs the example programs from the
manual of each release.
"""

import sys
from collections.abc import Callable
from functools import partial
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, TypeVar

import ringscope

#: Maps each old module path to the current one. An entry for a package also covers its modules,
#: unless they have their own entries.
MOVED = {
    "ringscope.cli.grade_submissions": "ringscope.cli.grade_log",
    "ringscope.course.lessons": "ringscope.teaching.lessons",
    "ringscope.course.rules": "ringscope.course.rubric",
    "ringscope.course.story": "ringscope.teaching.story",
    "ringscope.emulnet.effects": "ringscope.emulnet.effect",
    "ringscope.emulnet.rules": "ringscope.emulnet.fates",
    "ringscope.grader.course_log": "ringscope.grader.logs.course_log",
    "ringscope.grader.folder_names": "ringscope.intake.folder_names",
    "ringscope.grader.grade": "ringscope.grader.logs.grade",
    "ringscope.grader.log_file": "ringscope.grader.logs.log_file",
    "ringscope.grader.log_scenarios": "ringscope.grader.logs.log_scenarios",
    "ringscope.grader.log_sets": "ringscope.grader.logs.log_sets",
    "ringscope.grader.logged_run": "ringscope.grader.logs.logged_run",
    "ringscope.grader.records": "ringscope.grader.logs.records",
    "ringscope.grader.replay": "ringscope.grader.logs.replay",
    "ringscope.history.debug_log": "ringscope.exports.debug_log",
    "ringscope.history.exports": "ringscope.exports.formats",
    "ringscope.history.handler_calls": "ringscope.why.nodes.handler_calls",
    "ringscope.history.key_histories": "ringscope.history.properties.key_histories",
    "ringscope.history.linearizability": "ringscope.history.properties.linearizability",
    "ringscope.history.linearization": "ringscope.workloads.order_search",
    "ringscope.history.message_counts": "ringscope.exports.message_counts",
    "ringscope.history.operation_trace": "ringscope.why.operation_trace",
    "ringscope.history.perfetto": "ringscope.exports.perfetto",
    "ringscope.history.properties.model_check": "ringscope.history.properties.linearizability",
    "ringscope.history.properties.order_search": "ringscope.workloads.order_search",
    "ringscope.history.recording": "ringscope.exports.recording",
    "ringscope.history.rerun": "ringscope.simulation.rerun",
    "ringscope.history.run_folder": "ringscope.exports.run_folder",
    "ringscope.history.run_tables": "ringscope.exports.tables",
    "ringscope.history.shiviz": "ringscope.exports.shiviz",
    "ringscope.history.story_facts": "ringscope.teaching.story.facts",
    "ringscope.history.traces": "ringscope.exports.traces",
    "ringscope.history.why": "ringscope.why",
    "ringscope.history.wrong_answers": "ringscope.history.properties.wrong_answers",
    "ringscope.nodes.code": "ringscope.nodes.loading.code",
    "ringscope.nodes.complaints": "ringscope.nodes.inspection.complaints",
    "ringscope.nodes.files": "ringscope.nodes.loading.files",
    "ringscope.nodes.folder": "ringscope.nodes.loading.folder",
    "ringscope.nodes.frozen_class": "ringscope.nodes.loading.frozen_class",
    "ringscope.nodes.habits": "ringscope.nodes.inspection.feature_use",
    "ringscope.nodes.importer": "ringscope.nodes.loading.importer",
    "ringscope.nodes.loop_guard": "ringscope.nodes.loading.loop_guard",
    "ringscope.nodes.mentions": "ringscope.nodes.inspection.mentions",
    "ringscope.nodes.outline": "ringscope.nodes.loading.outline",
    "ringscope.nodes.outside": "ringscope.nodes.inspection.outside",
    "ringscope.nodes.own_code": "ringscope.nodes.inspection.own_code",
    "ringscope.kernel.folders": "ringscope.system.files",
    "ringscope.nodes.places": "ringscope.nodes.inspection.places",
    "ringscope.nodes.shared": "ringscope.nodes.inspection.shared",
    "ringscope.nodes.sources": "ringscope.nodes.loading.sources",
    "ringscope.nodes.stakes": "ringscope.nodes.vacuity",
    "ringscope.nodes.tracing": "ringscope.nodes.inspection.tracing",
    "ringscope.notebook.live": "ringscope.notebook.dashboard",
    "ringscope.protocol.buggy_stores": "ringscope.protocol.store.buggy_stores",
    "ringscope.protocol.coordinator": "ringscope.protocol.store.coordinator",
    "ringscope.protocol.decommission": "ringscope.protocol.store.decommission",
    "ringscope.protocol.hand_over": "ringscope.protocol.store.hand_over",
    "ringscope.protocol.messages": "ringscope.protocol.store.messages",
    "ringscope.protocol.node": "ringscope.protocol.store.node",
    "ringscope.protocol.replica": "ringscope.protocol.store.replica",
    "ringscope.protocol.rules6": "ringscope.protocol.store.rules6",
    "ringscope.protocol.stabilisation": "ringscope.protocol.store.stabilisation",
    "ringscope.run_engine": "ringscope.runs.engine",
    "ringscope.run_inputs": "ringscope.simulation.inputs",
    "ringscope.saved_run": "ringscope.runs.saved",
    "ringscope.simulation.node_host": "ringscope.simulation.hosts.node_host",
    "ringscope.simulation.node_lists": "ringscope.simulation.hosts.node_lists",
    "ringscope.sweep_runs": "ringscope.runs.sweep",
    "ringscope.timeline": "ringscope.actions",
    "ringscope.timeline.kinds": "ringscope.actions.param_types",
    "ringscope.typed_values": "ringscope.intake.typed_values",
    "ringscope.values": "ringscope.intake.values",
    "ringscope.why.counterexample": "ringscope.why.nodes.counterexample",
    "ringscope.why.failure": "ringscope.why.store.failure",
    "ringscope.why.handler_calls": "ringscope.why.nodes.handler_calls",
    "ringscope.why.handler_steps": "ringscope.why.nodes.handler_steps",
    "ringscope.why.missed_write": "ringscope.why.store.missed_write",
    "ringscope.why.missing_replies": "ringscope.why.store.missing_replies",
    "ringscope.why.node_detection": "ringscope.why.nodes.node_detection",
    "ringscope.why.node_outcome": "ringscope.why.nodes.node_outcome",
    "ringscope.why.round_steps": "ringscope.why.store.round_steps",
    "ringscope.why.rounds": "ringscope.why.store.rounds",
}

Result = TypeVar("Result")


def new_path(path: str) -> str | None:
    """Return the current path of the module that was at `path`, or None if it has not moved."""
    old = path
    while old and old not in MOVED:
        old = old.rpartition(".")[0]
    return MOVED[old] + path.removeprefix(old) if old else None


class OldPaths:
    """An import hook that makes the old path of a moved module an alias of the current module.

    It must be first in `sys.meta_path`. Otherwise the files of a moved package would be executed a
    second time under their old names.
    """

    def find_spec(self, name: str, *_: object, **__: object) -> ModuleSpec | None:
        """Return a module spec if `name` is the old path of an existing module, else None."""
        if (new := new_path(name)) is None or (spec := _find_spec(new)) is None:
            return None
        is_package = spec.submodule_search_locations is not None
        loader: Any = self
        return ModuleSpec(name, loader, origin=spec.origin, is_package=is_package)

    def create_module(self, spec: ModuleSpec) -> None:
        """Return None, so that Python creates a placeholder module for `exec_module` to replace."""

    def exec_module(self, placeholder: ModuleType) -> None:
        """Replace `placeholder` in `sys.modules` with the module at its current path."""
        old = placeholder.__name__
        new = str(new_path(old))
        sys.modules[old] = import_module(new)
        # Alias the loaded submodules too. Otherwise a later import of `old.run` would overwrite a
        # function `run` in the package with that module.
        for name, module in [*sys.modules.items()]:
            if name.startswith(f"{new}.") and new_path(path := old + name[len(new) :]) == name:
                sys.modules.setdefault(path, module)
        # `from old import part` looks only in the current package, so import the moved parts.
        for path in MOVED:
            if path.rpartition(".")[0] == old:
                import_module(path)

    def get_code(self, name: str) -> Any:
        """Return the code of the moved module, so that `python -m` works with its old path."""
        spec: Any = _find_spec(str(new_path(name)))
        return spec.loader.get_code(spec.name)


def _find_spec(name: str) -> ModuleSpec | None:
    from importlib.util import find_spec  # Only programs with old paths pay for this import.

    return find_spec(name)


class ReleaseError(RuntimeError):
    """A remote worker has a different Ringscope release than the process that sent it the work."""


def same_release(work: Callable[..., Result]) -> Callable[..., Result]:
    """Wrap `work`, a function for remote workers, so that it first checks the worker's release.

    The wrapper raises `ReleaseError` if that Ringscope release differs from the one running here.
    """
    return partial(_call_in_release, ringscope.__version__, work)


def _call_in_release(release: str, work: Callable[..., Result], *arguments: object) -> Result:
    if release != ringscope.__version__:
        raise ReleaseError(
            f"a worker has Ringscope {ringscope.__version__} and its client {release}; "
            "install the same release on all machines"
        )
    return work(*arguments)


def link_method_names(cls: type, old: str, new: str) -> None:
    """Make a renamed method of `cls` available under both its `old` and its `new` name.

    The definition in the most derived class wins, so a user's subclass may override either name.
    """
    for defined in map(vars, cls.__mro__):
        if new in defined or old in defined:
            method = defined[new] if new in defined else defined[old]
            setattr(cls, old, method)
            setattr(cls, new, method)
            return
