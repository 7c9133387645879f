/**
 * Finds and words everything that there is to report about a snapshot, such as a crashed peer or a lost write.
 *
 * `collectFindings` calls one `describe` function for each topic. Their order does not matter, because headline.ts
 * sorts the findings by their kind.
 */
import type { FaultView, Mark, OperationView, PeerView, Snapshot } from "../wire";
import { NOT_LISTED } from "../wire";
import { groupBy, leadersOf, peersByValue, termOf } from "./attributes";
import type { Headline, HeadlineInput } from "./headlineTypes";
import type { PropertyRow } from "./history";
import { conceptsOf } from "./node";
import { isUnanswered, endingOf, OUTCOME_WORDS, requestOf } from "./operations";
import { ageOf, blockSizeOf, isUp } from "./peers";
import { capitalize, formatCount, joinWords, plural } from "./phrasing";
import { whyViolated } from "./questions";

/** What a finding is about. A kind is only shown if `PRESENT_ORDER` or `PAST_ORDER` in headline.ts lists it. */
export type FindingKind =
  | "error"
  | "falseInvariant"
  | "leaders"
  | "missingWrite"
  | "awaitedPeers"
  | "contradiction"
  | "waitingClients"
  | "unanswered"
  | "expectedFailure"
  | "missingCopies"
  | "split"
  | "falseRemoval"
  | "crashed"
  | "removed"
  | "joining"
  | "fault"
  | "property";

/** A headline that has no place in the order yet. Its `tone` is the most serious that it can be shown in. */
export interface Finding extends Headline {
  readonly kind: FindingKind;
  /** Whether the finding is part of normal work, provided that the run has had no unplanned fault. */
  readonly canBeRoutine?: boolean;
}

/** A client of the built-in store is reported as waiting after this many ticks without an answer. */
const WAITING_TICKS = 2;
/** Like `WAITING_TICKS`, but for users' nodes, which may need more rounds of messages. */
const NODE_WAITING_TICKS = 10;
/** A longer wait is never routine. The course's tests give an operation this many ticks. */
const ROUTINE_WAIT_TICKS = 25;
/** The maximum number of errors, roles, leaders or peers to list. */
const MAX_LISTED = 5;
/** The names of the properties that check the member lists. */
const LIST_PROPERTIES = ["agreement", "completeness", "accuracy"];
/** The properties that are undecided during normal work, such as while peers join or a write is on its way. */
const RECOVERING_PROPERTIES = ["agreement", "completeness", "replicas", "progress", "eventually"];

/** Return all findings about a snapshot. `rows` holds the status of the properties at that snapshot. */
export function collectFindings(input: HeadlineInput, rows: readonly PropertyRow[]): Finding[] {
  const { shown, marks } = input;
  const progress = findRow(rows, "progress");
  const findings = [
    ...describeErrors(marks, shown.tick - 1),
    ...describeFalseInvariant(findRow(rows, "invariant")),
    ...describeUnsettledLeaders(input),
    ...describeMissingWrite(findRow(rows, "durability")),
    ...describeAwaitedPeers(input, rows),
    ...describeContradiction(findRow(rows, "consistency")),
    ...describeWaitingClients(input),
    ...describeUnanswered(input, progress),
    ...describeMissingCopies(input),
    ...describeSplit(shown, rows),
    ...describeFalseRemoval(findRow(rows, "accuracy")),
    ...describeCrashed(shown.peers),
    ...describeRemoved(input),
    ...describeJoining(shown.peers),
    ...describeFaults(shown.faults),
  ];
  const unreported = rows.filter((row) => needsReport(row) && !isCovered(row, findings));
  return [...findings, ...unreported.map(describeProperty)];
}

// --- wording ---

const sentence = (text: string): string => `${capitalize(text)}.`;

/** Join sentences with spaces, and leave out the empty ones. */
export const joinSentences = (...sentences: string[]): string => sentences.filter(Boolean).join(" ");

/** Return the start of a sentence about some peers, such as "Peer 3 is" or "Peers 3 and 5 are". */
export const peersAre = (peers: readonly PeerView[]): string => {
  const numbers = peers.map(({ peer }) => peer);
  if (numbers.length === 1) return `Peer ${numbers[0]} is`;
  return numbers.length > MAX_LISTED ? `${numbers.length} peers are` : `Peers ${joinWords(numbers)} are`;
};

// --- properties and faults ---

const findRow = (rows: readonly PropertyRow[], name: string): PropertyRow | undefined =>
  rows.find((row) => row.name === name);

const needsReport = ({ standing, isUntested }: PropertyRow): boolean => standing !== "holds" && !isUntested;

/** Return whether a finding reports the property. A violated property only counts if that finding is "bad". */
const isCovered = ({ name, standing }: PropertyRow, findings: readonly Finding[]): boolean =>
  findings.some(({ covers, tone }) => covers?.includes(name) && (tone === "bad" || standing === "open"));

/** Report a violated or undecided property in the server's words. */
function describeProperty({ name, text, brief, standing, changedAt, key }: PropertyRow): Finding {
  const about = { kind: "property", text, brief, tick: changedAt - 1, key } as const;
  if (standing === "violated") return { ...about, tone: "bad", why: whyViolated(name), covers: [name] };
  return { ...about, tone: "doubtful", canBeRoutine: RECOVERING_PROPERTIES.includes(name) };
}

/** Report the active faults. Those that cut links come first, because they are more serious. */
function describeFaults(faults: readonly FaultView[]): Finding[] {
  const cutting = faults.filter(({ does }) => does === "cuts");
  const milder = faults.filter(({ does }) => does !== "cuts");
  return [...cutting, ...milder].map(({ says, since }) => ({
    kind: "fault",
    text: sentence(says),
    tone: "doubtful",
    tick: since,
    canBeRoutine: true,
  }));
}

// --- users' nodes ---

/** Report the node's first few exceptions. The oldest comes first, because it may have caused the others. */
const describeErrors = (marks: readonly Mark[], now: number): Finding[] =>
  marks
    .filter(({ lane, tick }) => lane === "error" && tick <= now)
    .slice(0, MAX_LISTED)
    .map(({ text, brief, tick, peer }) => ({ kind: "error", text, brief, tone: "bad", tick, peer, covers: ["code"] }));

function describeFalseInvariant(invariant: PropertyRow | undefined): Finding[] {
  if (invariant?.standing !== "violated") return [];
  const { text, changedAt } = invariant;
  const why = whyViolated("invariant");
  return [{ kind: "falseInvariant", text, tone: "bad", tick: changedAt - 1, covers: ["invariant"], why }];
}

/** Report if a node that elects a leader has none, or several. */
function describeUnsettledLeaders({ shown, role }: HeadlineInput): Finding[] {
  const leaders = leadersOf(shown, role);
  if (!leaders || leaders.length === 1) return [];
  return [{ kind: "leaders", text: nameLeaders(leaders, shown), tone: "doubtful", isProgress: true }];
}

/**
 * Return a sentence that names the only leader or, if the node elects none, counts the peers in each role.
 *
 * The result is "" if the leader is not settled, or if there are no roles or too many.
 */
export function describeSettledRoles({ shown, role }: HeadlineInput): string {
  const leaders = leadersOf(shown, role);
  if (leaders) return leaders.length === 1 ? nameLeaders(leaders, shown) : "";
  if (!role) return "";
  const counts = peersByValue(shown, role).map(([word, peers]) => `${peers.length} ${word}`);
  if (!counts.length || counts.length > MAX_LISTED) return "";
  return sentence(`${role}: ${counts.join(", ")}`);
}

function nameLeaders(leaders: readonly number[], shown: Snapshot): string {
  if (!leaders.length) return "No peer is leader.";
  if (leaders.length > MAX_LISTED) return `${leaders.length} peers are leaders.`;
  const each = leaders.map((peer) => {
    const term = termOf(shown, peer);
    return term ? `peer ${peer} is leader in ${term}` : `peer ${peer} is leader`;
  });
  return sentence(joinWords(each));
}

// --- the store ---

/** Report a write that only crashed peers hold, or that is lost. */
function describeMissingWrite(durability: PropertyRow | undefined): Finding[] {
  if (!durability) return [];
  const { text, brief, cures, standing, changedAt, key } = durability;
  const about = { kind: "missingWrite", tick: changedAt - 1, key, covers: ["durability"] } as const;
  if (cures.length) return [{ ...about, text: brief, tone: "doubtful", cures }];
  if (standing === "violated") return [{ ...about, text, tone: "bad", why: whyViolated("durability") }];
  return [];
}

/** Report the peers that the store is waiting for. The wait is "bad" if the peers are to blame for a violation. */
function describeAwaitedPeers({ exempt }: HeadlineInput, rows: readonly PropertyRow[]): Finding[] {
  const progress = findRow(rows, "progress");
  if (!progress?.cures.length) return [];
  const { text, brief, cures, standing } = progress;
  const isBlamed = rows.some((row) => row.standing === "violated" && !exempt?.has(row.name));
  return [
    {
      kind: "awaitedPeers",
      text: brief || text,
      tone: isBlamed ? "bad" : "doubtful",
      cures,
      covers: standing === "open" ? ["progress"] : [],
    },
  ];
}

function describeContradiction(consistency: PropertyRow | undefined): Finding[] {
  if (consistency?.standing !== "violated") return [];
  const { changedAt, key } = consistency;
  return [
    {
      kind: "contradiction",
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
  const crashed = replicas.flatMap((replica) => peers[replica - 1] ?? []).filter(({ state }) => state === "failed");
  return replicas.length - crashed.length < quorum ? crashed.sort((a, b) => a.peer - b.peer) : [];
}

function describeWaitingClients({ shown, operations, node }: HeadlineInput): Finding[] {
  // A log may omit answers, so its clients are never reported as waiting.
  if (shown.unknown.length) return [];
  const now = shown.tick - 1;
  const usualTicks = node ? NODE_WAITING_TICKS : WAITING_TICKS;
  const open = operations.filter(({ ended, started }) => ended === null && now - started > usualTicks);
  const [first] = open;
  if (!first) return [];

  const waitedTicks = now - first.started;
  let subject = "A client";
  if (open.length > 1) subject = `${open.length} clients are waiting. The first client`;
  const blocking = findBlockingReplicas(first, shown.peers);
  const cause = blocking.length ? `${peersAre(blocking)} down.` : "";
  return [
    {
      kind: "waitingClients",
      text: joinSentences(`${subject} has waited ${waitedTicks} ticks to ${requestOf(first)}.`, cause),
      tone: "doubtful",
      tick: first.started,
      key: first.key,
      canBeRoutine: waitedTicks <= ROUTINE_WAIT_TICKS,
    },
  ];
}

/** Report the last operation that got no answer although it should have, and the last that the test expects to fail. */
function describeUnanswered(input: HeadlineInput, progress: PropertyRow | undefined): Finding[] {
  const unanswered = input.operations.filter(isUnanswered);
  const isExpected = ({ transaction }: OperationView) => input.expected?.has(transaction);
  const expected = unanswered.filter(isExpected);
  const unexpected = unanswered.filter((operation) => !isExpected(operation) && !input.awaitsGrade?.(operation));
  const findings: Finding[] = [];
  if (unexpected.length)
    findings.push({ kind: "unanswered", tone: "doubtful", ...describeLast(unexpected, progress?.moreTime ?? "") });
  if (expected.length)
    findings.push({ kind: "expectedFailure", tone: "plain", ...describeLast(expected, "The test requires that.") });
  return findings;
}

/** Describe the operation of `unanswered` that ended last. The sentence `note` is appended to the text. */
function describeLast(unanswered: readonly OperationView[], note: string): Omit<Headline, "tone"> {
  const last = unanswered.toSorted((a, b) => a.ended! - b.ended!).at(-1)!;
  const { kind, key, ended, transaction, request } = last;
  const subject = request ? `request “${request}”` : `${kind} of ${key}`;
  const ending = `The ${subject} ${OUTCOME_WORDS[endingOf(last)].past} at tick ${ended}.`;
  const count = unanswered.length > 1 ? `It is the last of ${unanswered.length} operations that got no answer.` : "";
  return { text: joinSentences(ending, count, note), tick: ended!, key, why: `operation=${transaction}` };
}

/** Report how many keys have their newest value on fewer peers than they have replicas. */
function describeMissingCopies({ shown, keys }: HeadlineInput): Finding[] {
  // The snapshot of a large store lists only some of its keys, so their count would be too low.
  if (shown.unknown.includes("keys") || keys.length < shown.key_count) return [];
  const lacking = keys.filter(({ replicas, holders }) => holders.length < replicas.length);
  if (!lacking.length) return [];
  const text = `The newest value of ${plural(lacking.length, "key")} is on fewer than ${lacking[0]!.replicas.length} peers.`;
  return [
    {
      kind: "missingCopies",
      text,
      tone: "doubtful",
      key: lacking[0]!.key,
      covers: ["replicas"],
      isProgress: true,
      canBeRoutine: true,
    },
  ];
}

// --- membership ---

/** Return the groups of live members that each list exactly their own members, or [] if there is no such split. */
function findSides(shown: Snapshot): number[][] {
  const hasAllLists = shown.ages !== null && blockSizeOf(shown) <= 1;
  if (!hasAllLists) return [];
  const members = shown.peers.filter(({ state }) => state === "member").map(({ peer }) => peer);
  const listOf = (member: number) =>
    members.filter((other) => other === member || ageOf(shown, member, other) !== NOT_LISTED).join();
  const membersByList = groupBy(members, listOf);
  const isSplit = membersByList.size > 1 && [...membersByList].every(([list, side]) => list === side.join());
  if (!isSplit) return [];

  // In a large group the heartbeat ages may be a second old, so we confirm the split with the current `known_by`.
  const sides = [...membersByList.values()];
  const leaving = shown.peers.filter(({ state }) => state === "leaving").length;
  const isKnownBeyond = (side: number[]) =>
    side.some((peer) => shown.peers[peer - 1]!.known_by >= side.length + leaving);
  return sides.some(isKnownBeyond) ? [] : sides;
}

/** Report if the live members have split into groups, each of which lists only its own members. */
function describeSplit(shown: Snapshot, rows: readonly PropertyRow[]): Finding[] {
  const agreement = findRow(rows, "agreement");
  if (!agreement || !needsReport(agreement)) return [];
  const sides = findSides(shown);
  const [first, second] = sides;
  if (!first || !second) return [];
  const isViolation = LIST_PROPERTIES.some((name) => findRow(rows, name)?.standing === "violated");
  const sizes = joinWords(sides.map((side) => side.length));
  return [
    {
      kind: "split",
      text: `The peers have split into groups of ${sizes}. Each group lists only its own members.`,
      tone: isViolation ? "bad" : "doubtful",
      tick: agreement.changedAt - 1,
      why: `removed=${second[0]}&by=${first[0]}&tick=${shown.tick}`,
      covers: LIST_PROPERTIES,
      isProgress: true,
      canBeRoutine: !isViolation,
    },
  ];
}

/** Report that a live peer was removed. The sentence is in the past tense, so it stays true afterwards. */
function describeFalseRemoval(accuracy: PropertyRow | undefined): Finding[] {
  if (accuracy?.standing !== "violated" || accuracy.kind !== "removed-alive") return [];
  const [by, peer] = accuracy.peers;
  const tick = accuracy.changedAt - 1;
  const text = `Peer ${by} removed peer ${peer} at tick ${tick}, although peer ${peer} was alive.`;
  const why = `removed=${peer}&by=${by}&tick=${accuracy.changedAt}`;
  return [{ kind: "falseRemoval", text, tone: "bad", tick, why, covers: ["accuracy"] }];
}

/** Report crashed peers that running peers still list. */
function describeCrashed(peers: readonly PeerView[]): Finding[] {
  const crashed = peers.filter(({ state, known_by }) => state === "failed" && known_by > 0);
  if (!crashed.length) return [];
  const listers = crashed.length === 1 ? countListers(crashed[0]!) : "";
  return [
    {
      kind: "crashed",
      text: `${peersAre(crashed)} down, but still listed${listers}.`,
      tone: "doubtful",
      tick: Math.max(...crashed.map(({ since }) => since)),
      covers: ["completeness", "agreement"],
      isProgress: true,
      canBeRoutine: true,
    },
  ];
}

function countListers({ known_by, suspected_by }: PeerView): string {
  const suspicion = suspected_by ? `, and suspected by ${formatCount(suspected_by)}` : "";
  return ` by ${plural(known_by, "peer")}${suspicion}`;
}

/** Report crashed peers that no live member lists any more, followed by the roles of the remaining peers. */
function describeRemoved(input: HeadlineInput): Finding[] {
  const { shown, node } = input;
  const crashed = shown.peers.filter(({ state, known_by }) => state === "failed" && !known_by);
  if (!crashed.length) return [];
  const hasLiveLists = conceptsOf(node).lists && shown.peers.some(isUp);
  if (!node && !hasLiveLists) return [];
  const them = crashed.length === 1 ? "it" : "them";
  const removal = hasLiveLists ? `; no peer lists ${them}` : "";
  return [
    {
      kind: "removed",
      text: joinSentences(`${peersAre(crashed)} down${removal}.`, describeSettledRoles(input)),
      tone: "plain",
      tick: Math.max(...crashed.map(({ since }) => since)),
    },
  ];
}

function describeJoining(peers: readonly PeerView[]): Finding[] {
  const joiners = peers.filter(({ state }) => state === "joining");
  if (!joiners.length) return [];
  const text = `${peersAre(joiners)} joining.`;
  return [{ kind: "joining", text, tone: "plain", covers: ["completeness", "agreement"] }];
}
