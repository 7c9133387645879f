/** The views of a run: one folder and one line here each. */
import type { Component } from "svelte";
import { blockOf } from "../run/peers";
import type { Run } from "../run/run.svelte";
import type { Topic } from "../run/source";
import Attributes from "./attributes/Attributes.svelte";
import Counts from "./counts/Counts.svelte";
import HistoryView from "./history/HistoryView.svelte";
import Members from "./members/Members.svelte";
import Messages from "./messages/Messages.svelte";
import RingView from "./ring/RingView.svelte";
import ObserverPicker from "./ring/ObserverPicker.svelte";

export interface View {
  readonly name: string;
  readonly title: string;
  /** Keyboard shortcut. */
  readonly key: string;
  /** Shows the run as a diagram, or as tables if `run.focus.table` is set. */
  readonly View: Component<{ run: Run }>;
  /** Controls above the view. */
  readonly Options?: Component<{ run: Run }>;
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

export const VIEWS: readonly View[] = [
  { name: "ring", title: "Ring", key: "r", View: RingView, Options: ObserverPicker },
  { name: "attributes", title: "Attributes", key: "a", View: Attributes, fits: (run) => run.node !== null },
  { name: "messages", title: "Messages", key: "m", View: Messages, topic: "messages", canSort: () => true },
  { name: "history", title: "History", key: "h", View: HistoryView, topic: "consistency" },
  { name: "members", title: "Members", key: "l", View: Members, fits: (run) => run.has.lists, canSort: (run) => blockOf(run.shown!) === 1, caption: MATRIX },
  { name: "counts", title: "Counts", key: "c", View: Counts },
];

/** The views that a run offers. */
export const viewsOf = (run: Run): readonly View[] => VIEWS.filter(({ topic, fits }) => (!topic || run.canAnswer(topic)) && (!fits || fits(run)));

/** The open view; default: the ring. */
export const viewIn = (run: Run): View => viewsOf(run).find(({ name }) => name === run.focus.tab) ?? VIEWS[0]!;
