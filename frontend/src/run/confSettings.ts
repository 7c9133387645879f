/** Reads and changes settings in the text of a scenario (`.conf`) file. */

export const namesNode = (text: string): boolean => /^[ \t]*NODE[ \t]*:/im.test(text);

/** Return the lines of a scenario that state its test. They do not change the run or its id. */
export const testLinesOf = (text: string): string => (text.match(/^[^#\n]*\b(EXPECT|POINTS)\b.*$/gim) ?? []).join("\n");

/** Return the scenario text with `setting` set to `value`. A new setting goes below the `NODE` line or at the top. */
export function withSetting(text: string, setting: string, value: string): string {
  const line = `${setting}: ${value}`;
  const found = new RegExp(`^[ \\t]*${setting}[ \\t]*:.*$`, "im");
  if (found.test(text)) return text.replace(found, () => line);
  const node = /^NODE: \S+$/m;
  return node.test(text) ? text.replace(node, (named) => `${named}\n${line}`) : `${line}\n${text}`;
}
