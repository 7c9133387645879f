/** CodeMirror with Python. Loaded only when an editor opens. */
import { indentWithTab } from "@codemirror/commands";
import { python } from "@codemirror/lang-python";
import { indentOnInput, indentUnit } from "@codemirror/language";
import { Decoration, EditorView, keymap } from "@codemirror/view";
import { CodeEditor } from "./codeEditor";
import { lineNotes } from "./lineNotes";

/** Characters; a narrow editor needs the rest of its width. */
const MAX_HANG = 20;

/** A wrapped line goes on further right than it began, so that the blocks stay visible. */
const hangingIndent = EditorView.decorations.compute(["doc"], ({ doc }) => {
  const lines = Array.from({ length: doc.lines }, (_, i) => doc.line(i + 1));
  return Decoration.set(
    lines.map(({ from, text }) => {
      const hang = Math.min(MAX_HANG, /^ */.exec(text)![0].length) + 2;
      return Decoration.line({
        attributes: { style: `padding-left: calc(${hang}ch + 0.375rem); text-indent: -${hang}ch` },
      }).range(from);
    }),
  );
});

/** `save`: called by Ctrl+S and Ctrl+Enter. */
export function pythonEditor(
  parent: HTMLElement,
  text: string,
  label: string,
  changed: (text: string) => void,
  save: () => void,
): CodeEditor {
  const saveKeys = ["Mod-s", "Mod-Enter"].map((key) => ({ key, run: () => (save(), true) }));
  const language = [
    python(),
    indentUnit.of("    "),
    indentOnInput(),
    EditorView.lineWrapping,
    hangingIndent,
    lineNotes,
    keymap.of([indentWithTab, ...saveKeys]),
  ];
  return new CodeEditor(parent, null, text, label, { changed, language });
}
