import { expect, it } from "vitest";
import { challengeOf } from "../src/run/challenge";
import type { ActionInfo, KeyView } from "../src/wire";
import { info, peer, snapshot } from "./fixtures";

const key = (name: string, over: Partial<KeyView> = {}) =>
  ({ key: name, replicas: [1, 2, 3], holders: [1, 2, 3], stale: [], ...over }) as KeyView;
const withKeys = (keys: KeyView[], peers = 5) =>
  snapshot(300, { keys, peers: Array.from({ length: peers }, (_, i) => peer(i + 1)) });

// `tests/browser/test_banner.py` checks that such a line ends in "Failed".
it("a challenge crashes all replicas of the key that the user is looking at", () => {
  expect(challengeOf(info(), withKeys([key("a"), key("b c")]), "b c")).toMatchObject({
    ...{ tick: 300, key: "b c", suggestion: { line: 'FAIL REPLICAS 3 "b c"' } },
  });
});

it.each([{ holders: [1, 2, 4] }, { stale: [4] }, { holders: [] }])("a key with %o is not chosen", (copies) => {
  expect(challengeOf(info(), withKeys([key("a", copies), key("b")]), "a")?.key).toBe("b");
});

it("there is no challenge without keys, if no peer would be left, or if a later fault may bring the key back", () => {
  expect(challengeOf(info(), withKeys([]), null)).toBeNull();
  expect(challengeOf(info(), withKeys([key("a")], 3), "a")).toBeNull();
  expect(challengeOf(info({ faults: [{ tick: 400 } as ActionInfo] }), withKeys([key("a")]), "a")).toBeNull();
});
