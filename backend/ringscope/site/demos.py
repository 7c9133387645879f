"""Demos: finished runs of shipped scenarios, with the same id at the build and in each browser."""

from msgspec.structs import replace

from ringscope.server.runs.session import Session
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import new_run


def start_demo(server: Services, name: str) -> Session:
    """Return the demo of a scenario, started unless it is stored."""
    run, inputs = f"demo-{name}", server.library.run_inputs(server.library.find(name).text, name)
    if stored := server.storage.run(run):
        if stored.inputs == inputs:
            return server.runs.find(run)
        server.runs.delete(run)  # of an earlier release
    return server.runs.start(replace(new_run(inputs, inputs.ticks, speed=20.0), id=run))
