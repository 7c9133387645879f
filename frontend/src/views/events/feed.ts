/**
 * Turns a run's history into the lines of the event list.
 *
 * 1. `feedEvents` converts timeline marks, operations, property changes and damage into events with a text.
 * 2. `feedLines` (mergeEvents.ts) merges similar events that are close in time into one line, which is called a crowd.
 * 3. `chooseLines` selects the most important lines that fit into the available space.
 */
import { groupBy } from "../../run/attributes";
import { findAllJoined } from "../../run/detection";
import { type Ending, endingOf, findRefusalCause, OUTCOME_WORDS } from "../../run/operations";
import { capitalize, namePeers } from "../../run/phrasing";
import { PROMISES } from "../../run/promises";
import type { Judged } from "../../run/results";
import { whyOperation } from "../../run/questions";
import type {
  ActionInfo,
  DamageChange,
  Lane,
  Mark,
  MarkKind,
  NodeInfo,
  OperationView,
  PropertyChange,
} from "../../wire";
import { isOfAddedFault, NO_ADDED_FAULTS } from "./addedFaults";
import { damageEvents, findDamageKinds } from "./damageEvents";
import type { FeedEvent, FeedLine, Stage } from "./feedLine";

/** A line names at most this many peers. If there are more, it gives only their number. */
const MAX_NAMED = 4;
/** The server may report a damaged key this many ticks after its guarantee has changed. */
const DAMAGE_DELAY_TICKS = 5;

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

/** The stages of the marks that are not faults. Any other mark is a "note". */
const STAGES: Partial<Record<MarkKind, Stage>> = {
  exception: "error",
  suspected: "suspicion",
  "wrongly-suspected": "suspicion",
  removed: "removal",
  "wrongly-removed": "removal",
  wait: "guarantee",
  violated: "guarantee",
};

/** What is known about the run. Without `node` and `isReplay`, its peers run the built-in store. */
type RunFacts = Judged & {
  readonly node?: NodeInfo | null;
  readonly isReplay?: boolean;
  readonly isDamageAllowed?: boolean;
};

/** The user's actions, by their tick. */
type OwnActions = ReadonlyMap<number, readonly ActionInfo[]>;

function isOwnMark({ tick, kind, detail, injected }: Mark, userActions: OwnActions): boolean {
  const actions = userActions.get(tick) ?? [];
  if (kind === "fault-began") return actions.some(({ verb }) => verb === detail);
  if (kind === "fault-ended") return actions.some(({ verb }) => /^(HEAL|RESUME)/.test(verb));
  if (kind === "rejected") return actions.some(({ text }) => detail.endsWith(text));
  return injected;
}

function isOwnOperation({ started, kind, key }: OperationView, userActions: OwnActions): boolean {
  // The key must be a whole word: the scenario may use a similar key in the same tick.
  const namesKey = (text: string) =>
    !key || [key, JSON.stringify(key)].some((word) => `${text} `.includes(` ${word} `));
  const isSameOperation = ({ is_fault, verb, text }: ActionInfo) =>
    !is_fault && verb.toLowerCase() === kind && namesKey(text);
  return userActions.get(started)?.some(isSameOperation) ?? false;
}

type Wording = (peers: string, isOne: boolean, isInjected: boolean) => string;

/** The wording for kinds of marks that often occur for many peers at once, such as "peers 2 and 3 crash". */
const CROWDS: Partial<Record<MarkKind, Wording>> = {
  crashed: (peers, isOne, isInjected) =>
    isInjected ? `you crash ${peers}` : `${peers} ${isOne ? "crashes" : "crash"}`,
  suspected: (peers, isOne) => `${peers} ${isOne ? "is" : "are"} suspected`,
  "wrongly-suspected": (peers, isOne) => `${peers} ${isOne ? "is" : "are"} wrongly suspected`,
  removed: (peers) => `all members have removed ${peers}`,
};

/** Return a short text for a mark of kind "wait", or "" if there is none. The banner has the full text. */
function describeWait({ tick, detail }: Mark, properties: readonly PropertyChange[]): string {
  if (detail === "durability") return "A written value exists only on crashed peers";
  const change = properties.find((candidate) => candidate.name === detail && candidate.tick === tick + 1);
  return change?.kind === "wait" ? `The store waits for ${namePeers(change.peers, MAX_NAMED)}` : "";
}

const withoutFullStop = (text: string): string => (text.endsWith(".") ? text.slice(0, -1) : text);

function eventOfMark(mark: Mark, properties: readonly PropertyChange[], userActions: OwnActions): FeedEvent {
  const { tick, lane, kind, detail, injected, count, peer, text, brief, why } = mark;
  const [isFault, isOwn] = [FAULTS.has(kind), isOwnMark(mark, userActions)];
  // Texts from `Node.say` that differ only in their numbers count as the same kind, so that they can be merged.
  const variant = lane === "said" ? detail.replaceAll(/\d+/g, "#") : detail;
  const common = {
    tick,
    why,
    subject: peer,
    tone: kind === "fault-began" ? "fault" : TONES[lane],
    kind: [kind, variant, isOwn, count > 1].join(),
    stage: isFault ? "fault" : (STAGES[kind] ?? "note"),
    topic: isFault || kind === "exception" ? `peer ${peer}` : undefined,
    isFault,
    isOwn,
  } satisfies Partial<FeedEvent>;
  // A crash in the middle of a handler has that handler as its detail. It keeps its own sentence.
  const crowd = count > 1 || (kind === "crashed" && detail) ? undefined : CROWDS[kind];
  // The list of guarantees has the details of a violation, so a short text is enough here.
  const shortText =
    kind === "violated" ? `${capitalize(detail)} is violated` : kind === "wait" && describeWait(mark, properties);
  if (!crowd)
    return {
      ...common,
      text: shortText || withoutFullStop(brief || text),
      least: lane === "said" ? 6 : 3,
      many: (all) => `${all[0]!.text}, and ${all.length - 1} more like this`,
    };
  const many = (all: readonly Pick<FeedEvent, "subject">[]) => {
    const peers = [...new Set(all.map(({ subject }) => Number(subject)))].sort((a, b) => a - b);
    return capitalize(crowd(namePeers(peers, MAX_NAMED), peers.length === 1, injected));
  };
  return { ...common, text: many([common]), least: 2, many };
}

/**
 * The tone of each way in which an operation can end. A timeout or loss is only "doubtful", because a missing answer by
 * itself fails no check and violates no guarantee.
 */
const OPERATION_TONES: Record<Ending | "waiting", FeedLine["tone"]> = {
  success: "good",
  waiting: "plain",
  failure: "plain",
  timeout: "doubtful",
  lost: "doubtful",
  "gave-up": "bad",
  wrong: "bad",
};

const WAITING_WORDS = { one: "waits", many: "wait" };
/** The verb for a refusal whose cause is known, and follows it. */
const FAILURE_WORDS = { one: "fails", many: "fail" };

/** Return the event for an operation. Its tick is the operation's end, or its start if it is still running. */
export function eventOfOperation(
  operation: OperationView,
  { expected, wrong, exempt, node, isReplay }: RunFacts,
  isOwn = false,
): FeedEvent {
  const { transaction, kind, key, request, started, ended } = operation;
  const end = ended === null ? "waiting" : wrong.has(transaction) ? "wrong" : endingOf(operation);
  const cause = end === "failure" && !node && !isReplay ? findRefusalCause(operation) : null;
  const words = end === "waiting" ? WAITING_WORDS : cause ? FAILURE_WORDS : OUTCOME_WORDS[end];
  const isRequired = end !== "wrong" && end !== "waiting" && expected.has(transaction);
  const aside = (isRequired ? ", as the test requires" : "") + (cause ? `: ${cause}` : "");
  const isExempt = end === "wrong" && exempt?.has("consistency");
  const tone = isRequired ? "plain" : isExempt ? "doubtful" : OPERATION_TONES[end];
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
    stage: end === "success" ? "success" : "failure",
    subject: kind,
    least: 3,
    many,
  };
}

/** Return the event for a violated guarantee for which the peers are not to blame. All of these share one line. */
function eventOfExemption({ tick, detail, why }: Mark): FeedEvent {
  const many = (all: readonly Pick<FeedEvent, "subject">[]) => {
    const names = new Set(all.map(({ subject }) => `“${subject}”`));
    return `${names.size > 1 ? "Do" : "Does"} not apply under these faults: ${[...names].join(", ")}`;
  };
  const subject = PROMISES[detail] ?? capitalize(detail);
  return {
    tick,
    why,
    subject,
    text: many([{ subject }]),
    tone: "plain",
    kind: "exempt",
    stage: "guarantee",
    isExempt: true,
    least: 2,
    many,
  };
}

/** Return an event for the first tick in which the member lists are complete, if there is such a tick. */
function joinEvents(properties: readonly PropertyChange[]): FeedEvent[] {
  const formed = findAllJoined(properties);
  if (!formed) return [];
  const text = "All running peers list each other";
  const merging = { kind: text, stage: "guarantee", subject: null, least: 2, many: () => text } as const;
  return [{ tick: formed.tick - 1, text, tone: "good", why: "", ...merging }];
}

/** Return whether `mark` says that a value is only on crashed peers, and a line about damage says so with a number. */
function repeatsDamage({ tick, kind, detail }: Mark, damage: readonly DamageChange[]): boolean {
  if (kind !== "wait" || detail !== "durability") return false;
  return [tick, tick + DAMAGE_DELAY_TICKS].some((end) => findDamageKinds(damage, end).includes("unheld"));
}

/** Return all events of a run, in order of time. Within a tick, a cause comes before its effects. */
export function feedEvents(
  marks: readonly Mark[],
  operations: readonly OperationView[],
  properties: readonly PropertyChange[],
  judged: RunFacts,
  injected: readonly ActionInfo[] = [],
  damage: readonly DamageChange[] = [],
  added = NO_ADDED_FAULTS,
): FeedEvent[] {
  const userActions = groupBy([...injected, ...added.actions], ({ tick }) => tick);
  // If a peer calls `Node.say` in the tick in which its role changes, its text replaces our generic line.
  const speakers = new Set(marks.flatMap(({ lane, tick, peer }) => (lane === "said" ? `${tick} ${peer}` : [])));
  // A crash ends the pause of its peer, but "Peer 9 resumes" would say that the peer is back.
  const crashes = new Set(marks.flatMap(({ kind, tick, peer }) => (kind === "crashed" ? `${tick} ${peer}` : [])));
  const markEvents = marks
    .filter(({ kind, tick, peer }) => !(kind === "fault-ended" && crashes.has(`${tick} ${peer}`)))
    .filter(
      ({ lane, tick, peer }) =>
        lane !== "operation" && lane !== "unserved" && !(lane === "role" && speakers.has(`${tick} ${peer}`)),
    )
    .filter((mark) => !repeatsDamage(mark, damage))
    .map((mark): FeedEvent => {
      if (mark.kind === "violated" && judged.exempt?.has(mark.detail)) return eventOfExemption(mark);
      const isAdded = isOfAddedFault(mark, added);
      return eventOfMark(isAdded ? { ...mark, injected: true } : mark, properties, userActions);
    });
  const ends = operations
    .filter(({ ended }) => ended !== null)
    .map((operation) => eventOfOperation(operation, judged, isOwnOperation(operation, userActions)));
  // Within a tick, sort operations with the same outcome together. A success comes first, as it can cause a refusal.
  const rankOf = ({ stage }: FeedEvent) => (stage === "success" ? 0 : 1);
  ends.sort((a, b) => a.tick - b.tick || rankOf(a) - rankOf(b) || a.kind.localeCompare(b.kind));
  // The guarantees are checked at the end of a tick, so they follow from everything else in it.
  const events = [
    ...markEvents.filter(({ stage }) => stage !== "guarantee"),
    ...ends,
    ...damageEvents(damage),
    ...markEvents.filter(({ stage }) => stage === "guarantee"),
    ...joinEvents(properties),
  ];
  events.sort((a, b) => a.tick - b.tick);
  if (!judged.isDamageAllowed) return events;
  const errorTicks = new Set(marks.flatMap(({ lane, tick }) => (lane === "error" ? tick : [])));
  const isDamage = ({ tone, tick }: FeedEvent) => tone === "bad" && !errorTicks.has(tick);
  return events.map((event) => (isDamage(event) ? { ...event, tone: "doubtful" } : event));
}

/**
 * How many of the user's actions, other faults and lines about damage are always listed. Churn can cause thousands.
 */
const MAX_KEPT = 50;
/** At most this many red lines get priority, so that there is still space for newer events. */
const MAX_RED = 4;

/**
 * Select the most important lines whose total size fits into `capacity`, and return them in their original order.
 *
 * `lines` must be sorted newest first, and `sizeOf` returns the size of one line. The user's actions, the faults, the
 * damage, the newest line and the operation with the focus are selected even if they do not fit. The remaining space is
 * filled in this order: the newest red operation, the newest operation, other red lines, the newest operation without
 * an answer, and then all other lines.
 */
export function chooseLines(
  lines: readonly FeedLine[],
  capacity: number,
  sizeOf: (line: FeedLine) => number,
  focusedTransaction?: number,
): FeedLine[] {
  const chosen = new Set([
    ...lines.filter(({ isOwn }) => isOwn).slice(0, MAX_KEPT),
    ...lines.filter(({ isFault, isOwn }) => isFault && !isOwn).slice(0, MAX_KEPT),
    ...lines.filter(({ isDamage }) => isDamage).slice(0, MAX_KEPT),
    ...lines.slice(0, 1),
    // Removing this line would take the focus away from a keyboard user.
    ...lines.filter(({ operation }) => operation && operation.transaction === focusedTransaction),
  ]);
  let free = [...chosen].reduce((rest, line) => rest - sizeOf(line), capacity);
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
