/** Starts runs: from stored scenarios, files, or edited text. */
import { withSetting } from "./confLines";
import { runRoute } from "../routing/routes";
import { router } from "../routing/router.svelte";
import type { Problem, RunInfo, StartBody } from "../wire";
import { problem, ApiError, inputsOf, runName, startRun } from "./api";

export interface RejectedText {
  /** Name of the file or scenario. */
  readonly what: string;
  readonly problem: Problem;
  /** The problem is in the text of a file, which the user can edit. */
  readonly editable: boolean;
}

/** Name of a recording. */
const RECORDING = /\.jsonl$/i;

/** Status of a text that is not a valid scenario. */
const INVALID = 422;

/** The story computes the paused run as it advances. */
const openStory = ({ id }: RunInfo) => router.go(runRoute(id, { story: 1 }));

class Loader {
  /** The last scenario that the server rejected. */
  rejected: RejectedText | null = $state.raw(null);
  busy = $state(false);

  /** Start a file's scenario and open its story. */
  file(file: File, seed?: number): Promise<void> {
    const read = async () => ({ name: runName(file.name), text: await textOf(file), seed, paused: true });
    return this.attempt(file.name, read, true, openStory);
  }

  /** Start a stored scenario and open its story. */
  scenario(name: string, seed?: number): Promise<void> {
    return this.attempt(name, () => ({ scenario: name, seed, paused: true }), false, openStory);
  }

  /** Start the scenario of a run again, by the same rules and without its injected actions. `seed` undefined: the scenario's own. */
  again({ name, scenario, speed, rules, newest_rules: newest }: RunInfo, seed: number | undefined): Promise<void> {
    const text = rules < newest ? withSetting(scenario, "RULES", String(rules)) : scenario;
    return this.attempt(name, () => ({ name, text, seed, speed }));
  }

  /** Start an edited scenario with the options `how`. */
  text(name: string, text: string, how: StartBody, opened?: (run: RunInfo) => void): Promise<void> {
    return this.attempt(name, () => ({ name, text, ...how }), false, opened);
  }

  private async attempt(
    what: string,
    find: () => StartBody | Promise<StartBody>,
    isFile = false,
    opened: (run: RunInfo) => void = ({ id }) => router.go(runRoute(id)),
  ): Promise<void> {
    this.busy = true;
    this.rejected = null;
    try {
      opened(await startRun(await find()));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const { problem } = error;
      this.rejected = { what, problem, editable: isFile && problem.status === INVALID && !RECORDING.test(what) };
    } finally {
      this.busy = false;
    }
  }
}

/** Read a file, which may have changed or disappeared since the user chose it. */
function textOf(file: File): Promise<string> {
  return file.text().then(inputsOf, () => {
    throw new ApiError(problem(0, "Not read", "The file could not be read; choose it again."));
  });
}

export const scenarioLoader = new Loader();
