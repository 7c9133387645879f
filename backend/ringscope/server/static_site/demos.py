"""Demos are finished runs of shipped scenarios, which the static site shows at once.

A demo has a fixed id, so data precomputed at build time matches the run in every browser.
"""

from msgspec.structs import replace

from ringscope.server.runs.session import Session
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import new_run


def start_demo(server: Services, name: str) -> Session:
    """Return the demo run of the scenario `name`, creating it if it is missing or outdated."""
    run = f"demo-{name}"
    inputs = server.library.run_inputs(server.library.find(name).text, name)
    if stored := server.storage.run(run):
        if stored.inputs == inputs:
            return server.runs.find(run)
        server.runs.delete(run)  # This run was stored by an earlier release.
    return server.runs.start(replace(new_run(inputs, inputs.ticks, speed=20.0), id=run))
