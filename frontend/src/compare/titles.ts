/** Gives compared runs different titles, even if they are runs of one scenario without labels. */
import type { RunInfo } from "../wire";
import type { SettingValues } from "./differences";

/**
 * Return the title of each run. Runs with the same title get the first detail that tells them apart: a setting, the
 * last added action, or else the id.
 *
 * @param settings Settings with a value for each of the `runs`.
 */
export function distinctTitles(
  runs: readonly RunInfo[],
  titleOf: (run: RunInfo) => string,
  settings: readonly SettingValues[] = [],
): string[] {
  const titles = runs.map(titleOf);
  const ids = runs.map(({ id }) => `run ${id}`);
  const details = [
    ...settings.map(({ name, values }) => values.map((value) => `${name} ${value}`)),
    runs.map(describeLastAction),
  ];
  return titles.map((title, index) => {
    const alike = [...titles.keys()].filter((other) => titles[other] === title);
    if (alike.length === 1) return title;
    const detail = details.find((texts) => new Set(alike.map((other) => texts[other])).size === alike.length) ?? ids;
    return `${title} (${detail[index]})`;
  });
}

function describeLastAction({ injected }: RunInfo): string {
  const last = injected.at(-1);
  return last ? `${last.words} at tick ${last.tick}` : "no added action";
}
