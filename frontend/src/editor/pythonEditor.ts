/** The CodeMirror editor for Python. This module is loaded only when an editor opens. */
import { indentWithTab } from "@codemirror/commands";
import { python } from "@codemirror/lang-python";
import { indentOnInput, indentUnit } from "@codemirror/language";
import { Decoration, EditorView, keymap } from "@codemirror/view";
import { CodeEditor } from "./codeEditor";
import { lineNotes } from "./lineNotes";

/** Indentation beyond this many characters is ignored for wrapped lines, so that a narrow editor has space for text. */
const MAX_INDENT_CHARS = 20;

/** Indents the continuation of a wrapped line further than its start, so that the block structure stays visible. */
const hangingIndent = EditorView.decorations.compute(["doc"], ({ doc }) => {
  const lines = Array.from({ length: doc.lines }, (_, i) => doc.line(i + 1));
  return Decoration.set(
    lines.map(({ from, text }) => {
      const hang = Math.min(MAX_INDENT_CHARS, /^ */.exec(text)![0].length) + 2;
      return Decoration.line({
        attributes: { style: `padding-left: calc(${hang}ch + 0.375rem); text-indent: -${hang}ch` },
      }).range(from);
    }),
  );
});

/**
 * Create a Python editor inside `parent`.
 *
 * @param label The editor's name for screen readers.
 * @param changed Called with the new text after each edit by the user.
 * @param save Called when the user presses Ctrl+S or Ctrl+Enter (Cmd on macOS).
 */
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
