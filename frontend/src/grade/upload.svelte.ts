/**
 * Uploads logs or C++ programs for grading, and tracks the progress for `UploadDialog`.
 *
 * A cancelled upload must leave its class as it was. Once the server has the whole request, closing the connection
 * would leave us without an answer on whether it was stored. So from then on we wait for the answer, and undo it.
 */
import { gradeRoute } from "../routing/routes";
import { router } from "../routing/router.svelte";
import {
  ApiError,
  cancelProgramGrading,
  deleteGrading,
  listClasses,
  mayGradePrograms,
  problem,
  readGrading,
  readLog,
  readProgramGrading,
  sendFiles,
  withdrawHandIn,
} from "../run/api";
import { joinWords } from "../run/phrasing";
import { showToast } from "../ui/toasts.svelte";
import type { LogGrading, Problem, ProgramGrading, Proposal } from "../wire";
import { detailsOf, titleOf } from "./classNames";
import { type FileWithPath, folderOf, labelOf, splitTables, withoutBuildOutputs, withoutHidden, zip } from "./files";
import { listExtras, NO_PROGRAMS, optionsOf, requestOf, type Settings, settingsOf } from "./settings";
import { staff } from "./staff.svelte";

export type Phase =
  | { readonly name: "idle" }
  | { readonly name: "packing"; readonly done: number; readonly of: number }
  | { readonly name: "building"; readonly done: number; readonly of: number; readonly warnings: readonly string[] }
  | { readonly name: "sending"; readonly share: number }
  | { readonly name: "reading" | "grading" | "cancelling" }
  | { readonly name: "confirming"; readonly refusal: Problem | null }
  | { readonly name: "rejected" | "uncancelled"; readonly problem: Problem };

/** A stored class, as the form offers it. */
export interface ClassChoice {
  readonly id: string;
  readonly title: string;
  readonly work: Settings["work"];
}

/** An upload whose settings are confirmed in a form. */
interface Draft {
  readonly files: readonly FileWithPath[];
  readonly proposal: Proposal;
  /** Whether the server builds programs. */
  readonly canBuild: boolean;
  readonly settings: Settings;
  /** The classes that the upload may continue, newest first. */
  readonly classes: readonly ClassChoice[];
  /** The id of the result, once the files have been graded. */
  readonly grading?: string;
}

/** The time between status requests while the server grades programs. */
const POLL_INTERVAL_MS = 500;
/** The status of a problem that does not come from an HTTP error response. */
const NO_STATUS = 0;
const UNREADABLE = "The files could not be read. Choose them again.";
const NO_LOGS = "There is no log or program among the files.";

const refusal = (title: string, detail: string) => new ApiError(problem(NO_STATUS, title, detail));

/** Return whether the server has answered that it does not accept the upload. It has then stored nothing. */
const isRefused = (error: unknown): boolean =>
  error instanceof ApiError && error.problem.status >= 400 && error.problem.status < 500;

/** Resolve when it is time for the next status request, or as soon as the user cancels. */
function pause(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      signal.removeEventListener("abort", end);
      resolve();
    };
    setTimeout(end, POLL_INTERVAL_MS);
    signal.addEventListener("abort", end);
  });
}

const choiceOf = ({ id, rules }: LogGrading): ClassChoice => ({
  id,
  title: "this class",
  work: rules ? "programs" : "logs",
});

/** Return the stored classes that have the students and the assignment of `proposal`. */
async function listChoices({ is_class, classes: works }: Proposal): Promise<ClassChoice[]> {
  if (!is_class || !Object.keys(works).length) return [];
  const { classes } = await listClasses();
  return classes.flatMap((stored) => {
    const work = works[stored.id];
    return work ? [{ id: stored.id, title: `${titleOf(stored)} (${detailsOf(stored)})`, work }] : [];
  });
}

class Upload {
  phase: Phase = $state.raw({ name: "idle" });
  /** Describes the upload in the dialog's title: a file or folder name, or the number of files. */
  label = $state("");
  /** The result of the last upload, kept so that the grading page does not have to fetch it again. */
  newest: LogGrading | null = $state.raw(null);
  /** The uploaded log, if its scenario was not detected. It is kept for a retry, as the server does not store it. */
  unclear: { readonly grading: string; readonly file: File } | null = $state.raw(null);
  /** The last uploaded class. It is kept so that staff can grade it again with other settings. */
  draft: Draft | null = $state.raw(null);
  /** The class that the last upload has continued, and the hand-in that it has added, or 0 for none. */
  continued: { readonly grading: string; readonly handIn: number } | null = $state.raw(null);
  /** The zip of each packed folder, which is sent once for the proposal and again for grading. */
  private archives = new WeakMap<readonly FileWithPath[], File>();
  private singleLog: File | null = null;
  private stop = new AbortController();
  /** Whether the server has all files of the upload in progress, so that it may store their grades. */
  private isSent = false;

  /**
   * Upload files and open their grades. Does nothing if an upload is already in progress.
   *
   * The server proposes how to grade the files. For a class, staff must `confirm` that. Errors are reported through
   * `phase`. If staff add the files to the class `target`, even one student's work is confirmed.
   */
  async start(dropped: Promise<readonly FileWithPath[]> | readonly FileWithPath[], target?: LogGrading): Promise<void> {
    if (this.phase.name !== "idle" && this.phase.name !== "rejected") return;
    this.draft = null;
    await this.attempt(async (signal) => {
      const { files, ...tables } = splitTables(withoutBuildOutputs(withoutHidden(await dropped)));
      this.label = labelOf(files);
      this.singleLog = files.length === 1 ? files[0]!.file : null;
      if (!files.length) throw refusal("No logs", NO_LOGS);
      if (files.every(({ path }) => /^[^/]*\.py$/i.test(path)))
        throw refusal(
          "Nodes cannot be uploaded",
          `A server never runs a node from an upload. On your own machine, run: ringscope serve ${shellWord(files[0]!.path)}`,
        );
      const form = await this.form({ file: files, roster: tables.roster }, signal);
      const proposal: Proposal = await sendFiles(
        "/grade-proposal",
        form,
        (share) => this.showProgress(share, "reading"),
        signal,
      );
      const canBuild = await mayGradePrograms();
      const classes = target ? [choiceOf(target)] : await listChoices(proposal);
      signal.throwIfAborted();
      const settings = $state(settingsOf(proposal, tables));
      // A download that is dropped on the page of its class most likely continues that class.
      const chosen = target ? classes[0] : classes.find(({ id }) => id === staff.shownClass);
      if (chosen) Object.assign(settings, optionsOf(proposal, chosen.work), { continued: chosen.id });
      const isPrograms = settings.work === "programs";
      if (target || proposal.is_class || (isPrograms && canBuild && proposal.needs_skeleton)) {
        this.draft = { files, proposal, canBuild, settings, classes };
        return this.reopen();
      }
      if (isPrograms && !canBuild) {
        if (!proposal.logs) throw refusal("No logs", NO_PROGRAMS);
        showToast(NO_PROGRAMS, "Only the logs are graded", "bad");
        settings.work = "logs";
      }
      if (!proposal.programs && !proposal.logs) throw refusal("No logs", NO_LOGS);
      await this.grade(files, settings, signal);
    });
  }

  /** Show the settings form for `draft`. */
  reopen(): void {
    this.phase = { name: "confirming", refusal: null };
  }

  /** Grade `draft` with the settings in the form. If the server refuses, the form opens again. */
  async confirm(): Promise<void> {
    const { files, settings } = this.draft!;
    await this.attempt((signal) => this.grade(files, settings, signal));
  }

  /** Grade a single log again as the given scenario. `log` is the file, or the replay id of a log on the server. */
  async retryAs(scenario: string, name: string, log: File | string): Promise<void> {
    await this.attempt(async (signal) => {
      this.label = name;
      this.draft = null;
      const form = new FormData();
      form.append("log", typeof log === "string" ? await readLog(log) : log, name);
      form.append("conf", scenario);
      const grading = await this.send<LogGrading>("/grade-log", form, signal);
      if (grading && !signal.aborted) this.finish(grading);
    });
  }

  /** Cancel the upload in progress, or dismiss the error of a failed upload. */
  cancel(): void {
    // One student's upload changes no class, so nobody has to wait until it is taken back.
    const mustWait = this.isSent && this.draft !== null;
    this.stop.abort();
    this.phase = { name: mustWait ? "cancelling" : "idle" };
  }

  /** Forget the last upload, because its class has changed. Grading its files again would undo a withdrawal. */
  forget(): void {
    this.draft = null;
    this.continued = null;
  }

  private async attempt(grade: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = (this.stop = new AbortController());
    this.isSent = false;
    this.phase = { name: "sending", share: 0 };
    let failure: unknown = null;
    try {
      await grade(signal);
    } catch (error) {
      failure = error;
    }
    if (signal !== this.stop.signal) return; // The user has cancelled, and has begun another upload.
    this.isSent = false;
    if (signal.aborted) this.endCancellation(failure);
    else if (failure) this.fail(failure);
  }

  private endCancellation(failure: unknown): void {
    if (this.phase.name !== "cancelling") return;
    if (failure) {
      const detail = `The upload may be stored. Reload the page, and check the class. ${(failure as Error).message}`;
      this.showUncancelled(detail);
    } else {
      this.phase = { name: "idle" };
      showToast(`The work in ${this.label} does not count.`, "Upload cancelled");
    }
  }

  private showUncancelled(detail: string): void {
    this.phase = { name: "uncancelled", problem: problem(NO_STATUS, "Not fully cancelled", detail) };
  }

  private showProgress(share: number, next: "reading" | "grading"): void {
    this.phase = share < 1 ? { name: "sending", share } : { name: next };
  }

  /**
   * Send files for grading. `signal` aborts the request only until the server has all of it.
   *
   * Resolves to null if the user has cancelled and the server has refused the upload.
   */
  private async send<T>(path: string, form: FormData, signal: AbortSignal): Promise<T | null> {
    signal.throwIfAborted();
    const transfer = new AbortController();
    signal.addEventListener("abort", () => {
      if (!this.isSent) transfer.abort();
    });
    const onProgress = (share: number) => {
      if (signal.aborted) return;
      this.isSent = share >= 1;
      this.showProgress(share, "grading");
    };
    try {
      return await sendFiles<T>(path, form, onProgress, transfer.signal);
    } catch (error) {
      if (signal.aborted && isRefused(error)) return null;
      throw error;
    }
  }

  private async grade(files: readonly FileWithPath[], settings: Settings, signal: AbortSignal): Promise<void> {
    const [path, fields] = requestOf(files, settings);
    const form = await this.form(fields, signal);
    let grading: LogGrading | null;
    if (settings.work === "logs") grading = await this.send<LogGrading>(path, form, signal);
    else grading = await this.gradePrograms(path, form, signal);
    if (!grading) return;
    if (signal.aborted) return this.takeBack(grading, settings);
    this.finish(grading);
    if (settings.continued) this.continued = { grading: grading.id, handIn: grading.hand_in };
  }

  /** Start a job, and return its grades. Resolves to null if the user has cancelled it before it stored them. */
  private async gradePrograms(path: string, form: FormData, signal: AbortSignal): Promise<LogGrading | null> {
    let job = await this.send<ProgramGrading>(path, form, signal);
    if (!job) return null;
    while (job.state === "running") {
      if (!signal.aborted) {
        this.phase = { name: "building", done: job.done, of: job.total, warnings: job.warnings ?? [] };
        await pause(signal);
      }
      // A job that has ended keeps its result, so only its final state shows whether the cancellation came in time.
      if (signal.aborted) await cancelProgramGrading(job.job);
      job = await readProgramGrading(job.job);
    }
    if (job.state === "done") return { ...(await readGrading(job.grading)), hand_in: job.hand_in };
    if (signal.aborted) return null;
    throw refusal("Not graded", job.error ?? "The grading was cancelled.");
  }

  /** Undo an upload that the server has stored although the user has cancelled it. */
  private async takeBack(grading: LogGrading, settings: Settings): Promise<void> {
    if (!settings.continued) return void (await deleteGrading(grading.id));
    this.continued = null;
    try {
      this.newest = grading.hand_in ? await withdrawHandIn(grading.id, grading.hand_in) : grading;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.finish(grading);
      const reason = `It could not be withdrawn: ${error.message}`;
      return this.showUncancelled(`The server has stored the upload as hand-in ${grading.hand_in}. ${reason}`);
    }
    const extras = listExtras(settings);
    if (!extras.length) return;
    router.go(gradeRoute(grading.id));
    this.showUncancelled(
      `The upload has added no work to the class. But the server had already stored its ${joinWords(extras)}, ` +
        "and the class keeps that change. Check the grades.",
    );
  }

  private finish(grading: LogGrading): void {
    this.continued = null;
    this.newest = grading;
    this.draft &&= { ...this.draft, grading: grading.id };
    const isUnclear = grading.sets.length === 1 && grading.sets[0]!.needs_scenario;
    this.unclear = this.singleLog && isUnclear ? { grading: grading.id, file: this.singleLog } : null;
    this.phase = { name: "idle" };
    router.go(gradeRoute(grading.id));
  }

  private fail(error: unknown): void {
    const reason =
      error instanceof ApiError
        ? error.problem
        : problem(NO_STATUS, "Could not read the files", error instanceof RangeError ? error.message : UNREADABLE);
    this.phase = this.draft ? { name: "confirming", refusal: reason } : { name: "rejected", problem: reason };
  }

  /** Return form data with the files of each field. */
  private async form(fields: Record<string, readonly FileWithPath[]>, signal: AbortSignal): Promise<FormData> {
    const form = new FormData();
    for (const [field, files] of Object.entries(fields))
      for (const file of await this.pack(files, signal)) form.append(field, file, file.name);
    return form;
  }

  /** Return the files to send. If any is in a folder, all are packed into one zip to preserve their paths. */
  private async pack(files: readonly FileWithPath[], signal: AbortSignal): Promise<File[]> {
    if (!files.some(({ path }) => path.includes("/"))) return files.map(({ file }) => file);
    if (!this.archives.has(files)) {
      const folder = folderOf(files);
      const relativeFiles =
        folder === null ? files : files.map((entry) => ({ ...entry, path: entry.path.slice(folder.length + 1) }));
      const archive = await zip(relativeFiles, (done) => {
        signal.throwIfAborted();
        this.phase = { name: "packing", done, of: files.length };
      });
      this.archives.set(files, new File([archive], `${folder ?? "dropped"}.zip`));
    }
    return [this.archives.get(files)!];
  }
}

export const upload = new Upload();

/**
 * Quote a file name so that it works in both sh and PowerShell.
 *
 * The two shells escape quotes differently, so a name that contains a single quote is replaced by a placeholder.
 */
function shellWord(name: string): string {
  if (/['‘’‚‛]/.test(name)) return "FILE.py";
  return /^\w[\w./-]*$/.test(name) ? name : `'./${name}'`;
}
