/** Starts runs: from stored scenarios, files, or edited text. */
import { namesNode, withSetting } from "./confSettings";
import { runRoute } from "../routing/routes";
import { router } from "../routing/router.svelte";
import type { Problem, RunInfo, ScenarioInfo, StartBody } from "../wire";
import { ApiError, startRun } from "./api";
import { nodeOnPage } from "./nodeOnPage.svelte";
import { servedFiles } from "./servedFiles.svelte";
import { readFile } from "./userFiles";

export interface RejectedText {
  /** Name of the file or scenario. */
  readonly what: string;
  readonly problem: Problem;
}

/** A demo of the static site is complete from the start, and is played as a replay. */
const openPlaying = ({ id, state }: RunInfo) => router.go(runRoute(id, { play: state === "finished" }));

class Loader {
  /** The last scenario that the server rejected. */
  rejected: RejectedText | null = $state.raw(null);
  /** A file with mistakes, which is open in the editor. */
  faulty: { readonly file: string; readonly name: string; readonly text: string } | null = $state.raw(null);
  busy = $state(false);

  /** Start a file's scenario, or else open the editor with its mistakes. The user's own node plays it, unless a run without that is open. */
  async file(file: File, seed?: number): Promise<void> {
    let editable: Loader["faulty"] = null;
    const read = async () => {
      const info = nodeOnPage.run?.info;
      const { kind, name, text: given } = await readFile(file, "scenario", "recording");
      await servedFiles.followIfAny();
      const node = info ? servedFiles.isOwn(info) && info.node!.reference : servedFiles.own?.node;
      const text = node && kind !== "recording" && !namesNode(given) ? withSetting(given, "NODE", node) : given;
      if (kind !== "recording") editable = { file: file.name, name, text };
      return { name, text, seed };
    };
    await this.attempt(file.name, read, openPlaying);
    if (editable && this.rejected?.problem.type.endsWith(":invalid-scenario"))
      [this.faulty, this.rejected] = [editable, null];
  }

  /** Start a stored scenario. `node`: the reference of the node that plays it, instead of its own peers. */
  scenario(name: string, seed?: number, node?: string | null): Promise<void> {
    return this.attempt(name, () => ({ scenario: name, seed, ...(node ? { node } : {}) }), openPlaying);
  }

  /** Start a stored scenario in which all peers run the node with this reference. */
  withNode({ name, text }: ScenarioInfo, node: string, seed?: number): Promise<void> {
    return this.attempt(name, () => ({ name, text: withSetting(text, "NODE", node), seed }), openPlaying);
  }

  /** Start the scenario of a run again, by the same rules and without its injected actions. `seed` undefined: the scenario's own. */
  again({ name, scenario, speed, rules, newest_rules: newest }: RunInfo, seed: number | undefined): Promise<void> {
    const text = rules < newest ? withSetting(scenario, "RULES", String(rules)) : scenario;
    return this.attempt(name, () => ({ name, text, seed, speed }));
  }

  /** Start an edited scenario with the options `how`. */
  text(name: string, text: string, how: StartBody, opened?: (run: RunInfo) => void): Promise<void> {
    return this.attempt(name, () => ({ name, text, ...how }), opened);
  }

  private async attempt(
    what: string,
    find: () => StartBody | Promise<StartBody>,
    opened: (run: RunInfo) => void = ({ id }) => router.go(runRoute(id)),
  ): Promise<void> {
    this.busy = true;
    this.rejected = null;
    try {
      opened(await startRun(await find()));
      this.faulty = null;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.rejected = { what, problem: error.problem };
    } finally {
      this.busy = false;
    }
  }
}

export const scenarioLoader = new Loader();
