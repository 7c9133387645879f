/**
 * Summarises the state of a run in short sentences, called headlines, such as "Peer 3 is down; all have noticed."
 *
 * `headlines` collects them from the `describe` functions below, and sorts them with the most serious first.
 */
import type {
  Cure,
  FaultView,
  KeyView,
  Mark,
  NodeInfo,
  OperationView,
  PeerView,
  PropertyChange,
  Snapshot,
  ToleranceReport,
} from "../wire";
import { NOT_LISTED } from "../wire";
import { isUnanswered, endingOf, OUTCOME_WORDS, requestOf } from "./operations";
import { leadersOf, peersByValue, termOf } from "./attributes";
import { propertiesAt, type PropertyRow } from "./history";
import { conceptsOf } from "./node";
import { ageOf, blockSizeOf, isUp, others } from "./peers";
import { capitalize, formatCount, joinWords, plural } from "./phrasing";
import { whyViolated } from "./questions";

/** The data from which the headlines of one snapshot are computed. */
export interface HeadlineInput {
  readonly shown: Snapshot;
  readonly keys: readonly KeyView[];
  /** The operations as they were at that snapshot. */
  readonly operations: readonly OperationView[];
  readonly properties: readonly PropertyChange[];
  readonly marks: readonly Mark[];
  readonly node: NodeInfo | null;
  /** The name of the attribute that holds a peer's role, such as leader or follower. */
  readonly role: string | undefined;
  /** The transaction numbers of the operations that the course's test expects to fail. */
  readonly expected?: ReadonlySet<number>;
  /** Whether the grade, which can arrive after the snapshot, has yet to say if an operation was meant to fail. */
  readonly awaitsGrade?: (operation: OperationView) => boolean;
  /** Whether the course grades only the member lists. Headlines about keys then come last, unless they are "bad". */
  readonly isMembershipTest?: boolean;
  /** The names of the properties that the run must still exercise in order to pass. */
  readonly lacking?: readonly string[] | undefined;
  /** Whether the run is a test of the course, and all faults so far belong to that test. */
  readonly isScripted?: boolean;
  /** Whether the banner narrates a test of the course. The answer for a user's fault then reports its recovery. */
  readonly isNarrated?: boolean;
  /** The names of the violated properties for which the peers are not to blame. They are never "bad". */
  readonly exempt?: ReadonlySet<string>;
}

export interface Headline {
  readonly text: string;
  /** A second line in smaller type, such as the evidence for `text`. */
  readonly detail?: string;
  /** Whether the headline says how far the course's test is. */
  readonly isTest?: boolean;
  /** A shorter text, for narrow spaces or pages that show the full text elsewhere. It may be empty. */
  readonly brief?: string;
  /** "bad" is drawn in red, and is only for a failed check or guarantee. A fault or a timeout alone is "doubtful". */
  readonly tone: "bad" | "doubtful" | "good" | "plain";
  /** Clicking the headline goes to this tick, and selects `key` or `peer`. */
  readonly tick?: number | undefined;
  readonly key?: string | null;
  readonly peer?: number | null;
  /** The *Why?* question about this headline, as a query string for `/why`. */
  readonly why?: string;
  /** The properties whose status this headline reports, so that they need no separate headline. */
  readonly covers?: readonly string[];
  /** The suggested fixes, if the headline reports that the store is waiting for peers. */
  readonly cures?: readonly Cure[];
  /** Whether the headline says how far the peers are in noticing a fault or repairing its effects. */
  readonly isProgress?: boolean;
  /** The server's result, if the headline reports whether the system has survived. */
  readonly tolerance?: ToleranceReport["result"];
}

export const isTrouble = ({ tone }: Headline): boolean => tone === "bad" || tone === "doubtful";

/** Return whether the headline reports an exception in the user's code. */
export const isError = ({ covers = [] }: Headline): boolean => covers.includes("code");

/** A failed operation or a false removal counts as recent for this many ticks. */
const RECENT_TICKS = 10;
/** A client of the built-in store is reported as waiting after this many ticks without an answer. */
const WAITING_TICKS = 2;
/** Like `WAITING_TICKS`, but for users' nodes, which may need more rounds of messages. */
const NODE_WAITING_TICKS = 10;
/** A longer wait is never routine. The course's tests give an operation this many ticks. */
const ROUTINE_WAIT_TICKS = 25;
/** The maximum number of errors, roles or leaders to list. */
const MAX_LISTED = 5;
/** The names of the properties that check the member lists. */
const LIST_PROPERTIES = ["agreement", "completeness", "accuracy"];
/** The properties that are undecided during normal work, such as while peers join or a write is on its way. */
const RECOVERING_PROPERTIES = ["agreement", "completeness", "replicas", "progress", "eventually"];

/**
 * Return the headlines for a snapshot: current problems first, sorted by severity, and then earlier problems.
 *
 * If there are no problems, the result is a single headline that says so.
 */
export function headlines(input: HeadlineInput): Headline[] {
  const now = input.shown.tick - 1;
  const rows = new Map(propertiesAt(input.properties, input.shown.tick).map((row) => [row.name, row]));
  const violatedRow = (name: string) => (rows.get(name)?.standing === "violated" ? rows.get(name)! : null);
  const isBlamed = (name: string) => violatedRow(name) !== null && !input.exempt?.has(name);
  // Without an unplanned fault, joining, waiting and repairing are normal. If they take too long, a property fails.
  const isRoutine = input.isScripted || input.isNarrated || !hasHadFault(input);
  const asRoutine = (line: Headline): Headline =>
    isRoutine && line.tone === "doubtful" ? { ...line, tone: "plain" } : line;
  const isExpected = ({ transaction }: OperationView) => input.expected?.has(transaction);
  const expected = describeUnanswered(input.operations.filter(isExpected)).map((headline): Headline => ({
    ...headline,
    text: `${headline.text} The test requires that.`,
    tone: "plain",
  }));
  const moreTime = rows.get("progress")?.moreTime;
  const clients = [
    ...describeContradiction(violatedRow("consistency")),
    ...describeUnanswered(
      input.operations.filter((operation) => !isExpected(operation) && !input.awaitsGrade?.(operation)),
    ).map((headline) => (moreTime ? { ...headline, text: `${headline.text} ${moreTime}` } : headline)),
  ];
  const isRecent = ({ tick }: Headline) => now - tick! <= RECENT_TICKS;
  const roles = describeRoles(input);
  // If the store is waiting for peers, that explains its timeouts and seemingly lost keys, so it comes first.
  const wait = describeAwaitedPeers(rows.get("progress"), [...rows.keys()].some(isBlamed));
  const falseRemovals = describeFalseRemoval(violatedRow("accuracy"));
  // A log may omit answers, so its clients are never reported as waiting.
  const waits = input.shown.unknown.length
    ? []
    : describeWaitingClients(input, now, input.node ? NODE_WAITING_TICKS : WAITING_TICKS).map((line) =>
        now - line.tick! > ROUTINE_WAIT_TICKS ? line : asRoutine(line),
      );
  const copies = describeMissingCopies(input).map(asRoutine);
  const found = [
    ...describeErrors(input.marks, now),
    ...describeFalseInvariant(violatedRow("invariant")),
    ...describeMissingWrite(rows.get("durability")),
    ...waits,
    ...clients.filter(isRecent),
    ...describeSplit(input.shown, rows.get("agreement"), LIST_PROPERTIES.some(violatedRow)).map(asRoutine),
    ...falseRemovals.filter(isRecent),
    ...(roles?.tone === "doubtful" ? [{ ...roles, isProgress: true }] : []),
    ...expected.filter(isRecent),
    ...describeCrashed(input.shown.peers, nameStalledSubject(input, wait.length > 0)).map(asRoutine),
    ...input.shown.faults
      .toSorted((a, b) => cutsLinks(b) - cutsLinks(a))
      .map(({ says, since }): Headline => asRoutine({ text: sentence(says), tone: "doubtful", tick: since })),
    ...copies,
    ...describeJoining(input.shown.peers),
  ];
  const rolesText = roles?.tone === "good" ? ` ${roles.text}` : "";
  // An old wrong answer stays important, but an old timeout goes last so that it does not hide newer events.
  const old = clients.filter((headline) => !isRecent(headline));
  const timeouts = [...old.filter(({ why }) => why), ...expected.filter((headline) => !isRecent(headline))];
  const before = [
    ...old.filter(({ why }) => !why),
    ...falseRemovals.filter((headline) => !isRecent(headline)),
    ...describeRemoved(input, rolesText),
    ...timeouts,
  ];
  // A violated property only counts as reported if its headline is "bad".
  const isCovered = ({ name, standing }: PropertyRow) =>
    [...wait, ...found, ...before].some(
      ({ covers, tone }) => covers?.includes(name) && (tone === "bad" || standing === "open"),
    );
  const rest = [...rows.values()]
    .filter((row) => row.standing !== "holds" && !row.isUntested && !isCovered(row))
    .map(({ name, text, brief, standing, changedAt, key }): Headline => ({
      text,
      brief,
      tone: standing === "violated" ? "bad" : isRoutine && RECOVERING_PROPERTIES.includes(name) ? "plain" : "doubtful",
      tick: changedAt - 1,
      key,
      ...(standing === "violated" && { why: whyViolated(name), covers: [name] }),
    }));
  const unlessExempt = (line: Headline): Headline =>
    line.tone === "bad" && line.covers?.some(violatedRow) && !line.covers.some(isBlamed)
      ? { ...line, tone: "doubtful" }
      : line;
  // The answer for a user's fault keeps its harm on screen, so the headline can return to the test.
  const asPast = (line: Headline): Headline => (input.isNarrated && !input.isScripted ? asRoutine(line) : line);
  // Violations come before problems that may still resolve themselves.
  const all = [
    ...wait,
    ...[...found, ...rest].map(unlessExempt).sort((a, b) => Number(b.tone === "bad") - Number(a.tone === "bad")),
    ...before.map(unlessExempt).map(asPast),
  ];
  if (!all.length) return [describeAllWell(input, [...rows.values()], rolesText)];
  if (!input.isMembershipTest) return all;
  const ofStore = new Set([...waits, ...clients, ...copies].map(({ text }) => text));
  const isNote = (line: Headline) => line.tone !== "bad" && (ofStore.has(line.text) || Boolean(line.key));
  const leading = all.filter((line) => !isNote(line));
  return [...(leading.length ? leading : [describeAllListed(input)]), ...all.filter(isNote).map(asRoutine)];
}

const hasHadFault = ({ shown, marks }: HeadlineInput): boolean =>
  shown.faults.length > 0 ||
  shown.peers.some(({ state }) => state === "failed") ||
  marks.some(({ tick, kind }) => tick < shown.tick && (kind === "crashed" || kind === "fault-began"));

/** Return 1 for a fault that cuts links and 0 otherwise, so that these more serious faults can be sorted first. */
const cutsLinks = ({ does }: FaultView): number => Number(does === "cuts");
const sentence = (text: string): string => `${capitalize(text)}.`;

/** Return the start of a sentence about some peers, such as "Peer 3 is" or "Peers 3 and 5 are". */
export const peersAre = (peers: readonly PeerView[]): string => {
  const numbers = peers.map(({ peer }) => peer);
  if (numbers.length === 1) return `Peer ${numbers[0]} is`;
  return numbers.length > 5 ? `${numbers.length} peers are` : `Peers ${joinWords(numbers)} are`;
};

function describeAllWell(
  { shown, node, lacking }: HeadlineInput,
  rows: readonly PropertyRow[],
  roles: string,
): Headline {
  const has = conceptsOf(node);
  const members = shown.peers.filter(({ state }) => state === "member").length;
  const size =
    plural(members, has.lists ? "member" : "peer") +
    (has.positions || shown.key_count ? `, ${plural(shown.key_count, "key")}` : "");
  if (!rows.length) return { text: `${size}.`, tone: "good" };
  // Do not say "All well" while a relevant property is unchecked, because an answer may still be wrong.
  const lacksProperty = lacking?.some((name) => rows.every((row) => row.name !== name));
  const isUnproven = ({ name, isUntested, unchanged }: PropertyRow) =>
    isUntested && (unchanged.length || (lacking?.includes(name) ?? true));
  return lacksProperty || rows.some(isUnproven)
    ? { text: `Nothing wrong so far: ${size}.${roles}`, tone: "plain" }
    : { text: `All is well: ${size}.${roles}`, tone: "good" };
}

// --- users' nodes ---

/** Report the node's first few exceptions. The oldest comes first, because it may have caused the others. */
const describeErrors = (marks: readonly Mark[], now: number): Headline[] =>
  marks
    .filter(({ lane, tick }) => lane === "error" && tick <= now)
    .slice(0, MAX_LISTED)
    .map(({ text, brief, tick, peer }) => ({ text, brief, tone: "bad", tick, peer, covers: ["code"] }));

const describeFalseInvariant = (row: PropertyRow | null): Headline[] =>
  row
    ? [{ text: row.text, tone: "bad", tick: row.changedAt - 1, covers: ["invariant"], why: whyViolated("invariant") }]
    : [];

/** Report which peers are leaders. If the node elects none, report how many peers have each role. */
function describeRoles({ shown, role }: HeadlineInput): Headline | null {
  const leaders = leadersOf(shown, role);
  if (!leaders) {
    const counts = (role ? peersByValue(shown, role) : []).map(([word, peers]) => `${peers.length} ${word}`);
    return counts.length && counts.length <= MAX_LISTED
      ? { text: sentence(`${role}: ${counts.join(", ")}`), tone: "good" }
      : null;
  }
  const each = leaders.map((peer) => [`peer ${peer} is leader`, termOf(shown, peer)].filter(Boolean).join(" in "));
  const text = each.length > MAX_LISTED ? `${each.length} peers are leaders` : joinWords(each) || "no peer is leader";
  return { text: sentence(text), tone: leaders.length === 1 ? "good" : "doubtful" };
}

// --- the store ---

/** Report a write that is lost, or that only crashed peers hold. */
function describeMissingWrite(durability: PropertyRow | undefined): Headline[] {
  if (durability?.standing !== "violated" && !durability?.cures.length) return [];
  const { text, brief, cures, changedAt, key } = durability;
  const about = { tick: changedAt - 1, key, covers: ["durability"] };
  return [cures.length ? { ...about, text: brief, tone: "doubtful", cures } : { ...about, text, tone: "bad" }];
}

/** Report the peers that the store is waiting for, if any. */
function describeAwaitedPeers(progress: PropertyRow | undefined, isBad: boolean): Headline[] {
  if (!progress?.cures.length) return [];
  const { text, brief, cures, standing } = progress;
  return [
    {
      text: brief || text,
      tone: isBad ? "bad" : "doubtful",
      cures,
      covers: standing === "open" ? ["progress"] : [],
    },
  ];
}

function describeContradiction(consistency: PropertyRow | null): Headline[] {
  if (!consistency) return [];
  const { changedAt, key } = consistency;
  return [
    {
      text: `Clients got answers about ${key} that contradict each other.`,
      tone: "bad",
      tick: changedAt - 1,
      key,
      covers: ["consistency"],
    },
  ];
}

/** Return an operation's crashed replicas if the remaining replicas are too few for a quorum, and otherwise []. */
function findBlockingReplicas({ replicas, quorum }: OperationView, peers: readonly PeerView[]): PeerView[] {
  const crashed = replicas.flatMap((replica) => (peers[replica - 1]?.state === "failed" ? [peers[replica - 1]!] : []));
  return replicas.length - crashed.length < quorum ? crashed.sort((a, b) => a.peer - b.peer) : [];
}

/** Return a key that cannot reach a quorum until its crashed replicas are removed, if there is such a key. */
function findStalledKey({ shown: { peers }, operations }: HeadlineInput): string | undefined {
  if (!peers.some(({ state, known_by }) => state === "failed" && known_by)) return undefined;
  // An operation's replicas are still the key's replicas if no peer has started and none was removed since then.
  const lastStart = Math.max(...peers.filter(isUp).map(({ since }) => since));
  return operations.findLast((operation) => {
    const blocking = operation.started > lastStart ? findBlockingReplicas(operation, peers) : [];
    return blocking.length > 0 && blocking.every(({ known_by }) => known_by);
  })?.key;
}

function describeWaitingClients({ shown, operations }: HeadlineInput, now: number, usualTicks: number): Headline[] {
  const open = operations.filter(({ ended, started }) => ended === null && now - started > usualTicks);
  if (!open.length) return [];
  const [first] = open as [OperationView];
  const { key, started } = first;
  const subject =
    open.length > 1 ? `${open.length} clients are waiting. The first client has waited` : "A client has waited";
  const blocking = findBlockingReplicas(first, shown.peers);
  const cause = blocking.length ? ` ${peersAre(blocking)} down.` : "";
  return [
    { text: `${subject} ${now - started} ticks to ${requestOf(first)}.${cause}`, tone: "doubtful", tick: started, key },
  ];
}

/** Report the most recent operation that ended without an answer, if any. */
function describeUnanswered(operations: readonly OperationView[]): Headline[] {
  const withoutAnswer = operations.filter(isUnanswered);
  const last = withoutAnswer.toSorted((a, b) => a.ended! - b.ended!).at(-1);
  if (!last) return [];
  const { kind, key, ended, transaction, request } = last;
  const more =
    withoutAnswer.length > 1 ? `. It is the last of ${withoutAnswer.length} operations that got no answer` : "";
  return [
    {
      text: `The ${request ? `request “${request}”` : `${kind} of ${key}`} ${OUTCOME_WORDS[endingOf(last)].past} at tick ${ended}${more}.`,
      tone: "doubtful",
      tick: ended!,
      key,
      why: `operation=${transaction}`,
    },
  ];
}

/** Report how many keys lack their newest version on some of their replicas. */
function describeMissingCopies({ shown, keys }: HeadlineInput): Headline[] {
  if (shown.unknown.includes("keys")) return [];
  const lacking = keys.filter(({ replicas, holders }) => replicas.some((peer) => !holders.includes(peer)));
  if (!lacking.length) return [];
  const text = `${plural(lacking.length, "key")} ${lacking.length === 1 ? "has" : "have"} too few copies.`;
  return [{ text, tone: "doubtful", key: lacking[0]!.key, covers: ["replicas"], isProgress: true }];
}

// --- membership ---

/** Return the first headline for a membership test whose only problems concern keys. */
function describeAllListed({ shown }: HeadlineInput): Headline {
  const members = shown.peers.filter(({ state }) => state === "member").length;
  return { text: `${plural(members, "member")}; no peer is down.`, tone: "plain" };
}

/** Report if the live members have split into groups, each of which lists only its own members. */
function describeSplit(shown: Snapshot, agreement: PropertyRow | undefined, isViolation: boolean): Headline[] {
  if (
    !agreement ||
    agreement.standing === "holds" ||
    agreement.isUntested ||
    shown.ages === null ||
    blockSizeOf(shown) > 1
  )
    return [];
  const members = shown.peers.flatMap(({ peer, state }) => (state === "member" ? [peer] : []));
  const sides = new Map<string, number[]>();
  for (const member of members) {
    const listed = members.filter((other) => other === member || ageOf(shown, member, other) !== NOT_LISTED).join();
    sides.set(listed, [...(sides.get(listed) ?? []), member]);
  }
  if (sides.size < 2 || [...sides].some(([listed, side]) => listed !== side.join())) return [];
  // In a large group the heartbeat ages may be a second old, so we confirm the split with the current `known_by`.
  const leaving = shown.peers.filter(({ state }) => state === "leaving").length;
  const isKnownBeyond = (side: number[]) =>
    side.some((peer) => shown.peers[peer - 1]!.known_by >= side.length + leaving);
  if ([...sides.values()].some(isKnownBeyond)) return [];
  const [firstSide, other] = [...sides.values()] as [number[], number[]];
  return [
    {
      text: `The peers have split into groups of ${joinWords([...sides.values()].map((side) => side.length))}. Each group lists only its own members.`,
      tone: isViolation ? "bad" : "doubtful",
      tick: agreement.changedAt - 1,
      why: `removed=${other[0]}&by=${firstSide[0]}&tick=${shown.tick}`,
      covers: LIST_PROPERTIES,
      isProgress: true,
    },
  ];
}

/** Report that a live peer was removed. The sentence is in the past tense, so it stays true afterwards. */
function describeFalseRemoval(accuracy: PropertyRow | null): Headline[] {
  if (accuracy?.kind !== "removed-alive") return [];
  const [[by, peer], tick] = [accuracy.peers, accuracy.changedAt - 1];
  const text = `Peer ${by} considered peer ${peer} dead at tick ${tick}, although peer ${peer} was alive.`;
  return [{ text, tone: "bad", tick, why: `removed=${peer}&by=${by}&tick=${tick + 1}`, covers: ["accuracy"] }];
}

/** Return "The test" or "The key …" if that is waiting for crashed peers to be removed, and otherwise undefined. */
function nameStalledSubject(input: HeadlineInput, isStoreWaiting: boolean): string | undefined {
  if (input.isMembershipTest) return input.isScripted ? "The test" : undefined;
  const key = isStoreWaiting ? undefined : findStalledKey(input);
  return key && `The key ${key}`;
}

/** Report crashed peers that live members still list. `stalled` names the test or key that waits for their removal. */
function describeCrashed(peers: readonly PeerView[], stalled: string | undefined): Headline[] {
  const crashed = peers.filter(({ state, known_by }) => state === "failed" && known_by > 0);
  if (!crashed.length) return [];
  const members = others(crashed[0]!, peers);
  const aware = crashed.map(({ known_by, suspected_by }) => members - known_by + suspected_by);
  const part =
    crashed.length > 1 ? "some have noticed" : `${formatCount(aware[0]!)} of ${formatCount(members)} have noticed`;
  const noticed =
    Math.max(...aware) <= 0 ? "no peer has noticed" : Math.min(...aware) >= members ? "all have noticed" : part;
  const tick = Math.max(...crashed.map(({ since }) => since));
  const waits = stalled
    ? ` ${stalled} waits until the crashed ${crashed.length > 1 ? "peers are" : "peer is"} removed.`
    : "";
  return [
    {
      text: `${peersAre(crashed)} down; ${noticed}.${waits}`,
      tone: "doubtful",
      tick,
      covers: ["completeness", "agreement"],
      isProgress: true,
    },
  ];
}

/** Report crashed peers that no live member lists any more. The text `roles` is appended to the headline. */
function describeRemoved({ shown: { peers }, node }: HeadlineInput, roles: string): Headline[] {
  const crashed = peers.filter(({ state, known_by }) => state === "failed" && !known_by);
  const unlisted =
    conceptsOf(node).lists && peers.some(isUp)
      ? `; all others have removed ${crashed.length === 1 ? "it" : "them"}`
      : "";
  return crashed.length && (node || unlisted)
    ? [
        {
          text: `${peersAre(crashed)} down${unlisted}.${roles}`,
          tone: "plain",
          tick: Math.max(...crashed.map(({ since }) => since)),
        },
      ]
    : [];
}

function describeJoining(peers: readonly PeerView[]): Headline[] {
  const joiners = peers.filter(({ state }) => state === "joining");
  return joiners.length
    ? [{ text: `${peersAre(joiners)} joining.`, tone: "plain", covers: ["completeness", "agreement"] }]
    : [];
}
