/** The client for students' phones. It avoids `run/api` and its sockets, so that a whole class can load it at once. */
import { guestHeader } from "../run/guestKey";
import type { Ballot, Problem, VoteBody } from "../wire";

/** These are in milliseconds. `WAIT_TIMEOUT` must exceed the 25 seconds for which the server holds a long poll. */
const [WAIT_TIMEOUT, VOTE_TIMEOUT, MAX_PAUSE] = [35_000, 8_000, 3_000];

/** Wait for a random time, so that the phones do not all send requests at once. */
const pause = () => new Promise((resolve) => setTimeout(resolve, MAX_PAUSE * Math.random()));

/** Follows a lecture by long polling, and sends one student's votes. */
export class Phone {
  ballot: Ballot | null = $state.raw(null);
  /** The ballot whose vote has just closed. It is set while the presenter plays the run up to the answer. */
  closed: Ballot | null = $state.raw(null);
  /** The vote that the server has not confirmed yet. */
  pending: VoteBody | null = $state.raw(null);
  /** Why there is no lecture, or why the last vote was not counted. */
  refusal = $state("");
  isOffline = $state(false);

  /** `url` is the API endpoint of the lecture's ballot. */
  constructor(private readonly url: string) {}

  /** Poll the server and update `ballot` with each change, for as long as the lecture exists. */
  async follow(): Promise<void> {
    for (;;) {
      const answer = await this.request(
        this.ballot && !this.isOffline ? `?version=${this.ballot.version}` : "",
        WAIT_TIMEOUT,
      );
      if (answer && "detail" in answer) return void ([this.ballot, this.refusal] = [null, answer.detail]);
      // Within one version, only this phone's vote can change. The response to that vote may be newer than this one.
      if (!answer || answer.version === this.ballot?.version) continue;
      this.show(answer);
      // Pause before polling again, so that the first votes do not queue behind the polls of the whole class.
      if (answer.poll?.right === null) await pause();
    }
  }

  /** Send a vote, and retry until the server responds. Requests are sent one at a time, so that the last tap counts. */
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

  /** Return the server's response. If the server is unreachable, failing or busy, pause and return null for a retry. */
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
