/** The events of a run in plain words, the newest first. Many of one kind are one line. */
import { groupBy } from "../../run/attributes";
import { findAllJoined } from "../../run/detection";
import { type Ending, endingOf, OUTCOME_WORDS } from "../../run/operations";
import { capitalize, namePeers } from "../../run/phrasing";
import type { Judged } from "../../run/results";
import { whyOperation } from "../../run/questions";
import type { ActionInfo, Lane, Mark, MarkKind, OperationView, PropertyChange } from "../../wire";

export interface FeedLine {
  readonly tick: number;
  readonly text: string;
  /** `fault`: injected on purpose, and so not `bad`. */
  readonly tone: "good" | "fault" | "doubtful" | "bad" | "plain";
  /** Its question for *Why?*; empty: there is none. */
  readonly why: string;
  /** The operation that it tells of; in a crowd the first. */
  readonly operation?: OperationView;
  readonly isCrowd?: boolean;
  /** A fault, or the end of one. Other lines are its effects, so it is never left out for them. */
  readonly isFault?: boolean;
  /** The user has injected it. */
  readonly isOwn?: boolean;
}

/** One event. Those of one `kind` that follow closely become one line, which `many` words, if they are at least `least`. */
export interface FeedEvent extends FeedLine {
  readonly kind: string;
  readonly least: number;
  readonly many: (events: readonly FeedEvent[]) => string;
  /** The peer, or the kind of operation. */
  readonly subject: string | number | null;
}

/** Events that are more ticks apart than this do not share a line. */
const MAX_GAP = 5;
/** More peers than this are counted, not named. */
const MAX_NAMED = 4;
/** Copies that are missing for fewer ticks are a write under way, not a repair. */
const MIN_REPAIR = 8;

const TONES: Record<Lane, FeedLine["tone"]> = {
  failure: "fault",
  network: "fault",
  peer: "plain",
  detection: "doubtful",
  operation: "plain",
  unserved: "bad",
  property: "bad",
  role: "plain",
  error: "bad",
  said: "plain",
};

const FAULTS: ReadonlySet<MarkKind> = new Set([
  "crashed", "restarted", "restarted-with-disk", "joined", "leaving", "forgotten", "fault-began", "fault-ended",
]); // prettier-ignore

/** The user's actions, by their tick. */
type OwnActions = ReadonlyMap<number, readonly ActionInfo[]>;

function isOwnMark({ tick, kind, detail, injected }: Mark, own: OwnActions): boolean {
  const actions = own.get(tick) ?? [];
  if (kind === "fault-began") return actions.some(({ verb }) => verb === detail);
  if (kind === "fault-ended") return actions.some(({ verb }) => /^(HEAL|RESUME)/.test(verb));
  if (kind === "rejected") return actions.some(({ text }) => detail.endsWith(text));
  return injected;
}

function isOwnOperation({ started, kind, key }: OperationView, own: OwnActions): boolean {
  // The key must be a whole word: the scenario may use a similar key in the same tick.
  const namesKey = (text: string) =>
    !key || [key, JSON.stringify(key)].some((word) => `${text} `.includes(` ${word} `));
  const isIt = ({ is_fault, verb, text }: ActionInfo) => !is_fault && verb.toLowerCase() === kind && namesKey(text);
  return own.get(started)?.some(isIt) ?? false;
}

type Wording = (peers: string, isOne: boolean, isInjected: boolean) => string;

/** Kinds of marks that come in crowds, with their short form for one peer or several. */
const CROWDS: Partial<Record<MarkKind, Wording>> = {
  crashed: (peers, isOne, isInjected) =>
    isInjected ? `you crash ${peers}` : `${peers} ${isOne ? "crashes" : "crash"}`,
  suspected: (peers, isOne) => `${peers} ${isOne ? "is" : "are"} suspected`,
  "wrongly-suspected": (peers, isOne) => `${peers} ${isOne ? "is" : "are"} wrongly suspected`,
  removed: (peers) => `all have removed ${peers}`,
};

/** The headline describes a wait in full, with what ends it. The list only dates it, and names the peers. */
function describeWait({ tick, detail }: Mark, properties: readonly PropertyChange[]): string {
  if (detail === "durability") return "Only crashed peers have a write";
  const change = properties.find((one) => one.name === detail && one.tick === tick + 1);
  return change?.kind === "wait" ? `The store waits for ${namePeers(change.peers, MAX_NAMED)}` : "";
}

const withoutStop = (text: string): string => (text.endsWith(".") ? text.slice(0, -1) : text);

function ofMark(mark: Mark, properties: readonly PropertyChange[], own: OwnActions): FeedEvent {
  const { tick, lane, kind, detail, injected, count, peer, text, brief, why } = mark;
  const [isFault, isOwn] = [FAULTS.has(kind), isOwnMark(mark, own)];
  // What a node says is the user's text, in which numbers are all that tells one sentence of a crowd from another.
  const variant = lane === "said" ? detail.replaceAll(/\d+/g, "#") : detail;
  const common = {
    tick,
    why,
    subject: peer,
    tone: kind === "fault-began" ? "fault" : TONES[lane],
    kind: [kind, variant, isOwn, count > 1].join(),
    isFault,
    isOwn,
  };
  // A crash within a step has the handler as its detail, and a sentence of its own.
  const crowd = count > 1 || (kind === "crashed" && detail) ? undefined : CROWDS[kind];
  // The guarantees tell of a violation, and the list only dates it.
  const dated =
    kind === "violated" ? `${capitalize(detail)} is violated` : kind === "wait" && describeWait(mark, properties);
  if (!crowd)
    return {
      ...common,
      text: dated || withoutStop(brief || text),
      least: lane === "said" ? 6 : 3,
      many: (all) => `${all[0]!.text}, and ${all.length - 1} more like it`,
    };
  const many = (all: readonly Pick<FeedEvent, "subject">[]) => {
    const peers = [...new Set(all.map(({ subject }) => Number(subject)))].sort((a, b) => a - b);
    return capitalize(crowd(namePeers(peers, MAX_NAMED), peers.length === 1, injected));
  };
  return { ...common, text: many([common]), least: 2, many };
}

/** Red is for an answer that is wrong. An operation without an answer fails no check and no guarantee by itself. */
const OPERATION_TONES: Record<Ending | "waiting", FeedLine["tone"]> = {
  success: "good",
  waiting: "plain",
  failure: "plain",
  timeout: "doubtful",
  lost: "doubtful",
  "gave-up": "bad",
  wrong: "bad",
};

/** An operation stands at the tick of its end, and at that of its start while it waits. */
export function ofOperation(operation: OperationView, { expected, wrong }: Judged, isOwn = false): FeedEvent {
  const { transaction, kind, key, request, started, ended } = operation;
  const end = ended === null ? "waiting" : wrong.has(transaction) ? "wrong" : endingOf(operation);
  const words = end === "waiting" ? { one: "waits", many: "wait" } : OUTCOME_WORDS[end];
  const aside = end !== "wrong" && end !== "waiting" && expected.has(transaction) ? ", as expected" : "";
  const tone = aside ? "plain" : OPERATION_TONES[end];
  const many = (all: readonly FeedEvent[]) =>
    `${all.length.toLocaleString("en")} ${all.every(({ subject }) => subject === kind) ? kind : "operation"}s ${words.many}${aside}`;
  return {
    tick: ended ?? started,
    text: `${request ? `“${request}”` : `${capitalize(kind)} of ${key}`} ${words.one}${aside}`,
    operation,
    tone,
    why: ended === null ? "" : whyOperation(transaction),
    isOwn,
    kind: [end, aside, isOwn].join(),
    subject: kind,
    least: 3,
    many,
  };
}

/** The group has formed, and each repair is complete. */
function* ofRecoveries(properties: readonly PropertyChange[]): Iterable<FeedEvent> {
  const event = (tick: number, text: string): FeedEvent => ({
    tick: tick - 1,
    text,
    tone: "good",
    why: "",
    kind: text,
    subject: null,
    least: 2,
    many: () => text,
  });
  const formed = findAllJoined(properties);
  if (formed) yield event(formed.tick, "All peers have joined");
  const lostAt =
    properties.find(({ name, standing }) => name === "durability" && standing === "violated")?.tick ?? Infinity;
  let since: number | null = null;
  for (const { name, tick, standing, kind } of properties) {
    if (name !== "replicas") continue;
    if (standing === "holds" && since !== null && tick - since >= MIN_REPAIR)
      yield event(tick, tick < lostAt ? "The copies are repaired" : "The keys that were not lost are repaired");
    since = standing === "holds" || kind === "unchecked" ? null : (since ?? tick);
  }
}

/** Return all events of a run, in order of time. */
export function feedEvents(
  marks: readonly Mark[],
  operations: readonly OperationView[],
  properties: readonly PropertyChange[],
  judged: Judged,
  injected: readonly ActionInfo[] = [],
): FeedEvent[] {
  const own = groupBy(injected, ({ tick }) => tick);
  // What a peer says about its new role is better than what we can say.
  const speakers = new Set(marks.flatMap(({ lane, tick, peer }) => (lane === "said" ? `${tick} ${peer}` : [])));
  const ofMarks = marks
    .filter(
      ({ lane, tick, peer }) =>
        lane !== "operation" && lane !== "unserved" && !(lane === "role" && speakers.has(`${tick} ${peer}`)),
    )
    .map((mark) => ofMark(mark, properties, own));
  const ends = operations
    .filter(({ ended }) => ended !== null)
    .map((one) => ofOperation(one, judged, isOwnOperation(one, own)));
  // Within a tick, equal ends stand together, so that they can share a line.
  ends.sort((a, b) => a.tick - b.tick || a.kind.localeCompare(b.kind));
  return [...ofMarks, ...ends, ...ofRecoveries(properties)].sort((a, b) => a.tick - b.tick);
}

/**
 * Return the lines for the first `count` events, the newest first.
 *
 * A crowd has the question of its first event, and the tick of its last.
 */
export function feedLines(events: readonly FeedEvent[], count: number): FeedLine[] {
  /** Each with its newest event first. */
  const crowds: FeedEvent[][] = [];
  const open = new Map<string, FeedEvent[]>();
  for (let i = count - 1; i >= 0; i--) {
    const event = events[i]!;
    const crowd = open.get(event.kind);
    if (crowd && crowd.at(-1)!.tick - event.tick <= MAX_GAP) crowd.push(event);
    else open.set(event.kind, (crowds[crowds.length] = [event]));
  }
  const lineOf = (crowd: FeedEvent[]): FeedLine => ({
    ...crowd.at(-1)!,
    tick: crowd[0]!.tick,
    isCrowd: true,
    text: crowd.at(-1)!.many(crowd.toReversed()),
  });
  const lines = crowds.flatMap((crowd) => (crowd.length >= crowd[0]!.least ? [lineOf(crowd)] : crowd));
  return lines.sort((a, b) => b.tick - a.tick);
}

/** Endless churn has thousands of faults. Of the user's actions, and of other faults, this many are kept each. */
const MAX_KEPT = 50;
/** More red lines than this would leave no room for what has happened since. */
const MAX_RED = 4;

/**
 * Choose the lines that fill `room`, and return them in their order. `sizeOf` returns the room that one line takes.
 *
 * Some lines are chosen even if they do not fit, so that the list has to scroll: the user's actions, the faults, and
 * the newest line. Then follow the newest wrong answer, the newest operation, the red lines, the newest operation
 * without an answer, and the others from the newest on.
 */
export function chooseLines(lines: readonly FeedLine[], room: number, sizeOf: (line: FeedLine) => number): FeedLine[] {
  const chosen = new Set([
    ...lines.filter(({ isOwn }) => isOwn).slice(0, MAX_KEPT),
    ...lines.filter(({ isFault, isOwn }) => isFault && !isOwn).slice(0, MAX_KEPT),
    ...lines.slice(0, 1),
  ]);
  let free = [...chosen].reduce((rest, line) => rest - sizeOf(line), room);
  const newestOperation = (wanted?: FeedLine["tone"]) =>
    lines.find(({ operation, tone }) => operation && tone === (wanted ?? tone));
  const red = lines.filter(({ tone }) => tone === "bad").slice(0, MAX_RED);
  for (const line of [newestOperation("bad"), newestOperation(), ...red, newestOperation("doubtful"), ...lines]) {
    if (!line || chosen.has(line)) continue;
    free -= sizeOf(line);
    if (free < 0) break;
    chosen.add(line);
  }
  return lines.filter((line) => chosen.has(line));
}
