/** Completes the settings, verbs, keywords and expectations of a `.conf`. The server lists and explains the words. */
import type { Completion, CompletionContext, CompletionResult } from "@codemirror/autocomplete";
import type { ConfWord } from "../wire";
import { maskQuotes, tickOf } from "./confLines";

/** The start of a line whose `EXPECT` is followed by a condition. After an operation, it is followed by an answer. */
const BEFORE_CONDITION = /^\s*(AT\s+\d+\s+)?EXPECT\s+/i;
const BEFORE_ANSWER = /^\s*AT\s+\d+\s+\S.*?\sEXPECT\s+/i;
/** The words that may follow a condition with an `AT`. */
const DEADLINES = ["WITHIN", "UNTIL"];

/** Return the part of a condition or answer that is being typed, which can have several words. */
function phraseAt(before: string): string {
  const masked = maskQuotes(before);
  const start = (BEFORE_CONDITION.exec(masked) ?? BEFORE_ANSWER.exec(masked))![0].length;
  const earlier = /^(.*\s(and|or)\s+)?(not\s+)*/i.exec(masked.slice(start))![0];
  return before.slice(start + earlier.length);
}

/** Return the kind of word to complete, given the line's text `before` the caret, or null if none applies. */
export function wordKindAt(before: string): ConfWord["kind"] | null {
  const masked = maskQuotes(before);
  if (/(^|\s)#/.test(masked)) return null;
  if (BEFORE_CONDITION.test(masked)) return "condition";
  if (BEFORE_ANSWER.test(masked)) return "answer";
  if (/^\s*AT\s+\d+\s+\S*$/i.test(before)) return "verb";
  if (/^\s*AT\s+\d+\s+\S+\s/i.test(before)) return "keyword";
  if (/^\s*AT\s/i.test(before)) return null;
  return /(^|\s)[A-Z_]*$/i.test(before) ? "key" : null;
}

/** The `options` that can replace the text that was `typed` just before the caret. */
export interface Offer {
  readonly typed: string;
  readonly options: Completion[];
}

/** Return those `words` that are valid after the line's text `before` the caret, or null if there are none. */
export function findOffer(before: string, words: readonly ConfWord[], isAsked: boolean): Offer | null {
  const kind = wordKindAt(before);
  if (kind === "condition" || kind === "answer") return findExpectationOffer(before, kind, words);
  const typed = /\S*$/.exec(before)![0];
  if (!kind || (!typed && !isAsked && kind !== "verb")) return null;
  const startsLine = before.trim() === typed;
  // `EXPECT` can begin a line, follow the tick, or follow an operation.
  const offersExpect = kind !== "key" || startsLine;
  const options = words
    .filter((entry) => (entry.word === "EXPECT" ? offersExpect : entry.kind === kind && entry.word !== "WITHIN"))
    .map(optionOf);
  if (kind === "key" && startsLine) options.push({ ...AT, apply: "AT " });
  return { typed, options };
}

function findExpectationOffer(before: string, kind: ConfWord["kind"], words: readonly ConfWord[]): Offer | null {
  const phrase = phraseAt(before);
  const lastWord = /\S*$/.exec(phrase)![0];
  const canEnd = kind === "condition" && tickOf(before) !== null && lastWord !== "" && lastWord !== phrase;
  const deadlines = words.filter(({ word }) => DEADLINES.includes(word) && word.startsWith(lastWord.toUpperCase()));
  // The "u" of "peer 3 is up" is no deadline, so a single letter counts only if it is a capital.
  if (canEnd && deadlines.length && !/^[a-z]$/.test(lastWord))
    return { typed: lastWord, options: deadlines.map(optionOf) };
  // Once the phrase is complete or has the user's own key or number, Enter must start a new line.
  const typed = phrase.toLowerCase();
  const forms = words.filter((entry) => entry.kind === kind);
  if (forms.some(({ word }) => word.toLowerCase() === typed.trim())) return null;
  const options = forms.filter(({ word }) => ` ${word.toLowerCase()}`.includes(` ${typed}`)).map(optionOf);
  return options.length ? { typed: phrase, options } : null;
}

/** Return a CodeMirror completion source that offers those `words` that are valid at the caret. */
export const completeFrom =
  (words: () => readonly ConfWord[]) =>
  (context: CompletionContext): CompletionResult | null => {
    const line = context.state.doc.lineAt(context.pos);
    const offer = findOffer(line.text.slice(0, context.pos - line.from), words(), context.explicit);
    return offer && { from: context.pos - offer.typed.length, options: offer.options };
  };

const AT: Completion = { label: "AT", detail: "AT 120 FAIL 3", info: "An action at a tick of the run.", boost: -1 };

function optionOf({ word, kind, example, meaning }: ConfWord): Completion {
  // The example of a condition also has its alternatives, which are too long for the list.
  if (kind === "condition" || kind === "answer")
    return { label: word, info: example === word ? meaning : `${meaning} Forms: ${example}.` };
  return { label: word, detail: example, info: meaning, apply: kind === "key" ? `${word}: ` : `${word} ` };
}
