/** The registry of the dashboard's views of a run. To add a view, create a folder for it and list it in `VIEWS`. */
import type { Component } from "svelte";
import { blockSizeOf } from "../run/peers";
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
  /** The name and shortcut of a section within this view. They also open this view. */
  readonly includes?: Pick<View, "name" | "key">;
  /** The component that renders the view. A diagram is replaced by tables if `run.focus.table` is set. */
  readonly View: Component<{ run: Run }>;
  /** Whether the view is normally a small panel next to the ring. It then has a tab only while it is enlarged. */
  readonly isPart?: boolean;
  /** Whether the view is a scrolling list of text instead of a diagram. */
  readonly isList?: boolean;
  /** The kind of query that the view needs in addition to snapshots. Runs that cannot answer it lack the view. */
  readonly topic?: Topic;
  /** Returns whether the view applies to a run. By default it applies to every run. */
  readonly fits?: (run: Run) => boolean;
  /** Returns whether the view can sort the peers by their ring position. */
  readonly canSort?: (run: Run) => boolean;
  /** The text to add to the caption when the view is saved as an image. */
  readonly caption?: string;
}

const MATRIX_CAPTION = "Rows are observers and columns are members. Cells show the ticks since the last heartbeat.";
const LIST_PANEL = { isPart: true, isList: true };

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
    canSort: (run) => blockSizeOf(run.shown!) === 1,
    caption: MATRIX_CAPTION,
  },
  {
    name: "events",
    title: "Events",
    key: "e",
    includes: { name: "operations", key: "o" },
    View: Events,
    ...LIST_PANEL,
  },
  {
    name: "grade",
    title: "Grade",
    key: "g",
    includes: { name: "guarantees", key: "u" },
    View: Grade,
    ...LIST_PANEL,
    fits: (run) => run.hasTest,
  },
  { name: "guarantees", title: "Guarantees", key: "u", View: Grade, ...LIST_PANEL, fits: (run) => !run.hasTest },
  { name: "output", title: "Output", key: "t", View: Output, ...LIST_PANEL, fits: (run) => run.output.length > 0 },
];

/** Return the views that are available for a run. */
export const viewsOf = (run: Run): readonly View[] =>
  VIEWS.filter(({ topic, fits }) => (!topic || run.canAnswer(topic)) && (!fits || fits(run)));

/** Return the view that is currently open. The default is the ring. */
export const viewIn = (run: Run): View =>
  viewsOf(run).find(({ name, includes }) => name === run.focus.tab || includes?.name === run.focus.tab) ?? VIEWS[0]!;
