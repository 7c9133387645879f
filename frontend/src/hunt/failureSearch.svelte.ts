/** Starts and stops a failure search on the server, and polls it for progress and findings. */
import { endHunt, readHunt, ApiError, startHunt } from "../run/api";
import type { Assumption, Hunt, Problem } from "../wire";

/** Milliseconds between two polls. The server cancels a search that no page polls. */
const POLL_INTERVAL_MS = 400;

/** The options of a non-strict search: look for any inconsistent answer, using the faults that most often cause one. */
const ANY_FAILURE = { promise: ["consistency"], faults: ["partition", "churn", "replicas", "mixed"] };

class FailureSearch {
  /** The progress and findings of the latest search, or null until the server has reported on it. */
  latest: Hunt | null = $state.raw(null);
  problem: Problem | null = $state.raw(null);
  /**
   * The node's assumptions about faults. They stay while `latest` is reset, so that their checkboxes keep the focus.
   */
  assumptions: readonly Assumption[] = $state.raw([]);
  /**
   * The whole seconds from the start of the latest search to the server's last answer.
   *
   * It shows that the search is alive, because slow code such as C++ can take many seconds for one step.
   */
  seconds = $state(0);
  private startedAt = 0;
  /** The scenario of the latest search. `seed` grows with each search of it, so that each tries different faults. */
  private text = "";
  private seed = 0;
  private wasStrict = false;
  private requests = 0;
  /** The id of the running job, which must end before another can start. It is empty if no job is running. */
  private job = "";
  /** The latest start or stop request. The next one waits for it, because the server runs one search at a time. */
  private turn: Promise<unknown> = Promise.resolve();

  readonly running = $derived(this.latest?.state === "running");

  /**
   * Start a search of the scenario `text`, unless the latest search had the same `text` and `strict`, and has results.
   * Closing the dialog stops a search, perhaps before it has any.
   */
  open(name: string, text: string, strict: boolean): void {
    const hasResults = this.latest?.state === "done" || Boolean(this.latest?.findings.length);
    if (text !== this.text || strict !== this.wasStrict || !hasResults) void this.start(name, text, strict);
  }

  /**
   * Cancel any running search, and start another with a new seed. Resolves when that search ends or is replaced.
   *
   * @param strict Whether to look only for violated guarantees, rather than for any inconsistent answer.
   */
  async start(name: string, text: string, strict: boolean): Promise<void> {
    if (text !== this.text) [this.seed, this.assumptions] = [0, []];
    this.text = text;
    this.wasStrict = strict;
    this.startedAt = performance.now();
    this.latest = this.problem = null;
    const allow = this.assumptions.length
      ? this.assumptions.filter((entry) => entry.is_dropped).map((entry) => entry.name)
      : null;
    const body = { name, text, seed: ++this.seed, allow, ...(strict ? {} : ANY_FAILURE) };
    await this.follow(async () => {
      await this.cancel();
      const hunt = await startHunt(body);
      this.job = hunt.job;
      return hunt;
    });
  }

  /** Turn one of the node's assumptions off or back on, and restart the search of the scenario `name` and `text`. */
  async toggle(assumption: string, name: string, text: string): Promise<void> {
    this.assumptions = this.assumptions.map((entry) =>
      entry.name === assumption ? { ...entry, is_dropped: !entry.is_dropped } : entry,
    );
    await this.start(name, text, true);
  }

  /** Stop the search, and keep the findings that it has made so far. */
  async stop(): Promise<void> {
    await this.follow(async () => {
      const job = (await this.cancel()) || this.latest?.job;
      return job && (this.running || !this.latest) ? readHunt(job) : null;
    });
  }

  /** End the running job on the server, and return its id, or "" if there is none. It may have finished already. */
  async cancel(): Promise<string> {
    const job = this.job;
    this.job = "";
    if (job) await endHunt(job);
    return job;
  }

  /**
   * Call `send` after the previous request has finished. Then poll the search until it ends or a newer call takes over.
   */
  private async follow(send: () => Promise<Hunt | null>): Promise<void> {
    const request = ++this.requests;
    const response = this.turn.then(send);
    this.turn = response.catch(() => null);
    try {
      let hunt = await response;
      while (hunt && request === this.requests) {
        this.latest = hunt;
        this.seconds = Math.floor((performance.now() - this.startedAt) / 1000);
        if (!this.assumptions.length) this.assumptions = hunt.assumptions;
        if (hunt.state !== "running") return void (this.job = "");
        await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
        if (request === this.requests) hunt = await readHunt(hunt.job);
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (request === this.requests) this.problem = error.problem;
    }
  }
}

export const failureSearch = new FailureSearch();

// The server runs one search at a time, so an abandoned search would block the next one, such as after a reload.
globalThis.addEventListener?.("pagehide", () => void failureSearch.cancel().catch(() => {}));
