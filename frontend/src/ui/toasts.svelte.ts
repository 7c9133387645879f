/** Short notifications that disappear after some seconds. Screen readers announce them. */
export interface Toast {
  readonly id: number;
  readonly title: string;
  readonly text: string;
  readonly mood: "good" | "bad";
  readonly action: ToastAction | null;
}

/** Button in a toast, such as "Undo". */
export interface ToastAction {
  readonly name: string;
  readonly run: () => void;
}

/** In milliseconds. */
const DURATION = { good: 5_000, bad: 12_000 };
const DURATION_WITH_ACTION = 12_000;

export const toasts: { list: Toast[] } = $state({ list: [] });
let count = 0;

export function showToast(
  text: string,
  title: string,
  mood: Toast["mood"] = "good",
  action: ToastAction | null = null,
): void {
  const id = ++count;
  toasts.list = [...toasts.list.slice(-2), { id, title, text, mood, action }];
  setTimeout(() => dismiss(id), action ? DURATION_WITH_ACTION : DURATION[mood]);
}

export function dismiss(id: number): void {
  toasts.list = toasts.list.filter((toast) => toast.id !== id);
}

/** Copy a value to the clipboard and confirm it with a toast. */
export async function copy(text: string, what: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    showToast(text, `Copied the ${what}`);
  } catch {
    showToast(text, `Copy the ${what} from here`, "bad");
  }
}
