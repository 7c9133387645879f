/**
 * Builds the spans of the faults. Each lasts until the peers have recovered, and stays open if they have not.
 *
 * The server answers for the user's faults. For the faults of a test or a scenario, see recovery.ts.
 */
import { groupBy } from "../../run/attributes";
import { plural } from "../../run/phrasing";
import type { ActionInfo, DamageChange, FaultAnswer, Mark, PropertyChange } from "../../wire";
import { type FaultEvent, findFaultEvents, nameFault, nounOf } from "./faultEvents";
import { damagedPeriods, findFreeTick, findPeriodAfter, type Period, unsettledPeriods } from "./recovery";
import { byStart, type Span, type SpanAnswer, type SpanResult } from "./spans";

type Wording = Pick<SpanAnswer, "result" | "text">;

/** The part of the server's answer that a span shows. */
export interface UserFault extends Pick<FaultAnswer, "lines" | "began" | "closed"> {
  /** The answer at the cursor, or null if there is none yet. */
  readonly shown: Wording | null;
}

export interface FaultHistory {
  readonly marks: readonly Mark[];
  readonly properties: readonly PropertyChange[];
  readonly damage: readonly DamageChange[];
  /** The faults in the scenario's text. */
  readonly planned: readonly ActionInfo[];
  readonly injected: readonly ActionInfo[];
  readonly userFaults: readonly UserFault[];
  /** The first ticks of the lasting faults that are active in the newest tick. */
  readonly activeSince: readonly number[];
}

const RESULTS: Readonly<Record<FaultAnswer["result"], SpanResult>> = {
  survived: "good",
  beyond_limits: "doubtful",
  broken: "bad",
  unchecked: "open",
};

const DAMAGED = "Keys are lost or wrong.";
const NO_EFFECT = { result: "plain", text: "It had no effect." } as const;
const NO_ANSWER = { result: "open", text: "No answer yet." } as const;

/** Combine the `newest` answers, which give the ticks, with the answers that are `shown` at the cursor. */
export function userFaultsOf(newest: readonly FaultAnswer[], shown: readonly FaultAnswer[]): UserFault[] {
  return newest.map(({ lines, began, closed, name }) => {
    if (name === "") return { lines, began, closed, shown: NO_EFFECT };
    const answer = shown.find((candidate) => candidate.began === began);
    if (!answer) return { lines, began, closed, shown: null };
    // During a recovery the evidence changes in every tick, and each change would cause a new layout.
    const text = answer.is_recovering ? `${answer.headline}.` : `${answer.headline}: ${answer.evidence}`;
    return { lines, began, closed, shown: { result: RESULTS[answer.result], text } };
  });
}

const lineOf = ({ tick, text }: ActionInfo): string => `AT ${tick} ${text}`;

const asYours = (labels: readonly string[]): string[] => [...labels.map((label) => `you: ${label}`), "you"];

function nameUserFault(events: readonly FaultEvent[], actions: readonly ActionInfo[]): string[] {
  const names = events.map((event) => nameFault(event).labels);
  if (names.length === 1) return asYours(names[0]!);
  // A fault has no mark until it takes effect.
  if (!names.length) return asYours(actions.slice(0, 1).map(({ verb }) => nounOf(verb)));
  const each = names.map((labels) => labels.at(-2) ?? labels[0]).join(", ");
  return asYours([each, `${names[0]!.at(-1)} +${names.length - 1}`]);
}

function spanOfUserFault(fault: UserFault, labels: readonly string[], damaged: readonly Period[]): Span {
  const { lines, began, closed } = fault;
  const to = closed === null ? null : findFreeTick(damaged, closed);
  const shown = fault.shown ?? NO_ANSWER;
  const answers: SpanAnswer[] = [{ since: began, ...shown }];
  // Another fault may have damaged the keys. The span still must not look recovered until they are back.
  if (shown.result === "good" && to !== closed) {
    answers[0] = { since: began, result: "doubtful", text: `${shown.text} ${DAMAGED}` };
    if (to !== null) answers.push({ since: to, ...shown });
  }
  const title = lines.length === 1 ? `Your fault “${lines[0]}”.` : `Your ${plural(lines.length, "action")}.`;
  return { kind: "yours", from: began, to, labels, title, count: lines.length, answers };
}

type Course = Pick<Span, "to" | "answers">;

/** Return the answers of a fault that lasts from `from` to `to`. It is `usual` except while keys are damaged. */
function answersDuring(from: number, to: number | null, usual: Wording, damaged: readonly Period[]): SpanAnswer[] {
  const answers: SpanAnswer[] = [{ since: from, result: usual.result, text: usual.text }];
  const damage = findPeriodAfter(damaged, from);
  if (!damage || damage.from >= (to ?? Infinity)) return answers;
  answers.push({ since: Math.max(from, damage.from), result: "doubtful", text: `Not recovered. ${DAMAGED}` });
  if (damage.to !== null) answers.push({ since: damage.to, ...usual });
  return answers;
}

function followRecovery({ tick, ended }: FaultEvent, unsettled: readonly Period[], damaged: readonly Period[]): Course {
  const to = ended === null ? null : findFreeTick(unsettled, ended);
  const answers = answersDuring(tick, to, { result: "open", text: "Not recovered yet." }, damaged);
  if (to !== null) answers.push({ since: to, result: "good", text: "The peers have recovered." });
  return { to, answers };
}

/** Without properties, as in a log, nothing shows a recovery. A crash then ends when its peers are removed or back. */
function followMarks(
  { tick, ended, marks }: FaultEvent,
  endsByPeer: ReadonlyMap<number | null, Mark[]>,
  damaged: readonly Period[],
): Course {
  let end = ended;
  if (marks[0]!.kind === "crashed") {
    const ends = marks.map(({ peer }) => endsByPeer.get(peer)?.find((mark) => mark.tick >= tick)?.tick ?? Infinity);
    end = ends.includes(Infinity) ? null : Math.max(...ends);
  }
  const to = end === null ? null : findFreeTick(damaged, end);
  return { to, answers: answersDuring(tick, to, { result: "plain", text: "The recovery is not checked." }, damaged) };
}

const endsCrash = ({ kind }: Mark): boolean => kind === "removed" || kind.startsWith("restarted");

/** Return the spans of all faults that have begun. */
export function faultSpans(history: FaultHistory): Span[] {
  const { marks, properties, damage, planned, injected, userFaults, activeSince } = history;
  const actions = [...planned, ...injected].filter(({ is_fault }) => is_fault);
  const actionsByLine = new Map(actions.map((action) => [lineOf(action), action]));
  const actionsOf = ({ lines }: UserFault) => lines.flatMap((line) => actionsByLine.get(line) ?? []);
  const yours = [...injected.filter(({ is_fault }) => is_fault), ...userFaults.flatMap(actionsOf)];
  const events = findFaultEvents(marks, actions, yours, activeSince);
  const yourEvents = events.filter(({ isYours }) => isYours);
  const unanswered = new Set(yourEvents);
  const damaged = damagedPeriods(damage);
  const unsettled = unsettledPeriods(properties, damage);
  const endsByPeer = groupBy(unsettled ? [] : marks.filter(endsCrash), ({ peer }) => peer);

  const spans: Span[] = [];
  for (const fault of userFaults) {
    const ticks = new Set(actionsOf(fault).map(({ tick }) => tick));
    const answered = yourEvents.filter(({ tick }) => ticks.has(tick));
    for (const event of answered) unanswered.delete(event);
    const labels = fault.shown === NO_EFFECT ? asYours(["no effect"]) : nameUserFault(answered, actionsOf(fault));
    spans.push(spanOfUserFault(fault, labels, damaged));
  }
  for (const event of events) {
    if (event.isYours && !unanswered.has(event)) continue;
    const { title, labels } = nameFault(event);
    const from = event.tick;
    const count = event.marks.length;
    if (event.isYours) {
      // The grade with the answer arrives a moment after the mark.
      const answers = [{ since: from, ...NO_ANSWER }];
      spans.push({
        kind: "yours",
        from,
        to: null,
        labels: asYours(labels),
        title: `Your fault: ${title}`,
        count,
        answers,
      });
      continue;
    }
    // Churn causes thousands of spans. Spreading objects here made each frame noticeably slower.
    const { to, answers } = unsettled
      ? followRecovery(event, unsettled, damaged)
      : followMarks(event, endsByPeer, damaged);
    spans.push({ kind: "fault", from, to, labels, title, count, answers });
  }
  return spans.sort(byStart);
}
