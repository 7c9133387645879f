/** A `RunSource` for a run on the server. Updates and commands use Socket.IO, and queries use REST. */
import type { BranchBody, Control, Frame, Lesson, Problem, RunInfo } from "../wire";
import {
  fetchTopic,
  branchOff,
  userMessage,
  isNotYours,
  isProblem,
  previewRun,
  problem,
  readStory,
  UNAUTHORIZED,
} from "./api";
import type { Answers, RunSource, Topic } from "./source";
import { Run } from "./run.svelte";
import { guestKey } from "./guestKey";
import { askToken, token } from "./TokenDialog.svelte";
import type { ModelUpdate } from "./runModel";
import { type CommandSocket, transport } from "./transport";

/** How long to wait for the response to a command. All durations here are in milliseconds. */
const TIMEOUT_MS = 10_000;
/** Seeking can be slow, because a student's C++ is run again from its first tick for each past snapshot. */
const SEEK_TIMEOUT_MS = 60_000;
/** The server responds to a step only after computing all its ticks. The socket reports a lost connection sooner. */
const STEP_TIMEOUT_MS = 3_600_000;
const RETRY_DELAY_MS = 1_000;
const GATEWAY_TIMEOUT = 504;
const TOO_MANY_REQUESTS = 429;

const NO_ANSWER = problem(GATEWAY_TIMEOUT, "No answer", "The server did not answer in time. Try again.");
const NO_CONNECTION = problem(
  GATEWAY_TIMEOUT,
  "No connection",
  "There is no connection to the server. Try again when it is back.",
);

type Send<T> = (done: (error: Error | null, value: T | Problem) => void) => void;

const hasStatus = (answer: unknown, ...statuses: number[]): boolean =>
  isProblem(answer) && statuses.includes(answer.status);

/** Streams a run from the server, and subscribes again whenever the socket reconnects. */
export class SocketSource implements RunSource {
  readonly offline = false;
  private readonly socket: CommandSocket;
  private subscribing = false;
  /** Whether the connection has ended or failed. It is false during the first attempt to connect. */
  private isLost = false;
  /** For each command without a response, the function that ends it with a problem. */
  private readonly unanswered = new Set<(problem: Problem) => void>();
  /** The token that this connection sent. */
  private sentToken: string | null = null;

  constructor(
    private readonly run: string,
    private readonly update: (message: ModelUpdate) => void,
  ) {
    const auth = (sendAuth: (credentials: object) => void) =>
      sendAuth({ token: (this.sentToken = token()), guest: guestKey() });
    this.socket = transport.connect({ auth });
    this.socket.on("connect", () => {
      this.isLost = false;
      void this.watch();
    });
    this.socket.on("disconnect", () => this.onLost());
    this.socket.on("connect_error", () => this.onLost());
    this.socket.on("frame", (frame) => update({ type: "frame", frame }));
    this.socket.on("run", (info) => update({ type: "info", info }));
    this.socket.on("grade", (grade) => update({ type: "grade", grade }));
    this.socket.on("gone", (problem) => update({ type: "problem", problem }));
  }

  /** Subscribe to the run. The server responds with a complete frame, and then sends each new frame. */
  async watch(): Promise<void> {
    if (this.subscribing) return;
    this.subscribing = true;
    // The server may have to compute a long run again first.
    const busy = [GATEWAY_TIMEOUT, TOO_MANY_REQUESTS];
    const answer = await this.sendUntilFree<Frame>(busy, (done) =>
      this.socket.timeout(TIMEOUT_MS).emit("watch", { run: this.run }, done),
    );
    this.subscribing = false;
    if (hasStatus(answer, ...busy)) return; // The next "connect" event tries again.
    if (isProblem(answer)) {
      this.update({ type: "problem", problem: answer });
    } else {
      this.update({ type: "frame", frame: answer });
      this.update({ type: "linked", link: "live" });
    }
  }

  seek(tick: number): Promise<Frame | Problem> {
    return this.sendUntilFree([TOO_MANY_REQUESTS], (done) =>
      this.socket.timeout(SEEK_TIMEOUT_MS).emit("seek", { run: this.run, tick }, done),
    );
  }

  control(command: Control["command"], value: number | null = null): Promise<RunInfo | Problem> {
    const timeout = command === "step" ? STEP_TIMEOUT_MS : TIMEOUT_MS;
    return this.send((done) => this.socket.timeout(timeout).emit("control", { run: this.run, command, value }, done));
  }

  act(line: string | readonly string[]): Promise<RunInfo | Problem> {
    return this.send((done) => this.socket.timeout(TIMEOUT_MS).emit("act", { run: this.run, line }, done));
  }

  undo(): Promise<RunInfo | Problem> {
    return this.send((done) => this.socket.timeout(TIMEOUT_MS).emit("undo", { run: this.run }, done));
  }

  branch(branch: BranchBody): Promise<RunInfo> {
    return branchOff(this.run, branch);
  }

  canAnswer(): boolean {
    return true;
  }

  readonly preview = previewRun;

  fetch<T extends Topic>(topic: T, query?: string, signal?: AbortSignal): Promise<Answers[T]> {
    return fetchTopic(this.run, topic, query, signal);
  }

  story(onStory: (story: Lesson) => void, signal: AbortSignal): Promise<void> {
    return readStory(this.run, onStory, signal);
  }

  close(): void {
    this.socket.close();
  }

  private onLost(): void {
    this.isLost = true;
    // Socket.IO would send the buffered commands after reconnecting, when the user no longer expects them.
    this.socket.sendBuffer = [];
    for (const fail of this.unanswered) fail(NO_CONNECTION);
    this.update({ type: "linked", link: "lost" });
  }

  /** Send a command, and repeat it while the socket is connected and the response has a status in `busy`. */
  private async sendUntilFree<T>(busy: readonly number[], send: Send<T>): Promise<T | Problem> {
    let answer = await this.send(send);
    while (hasStatus(answer, ...busy) && this.socket.connected) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
      answer = await this.send(send);
    }
    return answer;
  }

  /** Send a command. If the server requires the access token, prompt for it if necessary and send the command again. */
  private async send<T>(send: Send<T>): Promise<T | Problem> {
    if (this.isLost) return NO_CONNECTION;
    const answer = await this.waitForAnswer(send);
    if (!isProblem(answer) || (isNotYours(answer) && token() === null)) return answer;
    if (answer.status !== UNAUTHORIZED || (token() === this.sentToken && !(await askToken())))
      return userMessage(answer);
    this.socket.disconnect().connect(); // The token is only sent when connecting.
    this.isLost = false;
    return this.send(send);
  }

  private waitForAnswer<T>(send: Send<T>): Promise<T | Problem> {
    return new Promise((resolve) => {
      const end = (answer: T | Problem) => {
        this.unanswered.delete(end);
        resolve(answer);
      };
      this.unanswered.add(end);
      send((error, value) => end(error ? NO_ANSWER : value));
    });
  }
}

/** Open the server's run `id` at snapshot `tick`. If `tick` is null, the cursor follows the newest snapshot. */
export const openRun = (id: string, tick: number | null): Run =>
  new Run(id, tick, (onUpdate) => new SocketSource(id, onUpdate));
