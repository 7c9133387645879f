/** Chooses the words beside each peer in a scene, such as "coordinator" or "suspects 4". */
import { LARGE } from "../ring/ringLayout";
import { meaningOf, requestOf } from "../run/operations";
import { describePace, type PeerAppearance, type Status } from "../run/peers";
import { repliesOf, type Vote } from "../run/replies";
import type { OperationTrace, OperationView } from "../wire";
import { type OperationSubject, type Scene, victimsSuspectedBy } from "./sceneSubject";

/** The number of the peer through which the others join. */
const INTRODUCER = 1;
/** The time that a request and its reply need together. No reply is missing before that. */
const ROUND_TRIP_TICKS = 2;
/** A note has space for the numbers of this many suspected peers. */
const MAX_NAMED_SUSPECTS = 3;
/** The statuses that are written beside a peer that has no other note. */
const NOTED_STATUSES: readonly Status[] = ["joining", "leaving", "left"];
const UNANSWERED_NOTES: Partial<Record<Vote, string>> = {
  waiting: "silent",
  underway: "on its way",
  lost: "reply lost",
  late: "too late",
  ignored: "not counted",
};

/** Return the text beside a peer, which may be empty. */
export function noteOf(scene: Scene, peer: number, appearance: PeerAppearance): string {
  const { subject, shown } = scene;
  const hasCrashed = appearance.status === "crashed";
  if (subject.kind === "operation" && subject.trace) {
    // The answer of a replica still counts after its crash.
    const hasAnswer = subject.trace.answers.some((answer) => answer.peer === peer);
    if (hasCrashed && !hasAnswer) return "crashed";
    return coordinatorNote(subject, peer) ?? replicaNote(subject.operation, subject.trace, peer, shown.tick);
  }
  const notesByPriority = [
    hasCrashed ? "crashed" : "",
    suspicionNote(scene, peer, appearance),
    peer === INTRODUCER && showsIntroducer(scene) ? "introducer" : "",
    describePace(shown.peers[peer - 1]!),
    NOTED_STATUSES.includes(appearance.status) ? appearance.status : "",
  ];
  return notesByPriority.find(Boolean) ?? "";
}

/**
 * Return the lines of the request that `peer` coordinates, or null if they are not written beside it.
 *
 * The centre has space for only one operation. If there are several, each is written beside its coordinator.
 */
export function findRequestLines({ subject }: Scene, peer: number): string[] | null {
  if (subject.kind !== "operation" || subject.operations.length === 1) return null;
  const operation = subject.operations.find(({ coordinator }) => coordinator === peer);
  if (!operation) return null;
  const request = requestOf(operation);
  return operation.value && meaningOf(operation).stores ? [request, operation.value] : [request];
}

/** Return null if `peer` is no coordinator. One of several coordinators has its request instead of a note. */
function coordinatorNote({ operations }: OperationSubject, peer: number): string | null {
  if (!operations.some(({ coordinator }) => coordinator === peer)) return null;
  return operations.length > 1 ? "" : "coordinator";
}

/** Return how `peer` has answered by the snapshot `now`, or why its answer is missing. */
function replicaNote(operation: OperationView, trace: OperationTrace, peer: number, now: number): string {
  const vote = repliesOf(operation).find((reply) => reply.peer === peer)?.vote ?? "waiting";
  const answer = trace.answers.find((candidate) => candidate.peer === peer && candidate.tick <= now);
  if (!answer) {
    const isOverdue = trace.replicas.includes(peer) && now >= trace.since + ROUND_TRIP_TICKS;
    return isOverdue ? (UNANSWERED_NOTES[vote] ?? "") : "";
  }
  if (!answer.ok) return "no";
  const hasWritten = meaningOf(operation).writes && vote !== "replied";
  return hasWritten ? "yes" : "answered";
}

/** Return which victims `peer` suspects or has removed, or an empty string. */
function suspicionNote(scene: Scene, peer: number, { hasLook }: PeerAppearance): string {
  const detected = scene.detection?.notes.get(peer);
  if (detected && !hasLook) return detected;
  // Snapshots of large groups do not contain all member lists, and their labels would be illegible.
  if (scene.subject.kind === "operation" || scene.run.size > LARGE) return "";
  const suspected = victimsSuspectedBy(scene, peer);
  return suspected.length && suspected.length <= MAX_NAMED_SUSPECTS ? `suspects ${suspected.join(", ")}` : "";
}

/** A lesson about the built-in protocol names the introducer while it is alone, and while the newcomer joins. */
function showsIntroducer({ run, isLesson, key, newcomer, members }: Scene): boolean {
  const teachesBuiltInProtocol = isLesson && !run.node && !key;
  return teachesBuiltInProtocol && (newcomer?.state === "joining" || members.length === 1);
}
