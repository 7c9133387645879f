/** Runs the course's scenarios one after another, so that each row of the course's page has a run to open. */
import { SvelteMap } from "svelte/reactivity";
import { ApiError, fetchTopic, readCourseOf, readDeterminism, readScenarios, startRun, stepRun } from "../run/api";
import { type Scenario, SCENARIOS } from "../run/submissions";
import type { Problem, RunGrade } from "../wire";

export interface GradedScenario extends Scenario {
  /** The grade of the live run, or null if that run has not been graded yet. */
  readonly grade: RunGrade | null;
}

/** One of the course's scenarios. With neither text, it is the version that comes with Ringscope. */
interface ScenarioToRun extends Scenario {
  /** The scenario's text, changed so that the peers run the user's node. */
  readonly nodeText?: string | undefined;
  /** The text of an upload with the same name, which replaces the course's scenario for the built-in store. */
  readonly uploadedText?: string | undefined;
}

/** What the runs of one node, or of the built-in store, have shown so far. */
class Findings {
  /** The name of the node's source, as its runs report it. */
  source: string | undefined = $state();
  isCpp = $state(false);
  /** The grades by `gradeKey`. */
  readonly grades = new SvelteMap<string, RunGrade>();
}

/** The findings by node reference. They survive leaving the page, so that no scenario is graded twice. */
const findingsByNode = new Map<string | undefined, Findings>();

/** The key includes an upload's text, because another upload needs another grade. */
const gradeKey = ({ name, uploadedText = "" }: ScenarioToRun) => `${name} ${uploadedText}`;

export class CourseGrading {
  readonly findings: Findings;
  /** If the node is not deterministic, the description of how its runs differ. It then earns no points. */
  refusal: string | null = $state(null);
  /** The error of the request that has interrupted the grading, or null. */
  problem: Problem | null = $state.raw(null);
  private toRun: readonly ScenarioToRun[] = $state.raw([]);
  private isCancelled = false;

  /** `node` is the reference of the node to grade, or undefined for the built-in store. */
  constructor(private readonly node: string | undefined) {
    this.findings = findingsByNode.get(node) ?? new Findings();
    findingsByNode.set(node, this.findings);
    if (!node) this.toRun = SCENARIOS;
  }

  /** The scenarios with their grades. For a node, the list is empty until the server has said which ones apply. */
  get scenarios(): GradedScenario[] {
    return this.toRun.map((scenario) => ({ ...scenario, grade: this.findings.grades.get(gradeKey(scenario)) ?? null }));
  }

  /** The file names of the course's scenarios that an upload has replaced. */
  get replacedFiles(): string[] {
    return this.toRun.filter(({ uploadedText }) => uploadedText !== undefined).map(({ name }) => `${name}.conf`);
  }

  /** Grade each scenario that has no grade yet. After a `problem`, call this again to continue. */
  async gradeAll(): Promise<void> {
    this.problem = null;
    try {
      this.toRun = this.node ? await readScenariosOfNode(this.node) : await readScenariosOfStore();
      for (const scenario of this.toRun) {
        if (this.isCancelled) return;
        if (this.findings.grades.has(gradeKey(scenario))) continue;
        await this.grade(scenario);
        if (this.refusal) return;
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.problem = error.problem;
    }
  }

  /** Start no more runs. The current run is still graded. */
  cancel(): void {
    this.isCancelled = true;
  }

  /** Store the grade of one scenario, or set `refusal`. */
  private async grade(scenario: ScenarioToRun): Promise<void> {
    const { name, nodeText } = scenario;
    const request = nodeText === undefined ? { scenario: name } : { name, text: nodeText };
    // This is an ordinary run, so that a row can link to it and a guest may start it.
    const run = await startRun({ ...request, paused: true });
    this.findings.source = run.node?.source;
    if (this.node) {
      if (run.node?.language === "C++") this.findings.isCpp = true;
      // For C++, a difference between two runs is only a warning, and costs no points.
      if (!this.findings.isCpp) this.refusal = (await readDeterminism(run.id)).difference;
      if (this.refusal) return;
    }
    await stepRun(run.id, run.ticks);
    this.findings.grades.set(gradeKey(scenario), await fetchTopic(run.id, "grade"));
  }
}

/** Fetch the scenarios of the assignments that `node` can solve. */
async function readScenariosOfNode(node: string): Promise<ScenarioToRun[]> {
  const texts = new Map((await readCourseOf(node)).map(({ name, text }) => [name, text]));
  const applying = SCENARIOS.filter(({ name }) => texts.has(name));
  return applying.map((scenario) => ({ ...scenario, nodeText: texts.get(scenario.name) }));
}

/** Return all of the course's scenarios, with the uploads that replace them. */
async function readScenariosOfStore(): Promise<ScenarioToRun[]> {
  const uploads = (await readScenarios()).filter(({ shipped }) => !shipped);
  const texts = new Map(uploads.map(({ name, text }) => [name, text]));
  return SCENARIOS.map((scenario) => ({ ...scenario, uploadedText: texts.get(scenario.name) }));
}
