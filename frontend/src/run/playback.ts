/**
 * The state machine that decides when a run pauses and resumes.
 *
 * Besides obeying the play button, the page pauses by itself in two cases: while the user chooses an action (a *hold*),
 * and when the effects of an action on a paused run are over (the action has *played out*). `transition` is a pure
 * function, and `PlaybackDriver` executes the commands that it returns.
 */
import type { ActionInfo, RunState } from "../wire";

export interface Playback {
  /**
   * The thing that is paused while the user chooses an action, so that the action takes effect in the tick on screen.
   * It is the run on the server, the replay of its past, or only this page's view of the run.
   */
  readonly held: "run" | "replay" | "view" | null;
  /** The action that made a paused run resume. The run pauses again when the effects of this action are over. */
  readonly awaited: ActionInfo | null;
  /** Whether the page has paused the run because the effects of the awaited action are over. */
  readonly hasPlayedOut: boolean;
  /** Whether that pause was only a moment ago. The play button is then ignored, as the user probably meant to pause. */
  readonly hasJustStopped: boolean;
  /**
   * Whether the run belongs to someone else or to an exercise. A hold then only freezes the view, and actions branch.
   */
  readonly isGuest: boolean;
}

/** The playback state of a run that has just been opened. */
export const INITIAL_PLAYBACK: Playback = {
  held: null,
  awaited: null,
  hasPlayedOut: false,
  hasJustStopped: false,
  isGuest: false,
};

/** The state of the run and of the cursor at the time of an event. */
export interface Situation {
  /** The run's state on the server, or undefined until the run is loaded. */
  readonly state: RunState | undefined;
  /** Whether the cursor is before the newest snapshot. */
  readonly inPast: boolean;
  /** Whether the page is advancing the cursor through existing snapshots. */
  readonly isReplaying: boolean;
  /** Whether the server can compute more ticks. It cannot for a log replay or a saved run. */
  readonly isSimulated: boolean;
  readonly isFastest: boolean;
}

export type Control = "pause" | "resume" | "step" | "speed";

export type PlaybackEvent =
  /** The user pressed the play button ("toggle"), or the button that skips to the end of the run ("skip"). */
  | { readonly type: "toggle" | "skip" }
  /** The user began to choose an action ("hold"), or stopped choosing ("release"). */
  | { readonly type: "hold" | "release" }
  /** The user moved the cursor. */
  | { readonly type: "moved" }
  /** A notebook's cell is about to send a command to this run. */
  | { readonly type: "commanded" }
  /** The page is leaving this run. */
  | { readonly type: "left" }
  /** The page sent a playback command, or the server refused that command because the run is someone else's. */
  | { readonly type: "sent" | "refused"; readonly control: Control }
  /** The server accepted an action. `awaited` is that action if the run should pause after its effects. */
  | { readonly type: "acted"; readonly awaited: ActionInfo | null }
  /** The effects of the awaited action are over. */
  | { readonly type: "playedOut" }
  /** Enough time has passed for the user to notice that the page has paused. */
  | { readonly type: "noticed" };

/** A step to execute. The first four go to the server, the next five move the cursor, and the rest branch. */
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

/** Return whether the cursor is advancing by itself, either in a replay or by following a running run. */
export const isMoving = ({ state, inPast, isReplaying }: Situation): boolean =>
  isReplaying || (!inPast && state === "running");

/** Return whether the run should pause after the effects of an action that is injected now. */
export const stopsAfterAction = ({ held, awaited }: Playback, situation: Situation): boolean =>
  !(isMoving(situation) || held) || awaited !== null;

/** Return whether an action that is injected now must go into a new branch instead of this run. */
export const actsInBranch = ({ isGuest }: Playback, { inPast, state }: Situation): boolean =>
  inPast || isGuest || state === "finished";

/** Return the playback state after `event`, followed by the commands that the caller must execute in order. */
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
      // Ending the hold keeps the cursor where the user put it. A run paused on the server must still be resumed later.
      return [{ ...playback, held: playback.held === "run" ? "run" : null }];
    case "commanded":
      return [{ ...INITIAL_PLAYBACK, isGuest: playback.isGuest }, "followLive"];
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
