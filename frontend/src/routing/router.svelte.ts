/** Holds the current route, and keeps it in sync with the address bar and the browser's history. */
import { cancelUrl, scheduleUrl, flushUrl } from "./addressBar";
import { type GradeRoute, type Route, parseUrl, formatUrl, serverUrl } from "./routes";

/** The state of a history entry that belongs to an overlay. The entry before it is the same page without the overlay. */
const OVERLAY = "overlay";

class Router {
  /** The current route, or null if the URL matches none. */
  route: Route | null = $state.raw(null);
  /** The changes of the history that wait until the browser has gone back for `closeOverlay`. Otherwise it is null. */
  private waiting: (() => void)[] | null = null;

  constructor() {
    this.read();
    addEventListener("popstate", () => this.onPopState());
  }

  /** Navigate to `route`, adding an entry to the browser's history. */
  go(route: Route): void {
    this.route = route;
    this.changeHistory(() => {
      flushUrl();
      history.pushState(null, "", formatUrl(route));
      scrollTo(0, 0);
    });
  }

  /** Navigate to `route`, replacing the current history entry so that the back button skips it. */
  replace(route: Route): void {
    this.route = route;
    this.changeHistory(() => {
      cancelUrl();
      history.replaceState(null, "", formatUrl(route));
    });
  }

  /** Whether the current history entry was added by `openOverlay`. */
  get isInOverlay(): boolean {
    return history.state === OVERLAY;
  }

  /** Add a history entry for a panel that covers the page, so that the back button closes the panel. */
  openOverlay(): void {
    // A frame shares its history with the outer page and its other frames. Going back could change any of them.
    if (parent !== window) return;
    this.changeHistory(() => {
      if (this.isInOverlay) return;
      flushUrl();
      history.pushState(OVERLAY, "");
    });
  }

  /** Leave the history entry of `openOverlay`, if it is the current one. The page and `route` stay as they are. */
  closeOverlay(): void {
    this.changeHistory(() => {
      if (!this.isInOverlay) return;
      flushUrl();
      this.waiting = [];
      history.back();
    });
  }

  /** Change options of the grading page, such as its sort order, without adding a history entry. */
  replaceOptions(change: Partial<GradeRoute>): void {
    if (this.route?.name !== "grade") return;
    this.route = { ...this.route, ...change };
    scheduleUrl(formatUrl(this.route));
  }

  /** Update the address bar to `route` without navigating. This does nothing if the user has already left that page. */
  syncUrl(route: Route): void {
    if (this.route && pathOf(this.route) === pathOf(route)) this.changeHistory(() => scheduleUrl(formatUrl(route)));
  }

  /** Call `change` as soon as possible. The browser goes back asynchronously, so an earlier call would be lost. */
  private changeHistory(change: () => void): void {
    if (this.waiting) this.waiting.push(change);
    else change();
  }

  private onPopState(): void {
    const changes = this.waiting;
    this.waiting = null;
    if (!changes) return this.read();
    for (const change of changes) this.changeHistory(change);
  }

  private read(): void {
    cancelUrl();
    this.route = parseUrl(location.pathname, location.search, location.hash);
  }
}

const pathOf = (route: Route): string => serverUrl(route).split(/[?#]/)[0]!;

export const router = new Router();

/** Return the attributes for an `<a>` element that opens the route `to` without reloading the page. */
export const link = (to: Route) => ({
  href: formatUrl(to),
  onclick: (event: MouseEvent) => follow(event, () => router.go(to)),
});

/** Handle a click on a link by calling `open`. Clicks that open a new tab or window are left to the browser. */
export function follow(event: MouseEvent, open: () => void): void {
  if (event.button || event.metaKey || event.ctrlKey || event.shiftKey) return;
  event.preventDefault();
  open();
}
