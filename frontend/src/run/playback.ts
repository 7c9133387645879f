/** What stops time and what starts it again: a pure function from a state and an event to a state and commands. */
import type { ActionInfo, RunState } from "../wire";

export interface Playback {
  /**
   * What stands still while a person chooses an action, so that the action takes effect in the tick that they see:
   * the run on the server, the replay of its past, or only this page's view of the run.
   */
  readonly held: "run" | "replay" | "view" | null;
  /** The action that set a still run in motion. Time stops again when its consequences are over. */
  readonly awaited: ActionInfo | null;
  /** The page has paused the run for that reason. */
  readonly hasPlayedOut: boolean;
  /** That was a moment ago: whoever presses the play button now still means to pause. */
  readonly hasJustStopped: boolean;
  /** The run belongs to another person or to an exercise: the page never pauses it, and acts in branches. */
  readonly isGuest: boolean;
}

export const UNTOUCHED: Playback = {
  held: null,
  awaited: null,
  hasPlayedOut: false,
  hasJustStopped: false,
  isGuest: false,
};

/** What the page knows about the run when an event happens. */
export interface Situation {
  /** undefined: the run is not loaded yet. */
  readonly state: RunState | undefined;
  /** The cursor is before the newest snapshot. */
  readonly inPast: boolean;
  /** The page is moving the cursor through snapshots that exist already. */
  readonly isReplaying: boolean;
  /** The server can compute more ticks, which it cannot for a log or a saved run. */
  readonly isSimulated: boolean;
  /** The run goes on past the end of a graded run. */
  readonly isPastGrade: boolean;
  readonly isFastest: boolean;
}

export type Control = "pause" | "resume" | "step" | "speed";

export type PlaybackEvent =
  /** The play button, and the button that leads to the end of the run. */
  | { readonly type: "toggle" | "skip" }
  /** A person begins to choose an action, or gives up. */
  | { readonly type: "hold" | "release" }
  /** A person has moved the cursor. */
  | { readonly type: "moved" }
  /** The page opens another run, or none. */
  | { readonly type: "left" }
  /** The page has sent a control, or the server has refused it because the run is another person's. */
  | { readonly type: "sent" | "refused"; readonly control: Control }
  /** The server has accepted an action. `awaited`: that action, if the run stood still before. */
  | { readonly type: "acted"; readonly awaited: ActionInfo | null }
  /** The consequences of the awaited action are over. */
  | { readonly type: "playedOut" }
  /** A person has had the time to see that the page has paused. */
  | { readonly type: "noticed" };

/** The first four go to the server, the next five move the cursor, and the last three open a branch. */
export type Command =
  | "pause"
  | "resume"
  | "slowDown"
  | "finish"
  | "replay"
  | "stopReplay"
  | "rewind"
  | "freezeView"
  | "followLive"
  | "goOnPastEnd"
  | "branch"
  | "branchAndPlay";

export type Transition = readonly [Playback, ...Command[]];

/** Whether the snapshot changes without the person's doing. */
export const isMoving = ({ state, inPast, isReplaying }: Situation): boolean =>
  isReplaying || (!inPast && state === "running");

/** Whether time is to stop again after the consequences of an action that is injected now. */
export const stopsAfterAction = ({ held, awaited }: Playback, situation: Situation): boolean =>
  !(isMoving(situation) || held) || awaited !== null || situation.isPastGrade;

/** Whether an action that is injected now needs a branch. */
export const actsInBranch = ({ isGuest }: Playback, { inPast, state }: Situation): boolean =>
  inPast || isGuest || state === "finished";

export function transition(playback: Playback, event: PlaybackEvent, situation: Situation): Transition {
  switch (event.type) {
    case "toggle":
      if (playback.hasJustStopped) return [playback];
      return [{ ...playback, held: null, awaited: null }, ...toggle(situation)];
    case "skip": {
      const goesOn = situation.isSimulated && (situation.state === "running" || situation.state === "paused");
      const next = { ...playback, held: null, awaited: null };
      return goesOn && !playback.isGuest ? [next, "followLive", "finish"] : [next, "followLive"];
    }
    case "hold":
      if (playback.held || !isMoving(situation)) return [playback];
      if (situation.isReplaying) return [{ ...playback, held: "replay" }, "stopReplay"];
      return playback.isGuest ? [{ ...playback, held: "view" }, "freezeView"] : [{ ...playback, held: "run" }, "pause"];
    case "release":
      return [{ ...playback, held: null }, ...release(playback, situation)];
    case "moved":
      // A cursor that a person has placed stays there, but the run that the page has paused must go on some time.
      return [{ ...playback, held: playback.held === "run" ? "run" : null }];
    case "left":
      return [{ ...playback, held: null }];
    case "sent":
      return [event.control === "resume" || event.control === "step" ? { ...playback, hasPlayedOut: false } : playback];
    case "refused":
      return [
        { ...playback, isGuest: true, held: playback.held && "view" },
        event.control === "pause" ? "freezeView" : event.control === "step" ? "branch" : "branchAndPlay",
      ];
    case "acted": {
      const next = { ...playback, held: null, awaited: event.awaited };
      if (situation.state !== "paused") return [next];
      // At full speed the consequences would be over before they are seen.
      return event.awaited && situation.isFastest ? [next, "slowDown", "resume"] : [next, "resume"];
    }
    case "playedOut":
      if (!playback.awaited || situation.state !== "running") return [playback];
      return [{ ...playback, awaited: null, hasPlayedOut: true, hasJustStopped: true }, "pause"];
    case "noticed":
      return [{ ...playback, hasJustStopped: false }];
  }
}

function toggle({ state, inPast, isReplaying, isSimulated }: Situation): Command[] {
  if (isReplaying) return ["stopReplay"];
  if (inPast) return ["replay"];
  if (state === "finished") return isSimulated ? ["goOnPastEnd"] : ["rewind", "replay"];
  return state === "running" ? ["pause"] : state === "paused" ? ["resume"] : [];
}

function release({ held }: Playback, { state }: Situation): Command[] {
  if (held === "run") return state === "finished" ? [] : ["resume"];
  return held === "replay" ? ["replay"] : held === "view" ? ["followLive"] : [];
}
