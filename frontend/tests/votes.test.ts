import { expect, it } from "vitest";
import { asOf, failureReason, votes } from "../src/run/history";
import type { OperationView } from "../src/wire";
import { operation } from "./fixtures";

const stored = (peer: number, tick = 11) => ({ tick, peer, ok: true });
const reply = (source: number, tick = 11, target = 9) => ({ tick, source, target });
const write = (fields: Partial<OperationView>) =>
  operation(1, {
    ...{ kind: "update", coordinator: 9, replicas: [1, 2, 3], quorum: 2, answers: [], replies: [] },
    ...{ started: 10, ended: 12, outcome: "success", ...fields },
  });

it("a replica counts as having answered if it sent a reply, whether or not it stored the copy", () => {
  const op = write({ answers: [stored(1), stored(3)], replies: [reply(1), reply(2)] });
  expect(votes(op)).toEqual(["yes", "replied", "waiting"]);
});

it("an answer after the operation's end is late, and is not shown before it is sent", () => {
  const op = write({ answers: [stored(1, 15)], replies: [reply(1, 15)] });
  expect([14, 16].map((tick) => votes(asOf(op, tick))[0])).toEqual(["waiting", "late"]);
  expect(asOf(op, 14).outcome).toBe("success");
});

it("an answer sent directly to the client counts in the operation's last tick", () => {
  expect(votes(write({ answers: [stored(1, 12)], replies: [reply(1, 12, 0)] }))[0]).toBe("yes");
});

it("the coordinator needs no message to use its own copy", () => {
  expect(votes(write({ coordinator: 1, answers: [stored(1, 10)] }))).toEqual(["yes", "waiting", "waiting"]);
});

it("a write that timed out says in which round it lacked answers", () => {
  const reason = (fields: Partial<OperationView>) => failureReason(write({ outcome: "timeout", ended: 20, ...fields }));
  expect(reason({ replies: [reply(1)] })).toBe("1 answered, 2 needed");
  expect(reason({ replies: [reply(1), reply(2)], answers: [stored(1, 13)] })).toBe("1 stored it, 2 needed");
});
