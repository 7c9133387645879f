import { expect, it } from "vitest";
import { createDamageCache, findKeyToFollow, NO_DAMAGE } from "../src/run/damage";
import type { DamageChange, ToleranceReport } from "../src/wire";
import { operation } from "./fixtures";

const change = (tick: number, kind: DamageChange["kind"], added: string[], restored: string[] = []): DamageChange => ({
  ...{ tick, kind, added, restored, positions: added.map(() => 0.5), count: added.length, total: 10, holders: [] },
});
/** Two keys go down with their peers. A restart brings back one of them, and an old value of the other. */
const CHANGES = [change(20, "unheld", ["a", "b"]), change(40, "unheld", [], ["a", "b"]), change(40, "wrong", ["b"])];
const AUDIT = {
  keys: { intact: 9, lost: 1 },
  misread: [{ key: "c", kind: "lost", position: 0.25, tick: 30 }],
} as unknown as ToleranceReport;
const damageAt = (tick: number) => createDamageCache()(CHANGES, tick, null, []);

it.each([
  [20, {}, []],
  [21, { a: "unheld", b: "unheld" }, []],
  [41, { b: "wrong" }, ["a"]],
  [71, { b: "wrong" }, []],
])("snapshot %i has the damage %o, and has just restored %o", (tick, kinds, restored) => {
  const damage = damageAt(tick);
  expect(Object.fromEntries([...damage.keys].map(([key, { kind }]) => [key, kind]))).toEqual(kinds);
  expect(damage.restored.map(({ key }) => key)).toEqual(restored);
});

it("the damage keeps its identity while nothing changes", () => {
  const find = createDamageCache();
  expect(find(CHANGES, 22, null, [])).toBe(find(CHANGES, 23, null, []));
  expect(find(CHANGES, 5, null, [])).toBe(NO_DAMAGE);
});

it("a key that an audit has misread is damaged until a client writes it again", () => {
  const write = (ended: number) => [operation(1, { kind: "update", key: "c", outcome: "success", ended })];
  expect(createDamageCache()([], 50, AUDIT, write(30))).toMatchObject({ total: 10, keys: { size: 1 } });
  expect(createDamageCache()([], 50, AUDIT, write(31)).keys.size).toBe(0);
});

it("the ring follows the key that the answer names, except during a later operation", () => {
  const damage = createDamageCache()(CHANGES, 25, { key: "b" } as ToleranceReport, []);
  const read = [operation(1, { key: "a", started: 22, ended: 24 })];
  expect([25, 35].map((tick) => findKeyToFollow(damage, read, tick))).toEqual([null, "b"]);
  expect(findKeyToFollow(NO_DAMAGE, read, 35)).toBeNull();
});
