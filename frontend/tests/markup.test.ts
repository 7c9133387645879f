import { describe, expect, it } from "vitest";
import { splitCaption } from "../src/learn/scene";
import { paragraphs } from "../src/ui/Prose.svelte";

describe("the markup of lessons", () => {
  it("separates paragraphs at empty lines and joins wrapped lines", () => {
    expect(paragraphs("One\nline.\n\n\nAnother.\n")).toEqual([
      [{ kind: "text", text: "One line." }],
      [{ kind: "text", text: "Another." }],
    ]);
  });

  it("has emphasis and code, and nothing else", () => {
    expect(paragraphs("a *peer* holds `milk`, 2 * 3")[0]).toEqual([
      { kind: "text", text: "a " },
      { kind: "strong", text: "peer" },
      { kind: "text", text: " holds " },
      { kind: "code", text: "milk" },
      { kind: "text", text: ", 2 * 3" },
    ]);
  });
});

describe("a scene", () => {
  it("has its first paragraph as the headline, unless a lesson begins with a long one", () => {
    const long = "word ".repeat(30);
    expect(splitCaption("One.\n\nTwo.\n\nThree.", "workbench")).toEqual(["One.", "Two.\n\nThree."]);
    expect(splitCaption(long, "workbench")).toEqual(["", long]);
    expect(splitCaption(long, "story")).toEqual([long, ""]);
  });
});
