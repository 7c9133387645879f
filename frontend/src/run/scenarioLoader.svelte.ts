/** Starts a run from a stored scenario, a user's file or edited text, and opens the run's page. */
import { namesNode, withSetting } from "./confSettings";
import { experimentWithText, runRoute } from "../routing/routes";
import { router } from "../routing/router.svelte";
import type { Problem, RunInfo, ScenarioInfo, StartBody } from "../wire";
import { ApiError, checkText, startRun } from "./api";
import { nodeOnPage } from "./nodeOnPage.svelte";
import { servedFiles } from "./servedFiles.svelte";
import { readFile } from "./userFiles";

export interface RejectedText {
  /** Name of the file or scenario. */
  readonly what: string;
  readonly problem: Problem;
}

/** Open a run's page. A demo on the static site has already finished, so it is replayed from the start. */
const openPlaying = ({ id, state }: RunInfo) => router.go(runRoute(id, { play: state === "finished" }));

class Loader {
  /** The last scenario that the server rejected. */
  rejected: RejectedText | null = $state.raw(null);
  /** A user's file that is not a valid scenario, and is therefore open in the editor. */
  faulty: { readonly file: string; readonly name: string; readonly text: string } | null = $state.raw(null);
  busy = $state(false);

  /**
   * Start the scenario or recording in `file`. If the scenario has mistakes, open it in the editor instead.
   *
   * A scenario that names no node runs the user's served node, unless the open run uses other code. If it has names
   * such as `$loss` and the experiment page is open, it becomes the scenario of that page.
   */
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
    if (editable && this.rejected?.problem.type.endsWith(":invalid-scenario")) await this.openFaulty(editable);
  }

  private async openFaulty(faulty: NonNullable<Loader["faulty"]>): Promise<void> {
    const { name, text } = faulty;
    this.rejected = null;
    // If the request fails, the editor repeats it and shows the error.
    const checked = router.route?.name === "experiment" ? await checkText(name, text).catch(() => null) : null;
    if (checked?.names.length) router.go(experimentWithText(name, text));
    else this.faulty = faulty;
  }

  /** Start the stored scenario `name`. If `node` is given, the peers run the node with that reference. */
  scenario(name: string, seed?: number, node?: string | null): Promise<void> {
    return this.attempt(name, () => ({ scenario: name, seed, ...(node ? { node } : {}) }), openPlaying);
  }

  /** Start a copy of a stored scenario, with its `NODE` setting changed to `node`. */
  withNode({ name, text }: ScenarioInfo, node: string, seed?: number): Promise<void> {
    return this.attempt(name, () => ({ name, text: withSetting(text, "NODE", node), seed }), openPlaying);
  }

  /**
   * Start a run's scenario again, with the same version of the rules but without the injected actions.
   *
   * If `seed` is undefined, the scenario's own seed is used.
   */
  again({ name, scenario, speed, rules, newest_rules: newest }: RunInfo, seed: number | undefined): Promise<void> {
    const text = rules < newest ? withSetting(scenario, "RULES", String(rules)) : scenario;
    return this.attempt(name, () => ({ name, text, seed, speed }));
  }

  /** Start a scenario from its `text`. If `opened` is given, it is called instead of opening the run's page. */
  text(name: string, text: string, options: StartBody, opened?: (run: RunInfo) => void): Promise<void> {
    return this.attempt(name, () => ({ name, text, ...options }), opened);
  }

  private async attempt(
    what: string,
    makeBody: () => StartBody | Promise<StartBody>,
    opened: (run: RunInfo) => void = ({ id }) => router.go(runRoute(id)),
  ): Promise<void> {
    this.busy = true;
    this.rejected = null;
    try {
      opened(await startRun(await makeBody()));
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
