/** A snapshot stores its messages in columns, which is compact. This module offers them as one object per message. */
import type { MessageView } from "../wire";

export interface MessageRow {
  readonly kind: string;
  readonly source: number;
  readonly target: number;
  /** The delivery outcome: `IN_FLIGHT`, `LOST`, `CUT` or `HELD`. */
  readonly fate: number;
  readonly isMembership: boolean;
}

export function rowsOf({ kinds, sources, targets, fates, membership }: MessageView): MessageRow[] {
  return kinds.map((kind, i) => ({
    kind,
    source: sources[i]!,
    target: targets[i]!,
    fate: fates[i]!,
    isMembership: i < membership,
  }));
}

/** Return the messages for which `isKept` is true, in their original order. */
export function filterMessages(messages: MessageView, isKept: (row: MessageRow) => boolean): MessageView {
  const rows = rowsOf(messages).filter(isKept);
  return {
    kinds: rows.map(({ kind }) => kind),
    sources: rows.map(({ source }) => source),
    targets: rows.map(({ target }) => target),
    fates: rows.map(({ fate }) => fate),
    every: messages.every,
    membership: rows.filter(({ isMembership }) => isMembership).length,
  };
}
