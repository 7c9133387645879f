/** Helpers that read the caption, highlights and suggestions of a scene in a story or lesson. */
import type { Suggestion } from "../routing/routes";
import type { Run } from "../run/run.svelte";
import type { Highlight, Lesson, LessonStep } from "../wire";

/** An empty scene, which is shown until the story has loaded. */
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

/** The maximum length of a lesson's headline, in characters. A longer first paragraph is ordinary text. */
const MAX_HEADLINE = 100;

/** Split a caption after its first paragraph. In a lesson, the headline is empty if that paragraph is too long. */
export function splitCaption(text: string, form: Lesson["form"]): [headline: string, rest: string] {
  const [first = "", rest = ""] = text.split(/\n\s*\n(.*)/s);
  return form === "story" || first.length <= MAX_HEADLINE ? [first, rest] : ["", text];
}

/** Return the targets of a step's highlights of one kind, such as `["3", "5"]` for "peer". */
export const highlightsOf = ({ highlights }: LessonStep, kind: Highlight["kind"]): string[] =>
  highlights.filter((highlight) => highlight.kind === kind).map(({ what }) => what);

/**
 * Return a step for the moment that answers the question of step `index`, or null if it has no prediction. Its
 * highlights come from the first later step at or after that moment, or else from step `index`.
 */
export function outcomeOf(steps: readonly LessonStep[], index: number): LessonStep | null {
  const [step, ...later] = steps.slice(index);
  if (!step?.question || step.hunt) return null;
  const tick = step.question.decided ?? later[0]?.tick ?? step.tick;
  const revealing = later.find((next) => next.tick >= tick && !next.hunt) ?? step;
  return revealing.tick === tick ? { ...revealing } : { ...revealing, tick, since: null, values: [], carrier: null };
}

/** Select the scene's first highlighted key and operation in `run`. */
export function selectKeyOf(step: LessonStep, run: Run): void {
  run.selectKey(highlightsOf(step, "key")[0] ?? null, Number(highlightsOf(step, "operation")[0]) || null);
}

/** Return the buttons for the actions that a step suggests. */
export const suggestionsOf = ({ suggest, offers }: LessonStep): Suggestion[] =>
  suggest.map((line, i) => ({ line, text: offers[i] ?? line }));
