/** Defines the small round marks that the ring draws next to a peer. */
import type { Delivery, Vote } from "../run/replies";
import { iconColor, iconPath } from "../ui/faultIcons";
import type { FaultView } from "../wire";

/** A small circle next to a peer. It contains `text`, or the SVG path `sign` if `text` is empty. */
export interface PeerMark {
  readonly name: string;
  /** The name of its entry in the legend. */
  readonly legend: string;
  readonly text: string;
  readonly sign?: string;
  readonly color: string;
  /** Whether the circle is filled with `color` instead of only outlined. */
  readonly filled?: boolean;
}

const ACCENT = { color: "var(--accent)", filled: true };
const ANSWER_SIGN = "M7 6V2a4 4 0 0 0-4-4H-7M-2-7-7-2-2 3";

/** Marks the coordinator, which is the peer that received the client's request. */
export const CLIENT_MARK: PeerMark = {
  name: "client",
  legend: "client",
  text: "",
  sign: "M0-8a3.5 3.5 0 1 0 .01 0M-7 8c0-7 14-7 14 0",
  color: "var(--accent)",
};

/** Marks a peer whose state differs between two runs that are being compared. */
export const DIFFERS_MARK: PeerMark = { name: "differs", legend: "differs", text: "≠", ...ACCENT };

const VOTE_LOOKS: Readonly<Record<Vote, Pick<PeerMark, "text" | "sign" | "color" | "filled">>> = {
  yes: { text: "✓", color: "var(--alive)" },
  no: { text: "✕", color: "var(--failed)" },
  replied: { text: "", sign: ANSWER_SIGN, color: "var(--alive)" },
  late: { text: "", sign: iconPath("slows"), color: "var(--quiet)" },
  underway: { text: "", sign: "M-7-5H7V5H-7zM-7-5 0 1 7-5", color: "var(--reply)", filled: false },
  lost: { text: "", sign: "M-6-6 6 6M6-6-6 6", color: "var(--failed)", filled: false },
  ignored: { text: "", sign: "M-6 0H6", color: "var(--quiet)", filled: false },
  waiting: { text: "?", color: "var(--quiet)" },
};

/** Return the mark that shows how a replica has replied to an operation. */
export const voteMark = (vote: Vote): PeerMark => ({
  name: "vote",
  // The entry "lost" of the legend is about messages of any kind.
  legend: vote === "lost" ? "lost-reply" : vote,
  filled: true,
  ...VOTE_LOOKS[vote],
});

/** Return whether the line of a reply stops on its way. Its mark is then at the line's end, and not at the replica. */
export const isStopped = (delivery: Delivery): boolean => !["arrived", "unsent", "unknown"].includes(delivery);

/** Return where the reply with this index stops, as a fraction of its line. Neighbours differ, to keep marks apart. */
export const stopOf = (index: number): number => 0.45 + 0.14 * (index % 3);

/** Return the mark that shows a replica's number in the replica set. The primary has rank 1. */
export const rankMark = (rank: number): PeerMark => ({ name: "rank", legend: "rank", text: String(rank), ...ACCENT });

/** Return the mark for a fault at a peer. It shows the fault's label if that is short, and otherwise its icon. */
export const faultMark = ({ does, label }: FaultView): PeerMark => ({
  name: does,
  legend: does,
  text: label.length > 3 ? "" : label,
  sign: iconPath(does),
  color: iconColor(does),
});

/** Return a mark with the first letter of an attribute's value. It explains a disc's colour when no label fits. */
export const initialMark = (word: string, color: string): PeerMark => ({
  name: "attribute",
  legend: "initial",
  text: [...word][0]!.toUpperCase(),
  color,
});
