/** Holds the state of the state machine in playback.ts, passes events to it, and executes its commands. */
import { untrack } from "svelte";
import {
  type Command,
  INITIAL_PLAYBACK,
  type Playback,
  type PlaybackEvent,
  type Situation,
  transition,
} from "./playback";

/** The time that a user who is about to press *Pause* needs to notice that the page has already paused. */
const REACTION_MS = 1200;

/** The function that executes each command. If it returns a promise, the next command waits for that promise. */
type Commands = Readonly<Record<Command, () => Promise<unknown> | void>>;

export class PlaybackDriver {
  /** This is not a `$state`, because a component that is being destroyed would read an outdated value. */
  state = INITIAL_PLAYBACK;
  /** A reactive copy of `state` for the views. Only `update` writes the two, so they are always equal. */
  shown = $state.raw(INITIAL_PLAYBACK);

  constructor(
    private readonly getSituation: () => Situation,
    private readonly commands: Commands,
  ) {}

  update(changes: Partial<Playback>): void {
    this.state = { ...this.state, ...changes };
    this.shown = this.state;
  }

  /** Pass an event to the state machine, and execute the resulting commands in order. */
  async handle(event: PlaybackEvent): Promise<void> {
    const [state, ...commands] = untrack(() => transition(this.state, event, this.getSituation()));
    this.update(state);
    if (event.type === "playedOut" && state.hasJustStopped)
      setTimeout(() => void this.handle({ type: "noticed" }), REACTION_MS);
    for (const command of commands) {
      const request = this.commands[command]();
      if (request) await request;
    }
  }
}
