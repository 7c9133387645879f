/** CodeMirror with Python. Loaded only when an editor opens. */
import { indentWithTab } from "@codemirror/commands";
import { python } from "@codemirror/lang-python";
import { indentOnInput, indentUnit } from "@codemirror/language";
import { keymap } from "@codemirror/view";
import { CodeEditor } from "./codeEditor";

/** `save`: called by Ctrl+S and Ctrl+Enter. */
export function pythonEditor(parent: HTMLElement, text: string, label: string, changed: (text: string) => void, save: () => void): CodeEditor {
  const saveKeys = ["Mod-s", "Mod-Enter"].map((key) => ({ key, run: () => (save(), true) }));
  const language = [python(), indentUnit.of("    "), indentOnInput(), keymap.of([indentWithTab, ...saveKeys])];
  return new CodeEditor(parent, null, text, label, { changed, language });
}
