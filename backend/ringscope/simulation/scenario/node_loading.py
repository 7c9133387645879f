"""Load the node that a `.conf` names, and check that the other settings fit that node."""

from collections.abc import Iterable

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.files import before_workloads, find_node
from ringscope.peers.python.loading.old_rules import find_versions
from ringscope.simulation.faults.registry import check_verbs
from ringscope.simulation.scenario.conf_reader import ConfReader
from ringscope.simulation.scenario.conf_syntax import ConfEntry
from ringscope.simulation.scenario.node_capabilities import features_under, node_capabilities
from ringscope.simulation.scenario.settings import MAX_NODE_PEERS, SETTINGS, ScenarioSettings

_STORE_VERBS = ("create", "read", "update", "delete")


def load_node(
    settings: ScenarioSettings, conf: ConfReader, *, is_course_test: bool
) -> dict[str, object]:
    """Return new values for `code`, `node`, `membership` and `_versions` of a `Scenario`.

    Raises `ScenarioError` if the node cannot be loaded, or cannot run with these settings.
    """
    assert settings.node is not None
    code = find_node(settings.node)
    versions = None
    if "@" not in settings.node:
        code = code_for(code, conf.entries)
        versions = find_versions(code)
    membership = settings.membership
    is_chosen = "membership" in conf.values
    if not is_chosen and not node_capabilities(code, membership, settings.rules).needs_protocol:
        membership = "NODE"
    if code.workload:
        check_verbs(code.workload, needs_kill=not code.assumptions.power_cuts)
    _check_settings(code, settings, membership, is_course_test=is_course_test)
    return {"code": code, "node": code.reference, "membership": membership, "_versions": versions}


def _check_settings(
    code: NodeCode, settings: ScenarioSettings, membership: str, *, is_course_test: bool
) -> None:
    offered = node_capabilities(code, membership, settings.rules)
    has_two_lists = features_under(code, settings.rules).keeps_members and membership != "NODE"
    if has_two_lists and not offered.may_borrow_lists:
        keeps = offered.words.keeps_members
        raise ScenarioError(
            f"{code.name} {keeps} itself, so MEMBERSHIP cannot be used with it; remove that setting"
        )
    if is_course_test and not offered.has_course_points:
        raise ScenarioError(
            f"{code.name} has its own timing, so it cannot run the course's scenarios or earn "
            "their points; run it without a scenario, or with a scenario that lists its actions "
            "in AT lines"
        )
    fixed = dict(offered.fixed_settings)
    if any(getattr(settings, SETTINGS[key].field) != value for key, value in fixed.items()):
        raise ScenarioError(
            f"{code.name} uses the course's fixed ring, so {' and '.join(fixed)} cannot be "
            "changed; remove these settings"
        )
    if settings.store != ScenarioSettings.store:
        raise ScenarioError(
            f"{code.name} runs instead of the built-in store; remove the STORE line"
        )
    if settings.peers > MAX_NODE_PEERS:
        raise ScenarioError(f"at most {MAX_NODE_PEERS} peers can run a node; lower MAX_NNB")


def code_for(code: NodeCode, entries: Iterable[ConfEntry]) -> NodeCode:
    """Return the version of a node's `code` that fits the `.conf` with these `entries`.

    This is normally `code` itself. But some shipped examples have an older version that takes the
    key-value operations (create, read, update, delete) instead of their own. That version is
    returned if the `.conf` uses these operations and none of the example's own.
    """
    if code.workload is None:
        return code
    own_verbs = set(code.workload.operations) - {"read"}
    is_for_store = False
    for entry in entries:
        if entry.key == "CRUD_TEST":
            is_for_store = True
        elif entry.key is None:
            verb, argument = _verb_and_argument(entry.value)
            if verb in own_verbs:
                return code
            if verb in _STORE_VERBS and argument not in ("", "via"):
                is_for_store = True
    return before_workloads(code) if is_for_store else code


def _verb_and_argument(line: str) -> tuple[str, str]:
    """Return the two words after `AT <tick>` in lower case. A missing word is empty."""
    words = line.lower().partition("#")[0].split()[2:]
    verb, argument, *_ = *words, "", ""
    return verb, argument
