/** Keyboard shortcuts and click handling for the pages that show runs. */
import { inField, isTyping } from "../ui/keyboard";
import { showToast } from "../ui/toasts.svelte";
import type { Cursor } from "../run/cursor.svelte";
import { MARK_KINDS } from "../run/history";
import { isUp } from "../run/peers";
import type { Run } from "../run/run.svelte";
import { viewsOf } from "../views";
import { BACKWARD, FORWARD } from "./timeline/axis";

/** Keys that act only once while they are held down. */
const NO_REPEAT = ["f", " ", ".", "b", "B"];

/** How many ticks an arrow key moves the cursor while Shift is held. */
const LONG_STEP_TICKS = 10;
const FASTER = 1;
const SLOWER = -1;

type Shortcuts = Record<string, () => void>;

/** The button that was last clicked with the pointer. Space should play or pause the run, not press it again. */
let clickedButton: Element | null = null;

/** Remember which button was clicked, so that `handleRunKey` can stop the space key from pressing it again. */
export function rememberClickedButton({ target }: PointerEvent): void {
  clickedButton = target instanceof Element ? target.closest("button") : null;
}

/** Handle a key press on a run's page. The shortcuts move the cursor, switch views, crash a peer, undo, and more. */
export function handleRunKey(run: Run, event: KeyboardEvent): void {
  if (event.key === "Tab") clickedButton = null;
  if (event.key === " " && event.target === clickedButton && !clickedButton?.closest("dialog"))
    (clickedButton as HTMLElement).blur();
  if (event.key === "z" && (event.ctrlKey || event.metaKey) && !inField(event)) {
    event.preventDefault();
    if (!event.repeat) void run.undo();
    return;
  }
  const digit = /^Digit([1-9])$/.exec(event.code)?.[1];
  const kind = digit && MARK_KINDS[Number(digit)]?.[0];
  const views = viewsOf(run).flatMap(({ key, name, includes }) =>
    [key, includes?.key ?? key].map(
      (shortcut) => [shortcut, () => (run.focus.tab = name === "ring" ? null : name)] as const,
    ),
  );
  runShortcut(event, {
    ...timeKeys(run, event),
    ...Object.fromEntries(views),
    B: () => run.disabledReason === null && void run.branch(),
    "+": () => run.changeSpeed(FASTER),
    "-": () => run.changeSpeed(SLOWER),
    f: () => run.selection?.type === "peer" && void crash(run, run.selection.peer),
    Escape: () => (run.focus.why === null ? run.selectPeer(null) : run.closeWhy()),
    ...(kind ? { [event.key]: () => run.toMark(event.shiftKey ? BACKWARD : FORWARD, kind) } : {}),
  });
}

async function crash(run: Run, peer: number): Promise<void> {
  await run.catchUp();
  const view = run.shown?.peers[peer - 1];
  if (run.disabledReason || (view && isUp(view))) await run.act(`FAIL ${peer}`);
  else showToast(`Peer ${peer} is not running at tick ${run.tick}.`, "Not done", "bad");
}

/** Handle a key press if it is a shortcut that moves the time cursor, zooms the timeline, or plays or pauses. */
export const handleTimeKey = (cursor: Cursor, event: KeyboardEvent): void =>
  runShortcut(event, timeKeys(cursor, event));

function timeKeys(cursor: Cursor, event: KeyboardEvent): Shortcuts {
  const onControl = document.activeElement?.matches("button, a");
  return {
    ArrowLeft: () => cursor.move(event.shiftKey ? -LONG_STEP_TICKS : -1),
    ArrowRight: () => cursor.move(event.shiftKey ? LONG_STEP_TICKS : 1),
    ...cursor.zoom.keys(cursor.tick),
    Home: () => cursor.goTo(0),
    End: () => (event.shiftKey ? cursor.skipToEnd() : cursor.goToEnd()),
    n: () => cursor.toMark(FORWARD),
    p: () => cursor.toMark(BACKWARD),
    PageDown: () => cursor.toMark(FORWARD),
    PageUp: () => cursor.toMark(BACKWARD),
    ".": () => cursor.togglePlay(),
    b: () => cursor.togglePlay(),
    ...(onControl ? {} : { " ": () => cursor.togglePlay() }),
  };
}

/** Run the shortcut for the pressed key, unless the user is typing in a field or a dialog is open. */
function runShortcut(event: KeyboardEvent, shortcuts: Shortcuts): void {
  if (isTyping(event) || document.querySelector("dialog[open]")) return;
  const action = shortcuts[event.key];
  if (!action) return;
  event.preventDefault();
  if (!event.repeat || !NO_REPEAT.includes(event.key)) action();
}
