/** Short notifications that disappear after some seconds. Screen readers announce them. */
export interface Toast {
  readonly id: number;
  readonly title: string;
  readonly text: string;
  readonly mood: "good" | "bad";
  readonly action: ToastAction | null;
}

/** A button in a toast, such as "Undo". */
export interface ToastAction {
  readonly name: string;
  readonly run: () => void;
}

/** How long a toast stays visible. */
const DURATION_MS = { good: 5_000, bad: 12_000 };
const DURATION_WITH_ACTION_MS = 12_000;

export const toasts: { list: Toast[] } = $state({ list: [] });
let count = 0;

/** Show a short notification that disappears by itself. Only the three newest toasts are kept. */
export function showToast(
  text: string,
  title: string,
  mood: Toast["mood"] = "good",
  action: ToastAction | null = null,
): void {
  const id = ++count;
  toasts.list = [...toasts.list.slice(-2), { id, title, text, mood, action }];
  setTimeout(() => dismiss(id), action ? DURATION_WITH_ACTION_MS : DURATION_MS[mood]);
}

export function dismiss(id: number): void {
  toasts.list = toasts.list.filter((toast) => toast.id !== id);
}

/** Copy `text` to the clipboard and confirm that in a toast. `what` names the text in the toast, such as "link". */
export async function copy(text: string, what: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    showToast(text, `Copied the ${what}`);
  } catch {
    showToast(text, `Copy the ${what} from here`, "bad");
  }
}
