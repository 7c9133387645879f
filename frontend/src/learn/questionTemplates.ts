/** Ready-made questions that a lesson's author can start from. */
import type { LessonStep, QuestionSource } from "../wire";
import { highlightsOf, splitCaption } from "./scene";

/** A ready-made question, and its label in the question form's menu. */
export interface QuestionTemplate {
  readonly label: string;
  readonly question: QuestionSource;
}

/** Build a template. `choices` maps each prediction to the text of the answer that it makes right. */
const template = (label: string, ask: string, choices: Record<string, string>): QuestionTemplate => ({
  label: label.replaceAll("`", ""),
  question: { ask, rules: [], choices: Object.entries(choices).map(([when, text]) => ({ text, when, because: "" })) },
});

const howSoon = (ask: string, condition: string) =>
  template(ask, ask, {
    [`${condition} after 1-10 ticks`]: "Within 10 ticks",
    [`${condition} after 11-9999 ticks`]: "Later",
    [`never ${condition}`]: "Never",
  });

/** Return questions for step `index` about the operations, peers and keys that later steps highlight. */
export function questionTemplates(steps: readonly LessonStep[], index: number): QuestionTemplate[] {
  const later = steps.slice(index + 1);
  const named = (kind: "operation" | "peer" | "key") => [...new Set(later.flatMap((step) => highlightsOf(step, kind)))];
  const outcome = (operation: string) => {
    const step = later.find((step) => highlightsOf(step, "operation").includes(operation))!;
    const [caption] = splitCaption(step.text, "story");
    const trace = step.asked.find(({ transaction }) => String(transaction) === operation);
    const coordinator = trace?.messages[0]?.source;
    const which = coordinator && highlightsOf(step, "operation").length > 1 ? ` at peer ${coordinator}` : "";
    // The question does not quote the caption, which may give the answer away.
    const [key] = highlightsOf(step, "key");
    const context = trace && key ? `Next, a client ${trace.writes ? "writes" : "reads"} \`${key}\`. ` : "";
    return template(
      `Operation ${operation}${which}: ${caption}`,
      `${context}What answer will the client${which} get?`,
      {
        [`operation ${operation} succeeds`]: "The operation succeeded",
        [`operation ${operation} fails`]: "The operation failed",
        [`operation ${operation} times out`]: "No answer in time",
      },
    );
  };
  return [
    ...named("operation").map(outcome),
    ...named("peer").map((peer) =>
      howSoon(`When will peer ${peer} be removed by all other peers?`, `peer ${peer} removed by all`),
    ),
    ...named("key").map((key) => howSoon(`When will \`${key}\` have three copies?`, `key ${key} has 3 copies`)),
    template("False alarms", "Will a live peer be removed?", {
      "property accuracy is violated": "Yes",
      "never property accuracy is violated": "No",
    }),
  ];
}
