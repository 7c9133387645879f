/** Keeps the user's edits of scenarios, in memory and in the browser's storage. */
import type { RunInfo } from "../wire";
import { diffLines, changedLineCount } from "./confLines";
import type { EditorState } from "@codemirror/state";

/**
 * The text of a scenario in the editor.
 *
 * A run's text grows when actions are injected. The draft takes over those changes as long as the user has not edited
 * it.
 */
export class Draft {
  /** The name for a new run or a downloaded file, without `.conf`. */
  name = $state("");
  text = $state("");
  /** Current text of the run. */
  runText = $state("");
  /** The run's text when the edits began. */
  private base = $state("");
  /** Numbers (from 1) of the lines that the last injected action added. */
  addedLines: readonly number[] = $state.raw([]);
  /** The editor's state when it was last closed, so that reopening it keeps the undo history. */
  editorState: EditorState | null = null;

  /** Create a draft of `text`. Any saved `edits` are restored, even if they are based on an older text. */
  constructor(name: string, text: string, edits: Edits | null = null) {
    this.name = edits?.name ?? name;
    this.text = edits?.text ?? text;
    this.runText = this.base = edits?.base ?? text;
    this.follow(text);
  }

  // These are not derived values, which Svelte stops updating when the page that created the draft is closed.
  get isEdited(): boolean {
    return this.text !== this.base;
  }

  get changedLines(): number {
    return this.isEdited ? changedLineCount(this.runText, this.text) : 0;
  }

  /** The lines that were added to the run's text after the user began editing. */
  get newLines(): readonly string[] {
    if (!this.isEdited) return [];
    const lines = this.runText.split("\n");
    return diffLines(this.base, this.runText).added.flatMap((line) => lines[line - 1] || []);
  }

  /** The user's edits in the form in which they are stored, or null if the draft is not edited. */
  get edits(): Edits | null {
    return this.isEdited ? { name: this.name, base: this.base, text: this.text } : null;
  }

  /** Record the run's new text. The draft's text changes too, unless the user has edited it. */
  follow(runText: string): void {
    if (runText === this.runText) return;
    this.runText = runText;
    const matchesDraft = runText.trimEnd() === this.text.trimEnd();
    if (this.isEdited && !matchesDraft) return;
    this.addedLines = matchesDraft ? [] : diffLines(this.text, runText).added;
    this.text = this.base = runText;
  }

  /** Append `newLines` to the edited text. */
  mergeNewLines(): void {
    const newLines = this.newLines.join("\n");
    this.text = `${this.text.replace(/\n*$/, "\n")}${newLines}\n`;
    this.base = this.runText;
  }

  /** Discard the edits, and go back to the run's current text. */
  revert(): void {
    this.text = this.base = this.runText;
    this.addedLines = [];
  }
}

const TEMPLATE = `# What this scenario shows, in a line or two.
MAX_NNB: 10
TICKS: 300
SEED: 1

# What happens, and when.
AT 60 CREATE coffee black
AT 100 PARTITION 1-5 | 6-10 UNTIL 180
AT 150 READ coffee VIA 9
AT 250 READ coffee VIA 9
`;
let newScenario: Draft | null = null;

/** Return the starting text for a new scenario. Its peers run `node`, or the built-in store if `node` is omitted. */
export const newScenarioText = (node?: string): string => (node ? `${TEMPLATE}\nNODE: ${node}\n` : TEMPLATE);

/** Return the one draft for a new scenario. It starts with the user's saved edits, or else with the template. */
export const newDraft = (): Draft => (newScenario ??= new Draft("my-scenario", TEMPLATE, loadEdits("new")));

const drafts = new Map<string, Draft>();
/** Maximum number of drafts in memory. */
const MAX_DRAFTS = 20;

/** Return the draft of a run's scenario, creating it on first use. A new branch inherits the edits of its parent. */
export function draftOf(info: RunInfo): Draft {
  let draft = drafts.get(info.id);
  if (!draft) {
    const parentDraft = info.parent === null ? undefined : drafts.get(info.parent);
    draft = new Draft(info.name, info.conf, withRulesOf(info.conf, loadEdits(info.id)) ?? parentDraft?.edits);
    rememberDraft(info.id, draft);
  }
  return draft;
}

/** Move the edits of the run `old` to `renewed`, which repeats it with newer files. They then name the newer code. */
export function moveEdits(old: RunInfo, renewed: RunInfo): void {
  const draft = draftOf(old);
  if (!draft.edits) return;
  const withNewCode = (text: string) =>
    old.node && renewed.node ? text.replaceAll(old.node.reference, () => renewed.node!.reference) : text;
  const { name, base, text } = draft.edits;
  const edits = { name, base: withNewCode(base), text: withNewCode(text) };
  draft.revert();
  saveEdits(old.id, null);
  saveEdits(renewed.id, edits);
  rememberDraft(renewed.id, new Draft(renewed.name, renewed.conf, edits));
}

function rememberDraft(id: string, draft: Draft): void {
  drafts.set(id, draft);
  if (drafts.size > MAX_DRAFTS) drafts.delete(drafts.keys().next().value!);
}

// --- edits are kept in the browser's storage until they are reverted ---

/** An edited text, and the text that it is based on. */
export interface Edits {
  readonly name: string;
  readonly base: string;
  readonly text: string;
}

const storageKey = (id: string) => `draft.${id}`;

/** Return the edits saved in the browser for a run's id (or "new", for a new scenario), or null if there are none. */
export function loadEdits(id: string): Edits | null {
  return JSON.parse(localStorage.getItem(storageKey(id)) ?? "null") as Edits | null;
}

/** Add the `RULES` line of the run's text `conf` to saved edits that lack it. Release 0.6.0 did not save that line. */
function withRulesOf(conf: string, edits: Edits | null): Edits | null {
  const rules = /^RULES: \d+\n/m.exec(conf)?.[0];
  if (!edits || !rules || /^\s*RULES\s*:/m.test(edits.base)) return edits;
  const add = (text: string) => {
    const injected = text.search(/^# by hand$/m);
    const end = injected < 0 ? text.length : injected;
    return text.slice(0, end).replace(/\n*$/, "\n") + rules + text.slice(end);
  };
  return { ...edits, base: add(edits.base), text: add(edits.text) };
}

/** Save edits in the browser under `id`, or delete them if `edits` is null. */
export function saveEdits(id: string, edits: Edits | null): void {
  try {
    if (edits) localStorage.setItem(storageKey(id), JSON.stringify(edits));
    else localStorage.removeItem(storageKey(id));
  } catch {
    // The storage is full. The draft is still kept in memory.
  }
}
