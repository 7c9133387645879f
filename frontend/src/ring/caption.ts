/** Builds the text in the middle of the ring, which describes an operation, the followed key or a crash. */
import { DAMAGE_LABELS, type DamageKind } from "../run/damage";
import type { Detection } from "../run/detection";
import type { FollowedKey } from "../run/followedKey";
import { failureReason, quorumSoFar, votes } from "../run/history";
import { AFTERGLOW_TICKS, answerOf, meaningOf, endingOf, OUTCOME_WORDS, requestOf } from "../run/operations";
import { formatCount, namePeers, plural } from "../run/phrasing";
import { neededReplies, peersWith } from "../run/replies";
import type { Judged } from "../run/results";
import type { OperationView } from "../wire";
import { describePath } from "./connectors";
import { DAMAGE_PHRASES } from "./keyMarks";

/** The text in the middle of the ring: a small `subject` line, a large `main` line, and `details` below. */
export interface Caption {
  readonly subject: string;
  readonly main: string;
  readonly details: readonly string[];
  /** A last line in red, about damage to the key of an operation. */
  readonly warning?: string;
  readonly tone: "plain" | "good" | "doubtful" | "bad" | "wrong";
  /** The circles that show the progress of the quorum. Each is a peer whose reply arrived, or null if missing. */
  readonly seats: readonly (number | null)[];
}

/**
 * Return the caption with an operation's request and its result so far.
 *
 * `now` is the tick that the ring shows. If the operation ended much earlier, or ends later, the caption names that
 * tick.
 */
export function operationCaption(
  operation: OperationView,
  judged: Judged,
  followed: FollowedKey | null,
  now: number,
): Caption {
  const { transaction, outcome, quorum, value, ended } = operation;
  const replicaVotes = votes(operation);
  const arrived = peersWith(operation, "arrived");
  // Without a record of the replies, both filled and empty circles would be a guess.
  const hasSeats = operation.tallies && quorum && outcome !== "failure";
  const length = hasSeats ? Math.max(neededReplies(operation), arrived.length) : 0;
  const seats = Array.from({ length }, (_, i) => arrived[i] ?? null);
  const isAnotherTick = ended !== null && (ended > now || now - ended > AFTERGLOW_TICKS);
  const when = isAnotherTick ? [`${ended > now ? "later, " : ""}at tick ${ended}`] : [];
  const path = operation.path?.length ? [describePath(operation.path)] : [];
  const damage = followed?.key === operation.key ? followed.damage : null;
  const common = { subject: requestOf(operation), seats, warning: damage ? `key ${DAMAGE_PHRASES[damage]}` : "" };
  if (!outcome) {
    const underway = peersWith(operation, "underway").length;
    const arriving = underway ? [`${underway} on the way`] : [];
    const details = quorum ? [quorumSoFar(operation), ...arriving] : path;
    return { ...common, main: "waiting", details, tone: "plain" };
  }
  const { stores, deletes } = meaningOf(operation);
  const { label } = OUTCOME_WORDS[endingOf(operation)];
  const result = answerOf(operation) ?? (outcome !== "success" ? label : stores ? value : deletes ? "deleted" : label);
  if (judged.wrong.has(transaction)) {
    const newest = followed?.key === operation.key && !operation.request ? followed.value : null;
    const other = newest !== null && newest !== value && !stores ? [`the newest is ${newest}`] : [];
    const details = [OUTCOME_WORDS.wrong.label, ...other, ...when];
    return { ...common, main: `✕ ${result}`, details, warning: "", tone: "wrong" };
  }
  const where = [...path, ...(when.length ? when : [`through peer ${operation.coordinator}`])];
  if (outcome === "success") return { ...common, main: `✓ ${result}`, details: where, tone: "good" };
  // In a workload, a refusal such as "the lock is taken" is a normal answer, so it is not shown as an error.
  if (outcome === "failure" && operation.request)
    return { ...common, main: result ?? label, details: where, tone: "plain" };
  const isExpected = judged.expected.has(transaction);
  const isSilent = outcome === "timeout" && !quorum && replicaVotes.every((vote) => vote === "waiting");
  const reason = isSilent ? `within ${plural(ended! - operation.started, "tick")}` : failureReason(operation);
  const details = [reason, ...(isExpected ? ["as the test requires"] : []), ...when];
  // An operation without an answer has given the client nothing wrong, so it is only "doubtful". The exception is
  // "gave-up": a student's code logged a failure that the test did not expect.
  const tone = endingOf(operation) === "gave-up" && !isExpected ? "bad" : "doubtful";
  return { ...common, main: `✕ ${result}`, details, tone };
}

/** Return the caption that counts how many members suspect or have removed the crashed peers. */
export function detectionCaption({ crashed, observers, suspecting, removed, isRemoving }: Detection): Caption {
  const isOne = crashed.length === 1;
  // If several peers crashed, a member may have removed some of them and only suspect the others.
  const noticed = isOne ? "suspect it" : isRemoving ? "have noticed all" : "suspect them";
  const [count, ...details] = removed
    ? [
        removed,
        `have removed ${isOne ? "it" : "them"}`,
        ...(suspecting ? [`${formatCount(suspecting)} more ${noticed}`] : []),
      ]
    : suspecting
      ? [suspecting, noticed]
      : [observers, isOne ? "still list it" : "still list some"];
  return {
    subject: `${namePeers(crashed, 2)} crashed`,
    main: `${formatCount(count)} of ${formatCount(observers)}`,
    details,
    tone: removed === observers ? "plain" : "doubtful",
    seats: [],
  };
}

/**
 * Return caption lines that name the new holders of a key and the peers that they replaced, if there are any.
 *
 * The repair itself is visible for only a tick or two, so the caption keeps showing its result.
 */
function describeRepair({ copies, writtenTo }: FollowedKey): string[] {
  const holders = copies.filter(({ state }) => state === "newest").map(({ peer }) => peer);
  const added = holders.filter((peer) => !writtenTo.includes(peer));
  const replaced = writtenTo.filter((peer) => !holders.includes(peer));
  return added.length && added.length === replaced.length
    ? [`copied to ${namePeers(added, 3)}`, `in place of ${namePeers(replaced, 3)}`]
    : [];
}

/** Return the main line and the details of the caption for a damaged key. */
function describeDamagedKey({ copies, value, written }: FollowedKey, damage: DamageKind): [string, ...string[]] {
  if (damage === "lost") return ["lost", "a read does not find it"];
  if (damage === "returned") return [value ?? "back", DAMAGE_LABELS.returned];
  if (damage === "wrong") {
    const isOld = value !== null && written !== undefined && !copies.some(({ state }) => state === "newest");
    return isOld
      ? [value, "old value", `the last write was ${written}`]
      : ["wrong value", "a read gets a wrong answer"];
  }
  const crashed = copies.filter(({ state }) => state === "gone").map(({ peer }) => peer);
  crashed.sort((a, b) => a - b);
  const holders = crashed.length ? ["it was on", `${namePeers(crashed, 3)} (crashed)`] : [];
  return ["missing", DAMAGE_LABELS.unheld, ...holders];
}

/** Return the caption with the followed key's value and the state of its copies. */
export function keyCaption(followed: FollowedKey): Caption {
  const { key, fate, value, replicas, copies, repairs } = followed;
  const caption = (tone: Caption["tone"], main: string, ...details: string[]): Caption => ({
    subject: key,
    main,
    details,
    tone,
    seats: [],
  });
  if (followed.damage) return caption("bad", ...describeDamagedKey(followed, followed.damage));
  if (fate === "missing") return caption("bad", ...describeDamagedKey(followed, "unheld"));
  if (fate === "unwritten") return caption("doubtful", "not stored", "its create failed");
  if (fate === "deleted") return caption("plain", "deleted");
  const held = copies.filter(({ state }) => state === "newest" || state === "stale");
  if (repairs.length) {
    const targets = [...new Set(repairs.map(({ target }) => target))];
    return caption("doubtful", "repair", `${value} is copied`, `to ${namePeers(targets, 2)}`);
  }
  if (!held.length) return caption("doubtful", "no copy", "on this side");
  const values = new Set(held.map((copy) => copy.value));
  if (values.size > 1) return caption("doubtful", plural(values.size, "value"), `the newest is ${value}`);
  const [shown] = values;
  if (shown !== value) return caption("doubtful", shown ?? "deleted", `the newest is ${value}`);
  const isShort = held.length < replicas.length;
  const count = isShort ? `only ${held.length} of ${replicas.length} copies` : plural(held.length, "copy", "copies");
  return caption(isShort ? "doubtful" : "plain", value!, count, ...describeRepair(followed));
}
