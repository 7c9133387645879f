/** Serves responses that were computed at build time, so that the start page and the demos work without the engine. */
import { ROOT } from "../routing/routes";
import { gradeAt, restoreSnapshots, type SavedRun } from "../run/savedSource";
import type { Frame, RunGrade, Snapshot, StartBody } from "../wire";
import { siteCommand } from "./calls";
import { engine } from "./engine.svelte";
import { fetchFile, MANIFEST, startData } from "./siteFiles";

interface PreparedDemo {
  readonly answers: Readonly<Record<string, string>>;
  readonly frame: Frame;
  readonly grades: readonly RunGrade[];
  readonly snapshots: readonly Snapshot[];
}

/** Return the names of the demos that occur as `demo-<name>` in a run id or a URL path. */
const demosIn = (text: string): string[] =>
  [...text.matchAll(/\bdemo-([\w-]+)/g)].map(([, name]) => name!).filter((name) => Object.hasOwn(MANIFEST.demos, name));

const loaded = new Map<string, Promise<PreparedDemo | null>>();
/** Load the prebuilt data of the demo in a run id or path. Resolves to null if there is none or the engine is ready. */
export async function preparedDemo(text: string): Promise<PreparedDemo | null> {
  const [name] = demosIn(text);
  if (!name || engine.state === "ready") return null;
  if (!loaded.has(name))
    loaded.set(
      name,
      load(name).catch(() => null),
    );
  return loaded.get(name)!;
}

async function load(name: string): Promise<PreparedDemo> {
  const file: Pick<PreparedDemo, "answers" | "grades"> & Pick<SavedRun, "pictures"> & { frame: string } = await (
    await fetchFile(MANIFEST.demos[name]!)
  ).json();
  return {
    answers: file.answers,
    grades: file.grades,
    frame: JSON.parse(file.frame),
    snapshots: restoreSnapshots(file.pictures),
  };
}

const opened = new Map<string, Promise<unknown>>();
/** Make the engine compute each demo that occurs in a run id or path, unless it has already done so. */
export async function openDemos(text: string): Promise<void> {
  for (const name of demosIn(text)) {
    noteChange("/api/runs");
    if (!opened.has(name))
      opened.set(
        name,
        siteCommand("open_demo", { name }).catch(() => opened.delete(name)),
      );
    await opened.get(name);
  }
}

const changeKey = (path: string) => `changed ${ROOT}${path}`;

/** Record that the user has changed the list at `path`, so that its prebuilt response is no longer used. */
function noteChange(path: string): void {
  if (engine.isSupported)
    void startData.then(({ answers }) => path in answers && localStorage.setItem(changeKey(path), "yes"));
}

/** Return the prebuilt response body for a REST request, or undefined if the request must go to the engine. */
export async function preparedAnswer(path: string, { method = "GET", body }: RequestInit): Promise<string | undefined> {
  if (method !== "GET") {
    noteChange(path);
    if (path !== "/api/runs") return undefined;
    const { scenario, ...rest } = JSON.parse(body as string) as StartBody;
    return Object.keys(rest).length ? undefined : preparedAnswer(`${path}/demo-${scenario}`, {});
  }
  if (engine.state === "ready" || localStorage.getItem(changeKey(path))) return undefined;
  const [demo, tick] = [await preparedDemo(path), /\/grade\?tick=(\d+)$/.exec(path)?.[1]];
  if (demo && tick) return JSON.stringify(gradeAt(demo.grades, Number(tick)));
  return (demo ?? (await startData)).answers[path];
}

/** Return a demo's prebuilt frame for a "watch" or "seek" event, or undefined if the event must go to the engine. */
export async function preparedFrame(
  event: string,
  { run = "", tick = 0 }: { run?: string; tick?: number },
): Promise<Frame | undefined> {
  const demo = await preparedDemo(run);
  if (event === "watch") return demo?.frame;
  const snapshot = event === "seek" ? demo?.snapshots[tick] : undefined;
  return snapshot && { ...demo!.frame, snapshot, history: null };
}
