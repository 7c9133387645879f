/** Actions that a user can inject into a run, as timeline lines without `AT <tick>`. */
import type { OperationKind, PeerView, RunInfo } from "../wire";
import { isUp } from "./peers";

export interface PeerAction {
  readonly name: string;
  readonly line: string;
  /** null: enabled. */
  readonly disabledReason: string | null;
}

/** Why no action can be injected into a run; null: it can. */
export function readOnlyReason(info: Pick<RunInfo, "state" | "origin"> | null): string | null {
  if (info?.origin === "log") return "This is the replay of a log: it is read-only.";
  if (info?.state === "broken") return "The run has stopped with an error.";
  return info ? null : "The run is not loaded yet.";
}

/** Return the actions for a peer. `disabledReason` disables all of them. `keepsDisk`: at a restart. */
export function peerActions(peer: PeerView, disabledReason: string | null, keepsDisk = false): PeerAction[] {
  const action = (name: string, verb: string, possible: boolean, why: string, option = ""): PeerAction => ({
    name,
    line: `${verb} ${peer.peer}${option}`,
    disabledReason: disabledReason ?? (possible ? null : why),
  });
  const down = `Peer ${peer.peer} is not running.`;
  const keepsPace = peer.pace === 1;
  const actions = [
    action("Crash", "FAIL", isUp(peer), down),
    action("Leave", "LEAVE", peer.state === "member", `Peer ${peer.peer} is not a member.`),
    action(keepsPace ? "Pause" : "Resume", keepsPace ? "PAUSE" : "RESUME", isUp(peer), down),
  ];
  return peer.state === "left"
    ? [...actions, action("Join again", "JOIN", true, "")]
    : [...actions, action("Restart", "RESTART", peer.state === "failed", "Only a crashed peer can be restarted.", keepsDisk ? " KEEP" : "")];
}

/** Quote a word of a timeline line if necessary, so that it stands for exactly this text. */
export function quote(text: string): string {
  if (normalize(text) !== text) return `"${text.replaceAll(/["\\]|[^ -~]/gu, "\\$&")}"`;
  const isPlain = !/[\s"\\#]|^['`“”„‘’‚«»「]|[,;:.]$|^(via|\/\/|)$/i.test(text);
  return isPlain ? text : `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
}

const normalize = (text: string): string => text.replaceAll(/[\u200b\u2060\ufeff\xad]/g, "").normalize();

/** Return the key or value that was typed into a form: as on a line, quotes around it are no part of it. */
export const typedWord = (text: string): string => normalize(text).replace(/^(?:["“„«]([^"“”»]*)["”“»]|['‘`]([^'’`]*)['’`])$/, "$1$2");

export function operationLine(kind: OperationKind, key: string, value: string, via: number | null): string {
  const words = [kind.toUpperCase(), quote(key)];
  if (kind === "create" || kind === "update") words.push(quote(value));
  if (via !== null) words.push("VIA", String(via));
  return words.join(" ");
}
