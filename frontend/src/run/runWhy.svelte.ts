/** The state of the *Why?* panel: the explanation, its open step, and where the cursor returns to afterwards. */
import { lastTickOf } from "../routing/routes";
import type { Explanation } from "../wire";
import type { Cursor } from "./cursor.svelte";
import { LatestQuery } from "./latestQuery.svelte";
import type { RunSource } from "./source";

interface OpenStep {
  /** The index among the visible steps. */
  readonly index: number;
  /** The tick to which the cursor was moved for this step. */
  readonly tick: number;
}

interface Origin {
  /** The snapshot at the cursor, or null if the cursor followed the newest snapshot. */
  readonly pastTick: number | null;
}

export class RunWhy {
  /** Fetches and holds the full explanation for the open question. */
  readonly query: LatestQuery<Explanation>;
  /** Whether the user has asked for the steps of the explanation that are only details. */
  showsDetails = $state(false);
  /** Whether the cursor is already placed for the open explanation, by one of its steps or by a tick in the URL. */
  isMomentShown = false;
  /** Where the cursor was when the user opened the panel. It is null if a URL opened the panel. */
  origin: Origin | null = null;
  private opened: OpenStep | null = $state.raw(null);

  /** The index of the step that is open, or null if none is. */
  readonly step: number | null = $derived(this.opened?.index ?? null);
  /** The explanation with only the visible steps, so that the list and the diagram number them alike. */
  readonly explanation: Explanation | null = $derived.by(() => {
    const { answer } = this.query;
    if (!answer || this.showsDetails) return answer;
    return { ...answer, steps: answer.steps.filter((step) => step.importance !== "detail") };
  });

  constructor(
    source: RunSource,
    private readonly cursor: Cursor,
  ) {
    this.query = new LatestQuery((question, signal) => source.fetch("why", question, signal), { clears: true });
  }

  /** Fetch the explanation for `question`. It starts with its details hidden and no step open. */
  load(question: string | null): void {
    this.opened = null;
    this.showsDetails = false;
    this.query.request(question);
  }

  /** Open the visible step at `index`, and move the cursor to `tick` (by default, the step's tick). */
  openStep(index: number, tick?: number): void {
    const step = this.explanation?.steps[index];
    if (!step) return;
    this.isMomentShown = true;
    this.opened = { index, tick: tick ?? step.tick };
    this.cursor.goToMark(this.opened.tick);
  }

  /** Move the cursor to the `tick` of an explanation that has no steps, unless it is already placed. */
  showTick(tick: number | null): void {
    if (tick === null || this.isMomentShown) return;
    this.isMomentShown = true;
    this.opened = { index: 0, tick };
    this.cursor.goToMark(tick);
  }

  /** Show or hide the details. The open step stays open if it is still visible, although its index changes. */
  toggleDetails(): void {
    const stepsBefore = this.explanation?.steps ?? [];
    this.showsDetails = !this.showsDetails;
    if (!this.opened) return;
    const index = this.explanation?.steps.indexOf(stepsBefore[this.opened.index]!) ?? -1;
    this.opened = index < 0 ? null : { ...this.opened, index };
  }

  /** Move the cursor back to `origin` if its snapshot, `position`, still shows the open step. */
  restoreCursor(position: number): void {
    const isAtStep = this.opened?.tick === lastTickOf(position);
    if (!isAtStep || !this.origin) return;
    const { pastTick } = this.origin;
    // Snapshot 0, which only a URL can name, is empty and not worth returning to.
    if (pastTick === null) this.cursor.goToEnd();
    else if (pastTick > 0) this.cursor.goTo(pastTick);
  }
}
