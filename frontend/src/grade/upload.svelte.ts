/** Uploads logs or C++ programs for grading, and tracks the progress for `UploadDialog`. */
import { gradeRoute } from "../routing/routes";
import { router } from "../routing/router.svelte";
import {
  ApiError,
  cancelProgramGrading,
  mayGradePrograms,
  problem,
  readGrading,
  readLog,
  readProgramGrading,
  sendFiles,
  UNAUTHORIZED,
} from "../run/api";
import { showToast } from "../ui/toasts.svelte";
import type { LogGrading, Problem, ProgramGrading } from "../wire";
import { type FileWithPath, folderOf, logsAmong, zip } from "./files";
import { contentOf, NO_PROGRAMS, sourcesAmong, tablesAmong } from "./programs";

export type Phase =
  | { readonly name: "idle" }
  | { readonly name: "packing" | "building"; readonly done: number; readonly of: number }
  | { readonly name: "sending"; readonly share: number }
  | { readonly name: "grading" }
  | { readonly name: "rejected"; readonly problem: Problem };

/** The time between status requests while the server grades programs. */
const POLL_INTERVAL_MS = 500;
/** The HTTP status of an upload that the server cannot process. */
const INVALID = 422;
/** The status of a problem that does not come from an HTTP error response. */
const NO_STATUS = 0;
const UNREADABLE = "The files could not be read. Choose them again.";

class Upload {
  phase: Phase = $state.raw({ name: "idle" });
  /** Describes the upload in the dialog's title: a file or folder name, or the number of files. */
  label = $state("");
  /** The result of the last upload, kept so that the grading page does not have to fetch it again. */
  newest: LogGrading | null = $state.raw(null);
  /** The uploaded log, if its scenario was not detected. It is kept for a retry, as the server does not store it. */
  unclear: { readonly grading: string; readonly file: File } | null = $state.raw(null);
  private singleLog: File | null = null;
  private stop = new AbortController();

  /**
   * Upload files and open their grades. Does nothing if an upload is already in progress.
   *
   * The file names decide whether the files are graded as programs or as logs. Errors are reported through `phase`.
   */
  async start(files: Promise<readonly FileWithPath[]> | readonly FileWithPath[]): Promise<void> {
    if (!["idle", "rejected"].includes(this.phase.name)) return;
    await this.attempt(async (signal) => {
      const dropped = await files;
      const tables = tablesAmong(dropped);
      const all = dropped.filter((entry) => !tables.some(([, table]) => table === entry));
      const formOf = async (entries: readonly FileWithPath[], field: "log" | "file") => {
        const form = await this.form(entries, field);
        for (const [name, { file }] of tables) form.append(name, file, file.name);
        return form;
      };
      if (all.length && all.every(({ path }) => /\.py$/i.test(path)))
        throw new ApiError(
          problem(
            NO_STATUS,
            "Nodes cannot be uploaded",
            `A server never runs a node from an upload. On your own machine, run: ringscope serve ${shellWord(all[0]!.path)}`,
          ),
        );
      const content = await contentOf(all);
      if (content.sources !== "no" && content.logs !== "named") {
        this.label = folderOf(all) ?? all[0]!.file.name;
        if (await mayGradePrograms()) {
          try {
            return await this.gradePrograms(await formOf(sourcesAmong(all), "file"), signal);
          } catch (error) {
            const isRefused = error instanceof ApiError && [INVALID, UNAUTHORIZED].includes(error.problem.status);
            if (content.sources === "yes" || !isRefused) throw error;
          }
        } else if (content.sources === "yes") {
          if (!content.logs) throw new ApiError(problem(NO_STATUS, "No logs", NO_PROGRAMS));
          showToast(NO_PROGRAMS, "Only the logs are graded", "bad");
        }
      }
      const logs = logsAmong(all);
      if (!logs.length)
        throw new ApiError(problem(NO_STATUS, "No logs", "There is no log or archive among the files."));
      const onlyLog = logs.length === 1 ? logs[0]!.file : null;
      this.label = onlyLog?.name ?? `${logs.length} files`;
      this.singleLog = onlyLog;
      const graded: LogGrading = await this.send("/grade-log", await formOf(logs, "log"), signal);
      // Students without logs may have handed in programs. Grade the class again, so that one table has everyone.
      const isMixed = content.sources === "yes" && !!graded.sheet && graded.sets.some(({ kind }) => kind === null);
      if (isMixed && (await mayGradePrograms()))
        return await this.gradePrograms(await formOf(sourcesAmong(all), "file"), signal);
      this.finish(graded);
    });
  }

  /** Grade a single log again as the given scenario. `log` is the file, or the replay id of a log on the server. */
  async retryAs(scenario: string, name: string, log: File | string): Promise<void> {
    await this.attempt(async (signal) => {
      this.label = name;
      const form = new FormData();
      form.append("log", typeof log === "string" ? await readLog(log) : log, name);
      form.append("conf", scenario);
      await this.gradeLogs(form, signal);
    });
  }

  /** Cancel the upload in progress, or dismiss the error of a failed upload. */
  cancel(): void {
    this.stop.abort();
    this.phase = { name: "idle" };
  }

  private async attempt(grade: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = (this.stop = new AbortController());
    this.phase = { name: "sending", share: 0 };
    try {
      await grade(signal);
    } catch (error) {
      if (!signal.aborted) this.fail(error);
    }
  }

  private send<T>(path: string, form: FormData, signal: AbortSignal): Promise<T> {
    signal.throwIfAborted();
    return sendFiles(
      path,
      form,
      (share) => (this.phase = share < 1 ? { name: "sending", share } : { name: "grading" }),
      signal,
    );
  }

  private async gradeLogs(form: FormData, signal: AbortSignal): Promise<void> {
    this.finish(await this.send("/grade-log", form, signal));
  }

  private async gradePrograms(form: FormData, signal: AbortSignal): Promise<void> {
    let grading: ProgramGrading = await this.send("/grade-program", form, signal);
    while (grading.state === "running") {
      this.phase = { name: "building", done: grading.done, of: grading.total };
      await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
      grading = await readProgramGrading(grading.job);
      if (signal.aborted) return void (await cancelProgramGrading(grading.job));
    }
    if (grading.state !== "done")
      throw new ApiError(problem(NO_STATUS, "Not graded", grading.error ?? "The grading was cancelled."));
    this.finish(await readGrading(grading.job));
  }

  private finish(grading: LogGrading): void {
    this.newest = grading;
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
    this.phase = { name: "rejected", problem: reason };
  }

  /** Return form data with the files. If any is in a folder, all are packed into one zip to preserve their paths. */
  private async form(files: readonly FileWithPath[], field: "log" | "file"): Promise<FormData> {
    const form = new FormData();
    if (!files.some(({ path }) => path.includes("/"))) {
      for (const { file } of files) form.append(field, file, file.name);
      return form;
    }
    const folder = folderOf(files);
    const relativeFiles =
      folder === null ? files : files.map((entry) => ({ ...entry, path: entry.path.slice(folder.length + 1) }));
    const of = relativeFiles.length;
    const { signal } = this.stop;
    const archive = await zip(relativeFiles, (done) => {
      signal.throwIfAborted();
      this.phase = { name: "packing", done, of };
    });
    form.append(field, archive, `${folder ?? "dropped"}.zip`);
    return form;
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
