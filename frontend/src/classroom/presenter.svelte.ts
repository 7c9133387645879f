/** The presenter's side of a lecture. One lecture can span several lessons, so that the class joins only once. */
import { ROOT } from "../routing/routes";
import { ApiError, openLecture, readLecture, showQuestion } from "../run/api";
import { showToast } from "../ui/toasts.svelte";
import type { Lecture, ShowQuestionBody } from "../wire";

const STORAGE_KEY = "lecture";
const PRESENTED_KEY = "lecture.presented";

class Presenter {
  code: string | null = $state(sessionStorage.getItem(STORAGE_KEY));
  lecture: Lecture | null = $state.raw(null);
  dialog: "invitation" | "results" | null = $state(null);
  isOffline = $state(false);
  /** Whether `end` is waiting for the server. */
  isEnding = $state(false);
  /** Why the last call of `end` has failed, or "". */
  endError = $state("");
  readonly url = $derived(`${location.origin}${ROOT}/join/${this.code}`);

  /**
   * The updates that the server has not received yet. None may be skipped, because any of them may reveal an answer.
   */
  private unsent: ShowQuestionBody[] = [];
  private syncing: Promise<void> | null = null;

  /** Show the invitation dialog, and open a new lecture first if there is none. */
  async invite(title: string): Promise<void> {
    try {
      this.enter(this.code ?? (await openLecture(title)).code);
      this.dialog = "invitation";
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showToast(error.message, "The class was not invited", "bad");
    }
  }

  /** Record that the lecture presents this lesson. Returns false if it already did, as after a page reload. */
  beginLesson(title: string): boolean {
    const lesson = `${this.code} ${title}`;
    const isNew = sessionStorage.getItem(PRESENTED_KEY) !== lesson;
    sessionStorage.setItem(PRESENTED_KEY, lesson);
    return isNew;
  }

  /** Send the state of the presenter's screen to the phones. */
  show(wall: ShowQuestionBody): void {
    this.unsent.push(wall);
    void this.sync();
  }

  /** Send the pending updates to the server, and fetch the current votes. Only one such exchange runs at a time. */
  sync(): Promise<void> {
    return (this.syncing ??= this.exchange().finally(() => (this.syncing = null)));
  }

  private async exchange(): Promise<void> {
    const { code, unsent } = this;
    if (!code || this.isEnding) return;
    try {
      if (!unsent.length) this.lecture = await readLecture(code);
      await this.sendUnsent(code);
      this.isOffline = false;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const { status, type } = error.problem;
      this.isOffline = !status || status >= 500 || type.endsWith(":busy");
      if (this.isOffline) return;
      unsent.shift();
      showToast(error.message, "Could not send the change to the phones", "bad");
      if (status === 404) this.forget();
    }
  }

  /** Show each phone its score, and leave the lecture. Unless the server confirms this, the lecture stays open. */
  async end(): Promise<void> {
    const { code } = this;
    if (!code || this.isEnding) return;
    this.isEnding = true;
    this.endError = "";
    try {
      // The scores depend on the updates that reveal an answer, so those go first.
      await this.syncing;
      await this.sendUnsent(code);
      await showQuestion(code, { over: true });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // The dialog would hide a toast, but the user may have closed the dialog meanwhile.
      if (this.dialog) this.endError = error.message;
      else showToast(error.message, "The lecture has not ended", "bad");
      return;
    } finally {
      this.isEnding = false;
    }
    this.forget();
    showToast("The phones show their scores.", "Lecture ended", "good", { name: "Undo", run: () => this.enter(code) });
  }

  private async sendUnsent(code: string): Promise<void> {
    const { unsent } = this;
    for (; unsent[0]; unsent.shift()) this.lecture = await showQuestion(code, unsent[0]);
  }

  private enter(code: string): void {
    this.code = code;
    sessionStorage.setItem(STORAGE_KEY, code);
  }

  private forget(): void {
    sessionStorage.removeItem(STORAGE_KEY);
    this.endError = "";
    [this.code, this.lecture, this.dialog, this.unsent] = [null, null, null, []];
  }
}

/** The lecture that this browser tab presents. */
export const presenter = new Presenter();
