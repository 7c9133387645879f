/** What a scene of a story or a lesson says, highlights and suggests. */
import type { Suggestion } from "../routing/routes";
import type { Run } from "../run/run.svelte";
import type { Highlight, Lesson, LessonStep } from "../wire";

/** Shown until the story is loaded. */
export const NO_SCENE: LessonStep = {
  tick: 0,
  text: "",
  highlights: [],
  question: null,
  chapter: "",
  since: null,
  asked: [],
  hunt: null,
  wrong: false,
  suggest: [],
  values: [],
  offers: [],
  carrier: null,
  warnings: [],
};

/** A longer first paragraph of a lesson was not written as a headline. In characters. */
const MAX_HEADLINE = 100;

export function splitCaption(text: string, form: Lesson["form"]): [headline: string, rest: string] {
  const [first = "", rest = ""] = text.split(/\n\s*\n(.*)/s);
  return form === "story" || first.length <= MAX_HEADLINE ? [first, rest] : ["", text];
}

export const highlightsOf = ({ highlights }: LessonStep, kind: Highlight["kind"]): string[] =>
  highlights.filter((one) => one.kind === kind).map(({ what }) => what);

/**
 * Return the moment that answers the question of step `index`, with the highlights of the step that tells it.
 * null: the question is no prediction.
 */
export function outcomeOf(steps: readonly LessonStep[], index: number): LessonStep | null {
  const [step, ...later] = steps.slice(index);
  if (!step?.question || step.hunt) return null;
  const tick = step.question.decided ?? later[0]?.tick ?? step.tick;
  const telling = later.find((one) => one.tick >= tick && !one.hunt) ?? step;
  return telling.tick === tick ? { ...telling } : { ...telling, tick, since: null, values: [], carrier: null };
}

/** Select the scene's key and operation. */
export function selectKeyOf(step: LessonStep, run: Run): void {
  run.selectKey(highlightsOf(step, "key")[0] ?? null, Number(highlightsOf(step, "operation")[0]) || null);
}

/** Return the buttons for the actions that a step suggests. */
export const suggestionsOf = ({ suggest, offers }: LessonStep): Suggestion[] =>
  suggest.map((line, i) => ({ line, text: offers[i] ?? line }));
