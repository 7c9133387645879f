/** The small round marks beside a peer. */
import type { Vote } from "../run/history";
import { iconColor, iconPath } from "../ui/faultIcons";
import type { FaultView } from "../wire";

/** A text or an icon. `filled`: it belongs to the selection. */
export interface PeerMark {
  readonly name: string;
  /** The name of its entry in the legend. */
  readonly legend: string;
  readonly text: string;
  readonly sign?: string;
  readonly color: string;
  readonly filled?: boolean;
}

const ACCENT = { color: "var(--accent)", filled: true };
const ANSWER_SIGN = "M7 6V2a4 4 0 0 0-4-4H-7M-2-7-7-2-2 3";

export const CLIENT_MARK: PeerMark = {
  name: "client",
  legend: "client",
  text: "",
  sign: "M0-8a3.5 3.5 0 1 0 .01 0M-7 8c0-7 14-7 14 0",
  color: "var(--accent)",
};

export const DIFFERS_MARK: PeerMark = { name: "differs", legend: "differs", text: "≠", ...ACCENT };

const VOTE_LOOKS: Readonly<Record<Vote, Pick<PeerMark, "text" | "sign" | "color">>> = {
  yes: { text: "✓", color: "var(--alive)" },
  no: { text: "✕", color: "var(--failed)" },
  replied: { text: "", sign: ANSWER_SIGN, color: "var(--alive)" },
  late: { text: "", sign: iconPath("slows"), color: "var(--quiet)" },
  waiting: { text: "?", color: "var(--quiet)" },
};

export const voteMark = (vote: Vote): PeerMark => ({ name: "vote", legend: vote, filled: true, ...VOTE_LOOKS[vote] });

/** `rank`: 1 for the primary replica. */
export const rankMark = (rank: number): PeerMark => ({ name: "rank", legend: "rank", text: String(rank), ...ACCENT });

export const faultMark = ({ does, label }: FaultView): PeerMark => ({
  name: does,
  legend: does,
  text: label.length > 3 ? "" : label,
  sign: iconPath(does),
  color: iconColor(does),
});

/** The first letter of an attribute's value, which repeats the colour of a disc that has no label. */
export const initialMark = (word: string, color: string): PeerMark => ({
  name: "attribute",
  legend: "initial",
  text: [...word][0]!.toUpperCase(),
  color,
});
