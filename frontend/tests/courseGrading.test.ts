/** Grading the course's scenarios one after another: which runs are started, and what stops them. */
import { beforeEach, describe, expect, it, vi } from "vitest";

const api = vi.hoisted(() => ({
  ApiError: class extends Error {
    constructor(readonly problem: object) {
      super();
    }
  },
  readCourseOf: vi.fn(),
  readScenarios: vi.fn(),
  startRun: vi.fn(),
  readDeterminism: vi.fn(),
  stepRun: vi.fn(),
  fetchTopic: vi.fn(),
}));
vi.mock("../src/run/api", () => api);

type Module = typeof import("../src/app/courseGrading.svelte");
let CourseGrading: Module["CourseGrading"];
/** The language that the server reports for the node. */
let language: string;

/** The runs that were started. In these tests, a run has the name of its scenario as its id. */
const started = () => api.startRun.mock.calls.map(([request]) => request.name ?? request.scenario);
const gradedRuns = ({ scenarios }: InstanceType<typeof CourseGrading>) => scenarios.map(({ grade }) => grade?.run);

async function gradeAll(node?: string) {
  const grading = new CourseGrading(node);
  await grading.gradeAll();
  return grading;
}

beforeEach(async () => {
  // The module keeps all grades, so each test needs a new copy.
  vi.resetModules();
  ({ CourseGrading } = await import("../src/app/courseGrading.svelte"));
  vi.resetAllMocks();
  language = "Python";
  api.readCourseOf.mockResolvedValue([
    { name: "read", text: "the read test" },
    { name: "create", text: "the create test" },
  ]);
  api.readScenarios.mockResolvedValue([{ name: "create", text: "the course's text", shipped: true }]);
  api.startRun.mockImplementation(async ({ name, scenario }) => ({
    id: name ?? scenario,
    ticks: 700,
    node: { language, source: "my-store/" },
  }));
  api.readDeterminism.mockResolvedValue({ difference: null });
  api.fetchTopic.mockImplementation(async (run) => ({ run }));
});

describe("grading a node", () => {
  it("runs the scenarios that apply to their end, in the course's order", async () => {
    const grading = await gradeAll("store@1");
    expect(api.startRun.mock.calls).toEqual([
      [{ name: "create", text: "the create test", paused: true }],
      [{ name: "read", text: "the read test", paused: true }],
    ]);
    expect(api.stepRun.mock.calls).toEqual([
      ["create", 700],
      ["read", 700],
    ]);
    expect(gradedRuns(grading)).toEqual(["create", "read"]);
  });

  it("grades each version only once", async () => {
    await gradeAll("store@1");
    expect(gradedRuns(await gradeAll("store@1"))).toEqual(["create", "read"]);
    expect(started()).toHaveLength(2);
    await gradeAll("store@2");
    expect(started()).toHaveLength(4);
  });

  it("knows the node's source on a later visit, which starts no run", async () => {
    await gradeAll("store@1");
    expect((await gradeAll("store@1")).findings.source).toBe("my-store/");
  });

  it.each([
    ["Python", { refusal: "The runs differ.", started: ["create"], graded: [undefined, undefined] }],
    ["C++", { refusal: null, started: ["create", "read"], graded: ["create", "read"] }],
  ])("refuses a node that is not deterministic, unless it is C++: %s", async (nodeLanguage, expected) => {
    language = nodeLanguage;
    api.readDeterminism.mockResolvedValue({ difference: "The runs differ." });
    const grading = await gradeAll("store@1");
    expect({ refusal: grading.refusal, started: started(), graded: gradedRuns(grading) }).toEqual(expected);
  });

  it("stops at a failed request, and can continue from there", async () => {
    const problem = { status: 429 };
    api.stepRun.mockResolvedValueOnce(null).mockRejectedValueOnce(new api.ApiError(problem));
    const grading = await gradeAll("store@1");
    expect([grading.problem, gradedRuns(grading)]).toEqual([problem, ["create", undefined]]);
    await grading.gradeAll();
    expect([grading.problem, started()]).toEqual([null, ["create", "read", "read"]]);
  });

  it("finishes only the current run after it is cancelled", async () => {
    const grading = new CourseGrading("store@1");
    api.stepRun.mockImplementation(async () => grading.cancel());
    await grading.gradeAll();
    expect(gradedRuns(grading)).toEqual(["create", undefined]);
  });
});

describe("grading the built-in store", () => {
  it("runs all scenarios of the course", async () => {
    const grading = await gradeAll();
    const membership = ["singlefailure", "multifailure", "msgdropsinglefailure"];
    expect(gradedRuns(grading)).toEqual([...membership, "create", "delete", "read", "update"]);
    expect(grading.replacedFiles).toEqual([]);
  });

  it("grades a scenario again after an upload has replaced it", async () => {
    await gradeAll();
    api.startRun.mockClear();
    api.readScenarios.mockResolvedValue([{ name: "read", text: "an upload", shipped: false }]);
    const grading = await gradeAll();
    expect([started(), grading.replacedFiles]).toEqual([["read"], ["read.conf"]]);
  });
});
