/** The time cursor: shared by a run and by two runs side by side. */
import { lastTickOf, snapshotAfter } from "../routing/routes";
import { Zoom } from "../ui/zoom.svelte";
import { MAX_PACE, USUAL_QUIET_TICKS } from "../wire";
import { type MarkKind, nextSnapshot, previousSnapshot } from "./history";

/** Speeds in ticks per second, slower where events happen; 0: as fast as possible. */
export const SPEEDS: readonly (readonly [speed: number, name: string])[] = [
  [5, "slow"],
  [20, "normal"],
  [80, "fast"],
  [0, "fastest"],
];
export const NORMAL = SPEEDS[1]![0];

/** Ticks on the time axis at the highest zoom. */
const FEWEST_TICKS = 10;

export abstract class Cursor {
  /** The page advances the cursor. */
  playing = $state(false);
  /** Kind of marks that the next and previous buttons and keys go to. */
  jumpTo: MarkKind = $state("any");

  /** Number of calls of `play`: only the last one moves the cursor. */
  private playbacks = 0;

  /** Number of the snapshot that is shown or being fetched. */
  abstract readonly cursor: number;
  /** Last tick in that snapshot: the one to display. */
  get tick(): number {
    return lastTickOf(this.cursor);
  }

  /** Number of the last snapshot. */
  abstract readonly end: number;
  /** Length of the time axis, and the part of it that the timeline and all charts show. */
  abstract readonly ticks: number;
  readonly zoom = new Zoom(() => [0, this.ticks], FEWEST_TICKS);
  /** Show a snapshot by its number. */
  abstract seek(snapshot: number): void;
  /** Ticks of all marks of a kind. */
  protected abstract ticksOf(kind: MarkKind): readonly number[];

  /** Like `cursor`, but up to date before the next frame is drawn: keys may repeat faster than frames. */
  protected get position(): number {
    return this.cursor;
  }

  /** Pause and show a snapshot. */
  goTo(tick: number): void {
    this.playing = false;
    this.seek(tick);
  }

  goToEnd(): void {
    this.goTo(this.end);
  }

  /** Show the last snapshot of the whole run, also if it has to be computed first. */
  skipToEnd(): void {
    this.goToEnd();
  }

  /** Pause and show the first snapshot that contains `tick`. */
  goToMark(tick: number): void {
    this.goTo(snapshotAfter(tick));
  }

  move(ticks: number): void {
    this.goTo(this.position + ticks);
  }

  /** Go to the next (1) or previous (-1) mark of a kind. */
  toMark(direction: 1 | -1, kind: MarkKind = this.jumpTo): void {
    const to = (direction > 0 ? nextSnapshot : previousSnapshot)(this.ticksOf(kind), this.position);
    this.playing = false;
    if (to !== null) this.seek(to);
  }

  togglePlay(): void {
    if (this.playing) this.playing = false;
    else this.play(NORMAL);
  }

  /**
   * Play from here at `speed` ticks per second, to the end.
   *
   * It slows down around events and speeds up between them, as the server does in a live run.
   */
  play(speed: number): void {
    const eventful = new Set(this.ticksOf("any").map(snapshotAfter));
    let [due, last, budget] = [this.position, performance.now(), 0];
    let event = Math.max(0, ...[...eventful].filter((tick) => tick <= due));
    const playback = ++this.playbacks;
    this.playing = true;
    const advance = (now: number) => {
      if (!this.playing || playback !== this.playbacks) return;
      budget += (Math.max(0, now - last) / 1000) * speed;
      last = now;
      for (; due < this.end; due++) {
        if (eventful.has(due)) event = due;
        const cost = Math.min(MAX_PACE, Math.max(1 / MAX_PACE, USUAL_QUIET_TICKS / (due - event)));
        if (budget < cost) break;
        budget -= cost;
      }
      if (due !== this.position) this.follow(due);
      this.playing = this.position < this.end;
      if (this.playing) requestAnimationFrame(advance);
    };
    requestAnimationFrame(advance);
  }

  /** Show the next snapshot while playing. */
  protected follow(due: number): void {
    this.seek(due);
  }
}
