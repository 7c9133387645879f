/**
 * Builds the spans of the faults from the periods that the server reports.
 *
 * A span only says when its fault is active. Whether the peers have coped with the fault is the banner's subject.
 */
import { groupBy } from "../../run/attributes";
import { capitalize, namePeers } from "../../run/phrasing";
import type { FaultPeriod } from "../../wire";
import type { Span, SpanAnswer } from "./spans";

type PeerKind = Exclude<FaultPeriod["kind"], "lasting">;

/** The verbs for what happens to one peer, and to several. */
const PEER_VERBS: Readonly<Record<PeerKind, readonly [one: string, many: string]>> = {
  crash: ["crashes", "crash"],
  restart: ["restarts", "restart"],
  join: ["joins", "join"],
  leave: ["leaves", "leave"],
  forget: ["is forgotten", "are forgotten"],
};

/** The words of the page's buttons, for those keywords of a lasting fault that differ from them. */
const FAULT_NOUNS: Readonly<Record<string, string>> = { FAIL: "planned crash", PARTITION: "split", DROP: "loss" };
/** A label names at most this many peers. */
const MAX_NAMED = 3;

interface Wording {
  readonly noun: string;
  readonly title: string;
  readonly labels: readonly string[];
}

function nameLastingFault({ verb, peer, text }: FaultPeriod): Wording {
  const keyword = verb.split(" ")[0]!;
  const noun = FAULT_NOUNS[keyword] ?? keyword.toLowerCase();
  const title = `${capitalize(text)}.`;
  if (peer !== null) return { noun, title, labels: [`${noun} of peer ${peer}`, `${noun} ${peer}`] };
  return { noun, title, labels: noun === "loss" ? ["message loss", noun] : [noun] };
}

function namePeerFault(noun: PeerKind, periods: readonly FaultPeriod[]): Wording {
  const [one, many] = PEER_VERBS[noun];
  const peers = periods.map(({ peer }) => peer!).sort((a, b) => a - b);
  const sentence = `${namePeers(peers, MAX_NAMED)} ${peers.length === 1 ? one : many}`;
  const label = peers.length > MAX_NAMED ? `${noun} ×${peers.length}` : `${noun} ${peers.join(", ")}`;
  return { noun, title: `${capitalize(sentence)}.`, labels: [label] };
}

/** Return a sentence that says why the span of `count` faults has ended, or "" if they have simply ended. */
function describeEnding({ ending, peer }: FaultPeriod, count: number): string {
  const peers = count === 1 ? "the peer" : "the peers";
  if (ending === "removed") return `The span ends when all live peers have removed ${peers}. That is not a restart.`;
  if (ending === "restarted") return `The span ends with the restart of ${peers}.`;
  if (ending === "crashed") return `The span ends with the crash of peer ${peer}.`;
  return ending === "replaced" ? "The span ends when a later fault replaces this one." : "";
}

/** Return one span for `periods`, which began in the same tick and are of the same kind. */
function spanOf(periods: readonly FaultPeriod[]): Span {
  const first = periods[0]!;
  const { kind, began, is_added } = first;
  const { noun, title, labels } = kind === "lasting" ? nameLastingFault(first) : namePeerFault(kind, periods);
  let to: number | null = began;
  let suspectedAt: number | undefined;
  for (const { ended, suspected } of periods) {
    to = to === null || ended === null ? null : Math.max(to, ended);
    if (suspected !== null) suspectedAt = Math.min(suspected, suspectedAt ?? suspected);
  }
  const sentences = [is_added ? `Your fault: ${title}` : title];
  // A peer that was already suspected, for example during a split, has no moment of suspicion in its crash.
  if (suspectedAt === began) suspectedAt = undefined;
  if (suspectedAt !== undefined) sentences.push(`▲ First suspected at tick ${suspectedAt}.`);
  const ending = to === null ? "" : describeEnding(first, periods.length);
  if (ending) sentences.push(ending);
  const answers: SpanAnswer[] = [{ since: began, result: "active", text: "The fault is active." }];
  if (to !== null) answers.push({ since: to, result: "over", text: "" });
  return {
    kind: is_added ? "yours" : "fault",
    from: began,
    to,
    labels,
    title: sentences.join(" "),
    count: periods.length,
    answers,
    noun,
    suspectedAt,
  };
}

/** Peers share a span if the same happens to them in one tick, unless their crashes end with different restarts. */
function keyOfSpan({ number, kind, began, is_added, ending, ended }: FaultPeriod): string | number {
  if (kind === "lasting") return number;
  const isCutShort = ending === "restarted" || ending === "crashed";
  return `${began} ${kind} ${is_added} ${isCutShort ? ended : ""}`;
}

/** Return the spans of all faults that have begun, sorted by their start. */
export const faultSpans = (periods: readonly FaultPeriod[]): Span[] =>
  [...groupBy(periods, keyOfSpan).values()].map(spanOf);
