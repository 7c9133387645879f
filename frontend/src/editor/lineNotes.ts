/** A CodeMirror extension that shows notes at the ends of lines. Any edit removes them, since they may be outdated. */
import { type Range, StateEffect, StateField } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView } from "@codemirror/view";

/** A note that is shown at the end of `line`. Unless `shadedTo` is null, lines `line` to `shadedTo` are shaded. */
export interface LineNote {
  readonly line: number;
  readonly text: string;
  readonly shadedTo: number | null;
}

export const setNotes = StateEffect.define<readonly LineNote[]>();

const SHADED = Decoration.line({ class: "cm-shaded" });

const notes = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(shown, { effects, docChanged, newDoc: doc }) {
    const newNotes = effects.find((effect) => effect.is(setNotes))?.value;
    if (!newNotes) return docChanged ? Decoration.none : shown;
    const marks: Range<Decoration>[] = [];
    const texts = new Map<number, string[]>();
    for (const { line, text, shadedTo } of newNotes.filter((note) => (note.shadedTo ?? note.line) <= doc.lines)) {
      texts.set(line, [...(texts.get(line) ?? []), text]);
      for (let n = line; n <= (shadedTo ?? 0); n++) marks.push(SHADED.range(doc.line(n).from));
    }
    for (const [line, lineTexts] of texts)
      marks.push(Decoration.line({ attributes: { "data-note": lineTexts.join("; ") } }).range(doc.line(line).from));
    return Decoration.set(marks, true);
  },
  provide: (field) => EditorView.decorations.from(field),
});

const theme = EditorView.theme({
  ".cm-shaded": { backgroundColor: "var(--suspect-soft)" },
  ".cm-shaded, .cm-line[data-note]": { boxShadow: "inset 3px 0 var(--suspect)" },
  ".cm-line[data-note]::after": {
    content: "attr(data-note)",
    display: "inline-block",
    marginLeft: "1ch",
    padding: "0 0.375rem",
    borderRadius: "0.25rem",
    background: "var(--suspect-soft)",
    color: "var(--suspect-text)",
    font: "600 var(--small)/1.4 var(--sans)",
    textIndent: "0",
  },
});

export const lineNotes = [notes, theme];
