/** Holds the current route, and keeps it in sync with the address bar and the browser's history. */
import { cancelUrl, scheduleUrl, flushUrl } from "./addressBar";
import { type GradeRoute, type Route, parseUrl, formatUrl, serverUrl } from "./routes";

class Router {
  /** The current route, or null if the URL matches none. */
  route: Route | null = $state.raw(null);

  constructor() {
    this.read();
    addEventListener("popstate", () => this.read());
  }

  /** Navigate to `route`, adding an entry to the browser's history. */
  go(route: Route): void {
    flushUrl();
    this.route = route;
    history.pushState(null, "", formatUrl(route));
    scrollTo(0, 0);
  }

  /** Navigate to `route`, replacing the current history entry so that the back button skips it. */
  replace(route: Route): void {
    this.route = route;
    scheduleUrl(formatUrl(route));
    flushUrl();
  }

  /** Change options of the grading page, such as its sort order, without adding a history entry. */
  replaceOptions(change: Partial<GradeRoute>): void {
    if (this.route?.name !== "grade") return;
    this.route = { ...this.route, ...change };
    scheduleUrl(formatUrl(this.route));
  }

  /** Update the address bar to `route` without navigating. This does nothing if the user has already left that page. */
  syncUrl(route: Route): void {
    if (this.route && pathOf(this.route) === pathOf(route)) scheduleUrl(formatUrl(route));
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
