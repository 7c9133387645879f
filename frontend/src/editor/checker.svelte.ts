/** Validates a scenario with the server's parser while the user types. */
import { checkText, ApiError } from "../run/api";
import type { CheckedConf, NodeSetting } from "../wire";

/** Milliseconds without input before a text is checked. */
export const DEBOUNCE_MS = 250;

/** Holds the latest validation result for a scenario's text. Responses to outdated requests are ignored. */
export class Checker {
  /** The latest result from the server. `checkedText` is the text that it belongs to. */
  result: CheckedConf | null = $state.raw(null);
  checkedText = $state("");
  /** The node's constants from the last valid text, so that their form stays visible while the text has an error. */
  constants: readonly NodeSetting[] = $state.raw([]);
  /** The names such as `loss` that need a number. Like `constants`, they stay while the text has another error. */
  names: readonly string[] = $state.raw([]);
  /** The error message if the request itself failed, or else an empty string. */
  failed = $state("");
  private timer: ReturnType<typeof setTimeout> | undefined;
  private requests = 0;
  private latestCheck = Promise.resolve();

  constructor(private readonly ask: typeof checkText = checkText) {}

  /** Schedule a check of `text` after a short delay. It replaces any check that is still pending. */
  check(name: string, text: string): void {
    clearTimeout(this.timer);
    const request = ++this.requests;
    this.timer = setTimeout(() => void this.send(name, text, request), DEBOUNCE_MS);
  }

  /** Check `text` without a delay. If a later call replaces this check, wait for that call's result instead. */
  async checkNow(name: string, text: string): Promise<void> {
    clearTimeout(this.timer);
    this.latestCheck = this.send(name, text, ++this.requests);
    let awaited;
    while (awaited !== this.latestCheck) await (awaited = this.latestCheck);
  }

  close(): void {
    clearTimeout(this.timer);
    this.requests += 1;
  }

  private async send(name: string, text: string, request: number): Promise<void> {
    try {
      const result = await this.ask(name, text);
      if (request !== this.requests) return;
      [this.result, this.checkedText, this.failed] = [result, text, ""];
      if (!result.problems.length || result.names.length)
        [this.constants, this.names] = [result.constants, result.names];
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (request === this.requests) this.failed = error.problem.detail || error.problem.title;
    }
  }
}
