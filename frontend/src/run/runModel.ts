/** The data that the page has received about one run. The model is immutable, and `reduce` returns updated copies. */
import type {
  AttributeChange,
  DamageChange,
  FaultPeriod,
  Frame,
  History,
  Mark,
  OperationView,
  PrintedLine,
  Problem,
  PropertyChange,
  RunGrade,
  RunInfo,
  Series,
  Snapshot,
} from "../wire";

/** The state of the connection to the run's source. */
export type Link = "connecting" | "live" | "lost";

export interface RunModel {
  readonly run: string;
  readonly link: Link;
  /** The error that prevents the run from being shown, if any. */
  readonly problem: Problem | null;
  readonly info: RunInfo | null;
  readonly grade: RunGrade | null;
  /** The newest snapshot. If its frame omitted the keys or the heartbeat ages, they come from an earlier snapshot. */
  readonly live: Snapshot | null;
  /** The past snapshot on screen, or null while the newest snapshot is shown. */
  readonly past: Snapshot | null;
  /** The grade of the snapshot `past`. It is null without that snapshot, or if it could not be fetched. */
  readonly pastGrade: RunGrade | null;
  /** The number of the requested past snapshot, or null to follow the newest. `past` changes once it has arrived. */
  readonly pastTick: number | null;
  /** The sequence number of the last frame that was applied. */
  readonly number: number;
  /** Whether a frame was missed. Incremental frames are then ignored until a complete frame arrives. */
  readonly missed: boolean;
  readonly operations: readonly OperationView[];
  readonly marks: readonly Mark[];
  readonly series: Series;
  /** Every change of a property's status, oldest first. */
  readonly properties: readonly PropertyChange[];
  readonly attributes: readonly AttributeChange[];
  /** For each attribute that changes too often to record, the tick from which its changes are missing. */
  readonly cutOff: History["cut_off"];
  readonly output: readonly PrintedLine[];
  /** Every change in the damaged keys, oldest first. */
  readonly damage: readonly DamageChange[];
  /** When each fault began and ended. The index of a period is its number. */
  readonly faultPeriods: readonly FaultPeriod[];
}

/** A change to the model. "seek" and "live" move the cursor, and the other types carry data from the source. */
export type ModelUpdate =
  | { type: "linked"; link: Link }
  | { type: "frame"; frame: Frame }
  | { type: "info"; info: RunInfo }
  | { type: "grade"; grade: RunGrade }
  | { type: "seek"; tick: number }
  | { type: "past"; frame: Frame; grade: RunGrade | null }
  | { type: "live" }
  | { type: "problem"; problem: Problem };

const NO_SERIES: Series = {
  start: 0,
  sent: [],
  received: [],
  lost: [],
  live: [],
  listed: [],
  suspected: [],
  copies: [],
  missing: [],
};

export function emptyModel(run: string): RunModel {
  return {
    run,
    link: "connecting",
    problem: null,
    info: null,
    grade: null,
    live: null,
    past: null,
    pastGrade: null,
    pastTick: null,
    number: 0,
    missed: false,
    operations: [],
    marks: [],
    series: NO_SERIES,
    properties: [],
    attributes: [],
    cutOff: {},
    output: [],
    damage: [],
    faultPeriods: [],
  };
}

/** Return the model with `update` applied. A frame, info or grade that belongs to another run is ignored. */
export function reduce(model: RunModel, update: ModelUpdate): RunModel {
  switch (update.type) {
    case "linked":
      return { ...model, link: update.link, problem: update.link === "live" ? null : model.problem };
    case "frame":
      return update.frame.run === model.run ? applyFrame(model, update.frame) : model;
    case "info":
      return update.info.id === model.run ? { ...model, info: freshInfo(model, update.info) } : model;
    case "grade":
      return update.grade.run === model.run ? { ...model, grade: update.grade } : model;
    case "seek":
      return { ...model, pastTick: update.tick };
    case "past":
      // The user may have returned to the end of the run meanwhile.
      return model.pastTick === null ? model : { ...model, past: update.frame.snapshot, pastGrade: update.grade };
    case "live":
      return { ...model, pastTick: null, past: null, pastGrade: null };
    case "problem":
      return { ...model, problem: update.problem };
  }
}

/** Return `info`, but keep the model's tick and state if they are newer. Frames can overtake a REST response. */
function freshInfo({ info: known, live }: RunModel, info: RunInfo): RunInfo {
  return known && live && info.tick < live.tick ? { ...info, tick: live.tick, state: known.state } : info;
}

function applyFrame(model: RunModel, frame: Frame): RunModel {
  if (!frame.complete && (model.missed || frame.number !== model.number + 1)) {
    return frame.number <= model.number ? model : { ...model, missed: true };
  }
  const noHistory = { operations: [], marks: [], series: NO_SERIES, properties: [], attributes: [], output: [] };
  const base = frame.complete ? { ...model, ...noHistory, damage: [], faultPeriods: [] } : model;
  return {
    ...base,
    number: frame.number,
    missed: false,
    problem: null,
    live: fillOmitted(frame.snapshot, model.live),
    info: model.info && { ...model.info, tick: frame.snapshot.tick, state: frame.state },
    ...(frame.history ? applyHistory(base, frame.history) : {}),
  };
}

/** Copy omitted fields from the previous snapshot. A frame omits keys that are unchanged, and ages that are large. */
function fillOmitted(snapshot: Snapshot, before: Snapshot | null): Snapshot {
  if (!before || (snapshot.keys && snapshot.ages)) return snapshot;
  const sameSize = before.peers.length === snapshot.peers.length && before.ages_side === snapshot.ages_side;
  return {
    ...snapshot,
    keys: snapshot.keys ?? before.keys,
    ages: snapshot.ages ?? (sameSize ? before.ages : null),
  };
}

function applyHistory(model: RunModel, history: History): Partial<RunModel> {
  return {
    operations: mergeOperations(model.operations, history.operations),
    marks: history.marks.length ? [...model.marks, ...history.marks] : model.marks,
    series: mergeSeries(model.series, history.series),
    properties: history.properties.length ? [...model.properties, ...history.properties] : model.properties,
    attributes: history.attributes.length ? [...model.attributes, ...history.attributes] : model.attributes,
    cutOff: Object.keys(history.cut_off).length === Object.keys(model.cutOff).length ? model.cutOff : history.cut_off,
    output: history.output.length ? [...model.output, ...history.output] : model.output,
    damage: history.damage.length ? [...model.damage, ...history.damage] : model.damage,
    faultPeriods: mergePeriods(model.faultPeriods, history.faults),
  };
}

function mergePeriods(known: readonly FaultPeriod[], changed: readonly FaultPeriod[]): readonly FaultPeriod[] {
  if (!changed.length) return known;
  const merged = [...known];
  for (const period of changed) merged[period.number] = period;
  return merged;
}

/** Return `known` with changed operations replaced and new ones appended. Both lists must be sorted by transaction. */
function mergeOperations(known: readonly OperationView[], update: readonly OperationView[]): readonly OperationView[] {
  if (!update.length) return known;
  if (!known.length) return update;
  const changed = new Map(update.map((operation) => [operation.transaction, operation]));
  const merged = known.map((operation) => {
    const newer = changed.get(operation.transaction);
    changed.delete(operation.transaction);
    return newer ?? operation;
  });
  return [...merged, ...changed.values()];
}

function mergeSeries(known: Series, update: Series): Series {
  if (!update.sent.length) return known;
  if (!known.sent.length) return update;
  const keptLength = update.start - known.start;
  const names = Object.keys(NO_SERIES).filter((name) => name !== "start") as Exclude<keyof Series, "start">[];
  const joined = names.map((name) => [name, [...known[name].slice(0, keptLength), ...update[name]]]);
  return { start: known.start, ...Object.fromEntries(joined) } as Series;
}
