/** Builds the scenario lines, without `AT <tick>`, for actions that the user can inject into a run. */
import { type OperationKind, OPERATIONS, type PeerView, type RunInfo, type WorkloadInfo } from "../wire";
import { FULL_PACE, isUp } from "./peers";

export interface PeerAction {
  readonly name: string;
  readonly line: string;
}

/** Return the reason why no action can be injected into a run, or null if actions are allowed. */
export function readOnlyReason(info: Pick<RunInfo, "state" | "origin"> | null): string | null {
  if (info?.origin === "log") return "This is the replay of a log, so it is read-only.";
  if (info?.state === "broken") return "The run has stopped with an error.";
  return info ? null : "The run is not loaded yet.";
}

/**
 * Return the actions that are possible in a peer's current state, the most common first.
 *
 * @param hasDisk Whether the peer has data on disk, so that "Restart without disk" makes a difference.
 * @param hasSockets Whether the peer is a program with sockets, so that "Kill" differs from a crash of its machine.
 */
export function peerActions(view: PeerView, hasDisk: boolean, hasSockets = false): PeerAction[] {
  const { peer, state, pace } = view;
  if (state === "left") return [{ name: "Join again", line: `JOIN ${peer}` }];
  if (state === "failed")
    return [
      { name: "Restart", line: `RESTART ${peer} KEEP` },
      ...(hasDisk ? [{ name: "Restart without disk", line: `RESTART ${peer}` }] : []),
    ];
  if (!isUp(view)) return [];
  return [
    { name: "Crash", line: `FAIL ${peer}` },
    ...(hasSockets ? [{ name: "Kill", line: `KILL ${peer}` }] : []),
    pace === FULL_PACE ? { name: "Pause", line: `PAUSE ${peer}` } : { name: "Resume", line: `RESUME ${peer}` },
    { name: "Cut off", line: `CUT BETWEEN ${peer} AND OTHERS` },
    ...(state === "member" ? [{ name: "Leave", line: `LEAVE ${peer}` }] : []),
  ];
}

export const OPERATION_KINDS = Object.keys(OPERATIONS) as readonly OperationKind[];

/** Quote and escape `text` if necessary, so that the scenario parser reads it as one word with exactly this content. */
export function quote(text: string): string {
  if (normalize(text) !== text) return `"${text.replaceAll(/["\\]|[^ -~]/gu, "\\$&")}"`;
  const isPlain = !/[\s"\\#]|^['`“”„‘’‚«»「]|[,;:.]$|^(via|\/\/|)$/i.test(text);
  return isPlain ? text : `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
}

const normalize = (text: string): string => text.replaceAll(/[\u200b\u2060\ufeff\xad]/g, "").normalize();

/** Normalise a key or value that the user typed into a form, and remove any surrounding quotes. */
export const typedWord = (text: string): string =>
  normalize(text).replace(/^(?:["“„«]([^"“”»]*)["”“»]|['‘`]([^'’`]*)['’`])$/, "$1$2");

/** Split a scenario line at whitespace. Quoted text stays one word, and keeps its quotes. */
export const wordsOf = (line: string): string[] => line.match(/"(?:[^"\\]|\\.)*"|[“„][^“”]*[”“]|\S+/g) ?? [];

/** Return the words of an example line for a workload operation of this `kind`. `isFull` adds optional arguments. */
export function exampleOf({ forms, choices }: WorkloadInfo, kind: string, key = "x", isFull = false): string[] {
  const [, ...all] = forms.map(wordsOf).find(([verb]) => verb === kind.toUpperCase())!;
  const names = all.filter((name) => isFull || !name.startsWith("["));
  // A recording made by release 0.10 has no `choices`.
  return [kind, ...names.map((name, i) => choices?.[kind]?.[i]?.[0] ?? (name === "key" ? key : "1"))];
}

/** Return `line` with its word at `index` replaced by `word`. If the line is too short, it is padded from `example`. */
export function withWord(line: string, example: readonly string[], index: number, word: string): string {
  const words = wordsOf(line);
  const via = words.findIndex((candidate) => /^via([:=]\d*)?$/i.test(candidate));
  const end = via < 0 ? [] : words.splice(via);
  words.push(...example.slice(words.length, index));
  words[index] = word;
  return [...words, ...end].join(" ");
}
