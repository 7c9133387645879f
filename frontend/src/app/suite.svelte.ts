/** Starts the grading of a suite, and holds the tests that are chosen for it. `SuitePage` shows the result. */
import { router } from "../routing/router.svelte";
import { SUITE } from "../routing/routes";
import { ApiError, gradeSuiteFiles, gradeSuiteTexts, problem } from "../run/api";
import { servedFiles } from "../run/servedFiles.svelte";
import type { Grading, Problem } from "../wire";

/** The value of `node` that names the built-in store. */
export const BUILT_IN = "built-in";

/** The tests of a suite: the shipped ones, the user's files or archives, or those of an earlier grading. */
export type Tests =
  | { readonly kind: "shipped" }
  | { readonly kind: "files"; readonly files: readonly File[] }
  | { readonly kind: "texts"; readonly texts: Grading["texts"] };

export const SHIPPED: Tests = { kind: "shipped" };

const UNREADABLE = problem(0, "Could not read the files", "A file has changed or is gone. Choose the tests again.");

/** Return the name of the node with the reference `name@digest`. */
export const nodeNameOf = (reference: string): string => reference.split("@")[0]!;

/** Copy a file into memory. A browser refuses to send a file that has changed, and gives no reason. */
async function copyOf(file: File): Promise<File> {
  const content = await file.arrayBuffer().catch(() => Promise.reject(new ApiError(UNREADABLE)));
  return new File([content], file.name);
}

async function send(tests: Tests, node: readonly string[]): Promise<Grading> {
  if (tests.kind === "shipped") return gradeSuiteTexts(["suite"], node);
  if (tests.kind === "files") return gradeSuiteFiles(await Promise.all(tests.files.map(copyOf)), node);
  const scenarios = Object.entries(tests.texts).map(([name, text]) => ({ name, text }));
  return gradeSuiteTexts(scenarios, node);
}

class Suite {
  tests: Tests = $state.raw(SHIPPED);
  /** The names of the stores that the user has chosen as columns, or null before any choice. */
  choice: readonly string[] | null = $state.raw(null);
  /** The names of the stores to grade. By default, these are the built-in store and the served code. */
  readonly stores = $derived(this.choice ?? [BUILT_IN, ...servedFiles.named.map(({ node }) => nodeNameOf(node!))]);
  isStarting = $state(false);
  /** Why the server has refused the last request, or null. */
  refusal: Problem | null = $state.raw(null);

  /** Open the suite's page, and grade `tests` with the chosen stores. A refusal is stored in `refusal`. */
  async grade(tests: Tests): Promise<void> {
    if (this.isStarting) return;
    this.tests = tests;
    this.refusal = null;
    this.isStarting = true;
    // The old table must not stay in sight, because it could be taken for the result of these tests.
    if (!this.isFormOpen) router.go(SUITE);
    try {
      await servedFiles.followIfAny();
      const { job } = await send(tests, this.stores);
      if (this.isFormOpen) router.replace({ name: "suite", job });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.refusal = error.problem;
    } finally {
      this.isStarting = false;
    }
  }

  /** Choose the tests and the stores of `grading`, so that the user can change them and grade again. */
  adopt({ texts, stores }: Grading): void {
    this.refusal = null;
    this.tests = Object.keys(texts).length ? { kind: "texts", texts } : SHIPPED;
    if (stores.length) this.choice = stores;
  }

  private get isFormOpen(): boolean {
    return router.route?.name === "suite" && router.route.job === null;
  }
}

export const suite = new Suite();
