/**
 * Composes the one banner of a run from its status lines (status.ts). It begins with the first of these that exists:
 *
 * 1. The actions that wait in a paused run.
 * 2. The result of a finished run, followed by its cause and its advice.
 * 3. The user's newest fault, followed by its answer, or by what is happening while there is none.
 * 4. The leading status line.
 *
 * The banner has a fixed height, so its text is a list of sentences. Those that do not fit are left out as a whole.
 */
import type { ActionInfo } from "../wire";
import { groupBy } from "./attributes";
import { type Headline, isError, isTrouble } from "./headline";
import { joinWords, namePeers, plural } from "./phrasing";
import type { Outcome, RunResult } from "./runResult";
import { atLineOf } from "./undoStep";

export interface BannerSentence {
  readonly text: string;
  readonly role: "lead" | "detail" | "advice" | "tested" | "test";
  /** Whether the sentence is on the bold first line. */
  readonly isHeading: boolean;
  /** If space is short, the sentence with the highest rank is left out first. One of rank 0 always stays. */
  readonly rank: number;
  /** The run's outcome, if this sentence states it. */
  readonly outcome?: Outcome;
}

export interface Banner {
  readonly tone: Headline["tone"];
  readonly sentences: readonly BannerSentence[];
  /** The line whose evidence the banner links to. */
  readonly linked: Headline;
  /** The lines that the banner tells in full, so that *Details* need not repeat them. */
  readonly told: readonly Headline[];
}

/** The user's newest fault, or several that overlap. */
export interface NewestFault {
  /** What the user did, such as "You crashed peer 3." */
  readonly deed: string;
  readonly answer: Headline;
  /** Whether it is too early for an answer. */
  readonly isRecovering: boolean;
  /** Whether the user's last action came after the harm that the answer reports, so that the answer omits it. */
  readonly isAfterHarm: boolean;
}

const RANKS = { required: 0, heading: 1, cause: 2, advice: 3, moreCause: 4, context: 5 };
/** A longer sentence is hard to read in bold type, and needs too much space. */
const MAX_HEADING_LENGTH = 90;
/** If the user's actions need more characters than this, only the last one is named. */
const MAX_DEED_LENGTH = 60;
/** A script can plan a thousand actions, whose list would fill the window. */
const MAX_PLANNED_SHOWN = 5;
const SEVERITIES: Readonly<Record<Headline["tone"], number>> = { good: 0, plain: 0, doubtful: 1, bad: 2 };

const splitSentences = (text = ""): string[] => text.split(/(?<=\.) (?=[A-Z\d“])/).filter(Boolean);

const lead = (text: string): BannerSentence => ({ text, role: "lead", isHeading: true, rank: RANKS.required });

function body(text: string | undefined, role: BannerSentence["role"], rank: number): BannerSentence[] {
  return splitSentences(text).map((sentence) => ({ text: sentence, role, isHeading: false, rank }));
}

/** Return the sentences of `text`, of which the first belongs to the heading and has `rank`. */
function continueHeading(text: string, role: BannerSentence["role"], rank: number): BannerSentence[] {
  const [first, second, ...rest] = splitSentences(text);
  if (!first) return [];
  const sentences: BannerSentence[] = [{ text: first, role, isHeading: first.length <= MAX_HEADING_LENGTH, rank }];
  if (second) sentences.push({ text: second, role, isHeading: false, rank: RANKS.cause });
  // These stay or go together, because one often names harm that the next one explains.
  if (rest.length) sentences.push({ text: rest.join(" "), role, isHeading: false, rank: RANKS.moreCause });
  return sentences;
}

/** An error is never shortened, because the user needs all of its text to fix the code. */
const wholeError = (text: string): BannerSentence => ({ text, role: "detail", isHeading: false, rank: RANKS.required });

function tellResult(result: RunResult): Banner {
  const { text, detail, advice, tested } = result;
  const cause = result.isError ? [wholeError(detail)] : continueHeading(detail, "detail", RANKS.required);
  // After a pass nothing has to be done, so the evidence matters more than the advice.
  const adviceRank = result.outcome === "passed" ? RANKS.context : RANKS.advice;
  const sentences = [
    { ...lead(text), outcome: result.outcome },
    ...cause,
    ...body(advice, "advice", adviceRank),
    ...body(tested, "tested", RANKS.context),
  ];
  return { tone: result.tone, sentences, linked: result, told: [result] };
}

function tellLine(first: Headline, test: Headline | undefined): Banner {
  // Tests that start together are named in several short sentences, which belong together.
  const isWhole = isError(first) || first.isTest;
  const [heading, ...rest] = isWhole ? [lead(first.text)] : continueHeading(first.text, "lead", RANKS.required);
  const sentences = [{ ...heading!, isHeading: true }, ...rest, ...body(first.detail, "detail", RANKS.cause)];
  if (!test || test === first) return { tone: first.tone, sentences, linked: first, told: [first] };
  sentences.push(nameTest(test), ...body(test.detail, "test", RANKS.context));
  return { tone: first.tone, sentences, linked: first, told: [first, test] };
}

const nameTest = ({ text }: Headline): BannerSentence => ({
  text,
  role: "test",
  isHeading: false,
  rank: RANKS.context,
});

/** Tell what the user did, and then the `situation`, which matters more than the fault's answer at this moment. */
function tellDeed({ deed, answer, isRecovering }: NewestFault, situation: Headline | undefined): Banner {
  const sentences = [lead(deed)];
  if (situation && isError(situation)) sentences.push(wholeError(situation.text));
  else if (situation) sentences.push(...continueHeading(situation.text, "detail", RANKS.heading));
  sentences.push(...body(situation?.detail, "detail", RANKS.cause));
  if (isRecovering) sentences.push(...body(answer.detail, "detail", RANKS.advice));
  const tone = situation && isTrouble(situation) ? situation.tone : "plain";
  const told = [situation, isRecovering ? answer : undefined].filter((line) => line !== undefined);
  return { tone, sentences, linked: situation && isTrouble(situation) ? situation : answer, told };
}

/** Tell the answer for the fault, and then the leading status line if the answer does not account for it. */
function tellAnswer({ deed, answer, isAfterHarm }: NewestFault, first: Headline): Banner {
  const heading = isAfterHarm
    ? [lead(deed), ...continueHeading(answer.text, "lead", RANKS.heading)]
    : [lead(answer.text)];
  const sentences = [...heading, ...body(answer.detail, "detail", RANKS.cause)];
  const isWorse = SEVERITIES[first.tone] > SEVERITIES[answer.tone];
  const isOtherFailure = first.tone === "bad" && !first.covers?.some((name) => answer.covers?.includes(name));
  // An answer on damaged keys has no question until an audit has read them, but the line on these keys has one.
  const explained = answer.key && !answer.why && first.key && first.why ? { ...answer, why: first.why } : answer;
  if (!(isWorse || isOtherFailure || first.cures))
    return { tone: answer.tone, sentences, linked: explained, told: [answer] };
  // The reason for the banner's colour must stay when space is short.
  sentences.push(...body(first.text, "detail", isWorse ? RANKS.heading : RANKS.advice));
  const linked = isWorse ? first : explained;
  return { tone: linked.tone, sentences, linked, told: [answer, first] };
}

function tellFault(fault: NewestFault, lines: readonly Headline[]): Banner {
  const first = lines[0]!;
  // A red banner must not begin with "Survived".
  const isOutranked = isError(first) || (first.tone === "bad" && fault.answer.tone !== "bad");
  if (!(isOutranked || fault.isRecovering)) return tellAnswer(fault, first);
  return tellDeed(fault, isTrouble(first) ? first : lines.find(({ isProgress }) => isProgress));
}

/**
 * Return the banner for the status `lines`, of which there is at least one.
 *
 * @param result The run's result, if it is the leading line.
 * @param plan The sentence on the actions that wait in a paused run, or "".
 */
export function composeBanner(
  lines: readonly Headline[],
  result: RunResult | null,
  fault: NewestFault | null,
  plan = "",
): Banner {
  const first = lines[0]!;
  if (plan) {
    const sentences = [lead(plan), ...body(first.text, "detail", RANKS.cause)];
    return { tone: isTrouble(first) ? first.tone : "plain", sentences, linked: first, told: [] };
  }
  if (result) return tellResult(result);
  const test = lines.find(({ isTest, isOver }) => isTest && !isOver);
  if (!fault) return tellLine(first, test);
  const banner = tellFault(fault, lines);
  if (!test || banner.told.includes(test)) return banner;
  const told = test.detail ? banner.told : [...banner.told, test];
  return { ...banner, sentences: [...banner.sentences, nameTest(test)], told };
}

/** Return a sentence such as "You crashed peers 2 and 3" for the `AT` lines of a fault, given the run's `actions`. */
export function describeDeed(lines: readonly string[], actions: readonly ActionInfo[]): string {
  const wanted = new Set(lines);
  const done = actions.filter((action) => wanted.has(atLineOf(action))).sort((a, b) => a.tick - b.tick);
  const groups = groupBy(done, ({ deed, words, peers }) => (deed && peers.length && deed !== words ? deed : words));
  const clauses = [...groups].map(([deed, group]) => {
    if (deed === group[0]!.words) return deed;
    const peers = [...new Set(group.flatMap(({ peers }) => peers))].sort((a, b) => a - b);
    return `${deed} ${namePeers(peers)}`;
  });
  const text = joinWords(clauses);
  if (done.length < wanted.size) return `You added ${plural(lines.length, "fault")}.`;
  if (text.length <= MAX_DEED_LENGTH || done.length === 1) return `You ${text}.`;
  return `You ${done.at(-1)!.words}, after ${plural(done.length - 1, "other action")}.`;
}

/** Describe the `actions` that wait for `tick`, or return "" if there are none. A long list shows only its end. */
export function describePlan(actions: readonly string[], tick: number): string {
  if (!actions.length) return "";
  const omitted = actions.length > MAX_PLANNED_SHOWN ? "…, " : "";
  const shown = actions.slice(-MAX_PLANNED_SHOWN).join(", ");
  return `${plural(actions.length, "action")} planned for tick ${tick}: ${omitted}${shown}`;
}
