import { StringStream } from "@codemirror/language";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Checker } from "../src/editor/checker.svelte";
import { conf } from "../src/editor/codeEditor";
import { findOffer, wordKindAt } from "../src/editor/confCompletion";
import type { NodeInfo } from "../src/wire";
import { Draft, draftOf, saveEdits, loadEdits, moveEdits } from "../src/editor/draft.svelte";
import { diffLines, changedLineCount, nextDueLine, findDivergence, tickOf } from "../src/editor/confLines";
import type { CheckedConf, ConfWord } from "../src/wire";
import { info } from "./fixtures";

const stored = new Map<string, string>();
beforeEach(() => {
  stored.clear();
  vi.stubGlobal("localStorage", {
    getItem: (name: string) => stored.get(name) ?? null,
    setItem: (name: string, value: string) => void stored.set(name, value),
    removeItem: (name: string) => void stored.delete(name),
  });
});

/** The tokens of a line, with their styles. */
function tokens(line: string): string[] {
  const stream = new StringStream(line, 4, 2);
  const place = conf.startState!(2);
  const found: string[] = [];
  while (!stream.eol()) {
    stream.start = stream.pos;
    const style = conf.token(stream, place);
    if (style) found.push(`${style} ${stream.current()}`);
  }
  return found;
}

describe("the tokens of a .conf", () => {
  it.each([
    ["# a remark AT 3 FAIL 1", ["comment # a remark AT 3 FAIL 1"]],
    ["MAX_NNB: 10", ["propertyName MAX_NNB", "punctuation :", "number 10"]],
    ["CRUD_TEST: READ # why", ["propertyName CRUD_TEST", "punctuation :", "atom READ", "comment # why"]],
    ["AT 120 FAIL 3", ["keyword AT", "meta 120", "keyword FAIL", "number 3"]],
    [
      "AT 9 CUT FROM 1-3 TO OTHERS until 20",
      [
        "keyword AT",
        "meta 9",
        "keyword CUT",
        "operatorKeyword FROM",
        "number 1-3",
        "operatorKeyword TO",
        "operatorKeyword OTHERS",
        "operatorKeyword until",
        "number 20",
      ],
    ],
    [
      'AT 1 CREATE "my # key" v VIA 4',
      ["keyword AT", "meta 1", "keyword CREATE", 'string "my # key"', "string v", "operatorKeyword VIA", "number 4"],
    ],
    ["AT 1 PARTITION 1,2|3", ["keyword AT", "meta 1", "keyword PARTITION", "number 1,2", "punctuation |", "number 3"]],
    [
      "AT 1 READ k EXPECT value 7 or timeout",
      [
        "keyword AT",
        "meta 1",
        "keyword READ",
        "string k",
        "keyword EXPECT",
        "atom value",
        "number 7",
        "operatorKeyword or",
        "atom timeout",
      ],
    ],
    [
      "AT 1 EXPECT all WITHIN 4",
      ["keyword AT", "meta 1", "keyword EXPECT", "atom all", "operatorKeyword WITHIN", "number 4"],
    ],
    ["EXPECT members 3 # why", ["keyword EXPECT", "atom members", "number 3", "comment # why"]],
  ])("%s", (line, words) => {
    expect(tokens(line)).toEqual(words);
  });

  it("end in any text: the tokenizer always advances", () => {
    for (const line of ["AT", "AT x", 'AT 1 READ "open', ": :", '"', "AT 1 PARTITION |||", "a#b", "\t#"])
      expect(() => tokens(line)).not.toThrow();
  });
});

describe("the completion of expectations", () => {
  const wordsOf = (kind: ConfWord["kind"], ...words: string[]): ConfWord[] =>
    words.map((word) => ({ word, kind, example: word, meaning: "" }));
  const WORDS = [
    ...wordsOf("key", "POINTS"),
    ...wordsOf("verb", "READ"),
    ...wordsOf("keyword", "UNTIL", "EXPECT", "WITHIN"),
    ...wordsOf("answer", "success", "no success", "timeout"),
    ...wordsOf("condition", "peer 3 is up", "key tea has 3 copies"),
  ];

  it.each([
    ["EX", "EX", ["POINTS", "EXPECT", "AT"]],
    ["AT 5 ", "", ["READ", "EXPECT"]],
    ["AT 5 READ k E", "E", ["UNTIL", "EXPECT"]],
    ['AT 5 READ "a EXPECT b" E', "E", ["UNTIL", "EXPECT"]],
    ["AT 5 READ k EXPECT ", "", ["success", "no success", "timeout"]],
    ["AT 5 READ k EXPECT no s", "no s", ["no success"]],
    ["AT 5 READ k EXPECT success or t", "t", ["timeout"]],
    ["EXPECT ", "", ["peer 3 is up", "key tea has 3 copies"]],
    ["AT 5 EXPECT members 3 and not key t", "key t", ["key tea has 3 copies"]],
    ["AT 5 EXPECT members 3 W", "W", ["WITHIN"]],
  ])("after %j replaces %j", (before, typed, labels) => {
    const offer = findOffer(before, WORDS, false)!;
    expect([offer.typed, offer.options.map(({ label }) => label)]).toEqual([typed, labels]);
  });

  it.each([
    "AT 5 READ k EXPECT success",
    "EXPECT key milk has 3 copies",
    "EXPECT members 3 W",
    "AT 5 EXPECT peer 4 is u",
  ])("offers nothing after %j, so that Enter changes no word", (before) =>
    expect(findOffer(before, WORDS, false)).toBeNull(),
  );
});

describe("the lines of a .conf", () => {
  it("have a tick if they begin with AT", () => {
    expect(["AT 120 FAIL 3", "  at 7 HEAL", "# AT 3", "AT x", "MAX_NNB: 10"].map(tickOf)).toEqual([
      120,
      7,
      null,
      null,
      null,
    ]);
  });

  it("that are due next are found in any order", () => {
    const text = "AT 50 HEAL\nAT 20 FAIL 1\nAT 20 FAIL 2\nTICKS: 90";
    expect([0, 20, 21, 50, 51].map((tick) => nextDueLine(text, tick))).toEqual([2, 2, 1, 1, null]);
  });

  it.each([
    ["a\nb", "a\nb", [], 0],
    ["a\nb", "a\nx\nb", [2], 0],
    ["a\nb\nc", "a\nc", [], 1],
    ["a\nb\nc", "a\nB\nc\nd", [2, 4], 1],
    ["x\na\nb\nc", "a\nb\nc\nx", [4], 1],
  ])("%j and %j: added and removed lines", (before, after, added, removed) => {
    expect(diffLines(before, after)).toEqual({ added, removed });
  });

  it("count once when they are replaced", () => {
    expect(changedLineCount("a\nb\nc", "a\nB\nc")).toBe(1);
  });
});

describe("an edited scenario diverges from its run", () => {
  const own = "MAX_NNB: 3\nAT 20 FAIL 1\nAT 50 HEAL\n";
  it.each([
    ["at a new line", `${own}at 30 PAUSE 2\nAT 60 FAIL 3\n`, { tick: 30, what: "PAUSE 2" }],
    ["at a removed line", "MAX_NNB: 3\nAT 50 HEAL\n", { tick: 20, what: "without FAIL 1" }],
    ["at a changed line", own.replace("50", "40"), { tick: 40, what: "HEAL" }],
    ["nowhere, if only comments differ", `# why\n${own}\n`, null],
    ["nowhere, if only expectations differ", `${own}AT 30 EXPECT members 2\nEXPECT members 2\nPOINTS: 5\n`, null],
    [
      "at an operation, whatever it expects",
      `${own}AT 9 EXPECT members 3\nAT 30 READ k EXPECT failure`,
      { tick: 30, what: "READ k" },
    ],
    ["nowhere, if a setting differs", own.replace("3", "5"), null],
  ])("%s", (_, text, found) => {
    expect(findDivergence(own, text)).toEqual(found);
  });
});

describe("completion after", () => {
  it.each([
    ["", "key"],
    ["MAX_NNB: 10 SE", "key"],
    ["AT 120 ", "verb"],
    ["AT 120 CU", "verb"],
    ["AT 120 CUT FROM 1 T", "keyword"],
    ["AT 12", null],
    ["# TIC", null],
  ])("%j: %s", (before, kind) => {
    expect(wordKindAt(before)).toBe(kind);
  });
});

describe("a draft", () => {
  it("follows its run, and highlights the new lines", () => {
    const draft = new Draft("read", "MAX_NNB: 3\n");
    draft.follow("MAX_NNB: 3\n# injected\nAT 7 FAIL 1\n");
    expect(draft.text).toBe("MAX_NNB: 3\n# injected\nAT 7 FAIL 1\n");
    expect(draft.addedLines).toEqual([2, 3]);
    expect(draft.isEdited).toBe(false);
  });

  it("keeps its edits when the run has new lines, and can add these", () => {
    const draft = new Draft("read", "MAX_NNB: 3\n");
    draft.text = "MAX_NNB: 5\n";
    draft.follow("MAX_NNB: 3\nAT 7 FAIL 1\n");
    expect(draft.text).toBe("MAX_NNB: 5\n");
    expect(draft.newLines).toEqual(["AT 7 FAIL 1"]);
    draft.mergeNewLines();
    expect(draft.text).toBe("MAX_NNB: 5\nAT 7 FAIL 1\n");
    expect(draft.newLines).toEqual([]);
    expect(draft.isEdited).toBe(true);
    expect(draft.changedLines).toBe(1);
  });

  it("can be reverted to the run's text", () => {
    const draft = new Draft("read", "MAX_NNB: 3\n");
    draft.text = "";
    draft.follow("MAX_NNB: 3\nAT 7 FAIL 1\n");
    draft.revert();
    expect(draft.text).toBe("MAX_NNB: 3\nAT 7 FAIL 1\n");
    expect(draft.isEdited).toBe(false);
  });

  it("passes its edits on to a branch", () => {
    const parent = draftOf(info({ id: "parent", conf: "MAX_NNB: 3\n" }));
    parent.text = "MAX_NNB: 5\n";
    const branch = draftOf(info({ id: "branch", parent: "parent", conf: "MAX_NNB: 3\nAT 7 FAIL 1\n" }));
    expect(branch.text).toBe("MAX_NNB: 5\n");
    expect(branch.newLines).toEqual(["AT 7 FAIL 1"]);
    expect(draftOf(info({ id: "other", conf: "MAX_NNB: 3\n" })).isEdited).toBe(false);
  });

  it("is not edited if the run has the same text", () => {
    const written = { name: "read", base: "MAX_NNB: 3\n", text: "MAX_NNB: 5" };
    expect(new Draft("read", "MAX_NNB: 3\n", written).isEdited).toBe(true);
    expect(new Draft("read", "MAX_NNB: 5\n", written).isEdited).toBe(false);
  });

  it("is restored from the browser's storage until it is reverted", () => {
    const draft = new Draft("read", "MAX_NNB: 3\n");
    draft.text = "MAX_NNB: 5\n";
    saveEdits("run", draft.edits);
    expect(new Draft("read", "MAX_NNB: 3\nAT 7 FAIL 1\n", loadEdits("run")).newLines).toEqual(["AT 7 FAIL 1"]);
    draft.revert();
    saveEdits("run", draft.edits);
    expect(loadEdits("run")).toBe(null);
  });

  it("gets the rules that release 0.6.0 did not save", () => {
    const [base, injected] = ["MAX_NNB: 3\nSEED: 4\n", "# by hand\nAT 7 FAIL 1\n"];
    saveEdits("old", { name: "read", base: base + injected, text: `${base}AT 9 FAIL 2\n${injected}` });
    const draft = draftOf(info({ id: "old", conf: `${base}RULES: 6\n${injected}` }));
    expect(draft.newLines).toEqual([]);
    expect(draft.text).toBe(`${base}AT 9 FAIL 2\nRULES: 6\n${injected}`);
    expect(draft.changedLines).toBe(1);
  });

  it("stays in the storage however many newer ones there are", () => {
    for (let i = 0; i <= 100; i++) saveEdits(`run ${i}`, { name: "read", base: "", text: String(i) });
    expect(loadEdits("run 0")?.text).toBe("0");
  });

  it("moves to the run of newly saved code, and then names that code", () => {
    const runOf = (reference: string) =>
      info({ id: reference, conf: `NODE: ${reference}\n`, node: { reference } as NodeInfo });
    const [before, after] = [runOf("store@1"), runOf("store@2")];
    draftOf(before).text += "AT 9 FAIL 2\n";
    moveEdits(before, after);
    const edited = "NODE: store@2\nAT 9 FAIL 2\n";
    expect([draftOf(after).text, draftOf(after).newLines]).toEqual([edited, []]);
    expect([loadEdits(before.id), loadEdits(after.id)?.text]).toEqual([null, edited]);
  });
});

describe("checking while the user types", () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());
  const checked = (run_id: string): CheckedConf => ({
    constants: [],
    names: [],
    notes: [],
    problems: [],
    run_id,
    peers: 3,
    ticks: 9,
    seed: 1,
  });

  it("sends one request for continuous input", async () => {
    const ask = vi.fn((_: string, text: string) => Promise.resolve(checked(text)));
    const checker = new Checker(ask);
    for (const text of ["M", "MA", "MAX"]) checker.check("mine", text);
    await vi.runAllTimersAsync();
    expect(ask.mock.calls).toEqual([["mine", "MAX"]]);
    expect([checker.result?.run_id, checker.checkedText]).toEqual(["MAX", "MAX"]);
  });

  it("drops a late answer to an older text", async () => {
    const answers: ((value: CheckedConf) => void)[] = [];
    const checker = new Checker(() => new Promise((resolve) => answers.push(resolve)));
    checker.check("mine", "old");
    await vi.runAllTimersAsync();
    checker.check("mine", "new");
    await vi.runAllTimersAsync();
    answers[1]!(checked("new"));
    answers[0]!(checked("old"));
    await vi.runAllTimersAsync();
    expect(checker.result?.run_id).toBe("new");
  });
});
