/** Answers from the build, for the time without an engine: the lists of the start page, and the runs of demos. */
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

/** Names of the demos in the id of a run, or in a path. */
const demosIn = (text: string): string[] =>
  [...text.matchAll(/\bdemo-([\w-]+)/g)].map(([, name]) => name!).filter((name) => Object.hasOwn(MANIFEST.demos, name));

const loaded = new Map<string, Promise<PreparedDemo | null>>();
/** Return the demo that `text` names, unless the engine is there. */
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
/** Let the engine compute the demos that `text` names. */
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

/** The visitor adds to the list at `path`, so from now on only the engine knows it. */
function noteChange(path: string): void {
  if (engine.isSupported)
    void startData.then(({ answers }) => path in answers && localStorage.setItem(changeKey(path), "yes"));
}

/** Return the answer to a request, if it needs no engine. */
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

/** Return the answer to an event of a socket, if it needs no engine. */
export async function preparedFrame(
  event: string,
  { run = "", tick = 0 }: { run?: string; tick?: number },
): Promise<Frame | undefined> {
  const demo = await preparedDemo(run);
  if (event === "watch") return demo?.frame;
  const snapshot = event === "seek" ? demo?.snapshots[tick] : undefined;
  return snapshot && { ...demo!.frame, snapshot, history: null };
}
