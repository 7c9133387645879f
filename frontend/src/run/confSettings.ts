/** Reads and changes settings in the text of a scenario (`.conf`) file. */

/** Return whether the scenario seems to have an `EXPECT` line. Only the server's parser knows for sure. */
export const statesExpectations = (text: string): boolean => /^[ \t]*(AT[ \t].*[ \t])?EXPECT[ \t]/im.test(text);

export const namesNode = (text: string): boolean => /^[ \t]*NODE[ \t]*:/im.test(text);

/** Return the lines of a scenario that state its test. They do not change the run or its id. */
export const testLinesOf = (text: string): string => (text.match(/^[^#\n]*\b(EXPECT|POINTS)\b.*$/gim) ?? []).join("\n");

/**
 * Return the scenario text with `setting` set to `value`.
 *
 * A new setting goes below the `NODE` line or at the top. In a scenario with expectations, it goes at the end.
 */
export function withSetting(text: string, setting: string, value: string): string {
  const line = `${setting}: ${value}`;
  const found = new RegExp(`^[ \\t]*${setting}[ \\t]*[:=].*$`, "im");
  if (found.test(text)) return text.replace(found, () => line);
  // The checks of expectations are named after their lines, so these must keep their numbers.
  if (statesExpectations(text)) return `${text.replace(/\n?$/, "\n")}${line}\n`;
  const node = /^NODE: \S+$/m;
  return node.test(text) ? text.replace(node, (named) => `${named}\n${line}`) : `${line}\n${text}`;
}
