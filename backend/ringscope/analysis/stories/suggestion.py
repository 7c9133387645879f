"""Suggest actions, such as `HEAL`, that a viewer can try at a key moment of a narrated run."""

from collections.abc import Sequence

from ringscope.analysis.stories.fault_scenes import active_faults
from ringscope.analysis.stories.scene import Scene, StoryContext


def with_suggestion(story: StoryContext, scenes: Sequence[Scene]) -> list[Scene]:
    """Return the scenes, with actions that the viewer can try added to one of them.

    That scene is the story's turning point, usually the fault that led to the first failure.
    Nothing is added if a scene already has a suggestion.
    """
    if any(scene.suggest for scene in scenes):  # A waiting store's scene already suggests a fix.
        return list(scenes)
    turning = _turning_point(story, scenes)
    actions = _actions(story, turning.tick)
    return [scene._replace(suggest=actions) if scene is turning else scene for scene in scenes]


def _turning_point(story: StoryContext, scenes: Sequence[Scene]) -> Scene:
    """Return the scene at which a viewer could best change the course of the run.

    That is the scene of the last fault before something first goes wrong, or else of the first
    fault. In a run without faults, it is the scene of the first operation, or the first scene.
    """
    faults = [
        change.tick for change in story.run.changes if change.what in ("crashed", "left", "began")
    ]
    if not faults:
        return next((scene for scene in scenes if scene.operations), scenes[0])
    first_failure = next((scene.tick for scene in scenes if _shows_failure(scene)), 0)
    cause = max((tick for tick in faults if tick < first_failure), default=faults[0])
    return next(scene for scene in scenes if scene.tick > cause)


def _shows_failure(scene: Scene) -> bool:
    return scene.is_wrong or any(op.outcome in ("timeout", "lost") for op in scene.operations)


def _actions(story: StoryContext, time: int) -> tuple[str, ...]:
    """Return the actions to suggest to the viewer at `time`.

    If a fault is active, suggest `HEAL`. Otherwise suggest crashing and restarting a peer,
    preferably a peer that holds the key that the story follows.
    """
    run = story.run
    if active_faults(run, time):
        return ("HEAL",)
    holders = story.values(time)
    # Avoid peers that the scenario changes later, so that its own actions still work.
    needed = {peer for change in run.changes if change.tick >= time for peer in change.peers}
    peers = sorted(run.members(time), key=lambda peer: (peer in holders, peer not in needed))
    return (f"FAIL {peers[-1]}", f"RESTART {peers[-1]} KEEP") if peers else ()
