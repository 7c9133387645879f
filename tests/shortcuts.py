"""Short forms of calls to the product that tests in several folders make.

Imports are inside the functions, so that a test loads only the parts of Ringscope that it uses.
"""


def run(scenario, seed=None, observers=(), actions=(), trace=True, counted=None, until=None):
    """Run `scenario` with `RunInputs.run`, by default traced, and return the final cluster."""
    from ringscope.simulation.inputs import RunInputs

    return RunInputs.of(scenario, seed, actions).run(observers, until, trace=trace, counted=counted)


def check_seed(scenario, seed):
    """Run `scenario` with `seed`, and return the verdict and the status of each property."""
    from ringscope.checking.result.run_verdict import RunChecker
    from ringscope.cli.run import CheckedRun
    from ringscope.simulation.inputs import RunInputs

    inputs = RunInputs.of(scenario, seed)
    checker = RunChecker(inputs)
    found = checker.run()
    return CheckedRun(scenario.name, seed, inputs.run_id, found, checker.verdict(found))


def parse_injected(line, tick, scenario, done=()):
    """Parse one action that a user adds to a run at `tick`, after the actions in `done`."""
    from ringscope.simulation.scenario.injection import InjectionParser

    [action] = InjectionParser(scenario, done).parse([line], tick)
    return action


def shrink(scenario, seed, violation, find_violation):
    """Take all steps of the shrinker, and return its final state."""
    from ringscope.analysis.search.shrink import ShrinkState

    state = ShrinkState(scenario, seed, violation, find_violation)
    while state.steps:
        state.take_step()
    return state


def find_matched_class(*arguments, **options):
    """Find a class with `find_class`, and match its students with the roster."""
    from ringscope.grading.submissions.programs.discovery import find_class

    found = find_class(*arguments, **options)
    return found.with_roster(found.roster)


def find_submissions(folders, skeleton, student=None):
    return find_matched_class(folders, skeleton, student).submissions


def fill_form(form, entries=None):
    """Return the scenario line, without a tick, that the page makes from a filled-in fault form.

    `entries` maps field names to values, and a field without a value is left out. If `entries` is
    None, each field's example is used.
    """
    if entries is None:
        entries = {field.name: field.example for field in form.fields}
    parts = [form.words]
    for field in form.fields:
        if value := entries.get(field.name):
            parts += [field.before, value]
    return " ".join(filter(None, [*parts, form.last_words]))
