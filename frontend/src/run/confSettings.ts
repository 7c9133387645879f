/** Settings in the text of a `.conf`. */

export const namesNode = (text: string): boolean => /^[ \t]*NODE[ \t]*:/im.test(text);

/** Return the text with a setting changed or added. */
export function withSetting(text: string, setting: string, value: string): string {
  const line = `${setting}: ${value}`;
  const found = new RegExp(`^[ \\t]*${setting}[ \\t]*:.*$`, "im");
  return found.test(text) ? text.replace(found, () => line) : `${line}\n${text}`;
}
