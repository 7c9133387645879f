/** The lanes and the time axis of a run's timeline. They keep their identity while nothing in them changes. */
import { lastTickOf } from "../../routing/routes";
import type { Run } from "../../run/run.svelte";
import { checksOf } from "../../run/score";
import { exemptIn } from "../../run/survival";
import { type TimeAxis, timeAxis } from "./axis";
import { faultSpans } from "./faultSpans";
import { problemSpans, roleSpans } from "./markSpans";
import { byStart, type SpanLane } from "./spans";
import { expectationSpans, operationSpans, testSpans } from "./testSpans";

/**
 * Return a reactive value that changes only if the result of `compute`, or its `dataOf`, has different contents.
 *
 * Every tick brings a new grade, which rarely differs in what the timeline shows. This avoids a new layout for it.
 */
function stable<T>(compute: () => T, dataOf = (value: T): unknown => value): { readonly current: T } {
  let kept: { value: T; json: string } | undefined;
  const current = $derived.by(() => {
    const value = compute();
    const json = JSON.stringify(dataOf(value));
    if (kept?.json !== json) kept = { value, json };
    return kept.value;
  });
  return {
    get current() {
      return current;
    },
  };
}

/** Return the reactive lanes of a run. A lane without spans is left out, but one lane for faults is always there. */
export function lanesOf(getRun: () => Run): { readonly current: readonly SpanLane[] } {
  const run = $derived(getRun());
  const tests = stable(() => [
    ...testSpans(run.lastGrade, run.grade, run.ticks - 1),
    ...expectationSpans(run.lastGrade, run.grade, run.ticks - 1),
  ]);
  const exempt = stable(() => exemptIn(run.model.grade));
  const hasTests = $derived(tests.current.length > 0);
  const periods = $derived(run.model.faultPeriods);

  const operations = $derived.by(() => {
    const starts = new Set(tests.current.map(({ from }) => from));
    const untested = run.allOperations.filter(({ started }) => !starts.has(started));
    return operationSpans(untested, { wrong: run.wrong, exempt: new Set(exempt.current) });
  });
  const work: SpanLane[] = $derived.by(() => {
    const ofOperations = { name: "Operations", spans: operations };
    if (!hasTests) return [ofOperations];
    // A log does not say which operations belong to a test.
    if (run.isReplay) return [{ name: "Tests", spans: tests.current }, ofOperations];
    return [{ name: "Tests", spans: [...tests.current, ...operations].sort(byStart) }];
  });
  const faults: SpanLane[] = $derived.by(() => {
    const spans = faultSpans(periods);
    return [
      {
        name: hasTests ? "Test faults" : "Faults",
        spans: spans.filter(({ kind }) => kind === "fault"),
        faultsOf: "scenario",
      },
      { name: "Yours", spans: spans.filter(({ kind }) => kind === "yours"), faultsOf: "user" },
    ];
  });
  const roles: SpanLane = $derived({
    name: run.marks.some(({ lane }) => lane === "role") ? "Roles" : "Notes",
    spans: roleSpans(run.marks),
  });
  const problems: SpanLane = $derived({ name: "Problems", spans: problemSpans(run.marks, exempt.current) });
  const current = $derived.by(() => {
    const placeholder = periods.length ? null : faults[0];
    return [...work, ...faults, roles, problems].filter((lane) => lane === placeholder || lane.spans.length);
  });
  return {
    get current() {
      return current;
    },
  };
}

/** Return the reactive time axis of a run. */
export function runAxisOf(getRun: () => Run): { readonly current: TimeAxis } {
  const run = $derived(getRun());
  const marked = $derived(new Set(run.marks.map(({ tick }) => tick)));
  /** The last tick at which a check or fault is scheduled. If no check is scheduled, it is the run's last tick. */
  const due = $derived.by(() => {
    const known = checksOf(run.lastGrade).flatMap(({ tick }) => (tick !== null && tick < run.ticks - 1 ? tick : []));
    return known.length ? Math.max(...known, ...run.info!.faults.map(({ tick }) => tick)) : run.ticks - 1;
  });
  return stable(
    () => {
      const live = lastTickOf(run.end);
      return timeAxis([run.zoom.from, run.zoom.to], marked, live < due ? [live, due] : null);
    },
    ({ quiet }) => [run.zoom.from, run.zoom.to, quiet],
  );
}
