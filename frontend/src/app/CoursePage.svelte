<script lang="ts" module>
  import type { RunGrade, Subject } from "../wire";

  /** The grades by node and scenario. They are kept outside the component, so they survive leaving the page. */
  const known: Record<string, RunGrade> = $state({});
  const subjects: Record<string, Subject> = $state({});
  const writtenInCpp: Record<string, boolean> = $state({});
</script>

<script lang="ts">
  /** Runs and grades the course's scenarios with the built-in store or a user's node. Each check links to its run. */
  import { onDestroy } from "svelte";
  import { link } from "../routing/router.svelte";
  import { runRoute, snapshotAfter } from "../routing/routes";
  import { ApiError, fetchTopic, readCourseOf, readDeterminism, readScenarios, startRun, stepRun } from "../run/api";
  import OutcomeLink from "../run/OutcomeLink.svelte";
  import OutcomeWord from "../run/OutcomeWord.svelte";
  import { joinWords, verdict } from "../run/phrasing";
  import { whyCheck } from "../run/results";
  import { findResult, type Outcome, OUTCOMES, type RunResult } from "../run/runResult";
  import { checksOf, scoreOf, shortTitleOf, stateOf } from "../run/score";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { standings, sumOf } from "../run/standings.svelte";
  import { type Assignment, ASSIGNMENT_IDS, ASSIGNMENTS, SCENARIOS } from "../run/submissions";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import Header from "../ui/Header.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import NextStep from "../workbench/NextStep.svelte";
  import ResultText from "../workbench/ResultText.svelte";
  import type { Check, Problem } from "../wire";

  /** `node` is the reference of the node to grade, or undefined for the built-in store. */
  let { node }: { node?: string | undefined } = $props();

  const scenariosOf = (assignment: Assignment) => scenarios.filter(({ kind }) => kind === assignment);
  const nodeName = $derived(node?.split("@")[0]);
  const served = $derived(nodeName ? servedFiles.ofNode(nodeName) : undefined);
  /** The name of the node's source, as its runs report it. */
  let source: string | undefined = $state();
  /** Whether the node is C++ that Ringscope cannot simulate. Only the course's driver grades it. */
  const hasNoRuns = $derived(served?.node === node && !!served?.refusal);
  const isCpp = $derived(!!node && (writtenInCpp[node] || hasNoRuns));
  const file = $derived(nodeName && (served?.source || source || served?.file || nodeName));
  const tested = $derived(node ? subjects[node] : undefined);
  const subject = $derived(tested?.kind === "example" ? `The example ${file}` : (file ?? "The built-in store"));
  /** The text of each scenario that grades the node, by name. It is null until they are loaded. */
  let texts: ReadonlyMap<string, string> | null = $state.raw(null);
  const scenarios = $derived(node ? SCENARIOS.filter(({ name }) => texts?.has(name)) : SCENARIOS);
  const assignments = $derived(ASSIGNMENT_IDS.filter((assignment) => scenariosOf(assignment).length));
  /** The text of each uploaded scenario, by name. An upload replaces the course's scenario of the same name. */
  let uploads: ReadonlyMap<string, string> = $state.raw(new Map());
  const uploaded = $derived(SCENARIOS.flatMap(({ name }) => (uploads.has(name) ? `${name}.conf` : [])));
  const keyOf = (name: string) => `${node ?? uploads.get(name) ?? ""} ${name}`;
  const grades = $derived(
    Object.fromEntries(scenarios.flatMap(({ name }) => (known[keyOf(name)] ? [[name, known[keyOf(name)]!]] : []))),
  );
  /** If the node is not deterministic, the description of how its runs differ. It then earns no points. */
  let refusal: string | null = $state(null);
  let problem: Problem | null = $state.raw(null);
  let hasLeft = false;
  onDestroy(() => (hasLeft = true));

  const done = $derived(scenarios.filter(({ name }) => name in grades).length);
  const isDone = $derived(hasNoRuns || (done > 0 && done === scenarios.length));
  const sum = (assignment: Assignment, part: "won" | "max") =>
    scenariosOf(assignment).reduce((sum, { name }) => sum + (scoreOf(grades[name] ?? null)?.[part] ?? 0), 0);
  const pointsPerAssignment = (part: "won" | "max") =>
    assignments.map((assignment) => sum(assignment, part)).join(" + ");

  /** The official runs of C++ are part of its result, because the rows show only live runs. */
  const standing = $derived(isCpp ? standings.of(node!) : null);
  const confirmation = $derived(standing?.confirmation?.state ?? (standings.failure ? "unconfirmed" : "pending"));
  const verdicts = $derived(Object.values(grades).map((grade) => grade.verdict));
  /** The outcome of the official runs if they decide, and else the worst of all runs. It is null until they are graded. */
  const outcome = $derived.by((): Outcome | null => {
    if (!isDone) return null;
    if (isCpp && confirmation === "pending") return "undecided";
    if (confirmation === "passed" || confirmation === "failed") return confirmation;
    if (standing?.confirmation?.limit) return "undecided";
    const outcomes = verdicts.map((verdict) => verdict?.outcome);
    if (outcomes.includes("failed")) return "failed";
    if (isCpp && !standing?.confirmation?.live_runs_decide) return "undecided";
    return !hasNoRuns && outcomes.every((outcome) => outcome === "passed") ? "passed" : "undecided";
  });
  /** Whether the official runs have decided, and some live run is missing. Its checks would then only mislead. */
  const showsOfficialPoints = $derived(
    (confirmation === "passed" || confirmation === "failed") &&
      !!standing!.confirmation!.done &&
      (hasNoRuns || verdicts.some((verdict) => verdict?.check?.kind === "code" && verdict.check.passed === null)),
  );
  const missesHarm = $derived(outcome === "passed" && verdicts.some((verdict) => verdict?.cause === "missed-harm"));

  function describePoints(): string {
    const earned = `${subject} earns ${pointsPerAssignment("won")} of ${pointsPerAssignment("max")} points`;
    if (!isCpp) return earned;
    const isIncomplete = hasNoRuns || standing?.confirmation?.limit || standing?.next?.kind === "stop";
    if (isIncomplete && (confirmation === "pending" || confirmation === "unconfirmed"))
      return `${subject} has no points yet`;
    if (confirmation === "pending") return `${earned} (provisional)`;
    if (confirmation === "unconfirmed") return `${earned} (not confirmed)`;
    if (confirmation === "failed" && !standing!.confirmation!.done) return `${subject} does not build in the course`;
    return `${subject} earns ${sumOf(standing!, "points")} of ${sumOf(standing!, "max")} points with the course's driver`;
  }

  /** Return the result of a run if the rows of its checks do not show the cause, and otherwise null. */
  function findHiddenResult(grade: RunGrade): RunResult | null {
    const cause = grade.verdict?.cause;
    return cause === "course" || cause === "points" ? null : findResult(grade, [], []);
  }

  /** Return the first snapshot that shows the result of `check`, or null if only the end of the run does. */
  function findResultSnapshot(grade: RunGrade, check: Check): number | null {
    // Tests that start together share a line of the banner, which waits for all their results.
    const together = checksOf(grade).filter(({ starts_at }) => starts_at === check.starts_at);
    const ticks = together.map(({ result_at }) => result_at ?? Infinity);
    // A check can pass at first, and fail because of a later event.
    if (check.passed === false) ticks.push(check.tick ?? Infinity);
    const snapshot = snapshotAfter(Math.max(...ticks));
    return snapshot < grade.tick ? snapshot : null;
  }

  const routeOf = (grade: RunGrade, check: Check) =>
    runRoute(grade.run, {
      tick: findResultSnapshot(grade, check),
      why: check.passed === false ? whyCheck(check) : null,
    });

  /** Run and grade each scenario. These are ordinary runs, so rows can link to them and guests may start them. */
  async function gradeAll() {
    problem = null;
    if (hasNoRuns) return;
    try {
      if (node) texts = new Map((await readCourseOf(node)).map(({ name, text }) => [name, text]));
      else
        uploads = new Map(
          (await readScenarios()).flatMap(({ name, text, shipped }) => (shipped ? [] : [[name, text]])),
        );
      for (const { name } of scenarios) {
        if (hasLeft || name in grades) continue;
        const run = await startRun({
          ...(texts ? { name, text: texts.get(name)! } : { scenario: name }),
          paused: true,
        });
        const { id, ticks } = run;
        source = run.node?.source;
        if (node && run.subject) subjects[node] = run.subject;
        if (node && run.node?.language === "C++") writtenInCpp[node] = true;
        // For C++, a difference between two runs is only a warning, and costs no points.
        if (node && !isCpp && (refusal = (await readDeterminism(id)).difference)) return;
        await stepRun(id, ticks);
        known[keyOf(name)] = await fetchTopic(id, "grade");
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
  }

  document.title = "The course's grade · Ringscope";
  void gradeAll();
</script>

<Header keys={[]} />
<main class="stack">
  <div class="stack" aria-live="polite">
    <h1 class="headline" data-outcome={outcome}>
      {#if node && (problem || refusal)}{file} is not graded
      {:else if !outcome}Grading {file ?? "the course's scenarios"}…
      {:else}
        <span class={OUTCOMES[outcome].tone}><OutcomeLink {outcome}>{OUTCOMES[outcome].word}.</OutcomeLink></span>
        {describePoints()}{#if missesHarm}, but the tests miss a problem{/if}
      {/if}
    </h1>
    {#if !hasNoRuns && !showsOfficialPoints}
      <p class="quiet">
        {node
          ? `Every peer runs ${tested?.text ?? "this node"} in the course's scenarios`
          : "The built-in store runs each of the seven scenarios"}, and the course's own rules grade its log. Click a
        row to open its run. If the check failed, the run also shows why.
        {#if isCpp}These runs use Ringscope's main program and only one seed. Your final points come from runs with the
          course's own main program.{/if}
      </p>
    {/if}
    {#if uploaded.length}
      <p class="notice">
        This is not the course's grade, because an upload has replaced the course's version of {joinWords(uploaded)}.
      </p>
    {/if}
    {#if served?.error}
      <p class="notice bad wrap" role="alert">This is the grade of an earlier version. {served.error}</p>
    {:else if served?.node && served.node !== node}
      <p class="notice">
        You have saved a newer version of {file}.
        <a {...link({ name: "course", node: served.node })}>Grade the new version</a>
      </p>
    {/if}
  </div>
  {#if problem}
    <section class="notice bad"><ErrorPanel {problem} again={gradeAll} home={false} /></section>
  {:else if refusal}
    <p class="notice bad" role="alert">{refusal}</p>
  {:else if !isDone}
    <progress aria-label="Scenarios graded" max={scenarios.length || 1} value={done}></progress>
  {/if}
  {#if node && isDone && !refusal}<NextStep {node} withPoints={false} />{/if}
  <div class="assignments">
    {#if showsOfficialPoints}
      <section class="box" aria-label="Official points">
        <h2>With the course's driver</h2>
        {#each standing!.scenarios as { name, points, max } (name)}
          <div class="scenario small" data-points-of={name}>
            <h3 class="small">
              {name}
              {#if grades[name]}<a {...link(runRoute(grades[name].run))}>Open the live run</a>{/if}
            </h3>
            <span><strong>{points}</strong><span class="quiet">/{max}</span></span>
          </div>
        {/each}
      </section>
    {/if}
    {#each refusal || showsOfficialPoints ? [] : assignments as assignment (assignment)}
      <section class="box" aria-label={ASSIGNMENTS[assignment]}>
        <h2 class="apart">
          {ASSIGNMENTS[assignment]}
          {#if scenariosOf(assignment).every(({ name }) => name in grades)}<span>
              {sum(assignment, "won")} of {sum(assignment, "max")}
            </span>{/if}
        </h2>
        {#each scenariosOf(assignment) as { name, words } (name)}
          {@const grade = grades[name]}
          <div class="scenario small" data-run-of={name}>
            <h3 class="small">{name} <span class="quiet">{words}</span></h3>
            <OutcomeWord {grade} />
          </div>
          {#if grade}
            {@const result = findHiddenResult(grade)}
            {#if result}
              <a
                class="notice {result.tone} result"
                data-scenario={name}
                data-cause={grade.verdict!.cause}
                {...link(runRoute(grade.run))}
              >
                <ResultText {result} />
              </a>
            {/if}
            <ul>
              {#each checksOf(grade) as check (check.id)}
                <li>
                  <a data-check={check.id} title={check.reason} {...link(routeOf(grade, check))}>
                    <Verdict state={check.applies ? verdict(check) : "inapplicable"} /><span>
                      {shortTitleOf(check)}
                    </span><span class="small">
                      {#if stateOf(check) === "inapplicable"}<span class="quiet">does not apply</span>
                      {:else}<strong>{check.points}</strong><span class="quiet">/{check.max}</span>{/if}
                    </span>
                    {#if check.passed === false}<span class="quiet small wrap reason">{check.reason}</span>{/if}
                  </a>
                </li>
              {/each}
            </ul>
          {:else}
            <div class="skeleton" aria-hidden="true"></div>
          {/if}
        {/each}
      </section>
    {/each}
  </div>
</main>

<style>
  main {
    --gap: 1rem;
    max-width: 72rem;
    margin: 0 auto;
    padding: 1.5rem 1rem 3rem;
  }
  progress {
    width: 100%;
    accent-color: var(--accent);
  }
  .assignments {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(26rem, 100%), 1fr));
    gap: 1rem;
    align-items: start;
  }
  .box {
    padding: 1rem;
  }
  h2 {
    font-size: 1rem;
  }
  .scenario {
    display: flex;
    gap: 0.5rem;
    justify-content: space-between;
    margin: 0.75rem 0.25rem 0.25rem 0;
  }
  h3 span {
    font-weight: 400;
  }
  li a {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 0.5rem;
    align-items: center;
    padding: 0.25rem;
    border-top: 1px solid var(--line);
    color: var(--text);
    text-decoration: none;
  }
  .result {
    display: block;
    margin-bottom: 0.25rem;
    text-decoration: none;
  }
  .reason {
    grid-column: 2 / -1;
    margin-top: -0.5rem;
  }
  li a:hover {
    background: var(--sunk);
  }
  .skeleton {
    height: 3.5rem;
  }
</style>
