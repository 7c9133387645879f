"""The command that runs an experiment: one scenario, measured over many settings and seeds."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from math import prod
from typing import Annotated

import msgspec
from msgspec import Meta

from ringscope.server.access import check_code
from ringscope.server.commands.scenario_choice import (
    ConfName,
    ConfText,
    Membership,
    NodeName,
    Numbers,
    StoredName,
    choose_peers,
    choose_scenario,
)
from ringscope.server.commands.table import rest
from ringscope.server.commands.uploads import ONE_CONF
from ringscope.server.jobs.experiments import ExperimentProgress, NamedText, measure_experiment
from ringscope.server.problems import ProblemError, invalid
from ringscope.server.services import Services
from ringscope.support.testcases import BUILT_IN

SettingValues = Annotated[
    Sequence[Annotated[str, Meta(max_length=40)] | int | float], Meta(min_length=1)
]


@rest("POST /api/experiments", media="application/jsonl", upload=ONE_CONF, open_to="guests")
def run_experiment(
    server: Services,
    vary: Annotated[
        Mapping[str, SettingValues], Meta(description="values to try for each setting or name")
    ],
    seeds: Annotated[int, Meta(ge=1, description="run every seed from 1 to this number")] = 20,
    scenario: StoredName = None,
    text: ConfText = None,
    name: ConfName = None,
    node: NodeName = None,
    membership: Membership = None,
    numbers: Numbers = None,
    since: Annotated[int, Meta(ge=0, description="measure the availability from this tick on")] = 0,
) -> Annotated[Iterator[bytes], ExperimentProgress]:
    """Run a scenario with every combination of the values in `vary`, and with every seed.

    A key of `vary` is a setting, a constant of the node, or a name such as `$loss` in the scenario.
    The response is a stream of JSON lines. Each has newly measured runs, warnings or an error.
    """
    limits = server.limits
    if (runs := seeds * prod(map(len, vary.values()))) > limits.experiment_runs:
        raise invalid(
            f"this experiment needs {runs:,} runs, but this server allows at most "
            f"{limits.experiment_runs:,}; use `ringscope sweep` for larger experiments",
            "too-large",
        )
    numbers = numbers or {}
    words = {key: list(map(str, values)) for key, values in vary.items()}
    unfilled = choose_scenario(server, scenario, text, name, must_be_current=False)
    server.library.check_size(unfilled.text, unfilled.name)
    run = choose_peers(server, unfilled, node, membership)
    names = server.library.list_names(run, vary)
    if twice := numbers.keys() & names:
        raise invalid(f"both `vary` and `numbers` have {min(twice)}; remove one of them")
    first_numbers = {key: words[key][0] for key in names} | dict(numbers)
    conf = choose_scenario(server, scenario, text, name, node, membership, numbers=first_numbers)
    first = server.library.check(conf.text, conf.name)
    check_code(first, server.caller.trusted)
    named = None
    if first_numbers:
        code = (first.node or BUILT_IN) if node else None
        named = NamedText(unfilled.text, code, run.membership, names, numbers)
    task = measure_experiment(conf.text, conf.name, words, seeds, limits, named, since)
    wanted = server.caller.is_connected
    is_guest = not server.caller.trusted
    with closing(server.workers.results(task, wanted=wanted, for_guest=is_guest)) as reports:
        yield msgspec.json.encode(next(reports)) + b"\n"
        try:
            yield from (msgspec.json.encode(report) + b"\n" for report in reports)
        except ProblemError as error:  # The HTTP status has already been sent.
            yield msgspec.json.encode(ExperimentProgress([], error.problem.detail)) + b"\n"
