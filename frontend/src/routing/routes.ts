/** Converts between URLs and routes. A route describes a page and its state, such as the tick and the selection. */

/** Whether this is the static site, which has no server and runs the engine in the browser. */
export const IS_SITE = import.meta.env.MODE === "site";

const root = globalThis.document?.querySelector<HTMLMetaElement>("meta[name=root]")?.content;
/** The URL path under which the app is mounted, without a trailing slash. It is "" at the root of the host. */
export const ROOT = root ? new URL(root, location.href).pathname.replace(/\/$/, "") : "";
/** Whether the manual is available below `ROOT`. A saved run is a single file, which has no root. */
export const HAS_MANUAL = Boolean(root);

/** Whether the server runs on the user's own machine. */
export const IS_LOCALHOST = ["localhost", "127.0.0.1", "[::1]"].includes(globalThis.location?.hostname);

/** Return the number of the snapshot taken at the end of `tick`. Snapshot n is the state after ticks 0 to n - 1. */
export const snapshotAfter = (tick: number): number => tick + 1;

/** Return the last tick that a snapshot includes. The page labels the snapshot with this tick. */
export const lastTickOf = (snapshot: number): number => Math.max(0, snapshot - 1);

export type Selection =
  | { readonly type: "peer"; readonly peer: number }
  /** `operation` is the transaction number of a highlighted operation on the key. */
  | { readonly type: "key"; readonly key: string; readonly operation?: number | null };

/** An action that the page offers as a button labelled `text`. `line` is a scenario line without `AT <tick>`. */
export interface Suggestion {
  readonly text: string;
  readonly line: string;
}

/** Reads and writes one value in a URL's query string. A value that equals its default is not written. */
interface Field<T> {
  read(query: URLSearchParams): T;
  write(query: URLSearchParams, value: T): void;
}
type Values<F> = { -readonly [name in keyof F]: F[name] extends Field<infer T> ? T : never };

function field<T extends string | number | null>(name: string, read: (text: string | null) => T): Field<T> {
  const fallback = read(null);
  return {
    read: (query) => read(query.get(name)),
    write: (query, value) => value !== null && value !== fallback && query.set(name, String(value)),
  };
}

const flag = (name: string): Field<boolean> => ({
  read: (query) => query.has(name),
  write: (query, value) => value && query.set(name, ""),
});

const integer = (text: string | null): number | null => (text !== null && /^\d{1,9}$/.test(text) ? Number(text) : null);
const optionalText = (text: string | null): string | null => text;
const text = (text: string | null): string => text ?? "";

/** The query parameters of a run's page, apart from the tick. Adding an entry here also adds it to `Focus`. */
const FOCUS = {
  selection: {
    read(query: URLSearchParams): Selection | null {
      const [key, peer] = [query.get("key"), integer(query.get("peer"))];
      return key !== null
        ? { type: "key", key, operation: integer(query.get("operation")) }
        : peer !== null
          ? { type: "peer", peer }
          : null;
    },
    write(query: URLSearchParams, selection: Selection | null) {
      if (selection) query.set(selection.type, selection.type === "peer" ? String(selection.peer) : selection.key);
      if (selection?.type === "key" && selection.operation) query.set("operation", String(selection.operation));
    },
  },
  /** Whether to show the selected peer's contents instead of offering actions for it. */
  inspect: flag("inspect"),
  /** The key whose copies the ring shows while no key is selected. If null, the ring picks a default key. */
  follow: field("follow", optionalText),
  /** The peer whose member list is shown, or null to show the actual state. */
  observer: field("view", integer),
  /** The open tab (attributes, messages, history, counts) or the enlarged part (members, events, grade, output). */
  tab: field("tab", optionalText),
  /** Show tables instead of diagrams. */
  table: flag("table"),
  /** Sort peers by their position on the ring. */
  byRing: flag("by-ring"),
  /** The search terms that filter the list of operations. */
  words: field("find", text),
  /** The message filter in the format of `views/messages/filter`, or null for the default filter. */
  messages: field("messages", optionalText),
  /** The names of the node's attributes to show on the ring, or null for the default choice. */
  attributes: {
    read: (query: URLSearchParams): readonly string[] | null =>
      query.has("attribute") ? query.getAll("attribute").filter(Boolean) : null,
    write(query: URLSearchParams, names: readonly string[] | null) {
      if (names) for (const name of names.length ? names : [""]) query.append("attribute", name);
    },
  },
  /** The actions that the page suggests to the user, in order. */
  suggestions: {
    read: (query: URLSearchParams): readonly Suggestion[] =>
      query.getAll("try").map((line, i) => ({ line, text: query.getAll("say")[i] || line })),
    write(query: URLSearchParams, all: readonly Suggestion[]) {
      for (const { line, text } of all) {
        query.append("try", line);
        query.append("say", text);
      }
    },
  },
  /** The question that is open in the *Why?* panel, as a query string for `/why`. */
  why: field("why", optionalText),
  /** "scenario" opens that side panel, unless *Why?* is open. "faults" opens the menu of faults. */
  panel: field("panel", optionalText),
  /** Whether to play the run from its first tick when the page opens, even if it is already computed. */
  play: flag("play"),
  /** The open scene of the story, counted from 1. 0 means the scene at the cursor, and null means no story is open. */
  story: field("story", integer),
};
/** The route stores a snapshot number. The URL gives its last tick as `tick`, or the number itself as `after`. */
const TICK = {
  tick: {
    read(query: URLSearchParams): number | null {
      const tick = integer(query.get("tick"));
      return tick === null ? integer(query.get("after")) : snapshotAfter(tick);
    },
    write: (query: URLSearchParams, snapshot: number | null) =>
      snapshot !== null && query.set("tick", String(lastTickOf(snapshot))),
  },
};
const GRADE = {
  /** The number of the open submission, or null for the table of the whole class. */
  submission: field("submission", integer),
  rubric: field("rubric", (text) => (text === "strict" ? "strict" : "official")),
  /** The column by which the class is sorted. A leading minus means descending order. */
  order: field("sort", (text) => text ?? "name"),
  words: field("find", text),
};
const EXPERIMENT = {
  /** The name of the scenario. If it is empty, the scenario of `run` is used. */
  scenario: field("scenario", text),
  run: field("run", text),
  /** `x` is the setting on the x axis, and `by` gets one curve per value. Their values are kept as typed. */
  x: field("x", text),
  xValues: field("x-values", text),
  by: field("by", text),
  byValues: field("by-values", text),
  /** The values of the scenario's other names, as in `loss=0.1&start=50`. */
  numbers: field("numbers", text),
  /** The number of seeds, or null if the form has not been submitted. */
  seeds: field("seeds", integer),
  /** The first tick whose operations count for the availability. Null means all ticks. */
  since: field("since", integer),
};

/** The state of a run's page that is stored in the URL, such as the selection, the open tab and the filters. */
export type Focus = Values<typeof FOCUS>;
/** The page of a run. `tick` is the number of the snapshot to show, or null for the newest. */
export type RunRoute = { readonly name: "run"; readonly run: string; readonly tick: number | null } & Focus;
/** The grading page. `grading` is the id of the graded logs, or null for the upload form. */
export type GradeRoute = { readonly name: "grade"; readonly grading: string | null } & Values<typeof GRADE>;
/** The page that shows two runs side by side with one cursor. The runs in `more` only add curves and measures. */
export interface CompareRoute {
  readonly name: "compare";
  readonly a: string;
  readonly b: string;
  readonly more?: readonly string[];
  readonly tick: number | null;
}
export interface ExperimentRoute extends Values<typeof EXPERIMENT> {
  readonly name: "experiment";
  /** The user's own text for the scenario. It is in the URL's fragment, because a server limits the query's length. */
  readonly conf?: string;
}
export type Route =
  | { readonly name: "start" }
  /** The grades in the course's scenarios. Without `node`, the served code or the built-in store is graded. */
  | { readonly name: "course"; readonly node?: string }
  /** The table of tests by stores. `job` is the id of its grading, or null for the form that starts one. */
  | { readonly name: "suite"; readonly job: string | null }
  | RunRoute
  | GradeRoute
  | CompareRoute
  | ExperimentRoute
  /** `lesson` is a lesson's name, a `#` fragment that encodes a custom lesson, or null for the list of lessons. */
  | { readonly name: "learn"; readonly lesson: string | null }
  /** The static site's editor for `node`, or the list of the user's nodes if `node` is null. */
  | { readonly name: "write"; readonly node: string | null }
  /** A run that is encoded in the URL's fragment. */
  | { readonly name: "play"; readonly packed: string };

function read<F extends Record<string, Field<unknown>>>(fields: F, query: URLSearchParams): Values<F> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, parameter]) => [name, parameter.read(query)]),
  ) as Values<F>;
}

/** The focus in which nothing is selected or filtered, and no panel is open. */
export const DEFAULT_FOCUS: Focus = read(FOCUS, new URLSearchParams());

export const START: Route = { name: "start" };
export const COURSE: Route = { name: "course" };
export const SUITE: Route = { name: "suite", job: null };
export const LESSONS: Route = { name: "learn", lesson: null };
export const runRoute = (run: string, overrides: Partial<RunRoute> = {}): RunRoute => ({
  tick: null,
  ...DEFAULT_FOCUS,
  ...overrides,
  name: "run",
  run,
});
export const experimentRoute = (run = ""): ExperimentRoute => ({
  ...read(EXPERIMENT, new URLSearchParams()),
  name: "experiment",
  run,
});
/** Return the route of an experiment with the text `conf`, which may have names such as `$loss`. */
export const experimentWithText = (scenario: string, conf: string): ExperimentRoute => ({
  ...experimentRoute(),
  scenario,
  conf,
});
export const gradeRoute = (grading: string | null, overrides: Partial<GradeRoute> = {}): GradeRoute => ({
  ...read(GRADE, new URLSearchParams()),
  ...overrides,
  name: "grade",
  grading,
});

/** Return the route for a URL's path, query string and fragment, or null if no route matches. */
export function parseUrl(path: string, search: string, hash = ""): Route | null {
  const names = segmentsOf(IS_SITE ? pathOnSite(path, search) : path);
  if (!names) return null;
  const [kind = "runs", id = null, secondId = null, ...more] = names;
  const query = new URLSearchParams(search);
  if (kind === "compare")
    return id && secondId ? { name: "compare", a: id, b: secondId, more, ...read(TICK, query) } : null;
  if (secondId !== null) return null;
  if (kind === "runs")
    return id === null ? START : { name: "run", run: id, ...read(TICK, query), ...read(FOCUS, query) };
  if (kind === "write" && IS_SITE) return { name: "write", node: id };
  if (kind === "grade") return { name: "grade", grading: id, ...read(GRADE, query) };
  if (kind === "suite") return { name: "suite", job: id };
  if (kind === "experiment" && id === null) {
    const conf = new URLSearchParams(hash.slice(1)).get("conf");
    return { name: "experiment", ...read(EXPERIMENT, query), ...(conf ? { conf } : {}) };
  }
  if (kind === "course" && id === null)
    return query.get("node") ? { name: "course", node: query.get("node")! } : COURSE;
  if (kind === "learn") return { name: "learn", lesson: id ?? (hash.length > 1 ? hash : null) };
  return kind === "play" && id === null ? { name: "play", packed: hash.replace(/^#/, "") } : null;
}

/** Return the decoded segments of a path, or null if one is malformed. */
function segmentsOf(path: string): string[] | null {
  try {
    return (`${path}/`.startsWith(`${ROOT}/`) ? path.slice(ROOT.length) : path)
      .split("/")
      .filter(Boolean)
      .map(decodeURIComponent);
  } catch {
    return null; // The path contains an invalid percent escape.
  }
}

/**
 * Return the URL of a route.
 *
 * A static host only serves files, so on the static site the path goes into the query parameter `at`. Share links
 * (`play/#…` and `learn/#…`) keep their path, so that they work on servers too.
 */
export function formatUrl(route: Route): string {
  const url = serverUrl(route);
  if (!IS_SITE || route.name === "start") return url;
  const page = url.slice(ROOT.length + 1);
  return /^(play|learn)#/.test(page) ? url.replace("#", "/#") : `${ROOT}/?at=${page.replace(/^([^#?]*)\?/, "$1&")}`;
}

function pathOnSite(path: string, search: string): string {
  const page = /^\?(?:.*&)?at=([^&]*)/.exec(search)?.[1];
  return page === undefined ? path.replace(/index\.html$/, "") : `${ROOT}/${page.replaceAll("%2F", "/")}`;
}

/** Return the URL of a route in the form that a server uses, even on the static site. */
export function serverUrl(route: Route): string {
  switch (route.name) {
    case "start":
      return `${ROOT}/`;
    case "course":
      return `${ROOT}/course${route.node ? `?node=${encodeURIComponent(route.node)}` : ""}`;
    case "suite":
      return buildUrl(route.job === null ? ["suite"] : ["suite", route.job], {}, route);
    case "run":
      return buildUrl(["runs", route.run], { ...TICK, ...FOCUS }, route);
    case "grade":
      return route.grading === null ? `${ROOT}/grade` : buildUrl(["grade", route.grading], GRADE, route);
    case "compare":
      return buildUrl(["compare", route.a, route.b, ...(route.more ?? [])], TICK, route);
    case "experiment": {
      const fragment = route.conf ? `#${new URLSearchParams({ conf: route.conf }).toString()}` : "";
      return buildUrl(["experiment"], EXPERIMENT, route) + fragment;
    }
    case "learn":
      if (route.lesson?.startsWith("#")) return `${ROOT}/learn${route.lesson}`;
      return buildUrl(route.lesson === null ? ["learn"] : ["learn", route.lesson], {}, route);
    case "write":
      return buildUrl(route.node === null ? ["write"] : ["write", route.node], {}, route);
    case "play":
      return `${ROOT}/play#${route.packed}`;
  }
}

function buildUrl(names: readonly string[], fields: Record<string, Field<unknown>>, route: Route): string {
  const query = new URLSearchParams();
  for (const [name, parameter] of Object.entries(fields)) parameter.write(query, route[name as keyof Route]);
  const path = `${ROOT}/${names.map(encodeURIComponent).join("/")}`;
  return query.size ? `${path}?${query.toString()}` : path;
}
