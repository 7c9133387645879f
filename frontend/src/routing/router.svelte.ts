/** The open route, kept in step with the address bar and the browser's history. */
import { cancelUrl, scheduleUrl, flushUrl } from "./addressBar";
import { type GradeRoute, type Route, parseUrl, formatUrl, serverUrl } from "./routes";

class Router {
  /** null: the address matches no route. */
  route: Route | null = $state.raw(null);

  constructor() {
    this.read();
    addEventListener("popstate", () => this.read());
  }

  /** Open another route, with an entry in the browser's history. */
  go(route: Route): void {
    flushUrl();
    this.route = route;
    history.pushState(null, "", formatUrl(route));
    scrollTo(0, 0);
  }

  /** Open another route in place of this one: the back button skips this one. */
  replace(route: Route): void {
    this.route = route;
    scheduleUrl(formatUrl(route));
    flushUrl();
  }

  /** Change options of the grade route, without an entry in the browser's history. */
  replaceOptions(change: Partial<GradeRoute>): void {
    if (this.route?.name !== "grade") return;
    this.route = { ...this.route, ...change };
    scheduleUrl(formatUrl(this.route));
  }

  /** Show the state of a page in the address bar; ignored if the user has left that page. */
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

/** Attributes of an `a` that opens a route without reloading the page. */
export const link = (to: Route) => ({
  href: formatUrl(to),
  onclick: (event: MouseEvent) => follow(event, () => router.go(to)),
});

/** Handle a click on a link, unless the user opens it in another tab or window. */
export function follow(event: MouseEvent, open: () => void): void {
  if (event.button || event.metaKey || event.ctrlKey || event.shiftKey) return;
  event.preventDefault();
  open();
}
