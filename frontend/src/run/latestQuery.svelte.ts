/**
 * Fetches the answer to a query that changes faster than the server responds, such as the grade at a moving cursor.
 *
 * Only one request runs at a time. When it ends, the latest query is sent, and the queries in between are skipped.
 */
import type { Problem } from "../wire";
import { problem, ApiError } from "./api";

interface LatestOptions {
  /** The minimum time between two requests, in milliseconds. */
  readonly interval?: number;
  /** The number of answers to cache. Set this only if the answer to a query never changes. */
  readonly cacheSize?: number;
  /** Whether a new query clears the previous answer and aborts its request. */
  readonly clears?: boolean;
}

/** If `interval` is set, every request but the first waits at least this long, so that quick changes are combined. */
const MIN_DELAY_MS = 120;

export class LatestQuery<Answer> {
  /** The last answer received. Unless the option `clears` is set, it is kept while the next answer is loading. */
  answer: Answer | null = $state.raw(null);
  problem: Problem | null = $state.raw(null);
  loading = $state(false);

  private wanted: string | null = null;
  private sentAt = 0;
  private timer: ReturnType<typeof setTimeout> | null = null;
  private controller = new AbortController();
  private readonly cache = new Map<string, Answer>();

  constructor(
    private readonly fetch: (question: string, signal: AbortSignal) => Promise<Answer>,
    private readonly options: LatestOptions = {},
  ) {}

  /** Make `question` the current query, and fetch its answer soon. Passing null cancels an unsent request. */
  request(question: string | null): void {
    if (question === this.wanted) return;
    this.wanted = question;
    if (this.options.clears) this.clear();
    this.schedule();
  }

  /** Clear the error, and send the current query again. */
  retry(): void {
    this.problem = null;
    void this.send();
  }

  close(): void {
    clearTimeout(this.timer ?? undefined);
    this.controller.abort();
  }

  private clear(): void {
    this.controller.abort();
    this.controller = new AbortController();
    this.answer = this.problem = null;
    this.loading = false;
  }

  /** Schedule the next request. A newer query does not postpone it, because queries keep changing while a run plays. */
  private schedule(): void {
    const known = this.cache.get(this.wanted ?? "");
    if (known !== undefined) this.answer = known;
    if (known !== undefined || this.wanted === null || this.timer || this.loading) return;
    const { interval = 0 } = this.options;
    const wait = this.sentAt && interval ? Math.max(MIN_DELAY_MS, this.sentAt + interval - performance.now()) : 0;
    this.timer = setTimeout(() => void this.send(), wait);
  }

  private async send(): Promise<void> {
    const [question, { signal }] = [this.wanted, this.controller];
    this.timer = null;
    if (question === null) return;
    this.sentAt = performance.now();
    this.loading = true;
    try {
      const answer = await this.fetch(question, signal);
      if (signal.aborted) return;
      this.answer = answer;
      this.problem = null;
      if (this.cache.size >= (this.options.cacheSize ?? 0)) this.cache.clear();
      if (this.options.cacheSize) this.cache.set(question, answer);
    } catch (error) {
      if (signal.aborted) return;
      this.problem = error instanceof ApiError ? error.problem : problem(0, "No answer", String(error));
    }
    this.loading = false;
    if (this.wanted !== question) this.schedule();
  }
}
