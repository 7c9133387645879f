import { describe, expect, it } from "vitest";
import {
  actsInBranch,
  type Command,
  type Playback,
  type PlaybackEvent,
  type Situation,
  stopsAfterAction,
  transition,
  INITIAL_PLAYBACK,
} from "../src/run/playback";
import { action } from "./fixtures";

const RUNNING: Situation = {
  state: "running",
  inPast: false,
  isReplaying: false,
  isSimulated: true,
  isFastest: false,
};
const SITUATIONS = {
  running: RUNNING,
  loading: { ...RUNNING, state: undefined },
  paused: { ...RUNNING, state: "paused" },
  "paused at full speed": { ...RUNNING, state: "paused", isFastest: true },
  finished: { ...RUNNING, state: "finished" },
  broken: { ...RUNNING, state: "broken" },
  "the end of a log": { ...RUNNING, state: "finished", isSimulated: false },
  "the past": { ...RUNNING, inPast: true },
  replaying: { ...RUNNING, inPast: true, isReplaying: true },
} as const satisfies Record<string, Situation>;
type Where = keyof typeof SITUATIONS;

const crash = action(140, "FAIL 3");
const [TOGGLE, HOLD, RELEASE, MOVED, LEFT, PLAYED_OUT] = [
  { type: "toggle" }, { type: "hold" }, { type: "release" }, { type: "moved" }, { type: "left" }, { type: "playedOut" },
] as const; // prettier-ignore
const GUEST = { isGuest: true };

// prettier-ignore
const CASES: [PlaybackEvent, Where, before: Partial<Playback>, after: Partial<Playback>, Command[]][] = [
  [{ type: "commanded" }, "paused", { held: "run", awaited: crash }, {}, ["followLive"]],
  [TOGGLE, "running", {}, {}, ["pause"]],
  [TOGGLE, "running", { awaited: crash }, {}, ["pause"]],
  [TOGGLE, "paused", { held: "run" }, {}, ["resume"]],
  [TOGGLE, "the past", {}, {}, ["replay"]],
  [TOGGLE, "replaying", {}, {}, ["stopReplay"]],
  [TOGGLE, "finished", {}, {}, ["goOnPastEnd"]],
  [TOGGLE, "the end of a log", {}, {}, ["rewind", "replay"]],
  [TOGGLE, "broken", {}, {}, []],
  [TOGGLE, "loading", {}, {}, []],

  [{ type: "skip" }, "running", { awaited: crash }, {}, ["followLive", "finish"]],
  [{ type: "skip" }, "paused", { held: "run" }, {}, ["followLive", "finish"]],
  [{ type: "skip" }, "running", GUEST, GUEST, ["followLive"]],
  [{ type: "skip" }, "finished", {}, {}, ["followLive"]],

  [HOLD, "running", {}, { held: "run" }, ["pause"]],
  [HOLD, "running", { held: "run" }, { held: "run" }, []],
  [HOLD, "running", GUEST, { ...GUEST, held: "view" }, ["freezeView"]],
  [HOLD, "replaying", {}, { held: "replay" }, ["stopReplay"]],
  [HOLD, "paused", {}, {}, []],
  [HOLD, "the past", {}, {}, []],

  [RELEASE, "paused", { held: "run" }, {}, ["resume"]],
  [RELEASE, "finished", { held: "run" }, {}, []],
  [RELEASE, "the past", { held: "replay" }, {}, ["replay"]],
  [RELEASE, "the past", { held: "view" }, {}, ["followLive"]],
  [RELEASE, "paused", {}, {}, []],

  [MOVED, "the past", { held: "replay" }, {}, []],
  [MOVED, "the past", { held: "view" }, {}, []],
  [MOVED, "paused", { held: "run" }, { held: "run" }, []],
  [LEFT, "paused", { held: "run" }, {}, []],

  [{ type: "sent", control: "resume" }, "paused", { hasPlayedOut: true }, {}, []],
  [{ type: "sent", control: "step" }, "paused", { hasPlayedOut: true }, {}, []],
  [{ type: "sent", control: "pause" }, "running", { hasPlayedOut: true }, { hasPlayedOut: true }, []],
  [{ type: "refused", control: "pause" }, "running", {}, GUEST, ["freezeView"]],
  [{ type: "refused", control: "pause" }, "running", { held: "run" }, { ...GUEST, held: "view" }, ["freezeView"]],
  [{ type: "refused", control: "step" }, "paused", {}, GUEST, ["branch"]],
  [{ type: "refused", control: "resume" }, "paused", {}, GUEST, ["branchAndPlay"]],

  [{ type: "acted", awaited: null }, "running", {}, {}, []],
  [{ type: "acted", awaited: null }, "paused at full speed", { held: "run" }, {}, ["resume"]],
  [{ type: "acted", awaited: crash }, "paused", {}, { awaited: crash }, ["resume"]],
  [{ type: "acted", awaited: crash }, "paused at full speed", {}, { awaited: crash }, ["slowDown", "resume"]],

  [PLAYED_OUT, "running", { awaited: crash }, { hasPlayedOut: true, hasJustStopped: true }, ["pause"]],
  [TOGGLE, "paused", { hasJustStopped: true }, { hasJustStopped: true }, []],
  [{ type: "noticed" }, "paused", { hasJustStopped: true }, {}, []],
  [PLAYED_OUT, "paused", { awaited: crash }, { awaited: crash }, []],
  [PLAYED_OUT, "running", {}, {}, []],
];

describe("the playback of a run", () => {
  it.each(CASES)("%j in %s with %j", (event, where, before, after, commands) => {
    const result = transition({ ...INITIAL_PLAYBACK, ...before }, event, SITUATIONS[where]);
    expect(result).toEqual([{ ...INITIAL_PLAYBACK, ...after }, ...commands]);
  });

  it.each<[Where, Partial<Playback>, stops: boolean, inBranch: boolean]>([
    ["running", {}, false, false],
    ["running", GUEST, false, true],
    ["running", { awaited: crash }, true, false],
    ["paused", {}, true, false],
    ["paused", { held: "run" }, false, false],
    ["the past", {}, true, true],
    ["replaying", {}, false, true],
    ["finished", {}, true, true],
  ])("an action in %s with %j: pauses again %s, goes into a branch %s", (where, some, stops, inBranch) => {
    const [playback, situation] = [{ ...INITIAL_PLAYBACK, ...some }, SITUATIONS[where]];
    expect([stopsAfterAction(playback, situation), actsInBranch(playback, situation)]).toEqual([stops, inBranch]);
  });
});
