"""The architecture as a test: who may import whom, and where chance and clocks may live."""

import ast
import re
import sys
from collections.abc import Iterator
from functools import cache
from graphlib import CycleError, TopologicalSorter
from importlib import import_module
from pathlib import Path

import pytest

import ringscope
from ringscope.simulation.observed_run import deferred_gc

PACKAGE = Path(ringscope.__file__).parent

#: In the order in which a run passes them. Each may import itself and those before it.
LAYERS = (
    "support", "actions", "events", "workloads", "emulnet", "peers", "simulation", "checking",
    "analysis", "precompile", "grading", "server", "notebook", "benchmarks", "cli", "__main__",
)  # fmt: skip
#: The parts of a layer, in the same way. Parts in one string may import each other, and "*" stands
#: for all parts that are not named.
PARTS = {
    "support": ("system", "*"),
    "peers": ("*", "python cpp programs"),
    "simulation": ("faults", "scenario", "*"),
    "checking": ("history properties *", "audit", "course", "expectations", "result"),
    "analysis": ("*", "exports", "why", "lessons", "stories", "runs", "search"),
    "grading": ("*", "students", "dbg_log", "advice", "submissions", "books", "autograder"),
    "server": (
        "*", "storage", "jobs", "runs", "lectures", "services", "commands", "web", "static_site",
    ),
}  # fmt: skip
#: With these a run is computed, checked and explained: no clock, no socket, no other chance.
PURE = LAYERS[: LAYERS.index("analysis") + 1]
SYSTEM = "ringscope.support.system"
#: They manage processes, and compute nothing of a run.
PROCESSES = (SYSTEM, "ringscope.support.parallel")
#: It abandons a run after some time; a run that ends is as pure as the rest.
TIMED = "ringscope.support.time_limit"
#: They are the clock, sockets and chance of a user's program, and the pipe to its process.
VIRTUAL = ("ringscope.peers.programs.guest", "ringscope.peers.programs.machine")
#: They give each node of a user a generator with a seed from the run.
SEEDED = (
    "ringscope.peers.python.inspection.feature_use",
    "ringscope.peers.python.node",
    "ringscope.peers.python.runner",
)
SEEDED += tuple(f"ringscope.workloads.{name}" for name in ("workload", "shipped", "draws"))
IMPURE = {"time", "random", "secrets", "socket", "threading", "asyncio", "datetime", "uuid"}


def name_of(path: Path) -> str:
    parts = path.relative_to(PACKAGE.parent).with_suffix("").parts
    return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)


MODULES = {name_of(path): path for path in sorted(PACKAGE.rglob("*.py"))}


@cache
def syntax(module: str) -> ast.Module:
    return ast.parse(MODULES[module].read_text(encoding="utf-8"))


@cache
def nodes(module: str) -> list[ast.AST]:
    return [*ast.walk(syntax(module))]


@cache
def imported(module: str) -> set[str]:
    """What a module imports, anywhere in it, also if only for types."""
    found = set()
    for node in nodes(module):
        if isinstance(node, ast.Import):
            found |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom) and node.module:
            inner = [f"{node.module}.{alias.name}" for alias in node.names]
            found |= {name if name in MODULES else node.module for name in inner}
    return found


@pytest.fixture(scope="module", autouse=True)
def forget_syntax() -> Iterator[None]:
    """Else the garbage collector would visit 400,000 nodes during these and all later tests."""
    with deferred_gc():
        yield
        syntax.cache_clear()
        nodes.cache_clear()


def layer(module: str) -> str:
    """The package or file right under `ringscope` that a module belongs to."""
    return module.split(".")[1] if module.startswith("ringscope.") else ""


def test_every_module_belongs_to_a_layer() -> None:
    assert {layer(module) for module in MODULES} == {"", *LAYERS}


def imports() -> Iterator[tuple[str, str]]:
    """Each module under `ringscope` with each that it imports."""
    return (
        (module, other) for module in MODULES if layer(module) for other in sorted(imported(module))
    )


def test_no_module_imports_a_higher_layer() -> None:
    above = {name: LAYERS[index + 1 :] for index, name in enumerate(LAYERS)}
    assert [
        (module, other) for module, other in imports() if layer(other) in above[layer(module)]
    ] == []


def rank(module: str) -> int:
    """The index of a module's part in the `PARTS` of its layer."""
    _, package, part, *_ = *module.split("."), ""
    tiers = [tier.split() for tier in PARTS.get(package, "*")]
    name = part if any(part in tier for tier in tiers) else "*"
    return next(index for index, tier in enumerate(tiers) if name in tier)


def test_imports_within_a_layer_point_one_way() -> None:
    within = ((module, other) for module, other in imports() if layer(module) == layer(other))
    assert [(module, other) for module, other in within if rank(other) > rank(module)] == []


#: The only modules that may import old rules, each with what it selects.
OLD_RULES_IMPORTERS = {
    "simulation.hosts": "the host",
    "simulation.hosts.host": "the member lists",
    "peers.programs.guest.template": "the virtual system of a program",
    "peers.programs.trial": "the virtual system for a program that today's refuses",
    "simulation.scenario.node_loading": "the version of a node",
    "simulation.scenario.scenario": "the version of a node",
    "simulation.scenario.with_node": "the version of a node",
    "simulation.run_name": "the version of a node",
    "analysis.lessons.resolve": "the checks of an old lesson",
    "analysis.lessons.stored": "the checks of an old lesson",
    "cli.grade": "the notes in an old lesson",
    "precompile": "the kernels to compile",
    "server.static_site.javascript": "the kernels to translate",
}


def is_old_rules(module: str) -> bool:
    return "old_rules" in module.split(".")


def test_only_the_modules_that_select_old_rules_import_them() -> None:
    importers = {
        module.removeprefix("ringscope.")
        for module, other in imports()
        if is_old_rules(other) and not is_old_rules(module)
    }
    assert importers == set(OLD_RULES_IMPORTERS)


def test_no_files_import_each_other_in_a_circle() -> None:
    graph = {module: imported(module) & set(MODULES) - {module} for module in MODULES}
    del graph["ringscope"]  # the front door imports only what is asked for
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as circle:
        pytest.fail(", which is imported by ".join(circle.args[1]))


@pytest.mark.parametrize(
    ("package", "users"),
    [("benchmarks", {"cli"}), ("grading", {"cli", "server", "notebook"})],
)
def test_package_is_imported_only_by_its_allowed_layers(package: str, users: set[str]) -> None:
    found = {layer(module) for module in MODULES if package in map(layer, imported(module))}
    assert found == users | {package}


def test_each_lazy_module_is_imported_by_the_module_that_lists_it() -> None:
    """Python ignores an outdated name in the list, and would import the new name eagerly."""
    for module, path in MODULES.items():
        if "__lazy_modules__" in path.read_text("utf-8"):
            statements = (node for node in syntax(module).body if isinstance(node, ast.ImportFrom))
            sources = {statement.module for statement in statements}
            assert set(import_module(module).__lazy_modules__) <= sources, module


def impurities(module: str) -> Iterator[str]:
    impure = IMPURE - {"random"} if module in SEEDED else IMPURE
    yield from impure & {other.split(".")[0] for other in imported(module)}
    for node in nodes(module):
        if isinstance(node, ast.Call) and getattr(node.func, "id", None) == "hash":
            yield f"hash() in line {node.lineno}"
        if isinstance(node, ast.Attribute) and node.attr in ("default_rng", "RandomState"):
            yield f"{node.attr} in line {node.lineno}"


def test_simulation_layers_use_no_clock_socket_or_outside_randomness() -> None:
    pure = (module for module in MODULES if layer(module) in PURE and module != TIMED)
    pure = (module for module in pure if not module.startswith(VIRTUAL + PROCESSES))
    assert [(module, found) for module in pure for found in impurities(module)] == []


def test_guest_modules_import_nothing_from_ringscope() -> None:
    guest = [module for module in MODULES if module.startswith(VIRTUAL[0])]
    assert guest
    assert [name for module in guest for name in imported(module) if layer(name)] == []


def test_no_regular_expression_repeats_a_group_possessively() -> None:
    """Before 3.11.5, Python lets `(?:,\\d)*+` match a lone comma.  `(?>(?:,\\d)*)` is right.

    The guest modules of a user's program may still run in such a Python.
    """
    texts = ((module, node) for module in MODULES for node in nodes(module))
    assert not [
        (module, node.value)
        for module, node in texts
        if isinstance(node, ast.Constant) and re.search(r"(?<!\\)\)[*+?]\+", str(node.value))
    ]


#: Ways to ask on which system a module runs.
SYSTEM_QUESTION = (
    r"sys\.platform|os\.name\b|\bIS_(WINDOWS|MAC|BROWSER)\b|platform\.system\(\) *(==|!=|in )"
    r"|(has|get)attr\((os|signal|socket|subprocess), \""
)


def test_only_the_system_package_checks_the_operating_system() -> None:
    texts = ((module, path.read_text("utf-8")) for module, path in MODULES.items())
    asking = {module for module, text in texts if re.search(SYSTEM_QUESTION, text)}
    assert asking
    assert [module for module in asking if not module.startswith(SYSTEM)] == []


def test_system_package_imports_only_the_standard_library_filelock_and_psutil() -> None:
    others = {name for module in MODULES if module.startswith(SYSTEM) for name in imported(module)}
    packages = {name.split(".")[0] for name in others} - sys.stdlib_module_names
    assert packages == {"filelock", "psutil", "ringscope"}


def test_only_one_server_module_imports_eventlet() -> None:
    [user] = [m for m in MODULES if "eventlet" in {other.split(".")[0] for other in imported(m)}]
    assert layer(user) == "server"
