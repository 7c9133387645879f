/** Ranks the questions of a lecture by difficulty. */
import type { PollResult } from "../wire";

/** Return the number of votes for all choices together. */
export const total = (votes: readonly number[]): number => votes.reduce((sum, count) => sum + count, 0);

/**
 * Return the revealed questions that have votes, the hardest first. `share` is the fraction of right votes. `mistake`
 * is the index of the most common wrong choice, or -1 if all votes are right.
 */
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
