/** Routes: each page as a value, and its URL. The URL holds the tick, the selection and the filters. */

/** This is the static site: no server, the engine runs in the browser. */
export const IS_SITE = import.meta.env.MODE === "site";

const root = globalThis.document?.querySelector<HTMLMetaElement>("meta[name=root]")?.content;
/** Path below which the server or the site is mounted, from the page's `meta`; empty at the root of its host. */
export const ROOT = root ? new URL(root, location.href).pathname.replace(/\/$/, "") : "";

/** The server runs on the user's own machine. */
export const IS_LOCALHOST = ["localhost", "127.0.0.1", "[::1]"].includes(globalThis.location?.hostname);

/** Number of the first snapshot that contains `tick`. Snapshot n is the state after n ticks, 0 to n - 1. */
export const snapshotAfter = (tick: number): number => tick + 1;

/** The last tick in a snapshot, by which the page labels it. */
export const lastTickOf = (snapshot: number): number => Math.max(0, snapshot - 1);

export type Selection =
  | { readonly type: "peer"; readonly peer: number }
  /** `operation`: transaction number of a highlighted operation on the key. */
  | { readonly type: "key"; readonly key: string; readonly operation?: number | null };

/** An action that the workbench offers as a button. `line`: a timeline line without `AT <tick>`. */
export interface Suggestion {
  readonly text: string;
  readonly line: string;
}

/** One parameter of a URL's query; omitted when it has its default. */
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

/** Query parameters of a run, besides its tick. A new one is added only here. */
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
    write(query: URLSearchParams, one: Selection | null) {
      if (one) query.set(one.type, one.type === "peer" ? String(one.peer) : one.key);
      if (one?.type === "key" && one.operation) query.set("operation", String(one.operation));
    },
  },
  /** The selected peer is to be looked into, not acted on. */
  inspect: flag("inspect"),
  /** The key that the ring follows while none is selected; null: the key in use. */
  follow: field("follow", optionalText),
  /** The peer whose local view is shown; null: the actual state. */
  observer: field("view", integer),
  tab: field("tab", optionalText),
  /** Show tables instead of diagrams. */
  table: flag("table"),
  /** Sort peers by their position on the ring. */
  byRing: flag("by-ring"),
  /** Filter of the list of operations. */
  words: field("find", text),
  /** Filter of the messages, as `views/messages/filter` writes it; null: the default. */
  messages: field("messages", optionalText),
  /** The attributes of a node that are written on the ring; null: the telling ones. */
  attributes: {
    read: (query: URLSearchParams): readonly string[] | null =>
      query.has("attribute") ? query.getAll("attribute").filter(Boolean) : null,
    write(query: URLSearchParams, names: readonly string[] | null) {
      if (names) for (const name of names.length ? names : [""]) query.append("attribute", name);
    },
  },
  /** Actions to try, one after the other. */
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
  /** The open question of *Why?*, as the query of `/why`. */
  why: field("why", optionalText),
  /** What takes the place of a column, unless *Why?* does: "faults" or "scenario". */
  panel: field("panel", optionalText),
  /** Play the run from its first tick on arrival, however far it has been computed. */
  play: flag("play"),
  /** The story's open scene, from 1; 0: the one at this tick; null: the workbench is open. */
  story: field("story", integer),
};
/** A route holds the number of a snapshot, its URL the last tick in it. `after` is the snapshot's number, as in REST. */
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
  /** Number of a submission; null: the table of the class. */
  submission: field("submission", integer),
  rubric: field("rubric", (text) => (text === "strict" ? "strict" : "official")),
  /** The column by which the class is sorted; a minus in front: descending. */
  order: field("sort", (text) => text ?? "name"),
  words: field("find", text),
};
const EXPERIMENT = {
  /** Name of the scenario; empty: that of `run`. */
  scenario: field("scenario", text),
  run: field("run", text),
  /** The setting on the x axis and the one with a curve per value, and their values as they were typed. */
  x: field("x", text),
  xValues: field("x-values", text),
  by: field("by", text),
  byValues: field("by-values", text),
  /** null: the form has not been sent. */
  seeds: field("seeds", integer),
};

export type Focus = Values<typeof FOCUS>;
/** `tick`: number of the snapshot shown; null: the newest. */
export type RunRoute = { readonly name: "run"; readonly run: string; readonly tick: number | null } & Focus;
/** `grading`: id of graded logs; null: the form that uploads some. */
export type GradeRoute = { readonly name: "grade"; readonly grading: string | null } & Values<typeof GRADE>;
/** Two runs side by side under one cursor. Of the runs in `more`, only curves and measures are shown. */
export interface CompareRoute {
  readonly name: "compare";
  readonly a: string;
  readonly b: string;
  readonly more?: readonly string[];
  readonly tick: number | null;
}
export type ExperimentRoute = { readonly name: "experiment" } & Values<typeof EXPERIMENT>;
export type Route =
  | { readonly name: "start" }
  /** The grades of the course's scenarios: of the built-in store, or of the node with this reference. */
  | { readonly name: "course"; readonly node?: string }
  | RunRoute
  | GradeRoute
  | CompareRoute
  | ExperimentRoute
  /** `lesson`: its name, or the fragment with `#` that contains a custom lesson; null: the list of lessons. */
  | { readonly name: "learn"; readonly lesson: string | null }
  /** On the static site: the editor of a node; null: the list of nodes. */
  | { readonly name: "write"; readonly node: string | null }
  /** A run that is encoded in the URL's fragment. */
  | { readonly name: "play"; readonly packed: string };

function read<F extends Record<string, Field<unknown>>>(fields: F, query: URLSearchParams): Values<F> {
  return Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, one.read(query)])) as Values<F>;
}

/** Nothing selected, filtered or asked. */
export const DEFAULT_FOCUS: Focus = read(FOCUS, new URLSearchParams());

export const START: Route = { name: "start" };
export const COURSE: Route = { name: "course" };
export const LESSONS: Route = { name: "learn", lesson: null };
export const runRoute = (run: string, some: Partial<RunRoute> = {}): RunRoute => ({
  tick: null,
  ...DEFAULT_FOCUS,
  ...some,
  name: "run",
  run,
});
export const experimentRoute = (run = ""): ExperimentRoute => ({
  ...read(EXPERIMENT, new URLSearchParams()),
  name: "experiment",
  run,
});
export const gradeRoute = (grading: string | null, some: Partial<GradeRoute> = {}): GradeRoute => ({
  ...read(GRADE, new URLSearchParams()),
  ...some,
  name: "grade",
  grading,
});

/** Return the route of a URL, or null if none matches. */
export function parseUrl(path: string, search: string, hash = ""): Route | null {
  const names = segmentsOf(IS_SITE ? pathOnSite(path, search) : path);
  if (!names) return null;
  const [kind = "runs", one = null, other = null, ...more] = names;
  const query = new URLSearchParams(search);
  if (kind === "compare")
    return one && other ? { name: "compare", a: one, b: other, more, ...read(TICK, query) } : null;
  if (other !== null) return null;
  if (kind === "runs")
    return one === null ? START : { name: "run", run: one, ...read(TICK, query), ...read(FOCUS, query) };
  if (kind === "write" && IS_SITE) return { name: "write", node: one };
  if (kind === "grade") return { name: "grade", grading: one, ...read(GRADE, query) };
  if (kind === "experiment" && one === null) return { name: "experiment", ...read(EXPERIMENT, query) };
  if (kind === "course" && one === null)
    return query.get("node") ? { name: "course", node: query.get("node")! } : COURSE;
  if (kind === "learn") return { name: "learn", lesson: one ?? (hash.length > 1 ? hash : null) };
  return kind === "play" && one === null ? { name: "play", packed: hash.replace(/^#/, "") } : null;
}

/** Return the decoded segments of a path, or null if one is malformed. */
function segmentsOf(path: string): string[] | null {
  try {
    return (`${path}/`.startsWith(`${ROOT}/`) ? path.slice(ROOT.length) : path)
      .split("/")
      .filter(Boolean)
      .map(decodeURIComponent);
  } catch {
    return null; // a stray %
  }
}

/** A static host has only files, so there the path is in the query. Links with a fragment have folders, and work on servers too. */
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

/** Return the URL of a route on a server. */
export function serverUrl(route: Route): string {
  switch (route.name) {
    case "start":
      return `${ROOT}/`;
    case "course":
      return `${ROOT}/course${route.node ? `?node=${encodeURIComponent(route.node)}` : ""}`;
    case "run":
      return buildUrl(["runs", route.run], { ...TICK, ...FOCUS }, route);
    case "grade":
      return route.grading === null ? `${ROOT}/grade` : buildUrl(["grade", route.grading], GRADE, route);
    case "compare":
      return buildUrl(["compare", route.a, route.b, ...(route.more ?? [])], TICK, route);
    case "experiment":
      return buildUrl(["experiment"], EXPERIMENT, route);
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
  for (const [name, one] of Object.entries(fields)) one.write(query, route[name as keyof Route]);
  const path = `${ROOT}/${names.map(encodeURIComponent).join("/")}`;
  return query.size ? `${path}?${query.toString()}` : path;
}
