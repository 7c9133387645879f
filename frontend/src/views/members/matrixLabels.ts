/** Chooses the rows or columns of the membership matrix that get a number, so that no two numbers run together. */

const STEPS = [1, 2, 5, 10, 20, 50, 100, 200, 500];

/**
 * Return the indices to label: the highlighted ones, then those at a round step, then the first, as far as they fit.
 *
 * @param extents The space that each label needs along the axis, including a gap, in pixels.
 * @param cellSize The size of one cell, in pixels.
 */
export function chooseLabels(extents: readonly number[], cellSize: number, highlighted: readonly number[]): number[] {
  const areApart = (a: number, b: number) => Math.abs(a - b) * cellSize >= (extents[a]! + extents[b]!) / 2;
  const indicesAt = (step: number) =>
    Array.from({ length: Math.floor(extents.length / step) }, (_, i) => (i + 1) * step - 1);
  const regular = STEPS.map(indicesAt).find((indices) =>
    indices.slice(1).every((next, i) => areApart(indices[i]!, next)),
  );
  const chosen: number[] = [];
  for (const index of [...highlighted, ...(regular ?? []), 0])
    if (chosen.every((other) => areApart(other, index))) chosen.push(index);
  return chosen.sort((a, b) => a - b);
}
