/** Reads the faults of a run from its marks: which fault began in which tick, and when it ended. */
import { groupBy } from "../../run/attributes";
import { capitalize, namePeers } from "../../run/phrasing";
import type { ActionInfo, Mark, MarkKind } from "../../wire";

export interface FaultEvent {
  /** The marks of one lasting fault, or of the peers to which the same happened in one tick. */
  readonly marks: Mark[];
  readonly tick: number;
  /** The tick in which a lasting fault ended, or null while it is active. For a crash or a start, it is `tick`. */
  ended: number | null;
  readonly isYours: boolean;
}

/** What can happen to a peer in a single tick: as a noun, and as a verb for one peer and for several. */
const PEER_WORDS: Partial<Record<MarkKind, readonly [noun: string, one: string, many: string]>> = {
  crashed: ["crash", "crashes", "crash"],
  restarted: ["restart", "restarts", "restart"],
  "restarted-with-disk": ["restart", "restarts", "restart"],
  joined: ["join", "joins", "join"],
  leaving: ["leave", "leaves", "leave"],
  forgotten: ["forget", "is forgotten", "are forgotten"],
};

/** The words of the page's buttons, for those keywords of a scenario that differ from them. */
const FAULT_NOUNS: Readonly<Record<string, string>> = { FAIL: "crash", PARTITION: "split", DROP: "loss" };
/** A label names at most this many peers. */
const MAX_NAMED = 3;

function isCausedBy({ kind, detail, peer, injected }: Mark, { verb, peers }: ActionInfo): boolean {
  if (kind === "fault-began") return verb === detail && (peer === null || peers.includes(peer));
  // A line such as `FAIL RANDOM` does not name its peers.
  const isAnyCrash = kind === "crashed" && verb.startsWith("FAIL") && !peers.length;
  return injected || isAnyCrash || peers.includes(peer!);
}

/**
 * End the lasting faults that are over without a mark for their end.
 *
 * Such a fault was replaced by a later one, as `DROP 0.1` is by `DROP 0.3`, or it ended by crashing a peer in a step.
 */
function endSilently(event: FaultEvent, events: readonly FaultEvent[]): void {
  const own = event.marks[0]!;
  const isSuccessor = ({ kind, detail, peer }: Mark) => {
    if (kind === "crashed") return own.lane === "peer" && detail !== "";
    if (kind !== "fault-began") return false;
    return own.peer === null ? nounOf(detail) === nounOf(own.detail) : peer === own.peer;
  };
  const later = events.slice(events.indexOf(event) + 1);
  event.ended = later.find(({ marks }) => isSuccessor(marks[0]!))?.tick ?? null;
}

/**
 * Return the faults in `marks`, in order of time.
 *
 * @param actions All faults that were planned or injected.
 * @param yours Those `actions` that the user has added.
 * @param activeSince The first ticks of the lasting faults that are active in the newest tick.
 */
export function findFaultEvents(
  marks: readonly Mark[],
  actions: readonly ActionInfo[],
  yours: readonly ActionInfo[],
  activeSince: readonly number[],
): FaultEvent[] {
  const actionsByTick = groupBy(actions, ({ tick }) => tick);
  const yoursByTick = groupBy(yours, ({ tick }) => tick);
  const events: FaultEvent[] = [];
  /** The crashes and starts of the current tick. */
  let peerEvents: FaultEvent[] = [];
  const unended = new Set<FaultEvent>();

  function end({ tick, detail, peer }: Mark): void {
    const alike = [...unended].filter(({ marks }) => marks[0]!.detail === detail && marks[0]!.peer === peer);
    const isDue = (event: FaultEvent) =>
      actionsByTick.get(event.tick)?.some(({ verb, until }) => verb === detail && until === tick);
    const event = alike.find(isDue) ?? alike.at(-1);
    if (!event) return;
    event.ended = tick;
    unended.delete(event);
  }

  for (const mark of marks) {
    const { tick, kind } = mark;
    if (kind === "fault-ended") end(mark);
    if (kind !== "fault-began" && !PEER_WORDS[kind]) continue;
    const isYours = yoursByTick.get(tick)?.some((action) => isCausedBy(mark, action)) ?? false;
    if (peerEvents[0]?.tick !== tick) peerEvents = [];
    const known = peerEvents.find((other) => other.marks[0]!.kind === kind && other.isYours === isYours);
    if (known) {
      known.marks.push(mark);
      continue;
    }
    const event: FaultEvent = { marks: [mark], tick, ended: kind === "fault-began" ? null : tick, isYours };
    events.push(event);
    if (kind === "fault-began") unended.add(event);
    else peerEvents.push(event);
  }
  for (const event of unended) if (!activeSince.includes(event.tick)) endSilently(event, events);
  return events;
}

/** Return the noun for a fault's keywords, such as "split" for `PARTITION HALVES`. */
export function nounOf(verb: string): string {
  const keyword = verb.split(" ")[0]!;
  return FAULT_NOUNS[keyword] ?? keyword.toLowerCase();
}

/** Return a fault's title, and its labels with the longest first. */
export function nameFault({ marks }: FaultEvent): { title: string; labels: string[] } {
  const { kind, detail, peer, text } = marks[0]!;
  const words = PEER_WORDS[kind];
  if (!words) {
    const noun = nounOf(detail);
    if (peer !== null) return { title: text, labels: [`${noun} of peer ${peer}`, `${noun} ${peer}`, noun] };
    return { title: text, labels: noun === "loss" ? ["message loss", noun] : [noun] };
  }
  const [noun, one, many] = words;
  const peers = marks.map((mark) => mark.peer!).sort((a, b) => a - b);
  const sentence = `${namePeers(peers, MAX_NAMED)} ${peers.length === 1 ? one : many}`;
  const short = peers.length > MAX_NAMED ? `${noun} ×${peers.length}` : `${noun} ${peers.join(", ")}`;
  return { title: marks.length === 1 ? text : `${capitalize(sentence)}.`, labels: [sentence, short, noun] };
}
