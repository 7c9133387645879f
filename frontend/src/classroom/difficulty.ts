/** How hard the questions of a lecture were. */
import type { PollResult } from "../wire";

export const total = (votes: readonly number[]): number => votes.reduce((sum, count) => sum + count, 0);

/** Return the revealed questions that have votes, the hardest first. `mistake`: the most common wrong choice, or -1. */
export function byDifficulty(results: readonly PollResult[]) {
  return results
    .filter(({ poll, votes }) => poll.right !== null && total(votes))
    .map(({ poll, votes, scene }) => {
      const wrong = votes.map((count, i) => (i === poll.right ? 0 : count));
      return {
        poll,
        votes,
        scene,
        share: votes[poll.right!]! / total(votes),
        mistake: wrong.indexOf(Math.max(1, ...wrong)),
      };
    })
    .sort((a, b) => a.share - b.share);
}
