import { beforeEach, expect, it, vi } from "vitest";

type Address = typeof import("../src/routing/addressBar");

let address: Address;
let written: string[];

beforeEach(async () => {
  vi.useFakeTimers();
  vi.resetModules();
  written = [];
  const location = { href: "http://here/runs/a" };
  vi.stubGlobal("location", location);
  vi.stubGlobal("window", globalThis);
  vi.stubGlobal("history", {
    replaceState: (_: unknown, __: string, href: string) => {
      location.href = href;
      written.push(href.replace("http://here", ""));
    },
  });
  address = await import("../src/routing/addressBar");
});

it("the URL parameters tick=226 and after=227 name the same moment", async () => {
  const { parseUrl, formatUrl } = await import("../src/routing/routes");
  const [last, after] = ["?tick=226", "?after=227"].map((query) => parseUrl("/runs/a", query)!);
  expect(after).toEqual(last);
  expect(formatUrl(after!)).toBe("/runs/a?tick=226");
});

it("the address bar is updated immediately after an idle period", () => {
  address.scheduleUrl("/runs/a?tick=1");
  expect(written).toEqual(["/runs/a?tick=1"]);
  vi.runAllTimers();
  address.scheduleUrl("/runs/a?tick=2");
  expect(written).toEqual(["/runs/a?tick=1", "/runs/a?tick=2"]);
});

it("the address bar is updated at most 100 times in 30 seconds, and ends with the last URL", () => {
  for (let tick = 0; tick < 3000; tick++) {
    address.scheduleUrl(`/runs/a?tick=${tick}`);
    vi.advanceTimersByTime(10);
  }
  expect(written.length).toBeGreaterThan(90);
  expect(written.length).toBeLessThanOrEqual(100);
  vi.runAllTimers();
  expect(written.at(-1)).toBe("/runs/a?tick=2999");
});

it("the address bar is not rewritten with the current URL", () => {
  address.scheduleUrl("/runs/a");
  address.scheduleUrl("/runs/a?tick=1");
  expect(written).toEqual(["/runs/a?tick=1"]);
});

it("the address bar is up to date after a flush, and unchanged after a cancelled update", () => {
  address.scheduleUrl("/runs/a?tick=1");
  address.scheduleUrl("/runs/a?tick=2");
  address.flushUrl();
  expect(written.at(-1)).toBe("/runs/a?tick=2");
  address.scheduleUrl("/runs/a?tick=3");
  address.cancelUrl();
  vi.runAllTimers();
  expect(written.at(-1)).toBe("/runs/a?tick=2");
});
