/**
 * Connects a page in a notebook's cell with the Python object that `rs.serve` has returned.
 *
 * The server's side is notebook/serving/cells.py, and the notebook's side is notebook/iframe.py.
 */
import { io, type Socket } from "socket.io-client";
import { onMount } from "svelte";
import { router } from "../routing/router.svelte";
import { runRoute } from "../routing/routes";
import { showToast } from "../ui/toasts.svelte";
import type { Run } from "./run.svelte";
import { SOCKET_OPTIONS } from "./transport";

/** A run that waits for its viewer starts when this many pixels of the page's height are on the screen. */
const MIN_SEEN_PX = 200;

/** Shift+Enter is meant to run a cell. Here it would press the last clicked button again, and so repeat a fault. */
function ignoreRunCellKey(event: KeyboardEvent): void {
  if (event.key !== "Enter" || !event.shiftKey || (event.target as HTMLElement).isContentEditable) return;
  event.preventDefault();
  event.stopPropagation();
  showToast("To run a cell, click it first.", "You are in the dashboard");
}

class NotebookCell {
  /** Resolves when the page has joined its cell, and the route leads to the cell's run. */
  readonly joined: Promise<void>;
  private readonly socket: Socket = io("/cell", { ...SOCKET_OPTIONS, forceNew: true });
  private isConnected = false;
  private isOnScreen = $state(false);
  /** The id of the run that the server has stored for this cell. */
  current: string | null = $state(null);
  /** The run on the screen, or null on another page, such as the start page. */
  private shown: Run | null = null;

  constructor(private readonly id: string) {
    this.joined = new Promise((resolve) =>
      this.socket.on("connect", () =>
        this.socket.emit("join", id, (cell?: { run: string | null }) => {
          if (!cell) return void this.socket.close();
          // After a reload, the frame has the URL of the cell's first run, but the user may be on a branch by now.
          this.open(cell.run);
          this.report(true);
          resolve();
        }),
      ),
    );
    this.socket.on("disconnect", () => this.report(false));
    this.socket.on("opened", (run: string) => this.open(run));
    this.socket.on("commanded", () => {
      if (this.shown) this.shown.showNewestTick();
      else if (this.current) router.go(runRoute(this.current));
    });
    // The notebook sends its theme when it begins to listen, which may be after our first report.
    addEventListener("message", ({ source }) => source === parent && this.report(this.isConnected));
    addEventListener("keydown", ignoreRunCellKey, { capture: true });
    this.watchScreen();
  }

  /** Make `run` the run that the notebook's cells control. Call this while a component is being created. */
  follow(run: Run): void {
    onMount(() => {
      if (run.id !== this.current) this.socket.emit("opened", this.id, run.id);
      this.current = run.id;
      this.shown = run;
      return () => {
        if (this.shown === run) this.shown = null;
      };
    });
    const isSeen = $derived(this.isOnScreen && run.shown !== null);
    $effect(() => void (isSeen && this.socket.emit("seen", this.id)));
  }

  private open(run: string | null): void {
    const isOpen = router.route?.name === "run" && router.route.run === run;
    const hasChanged = run !== this.current;
    this.current = run;
    if (run && hasChanged && !isOpen) router.replace(runRoute(run));
  }

  private report(isConnected: boolean): void {
    this.isConnected = isConnected;
    parent.postMessage({ connected: isConnected }, "*");
  }

  private watchScreen(): void {
    const onChange = (entries: IntersectionObserverEntry[]) => {
      const { height } = entries.at(-1)!.intersectionRect;
      this.isOnScreen = height > Math.min(MIN_SEEN_PX, innerHeight / 2);
    };
    const threshold = Array.from({ length: 21 }, (_, step) => step / 20);
    new IntersectionObserver(onChange, { threshold }).observe(document.documentElement);
  }
}

const id = /^ringscope-cell-(\w+)$/.exec(window.name)?.[1];
/** The notebook cell that shows this page, or null anywhere else. */
export const notebookCell = id ? new NotebookCell(id) : null;
