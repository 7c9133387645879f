"""Commands that start, poll and cancel a failure search (`hunt`)."""

from collections.abc import Sequence
from typing import Annotated

from msgspec import Meta

from ringscope.server.access import check_code
from ringscope.server.commands.runs import Seed
from ringscope.server.commands.scenario_choice import (
    ConfName,
    ConfText,
    Membership,
    NodeName,
    StoredName,
    check_empty_node,
    choose_scenario,
    is_built_in,
    served_run,
)
from ringscope.server.commands.table import rest
from ringscope.server.commands.uploads import ONE_CONF
from ringscope.server.problems import as_invalid
from ringscope.server.services import Services
from ringscope.server.wire.hunts import Hunt
from ringscope.simulation.scenario import ScenarioError

HuntId = Annotated[str, Meta(description="id of the search")]


@rest(
    "POST /api/hunts", status=202, location="/api/hunts/{0.job}", upload=ONE_CONF, open_to="guests"
)
def start_hunt(
    server: Services,
    scenario: StoredName = None,
    text: ConfText = None,
    name: ConfName = None,
    seed: Seed = 1,
    faults: Annotated[
        Sequence[str], Meta(description="classes of faults to inject; default: all")
    ] = (),
    promise: Annotated[
        Sequence[str],
        Meta(description="properties that must hold; default: the store's guarantees"),
    ] = (),
    seconds: Annotated[float, Meta(gt=0, description="maximum search time in seconds")] = 120.0,
    rules: Annotated[
        int | None,
        Meta(description="version of the rules to use instead of the scenario's version"),
    ] = None,
    node: NodeName = None,
    allow: Annotated[
        Sequence[str] | None,
        Meta(
            description=(
                "assumptions of the node that the search may break; this replaces the scenario's "
                "ALLOW setting"
            )
        ),
    ] = None,
    membership: Membership = None,
) -> Hunt:
    """Search for runs that violate a guarantee, by adding random faults and operations."""
    check_empty_node(server, node, [scenario])
    faults = [name for name in faults if name]
    has_scenario = scenario is not None or text is not None
    if node and not has_scenario and not is_built_in(server, node):
        text = _scenario_text_of(server, node)
    conf = choose_scenario(server, scenario, text, name, node, membership, "hunt", rules)
    server.library.check_name(conf.name)
    base = server.library.check(conf.text, conf.name)
    check_code(base, server.caller.trusted)
    is_guest = not server.caller.trusted
    return server.hunts.start(base, seed, faults, promise, seconds, rules, is_guest, allow)


def _scenario_text_of(server: Services, node: str) -> str:
    with as_invalid(ScenarioError, "invalid-scenario"):
        return served_run(server, node, None).scenario.text


@rest("GET /api/hunts/<job>")
def read_hunt(server: Services, job: HuntId) -> Hunt:
    """Get the progress and the findings of a failure search."""
    return server.hunts.find(job)


# No owner check is needed, because only the client that started a search knows its id.
@rest("DELETE /api/hunts/<job>", open_to="guests")
def cancel_hunt(server: Services, job: HuntId) -> None:
    """Cancel a failure search.

    If the search is still shrinking a failing run, the smallest version so far becomes a finding.
    """
    server.hunts.cancel(job)
