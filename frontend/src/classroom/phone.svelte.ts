/** A phone in a lecture. It does without `run/api` and its sockets, so that a whole class loads it at once. */
import { guestHeader } from "../run/guestKey";
import type { Ballot, Problem, VoteBody } from "../wire";

/** In milliseconds. The server answers a waiting request after 25 seconds. */
const [WAIT_TIMEOUT, VOTE_TIMEOUT, MAX_PAUSE] = [35_000, 8_000, 3_000];

/** Wait a random time, so that not all phones ask at once. */
const pause = () => new Promise((resolve) => setTimeout(resolve, MAX_PAUSE * Math.random()));

export class Phone {
  ballot: Ballot | null = $state.raw(null);
  /** The last ballot with an open question, while the wall plays the run that answers it. */
  closed: Ballot | null = $state.raw(null);
  /** The vote that the server has not confirmed yet. */
  pending: VoteBody | null = $state.raw(null);
  /** Why there is no lecture, or why the last vote was not counted. */
  refusal = $state("");
  isOffline = $state(false);

  /** `url`: of the lecture's ballot. */
  constructor(private readonly url: string) {}

  /** Show each change of the lecture, as long as it exists. */
  async follow(): Promise<void> {
    for (;;) {
      const answer = await this.request(
        this.ballot && !this.isOffline ? `?version=${this.ballot.version}` : "",
        WAIT_TIMEOUT,
      );
      if (answer && "detail" in answer) return void ([this.ballot, this.refusal] = [null, answer.detail]);
      // Within a version only its own vote changes, and the answer to that may be newer.
      if (!answer || answer.version === this.ballot?.version) continue;
      this.show(answer);
      if (answer.poll?.right === null) await pause(); // or the first votes wait behind the whole class
    }
  }

  /** Send a vote until it has arrived; one request at a time, so that the last tap counts. */
  async vote(poll: number, choice: number): Promise<void> {
    const isSending = this.pending !== null;
    this.pending = { poll, choice };
    while (!isSending && this.pending) {
      const sent: VoteBody = this.pending;
      const answer = await this.request("", VOTE_TIMEOUT, { method: "POST", body: JSON.stringify(sent) });
      if (!answer) continue;
      if ("detail" in answer) this.refusal = answer.detail;
      else this.show(answer);
      if (this.pending === sent) this.pending = null;
    }
  }

  private show(ballot: Ballot): void {
    const before = this.ballot;
    if (ballot.version < (before?.version ?? 0)) return;
    this.closed = !ballot.poll && before?.poll?.right === null ? before : null;
    [this.ballot, this.refusal] = [ballot, ""];
  }

  /** Return the server's answer; null, after a pause, if it is worth another try. */
  private async request(query: string, timeout: number, init: RequestInit = {}): Promise<Ballot | Problem | null> {
    const headers = { "Content-Type": "application/json", ...guestHeader() };
    const answer = await fetch(this.url + query, {
      ...init,
      headers,
      cache: "no-store",
      signal: AbortSignal.timeout(timeout),
    })
      .then((response) => (response.status < 500 ? (response.json() as Promise<Ballot | Problem>) : null))
      .catch(() => null);
    this.isOffline = !answer || ("type" in answer && answer.type.endsWith(":busy"));
    if (!this.isOffline) return answer;
    await pause();
    return null;
  }
}
