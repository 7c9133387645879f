import { expect, it } from "vitest";
import { asOf, failureReason, votes } from "../src/run/history";
import { repliesOf } from "../src/run/replies";
import type { OperationView, ReplyTally } from "../src/wire";
import { operation } from "./fixtures";

const stored = (peer: number, tick = 11) => ({ tick, peer, ok: true });
const tally = (tick: number, ...states: ReplyTally["states"]) => ({ tick, states });
const write = (fields: Partial<OperationView>) =>
  operation(1, {
    ...{ kind: "update", coordinator: 9, replicas: [1, 2, 3], quorum: 2, answers: [], tallies: [] },
    ...{ started: 10, ended: 12, outcome: "success", ...fields },
  });

it("a replica counts as having answered only if its reply has arrived", () => {
  const op = write({ answers: [stored(1), stored(3)], tallies: [tally(12, "arrived", "arrived", "lost")] });
  expect(votes(op)).toEqual(["yes", "replied", "lost"]);
});

it("a late reply is not shown before it is sent, and is on its way until it arrives", () => {
  const op = write({ answers: [stored(1, 15)], tallies: [tally(15, "underway"), tally(16, "late")] });
  expect([14, 16, 17].map((tick) => votes(asOf(op, tick))[0])).toEqual(["waiting", "underway", "late"]);
  expect(asOf(op, 14).outcome).toBe("success");
});

it("an answer sent directly to the client counts in the operation's last tick", () => {
  expect(votes(write({ answers: [stored(1, 12)], tallies: [tally(12, "arrived")] }))[0]).toBe("yes");
});

it("a log does not show whether a reply has arrived", () => {
  expect(repliesOf(write({ answers: [stored(1)], tallies: null }))[0]).toEqual({
    peer: 1,
    delivery: "unknown",
    vote: "yes",
  });
});

it("a round may have other replicas than the operation's start", () => {
  const tallies = [{ ...tally(12, "lost", "arrived"), replicas: [2, 4] }];
  expect(repliesOf(write({ tallies })).map(({ peer, delivery }) => `${peer} ${delivery}`)).toEqual([
    "2 lost",
    "4 arrived",
  ]);
});

it("a write that timed out says in which round it lacked answers", () => {
  const reason = (last: ReplyTally) => failureReason(write({ outcome: "timeout", ended: 20, tallies: [last] }));
  const last = tally(14, "arrived", "lost", "lost");
  expect(reason(last)).toBe("1 answered, 2 needed");
  expect(reason({ ...last, is_write: true })).toBe("1 confirmed, 2 needed");
});
