/** The time cursor, which selects the snapshot on screen. Snapshot n is the state after n ticks. */
import { lastTickOf, snapshotAfter } from "../routing/routes";
import { Zoom } from "../ui/zoom.svelte";
import { MAX_PACE, USUAL_QUIET_TICKS } from "../wire";
import { type MarkKind, nextSnapshot, previousSnapshot } from "./history";

/** The playback speeds in ticks per second, where 0 means as fast as possible. Playback slows down after events. */
export const SPEEDS: readonly (readonly [speed: number, name: string])[] = [
  [5, "slow"],
  [20, "normal"],
  [80, "fast"],
  [0, "fastest"],
];
export const NORMAL_SPEED = SPEEDS[1]![0];

/** The number of ticks that the time axis shows when fully zoomed in. */
const FEWEST_TICKS = 10;

/** Moves through snapshots by stepping, jumping and replaying. Both `Run` and the comparison of two runs extend it. */
export abstract class Cursor {
  /** Whether the page is replaying, that is, advancing the cursor through existing snapshots. */
  playing = $state(false);
  /** The kind of timeline mark that the "next" and "previous" buttons and keys jump to. */
  jumpTo: MarkKind = $state("any");

  /** Counts the calls of `play`, so that an older animation loop stops when a newer one starts. */
  private playbacks = 0;

  /** Number of the snapshot that is shown or being fetched. */
  abstract readonly cursor: number;
  /** The tick number to display, which is the last tick in the snapshot at the cursor. */
  get tick(): number {
    return lastTickOf(this.cursor);
  }

  /** Number of the last snapshot. */
  abstract readonly end: number;
  /** The length of the time axis in ticks. */
  abstract readonly ticks: number;
  /** The part of the time axis that the timeline and all charts show. */
  readonly zoom = new Zoom(() => [0, this.ticks], FEWEST_TICKS);
  /** Move the cursor to the snapshot with this number, without stopping a replay. */
  abstract seek(snapshot: number): void;
  /** Return the ticks of all timeline marks of the given kind. */
  protected abstract ticksOf(kind: MarkKind): readonly number[];

  /** Like `cursor`, but updated at once, because key presses can repeat faster than animation frames. */
  protected get position(): number {
    return this.cursor;
  }

  /** Stop any replay, and move the cursor to snapshot `tick`. */
  goTo(tick: number): void {
    this.playing = false;
    this.seek(tick);
  }

  goToEnd(): void {
    this.goTo(this.end);
  }

  /** Show the final snapshot of the run, even if it has to be computed first. */
  skipToEnd(): void {
    this.goToEnd();
  }

  /** Stop any replay, and show the state at the end of `tick`. */
  goToMark(tick: number): void {
    this.goTo(snapshotAfter(tick));
  }

  move(ticks: number): void {
    this.goTo(this.position + ticks);
  }

  /** Stop any replay, and jump to the next (1) or previous (-1) timeline mark of the given kind. */
  toMark(direction: 1 | -1, kind: MarkKind = this.jumpTo): void {
    const to = (direction > 0 ? nextSnapshot : previousSnapshot)(this.ticksOf(kind), this.position);
    this.playing = false;
    if (to !== null) this.seek(to);
  }

  togglePlay(): void {
    if (this.playing) this.playing = false;
    else this.play(NORMAL_SPEED);
  }

  /**
   * Replay from the cursor to the newest snapshot, at about `speed` ticks per second.
   *
   * The replay slows down after events and speeds up between them, as the server does in a live run.
   */
  play(speed: number): void {
    const eventful = new Set(this.ticksOf("any").map(snapshotAfter));
    let [due, last, budget] = [this.position, performance.now(), 0];
    let lastEvent = Math.max(0, ...[...eventful].filter((tick) => tick <= due));
    const playback = ++this.playbacks;
    this.playing = true;
    const advance = (now: number) => {
      if (!this.playing || playback !== this.playbacks) return;
      budget += (Math.max(0, now - last) / 1000) * speed;
      last = now;
      for (; due < this.end; due++) {
        if (eventful.has(due)) lastEvent = due;
        const cost = Math.min(MAX_PACE, Math.max(1 / MAX_PACE, USUAL_QUIET_TICKS / (due - lastEvent)));
        if (budget < cost) break;
        budget -= cost;
      }
      if (due !== this.position) this.follow(due);
      this.playing = this.position < this.end;
      if (this.playing) requestAnimationFrame(advance);
    };
    requestAnimationFrame(advance);
  }

  /** Move the cursor to snapshot `due`. `play` calls this whenever the replay advances. */
  protected follow(due: number): void {
    this.seek(due);
  }
}
