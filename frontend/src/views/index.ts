/** The views of a run: one folder and one line here each. */
import type { Component } from "svelte";
import { blockOf } from "../run/peers";
import type { Run } from "../run/run.svelte";
import type { Topic } from "../run/source";
import Attributes from "./attributes/Attributes.svelte";
import Counts from "./counts/Counts.svelte";
import Events from "./events/Events.svelte";
import Grade from "./grade/Grade.svelte";
import HistoryView from "./history/HistoryView.svelte";
import Members from "./members/Members.svelte";
import Messages from "./messages/Messages.svelte";
import Output from "./output/Output.svelte";
import RingView from "./ring/RingView.svelte";

export interface View {
  readonly name: string;
  readonly title: string;
  /** Keyboard shortcut. */
  readonly key: string;
  /** Name and shortcut of what it shows besides; they open it, too. */
  readonly includes?: Pick<View, "name" | "key">;
  /** Shows the run as a diagram, or as tables if `run.focus.table` is set. */
  readonly View: Component<{ run: Run }>;
  /** It stands beside the ring, small, and is a tab only while it is enlarged. */
  readonly isPart?: boolean;
  /** It is text that scrolls, not a diagram. */
  readonly isList?: boolean;
  /** Topic that it needs besides snapshots. Without it, the view is not offered. */
  readonly topic?: Topic;
  /** Whether the run has what it shows. */
  readonly fits?: (run: Run) => boolean;
  /** Whether its peers can be sorted by ring position. */
  readonly canSort?: (run: Run) => boolean;
  /** Explanation below a saved image. */
  readonly caption?: string;
}

const MATRIX = "Rows are observers, columns members; ticks since the last heartbeat.";
const LIST = { isPart: true, isList: true };

export const VIEWS: readonly View[] = [
  { name: "ring", title: "Ring", key: "r", View: RingView },
  {
    name: "attributes",
    title: "Attributes",
    key: "a",
    View: Attributes,
    fits: (run) => run.node?.shows_variables ?? false,
  },
  { name: "messages", title: "Messages", key: "m", View: Messages, topic: "messages", canSort: () => true },
  { name: "history", title: "History", key: "h", View: HistoryView, topic: "consistency" },
  { name: "counts", title: "Counts", key: "c", View: Counts },
  {
    name: "members",
    title: "Membership",
    key: "l",
    View: Members,
    isPart: true,
    fits: (run) => run.has.lists,
    canSort: (run) => blockOf(run.shown!) === 1,
    caption: MATRIX,
  },
  { name: "events", title: "Events", key: "e", includes: { name: "operations", key: "o" }, View: Events, ...LIST },
  {
    name: "grade",
    title: "Grade",
    key: "g",
    includes: { name: "guarantees", key: "u" },
    View: Grade,
    ...LIST,
    fits: (run) => run.hasTest,
  },
  { name: "guarantees", title: "Guarantees", key: "u", View: Grade, ...LIST, fits: (run) => !run.hasTest },
  { name: "output", title: "Output", key: "t", View: Output, ...LIST, fits: (run) => run.output.length > 0 },
];

/** The views that a run offers. */
export const viewsOf = (run: Run): readonly View[] =>
  VIEWS.filter(({ topic, fits }) => (!topic || run.canAnswer(topic)) && (!fits || fits(run)));

/** The open view; default: the ring. */
export const viewIn = (run: Run): View =>
  viewsOf(run).find(({ name, includes }) => name === run.focus.tab || includes?.name === run.focus.tab) ?? VIEWS[0]!;
