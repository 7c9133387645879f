/** The CodeMirror editor and its support for `.conf` files. This module is loaded only when an editor opens. */
import type { ConfProblem, ConfWord } from "../wire";
import { completeFrom } from "./confCompletion";
import { nextDueLine, tickOf } from "./confLines";
import { type LineNote, setNotes } from "./lineNotes";
import { autocompletion } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyField, historyKeymap } from "@codemirror/commands";
import {
  bracketMatching,
  HighlightStyle,
  StreamLanguage,
  type StreamParser,
  type StringStream,
  syntaxHighlighting,
  type TagStyle,
} from "@codemirror/language";
import { lintKeymap, setDiagnostics } from "@codemirror/lint";
import { Annotation, EditorState, type Extension, StateEffect, StateField, Transaction } from "@codemirror/state";
import {
  Decoration,
  type DecorationSet,
  drawSelection,
  EditorView,
  gutter,
  GutterMarker,
  highlightSpecialChars,
  keymap,
  lineNumbers,
} from "@codemirror/view";
import { tags } from "@lezer/highlight";

// --- the editor ---

export interface EditorOptions {
  /** Called with the new text after each edit by the user. Changes made by `CodeEditor.show` do not call it. */
  changed(text: string): void;
  readonly language: Extension;
}

export interface EditorCallbacks {
  /** Move the run's time cursor to a tick. */
  seek(tick: number): void;
  /** Return the words to offer for completion. */
  words(): readonly ConfWord[];
}

/** Marks a change that the page made, not the user. */
const fromOutside = Annotation.define<boolean>();
const setAddedLines = StateEffect.define<readonly number[]>();
const setTick = StateEffect.define<number | null>();

const ADDED_LINE = Decoration.line({ class: "cm-fresh" });

/** Highlights lines that an injected action has just added. */
const addedLines = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(lines, change) {
    const effect = change.effects.find((candidate) => candidate.is(setAddedLines));
    if (!effect) return lines.map(change.changes);
    const { doc } = change.state;
    return Decoration.set(effect.value.filter((n) => n <= doc.lines).map((n) => ADDED_LINE.range(doc.line(n).from)));
  },
  provide: (field) => EditorView.decorations.from(field),
});

interface NextDue {
  readonly tick: number | null;
  readonly lines: DecorationSet;
}

/** Highlights the `AT` line that runs next, as seen from the run's time cursor. */
const nextDue = StateField.define<NextDue>({
  create: () => ({ tick: null, lines: Decoration.none }),
  update(current, change) {
    const effect = change.effects.find((candidate) => candidate.is(setTick));
    const tick = effect ? effect.value : current.tick;
    if (!effect && !change.docChanged) return current;
    const next = tick === null ? null : nextDueLine(change.state.doc.toString(), tick);
    if (next === null) return { tick, lines: Decoration.none };
    const mark = Decoration.line({ class: "cm-here", attributes: { "data-here": `here: tick ${tick! - 1}` } });
    return { tick, lines: Decoration.set([mark.range(change.state.doc.line(next).from)]) };
  },
  provide: (field) => EditorView.decorations.from(field, (current) => current.lines),
});

class TickMarker extends GutterMarker {
  constructor(readonly tick: number) {
    super();
  }
  override eq(other: TickMarker): boolean {
    return other.tick === this.tick;
  }
  override toDOM(): Node {
    const marker = document.createElement("span");
    marker.textContent = "▸";
    marker.title = `Go to tick ${this.tick}`;
    return marker;
  }
}

/** Return a gutter that marks `AT` lines. A click on a marker, or Alt+Enter in the line, goes to the line's tick. */
function tickGutter(callbacks: EditorCallbacks): Extension {
  const tickAt = (view: EditorView, position: number) => tickOf(view.state.doc.lineAt(position).text);
  const seekIfTick = (tick: number | null): boolean => {
    if (tick !== null) callbacks.seek(tick);
    return tick !== null;
  };
  return [
    gutter({
      class: "cm-ways",
      lineMarker(view, block) {
        const tick = tickAt(view, block.from);
        return tick === null ? null : new TickMarker(tick);
      },
      domEventHandlers: { click: (view, block) => seekIfTick(tickAt(view, block.from)) },
    }),
    keymap.of([{ key: "Alt-Enter", run: (view) => seekIfTick(tickAt(view, view.state.selection.main.head)) }]),
  ];
}

/**
 * Return the editor extensions for `.conf` files: highlighting, completion, and links from lines to their ticks.
 *
 * Tab is not bound, so that it moves the focus as it does elsewhere on the page.
 */
export const confLanguage = (callbacks: EditorCallbacks): Extension => [
  tickGutter(callbacks),
  addedLines,
  nextDue,
  EditorView.lineWrapping,
  StreamLanguage.define(conf),
  autocompletion({ override: [completeFrom(() => callbacks.words())], icons: false }),
];

function extensions(options: EditorOptions, label: string): Extension[] {
  return [
    lineNumbers(),
    options.language,
    history(),
    drawSelection(),
    highlightSpecialChars(),
    bracketMatching(),
    syntaxHighlighting(HighlightStyle.define(highlightStyles)),
    keymap.of([...defaultKeymap, ...historyKeymap, ...lintKeymap]),
    EditorView.contentAttributes.of({ "aria-label": label }),
    EditorView.updateListener.of((update) => {
      if (update.docChanged && !update.transactions.some((transaction) => transaction.annotation(fromOutside)))
        options.changed(update.state.doc.toString());
    }),
    theme,
  ];
}

/** A CodeMirror editor with the page's theme. The language is given in `EditorOptions`. */
export class CodeEditor {
  private readonly view: EditorView;

  /**
   * Create an editor inside `parent`.
   *
   * @param savedState The state of an earlier editor, whose selection and undo history are restored. It is ignored if
   * its text differs from `text`.
   * @param label The editor's name for screen readers.
   */
  constructor(
    parent: HTMLElement,
    savedState: EditorState | null,
    text: string,
    label: string,
    options: EditorOptions,
  ) {
    const state = EditorState.create({ doc: text, extensions: extensions(options, label) });
    const json = savedState?.doc.toString() === text ? savedState.toJSON({ history: historyField }) : null;
    this.view = new EditorView({
      parent,
      state: json
        ? EditorState.fromJSON(json, { extensions: extensions(options, label) }, { history: historyField })
        : state,
    });
  }

  get text(): string {
    return this.view.state.doc.toString();
  }

  get state(): EditorState {
    return this.view.state;
  }

  /** Set the editor's text, replacing only the part that differs. `added` lists the line numbers to highlight. */
  show(text: string, added: readonly number[]): void {
    const changes = minimalChange(this.view.state.doc.toString(), text);
    this.view.dispatch({
      ...(changes ? { changes } : {}),
      effects: setAddedLines.of(added),
      annotations: [fromOutside.of(true), Transaction.userEvent.of("input")],
    });
    if (changes && added.length) this.reveal(added.at(-1)!);
  }

  /** Highlight the `AT` line that runs next after snapshot `tick`. Null removes the highlight. */
  showTick(tick: number | null): void {
    this.view.dispatch({ effects: setTick.of(tick) });
  }

  /** Underline the line of each problem. A problem without a line number is shown on the first line. */
  showProblems(problems: readonly ConfProblem[]): void {
    const { doc } = this.view.state;
    const diagnostics = problems.map(({ line, message }) => {
      const { from, to } = doc.line(Math.min(line ?? 1, doc.lines));
      return { from, to, severity: "error" as const, message };
    });
    this.view.dispatch(setDiagnostics(this.view.state, diagnostics));
  }

  /** Show notes at the ends of lines. This has an effect only if the editor has the `lineNotes` extension. */
  showNotes(notes: readonly LineNote[]): void {
    this.view.dispatch({ effects: setNotes.of(notes) });
  }

  /** Move the caret to the start of a line, counted from 1, and focus the editor. */
  goTo(line: number): void {
    const { from } = this.view.state.doc.line(Math.min(line, this.view.state.doc.lines));
    this.view.dispatch({ selection: { anchor: from }, scrollIntoView: true });
    this.view.focus();
  }

  focus(): void {
    this.view.focus();
  }

  close(): void {
    this.view.destroy();
  }

  private reveal(line: number): void {
    const { from } = this.view.state.doc.line(line);
    this.view.dispatch({ effects: EditorView.scrollIntoView(from, { y: "center" }) });
  }
}

/** Return the single replacement that turns `before` into `after`; null if they are equal. */
function minimalChange(before: string, after: string): { from: number; to: number; insert: string } | null {
  if (before === after) return null;
  let from = 0;
  while (from < before.length && before[from] === after[from]) from += 1;
  let end = 0;
  const maxSuffix = Math.min(before.length, after.length) - from;
  while (end < maxSuffix && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  return { from, to: before.length - end, insert: after.slice(from, after.length - end) };
}

// --- syntax highlighting (only a tokenizer, because the server does the parsing) ---

interface TokenizerState {
  /** What comes next: `NAME: value` settings ("pairs"), the tick, verb or other words of an `AT` line, or what is expected. */
  at: "pairs" | "tick" | "verb" | "words" | "expected";
}

const KEYWORDS =
  /^(UNTIL|VIA|FROM|TO|BETWEEN|AND|ALL|OTHERS|EVERY|DOWN|UP|KEEP|RANDOM|HALF|REPLICAS|BYSTANDER|HALVES|MAJORITY|BRIDGE|RING)$/i;

const EXPECT = /^EXPECT(?=\s|$)/i;
const EXPECTATION_KEYWORDS = /^(WITHIN|UNTIL|AND|OR|NOT)$/i;

function settingToken(stream: StringStream): string | null {
  if (stream.match(/^[A-Z_]+(?=\s*:)/)) return "propertyName";
  if (stream.match(/^[\d.]+/)) return "number";
  if (stream.match(":")) return "punctuation";
  stream.match(/^[^\s:]+/) ?? stream.next();
  return "atom";
}

function timelineToken(stream: StringStream, state: TokenizerState): string | null {
  if (state.at === "tick") {
    state.at = "verb";
    return stream.match(/^\S+/) && /^\d+$/.test(stream.current()) ? "meta" : null;
  }
  if (state.at !== "expected" && stream.match(EXPECT)) {
    state.at = "expected";
    return "keyword";
  }
  if (state.at === "verb") {
    state.at = "words";
    stream.match(/^\S+/);
    return "keyword";
  }
  if (stream.match(/^"(?:[^"\\]|\\.)*"?/)) return "string";
  if (stream.match(/^[|,]/)) return "punctuation";
  stream.match(/^[^\s|]+/);
  const word = stream.current();
  if (/^[\d.][\d.,-]*$/.test(word)) return "number";
  if (state.at === "expected") return EXPECTATION_KEYWORDS.test(word) ? "operatorKeyword" : "atom";
  return KEYWORDS.test(word) ? "operatorKeyword" : "string";
}

/** The tokenizer for the syntax highlighting of `.conf` files. */
export const conf: StreamParser<TokenizerState> = {
  name: "conf",
  startState: () => ({ at: "pairs" }),
  copyState: (state) => ({ ...state }),
  token(stream, state) {
    if (stream.sol()) state.at = "pairs";
    const isAfterSpace = stream.sol() || /\s/.test(stream.string.charAt(stream.pos - 1));
    if (stream.eatSpace()) return null;
    if (isAfterSpace && stream.peek() === "#") {
      stream.skipToEnd();
      return "comment";
    }
    if (state.at !== "pairs") return timelineToken(stream, state);
    const startsLine = !stream.string.slice(0, stream.pos).trim();
    if (startsLine && stream.match(/^AT(?=\s|$)/i)) {
      state.at = "tick";
      return "keyword";
    }
    if (startsLine && stream.match(EXPECT)) {
      state.at = "expected";
      return "keyword";
    }
    return settingToken(stream);
  },
  languageData: { commentTokens: { line: "#" } },
};

// --- theme ---

const highlightStyles: readonly TagStyle[] = [
  { tag: tags.propertyName, color: "var(--left)", fontWeight: "600" },
  { tag: tags.keyword, color: "var(--accent)", fontWeight: "600" },
  { tag: tags.operatorKeyword, color: "var(--accent)" },
  { tag: tags.meta, fontWeight: "600" },
  { tag: tags.string, color: "var(--suspect-text)" },
  { tag: tags.comment, color: "var(--quiet)", fontStyle: "italic" },
  { tag: tags.punctuation, color: "var(--quiet)" },
];

export const theme = EditorView.theme({
  "&": { height: "100%", backgroundColor: "var(--surface)", color: "var(--text)", fontSize: "var(--small)" },
  "&.cm-focused": { outline: "2px solid var(--focus)", outlineOffset: "1px" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.5", overflow: "auto" },
  ".cm-content": { caretColor: "var(--text)", padding: "0.375rem 0" },
  ".cm-cursor": { borderLeftColor: "var(--text)" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    background: "var(--accent-soft)",
  },
  ".cm-gutters": { backgroundColor: "var(--surface)", color: "var(--quiet)", border: "0" },
  ".cm-lineNumbers .cm-gutterElement": { minWidth: "1.5rem", padding: "0 0.125rem 0 0.25rem" },
  ".cm-ways .cm-gutterElement": { width: "0.875rem", color: "var(--accent)", cursor: "pointer", textAlign: "center" },
  ".cm-fresh": { backgroundColor: "var(--accent-soft)", boxShadow: "inset 3px 0 var(--accent)" },
  ".cm-here": { position: "relative", paddingRight: "5.75rem", borderTop: "2px solid var(--accent)" },
  ".cm-here::after": {
    content: "attr(data-here)",
    position: "absolute",
    right: "0",
    top: "0",
    padding: "0 0.375rem",
    borderRadius: "0 0 0 0.25rem",
    background: "var(--accent)",
    color: "var(--on-accent)",
    font: "600 var(--small)/1.2 var(--sans)",
    pointerEvents: "none",
  },
  ".cm-lintRange-error": {
    backgroundImage: "none",
    textDecoration: "underline wavy var(--failed)",
    textUnderlineOffset: "3px",
  },
  ".cm-tooltip": {
    border: "1px solid var(--line)",
    borderRadius: "0.375rem",
    background: "var(--raised)",
    color: "var(--text)",
    boxShadow: "var(--shadow)",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": {
    fontFamily: "var(--mono)",
    maxHeight: "12rem",
    maxWidth: "min(30rem, calc(100vw - 4.5rem))",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]": {
    background: "var(--accent)",
    color: "var(--on-accent)",
  },
  ".cm-tooltip-autocomplete li[aria-selected] .cm-completionDetail": { color: "var(--on-accent)" },
  ".cm-completionDetail": { color: "var(--quiet)", fontStyle: "normal", marginLeft: "0.75rem" },
  ".cm-completionMatchedText": { textDecoration: "none", fontWeight: "700" },
  ".cm-tooltip.cm-completionInfo": {
    maxWidth: "min(20rem, 80vw)",
    padding: "0.5rem 0.75rem",
    font: "var(--small)/1.4 var(--sans)",
  },
  ".cm-diagnostic": { borderLeft: "3px solid var(--failed)", font: "var(--small)/1.4 var(--sans)" },
});
