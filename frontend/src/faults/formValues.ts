/** The logic of the fault forms: default values, validation, and building the scenario line for a fault. */
import type { Selection } from "../routing/routes";
import { quote, typedWord } from "../run/peerActions";
import type { FaultForm, FaultField, KeyView, PeerView, RunInfo } from "../wire";

/** The text in each field of a form, by field name. */
export type FormValues = Readonly<Record<string, string>>;

/** The state of the run at the moment when the fault will be injected. */
export interface FormContext {
  readonly peers: readonly PeerView[];
  readonly tick: number;
  readonly ticks: number;
  /** The names of the message types, if the peers run a user's node. */
  readonly messages?: readonly string[] | undefined;
  /** The default for a key field if no key is selected. */
  readonly key?: string | null | undefined;
}

/** Names of the faults that the palette shows first. */
export const COMMON_FAULTS: readonly string[] = [
  "crash",
  "crash-of-replicas",
  "restart-memory-kept",
  "slow-peer",
  "split-in-halves",
  "loss",
];

/** The properties of a run that decide which faults apply to it. */
interface Offering {
  readonly node: { readonly has_steps?: boolean } | null;
  readonly has: { readonly positions: boolean };
  readonly hasDisks: boolean;
}

/**
 * Whether a fault applies to a run, so that the page should offer it.
 *
 * A restart that loses data needs peers with disks. `FORGET` needs the built-in store. A fault that names a key needs a
 * ring. A crash in the middle of a handler needs a node with `has_steps`, that is, a Python class.
 */
export function isOffered({ name, words, fields }: FaultForm, { node, has, hasDisks }: Offering): boolean {
  if (name === "restart-memory-lost") return hasDisks;
  if (/^FAIL (AFTER|BEFORE) /.test(words)) return Boolean(node?.has_steps);
  return words === "FORGET" ? !node : has.positions || !fields.some(({ kind }) => kind === "key");
}

/** Return the faults whose title, keywords, name or description contain every word in `words`, ignoring case. */
export function filterFaults(faults: readonly FaultForm[], words: string): FaultForm[] {
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
  return faults.filter((fault) => {
    const text = `${fault.title} ${fault.words} ${fault.name} ${fault.paragraph}`.toLowerCase();
    return wanted.every((word) => text.includes(word));
  });
}

/**
 * Return the scenario line for a filled-in form, without `AT` and the tick, such as "FAIL 3".
 *
 * The line is only meaningful if `validateForm` finds no error.
 */
export function lineOf(fault: FaultForm, values: FormValues): string {
  const parts = fault.fields.flatMap(({ name, kind, before }) => {
    const text = values[name]?.trim();
    if (!text) return [];
    return [
      before,
      kind === "key" || kind === "message"
        ? quote(typedWord(text))
        : text
            .replaceAll(/\s*([-,|])\s*/g, "$1")
            .replaceAll("|", " | ")
            .toUpperCase(),
    ];
  });
  return [fault.words, ...parts, fault.last_words].filter(Boolean).join(" ");
}

// --- validation ---

/** Maps the keyword for one end of a network link to the keyword for the other end. */
const OPPOSITE_KEYWORDS: Readonly<Record<string, string>> = { FROM: "TO", TO: "FROM", BETWEEN: "AND", AND: "BETWEEN" };

/** Return an error message for each invalid field, by field name. The result is empty if the form is valid. */
export function validateForm(
  fault: FaultForm,
  values: FormValues,
  context: FormContext,
): Readonly<Record<string, string>> {
  const entered = (field?: FaultField) => (field && values[field.name]?.trim()) || "";
  return Object.fromEntries(
    fault.fields.flatMap((field) => {
      const text = entered(field);
      const { fits, needed } = checkField(field, text, context);
      if (text) return fits || isOtherSpelling(field, text) ? [] : [[field.name, needed]];
      if (!field.optional) return [[field.name, field.example ? `Required, such as ${field.example}` : "Required"]];
      const otherSide = fault.fields.find(
        ({ kind, before }) => kind === "peers" && before === OPPOSITE_KEYWORDS[field.before],
      );
      return entered(otherSide) ? [[field.name, "Enter peers in both fields, or leave both empty"]] : [];
    }),
  );
}

/**
 * Whether the text uses a notation such as `30 %`, `0,3` or `1–5`, which is left to the server's parser to validate.
 */
function isOtherSpelling({ kind }: FaultField, text: string): boolean {
  const hasComma = !["peers", "groups", "receivers"].includes(kind) && /\d,\d/.test(text);
  return hasComma || (/\p{Nd}/u.test(text) && /[^ -~]|[%/_'"+{[(]|\.\.|\b(to|peers?|nodes?|ticks?)\b/i.test(text));
}

/** Return whether `text` is valid for the field (`fits`), and a message that describes valid input (`needed`). */
function checkField(
  { kind }: FaultField,
  text: string,
  { peers, tick, ticks }: FormContext,
): { fits: boolean; needed: string } {
  const size = peers.length;
  const number = /^\d{1,6}$/.test(text) ? Number(text) : NaN;
  switch (kind) {
    case "peer":
      return { fits: number >= 1 && number <= size, needed: `A peer from 1 to ${size}` };
    case "newcomer": {
      const needed = `Enter ${size + 1} to add a new peer, or enter the number of a peer that has left`;
      return { fits: number === size + 1 || peers[number - 1]?.state === "left", needed };
    }
    case "peers": {
      const fits = /^(all|others)$/i.test(text) || (!text.includes("|") && areGroups(text, size));
      return { fits, needed: `Peers from 1 to ${size}, such as 1,4-6, or ALL or OTHERS` };
    }
    case "receivers":
      return { fits: !text.includes("|") && areGroups(text, size), needed: `Peers from 1 to ${size}, such as 1,2` };
    case "groups":
      return {
        fits: areGroups(text, size),
        needed: `Groups of peers from 1 to ${size}, separated by |, such as 1-5 | 6-10. Use each peer only once`,
      };
    case "probability":
      return {
        fits: /^(\d+\.?\d*|\.\d+)$/.test(text) && Number(text) <= 1,
        needed: "A number from 0 to 1, such as 0.3",
      };
    case "ticks":
      return { fits: number >= 1, needed: "A number of ticks, such as 3" };
    case "offset":
      return {
        fits: /^-?[1-9]\d{0,5}$/.test(text),
        needed: "A number of ticks, such as 20, or -20 if the clock is behind",
      };
    case "range": {
      const [least = NaN, most = least] = text.split("-").map(Number);
      const fits = /^[\d\s]+(-[\d\s]+)?$/.test(text) && most >= 1 && least <= most;
      return { fits, needed: "A number of ticks, such as 3, or a range, such as 1-4" };
    }
    case "until":
      return { fits: number > tick, needed: `A tick after ${tick}, up to ${ticks}` };
    case "count":
      return { fits: number >= 1, needed: "A number, such as 2" };
    case "key":
    case "message":
      return { fits: true, needed: "" };
  }
}

/** Whether a text such as `1-3, 5 | 7` lists peers from 1 to `size`, each at most once. */
function areGroups(text: string, size: number): boolean {
  const ranges = text.split(/[,|]/).map((range) => {
    const [first = NaN, last = first] = range.split("-").map((end) => (end.trim() ? Number(end) : NaN));
    return { first, last };
  });
  ranges.sort((a, b) => a.first - b.first);
  return ranges.every(({ first, last }, i) => first > (ranges[i - 1]?.last ?? 0) && last >= first && last <= size);
}

// --- defaults ---

/** The default duration of a fault that needs an end tick. */
const DEFAULT_DURATION_TICKS = 50;
/** The peer that the examples use. */
const EXAMPLE_PEER = 3;

/**
 * Return the initial text of each field in a fault's form.
 *
 * The fields for the target peer and the key use the current selection if possible. Other required fields get a
 * default, and optional fields stay empty.
 */
export function prefill(fault: FaultForm, context: FormContext, selected: Selection | null): FormValues {
  const target = fault.fields.find(({ kind, optional }) => kind === "peer" || (kind === "peers" && !optional));
  return Object.fromEntries(
    fault.fields.map((field) => {
      if (field.kind === "key") return [field.name, selected?.type === "key" ? selected.key : (context.key ?? "")];
      if (field !== target) return [field.name, defaultOf(field, context)];
      return [field.name, String(selected?.type === "peer" ? selected.peer : defaultPeer(fault, context))];
    }),
  );
}

function defaultOf(field: FaultField, context: FormContext): string {
  if (field.optional) return "";
  if (field.kind === "newcomer") return String(context.peers.length + 1);
  if (field.kind === "message" && context.messages) return context.messages[0] ?? "";
  if (field.kind === "groups") return splitInHalves(context.peers) || field.example;
  if (field.kind === "until") return String(Math.min(context.tick + DEFAULT_DURATION_TICKS, context.ticks));
  return checkField(field, field.example, context).fits ? field.example : "";
}

/**
 * Return a crashed peer for a fault that restarts or forgets one, and otherwise a live member. Prefers `EXAMPLE_PEER`.
 */
function defaultPeer(fault: FaultForm, { peers }: FormContext): number | "" {
  const candidates = peers.filter(
    ({ state }) => state === (fault.does === "starts" || fault.words === "FORGET" ? "failed" : "member"),
  );
  return (candidates.find(({ peer }) => peer === EXAMPLE_PEER) ?? candidates[0])?.peer ?? "";
}

/**
 * Return the peers that are about to crash or leave, although snapshot `tick` still shows them as running.
 *
 * Their actions take effect before any new action that is injected at `tick`. If `inPast` is true, only the scenario's
 * own faults count, because the new action starts a branch that drops the later injected actions.
 */
export function findPeersGoingDown({ faults, injected }: RunInfo, tick: number, inPast: boolean): number[] {
  const scheduled = faults.filter((fault) => fault.tick === tick);
  const pending = inPast ? [] : injected.filter((action) => action.tick >= tick);
  return [...scheduled, ...pending]
    .filter(({ verb }) => ["FAIL", "KILL", "LEAVE"].includes(verb))
    .flatMap(({ peers }) => peers);
}

/**
 * Choose the live member for the "Crash a peer" button, or return null if there is none.
 *
 * The first choice is the selected peer. The second is a peer with a copy of the selected key, or of `lastKey` if no
 * key is selected. Otherwise it is the member with the highest number.
 */
export function chooseVictim(
  peers: readonly PeerView[],
  keys: readonly KeyView[],
  selected: Selection | null,
  lastKey?: string,
): number | null {
  const members = peers.filter(({ state }) => state === "member").map(({ peer }) => peer);
  const name = selected?.type === "key" ? selected.key : lastKey;
  const holders = keys.find(({ key }) => key === name)?.holders ?? [];
  // Prefer the last member, because the first is the introducer.
  return (
    [...(selected?.type === "peer" ? [selected.peer] : []), ...holders.toReversed()].find((peer) =>
      members.includes(peer),
    ) ??
    members.at(-1) ??
    null
  );
}

/** Split the live members into two halves, written like "1-5 | 6-10". Returns "" if there are fewer than two. */
export function splitInHalves(peers: readonly PeerView[]): string {
  const members = peers.filter(({ state }) => state === "member").map(({ peer }) => peer);
  const middle = Math.ceil(members.length / 2);
  const span = (first?: number, last?: number) => (first === last ? `${first}` : `${first}-${last}`);
  return members.length > 1
    ? `${span(members[0], members[middle - 1])} | ${span(members[middle], members.at(-1))}`
    : "";
}
