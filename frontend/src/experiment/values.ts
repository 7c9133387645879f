/** Parses and suggests the lists of values in the experiment form. */
import { groupBy } from "../run/attributes";
import type { NodeSetting } from "../wire";

/** The maximum number of values of the first and of the second setting. More would make the charts unreadable. */
const MAX_POINTS = 30;
export const MAX_CURVES = 6;
export const MAX_VALUES = [MAX_POINTS, MAX_CURVES] as const;
/** The tolerance for floating-point errors, so that a range such as `0 to 0.6 by 0.2` includes its end. */
const EPSILON = 1e-9;

const NUMBER = String.raw`(\d*\.?\d+%?)`;
const RANGE = new RegExp(String.raw`${NUMBER}\s*(?:to|\.{2,3}|[-–…])\s*${NUMBER}(?:\s*(?:by|step)\s*${NUMBER})?`, "gi");

/**
 * Parse a list such as `1, 2, 4 to 10 by 2` into its distinct values. They are sorted if all are numbers.
 *
 * @param maxCount The maximum number of values.
 * @param keepsCase Whether words keep their case, which can matter for a node's constants. Otherwise they are converted
 * to upper case.
 * @throws RangeError with a message for the user, if the list is invalid, empty or too long.
 */
export function parseValues(text: string, maxCount: number, keepsCase = false): string[] {
  if (/(?<![\d.,])0,\d+(?![\d.]|,\d)/.test(text))
    throw new RangeError(
      "Write a decimal number with a point, as in 0.1. In a list, put a space after each comma, as in 0, 1.",
    );
  const words = text
    .normalize("NFKC")
    .replace(/\s+%/g, "%")
    .replace(RANGE, (range, from: string, to: string, by?: string) => expandRange(range, [from, to, by], maxCount))
    .split(/[\s,;[\]]+/)
    .filter(Boolean)
    .map((word) => (!isNaN(+word) ? String(+word) : keepsCase ? word : word.toUpperCase()));
  // `10%` and `0.1` are one value.
  const byValue = groupBy(words, (word) => (areNumbers([word]) ? numberOf(word) : word));
  const values = [...byValue.values()].map(([first]) => first!);
  if (!values.length || values.length > maxCount)
    throw new RangeError(`Enter 1 to ${maxCount} values, such as 2, 4, 8.`);
  return areNumbers(values) ? values.sort((a, b) => numberOf(a) - numberOf(b)) : values;
}

/**
 * Return the values of a range as a list. It has percentages if a part of the range is one, as in `0 to 50% by 10%`.
 *
 * @throws RangeError if the range has fewer than two values.
 */
function expandRange(range: string, parts: [string, string, string | undefined], maxCount: number): string {
  const unit = range.includes("%") ? "%" : "";
  // Among percentages, `10` means 10%, and so does `0.1`.
  const read = (part: string) => (unit && !part.endsWith("%") && +part < 1 ? 100 * +part : parseFloat(part));
  const [from, to, step] = [read(parts[0]), read(parts[1]), read(parts[2] ?? "1")];
  const count = Math.floor((to - from) / step + EPSILON) + 1;
  if (!step || count < 2)
    throw new RangeError(`“${range}” is not a valid range. Write, for example, “2 to 10” or “0 to 0.5 by 0.1”.`);
  const length = Math.min(count, maxCount + 1);
  return Array.from({ length }, (_, i) => `${rounded(from + i * step)}${unit}`).join(" ");
}

/** Remove the errors of floating-point arithmetic, so that three steps of 0.1 give 0.3. */
const rounded = (value: number): number => Number(value.toPrecision(12));

/** Return the number that a value stands for, such as 0.1 for `10%`, or NaN for a word. */
export const numberOf = (value: string): number => (/.%$/.test(value) ? rounded(+value.slice(0, -1) / 100) : +value);

export const areNumbers = (values: readonly string[]): boolean => values.map(numberOf).every(Number.isFinite);

const SUGGESTED: Readonly<Record<string, string>> = {
  MAX_NNB: "10, 20, 40",
  SINGLE_FAILURE: "0, 1",
  DROP_MSG: "0, 1",
  MSG_DROP_PROB: "0 to 0.6 by 0.2",
  MEMBERSHIP: "GOSSIP, ALL_TO_ALL",
  FANOUT: "1 to 3",
  T_FAIL: "4 to 12 by 2",
  T_CLEANUP: "15 to 30 by 5",
  REPLICAS: "2 to 5",
  VIRTUAL_NODES: "1, 4, 16",
  READ_QUORUM: "1 to 3",
  WRITE_QUORUM: "1 to 3",
  OPERATION_TIMEOUT: "5, 10, 20",
};

/**
 * Return a list of values to prefill the form with, or an empty string if the setting has no obvious ones.
 *
 * @param constant The description of the setting, if it is a constant of the user's node.
 */
export function suggestedValues(setting: string, constant?: NodeSetting): string {
  if (!constant) return SUGGESTED[setting] ?? "";
  const { kind, value, choices } = constant;
  if (kind !== "number") return kind === "flag" ? "0, 1" : choices.join(", ") || value;
  const half = /[.e]/.test(constant.default) ? +value / 2 : Math.ceil(+value / 2);
  return [...new Set(+value ? [half, +value, 2 * +value] : [0, 1, 2])].join(", ");
}
