import { expect, it, vi } from "vitest";
import { presenter } from "../src/classroom/presenter.svelte";
import { transport } from "../src/run/transport";
import { toasts } from "../src/ui/toasts.svelte";

it("a lecture ends only when the server has confirmed it, and has got every answer first", async () => {
  vi.stubGlobal("localStorage", sessionStorage);
  const received: unknown[] = [];
  const fetch = vi.spyOn(transport, "fetch").mockRejectedValue(new TypeError("offline"));
  presenter.code = "abcde";
  presenter.dialog = "results";
  presenter.show({ scene: 1, revealed: true });
  await presenter.end();
  expect([presenter.code, toasts.list]).toEqual(["abcde", []]);
  expect(presenter.endError).not.toBe("");

  fetch.mockImplementation(async (_, init) => {
    received.push(JSON.parse(init!.body as string));
    return Response.json({});
  });
  await presenter.end();
  expect(received).toEqual([{ scene: 1, revealed: true }, { over: true }]);
  expect([presenter.code, toasts.list.map(({ title }) => title)]).toEqual([null, ["Lecture ended"]]);
});
