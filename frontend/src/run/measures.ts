/** Display titles for the statistics (measures) that the server computes about a run. */

const TITLES: Readonly<Record<string, string>> = {
  suspected: "Ticks from a crash to the first suspicion",
  removed: "Ticks from a crash to the last removal",
  missed: "Crashes not noticed by all peers",
  first_seconds: "Seconds from a crash to the first removal",
  all_seconds: "Seconds from a crash to the last removal",
  false_suspicions: "False suspicions",
  false_removals: "False removals",
  messages: "Messages sent",
  lost: "Messages lost",
  success: "Operations that succeeded",
  failure: "Operations that failed",
  timeout: "Operations that timed out",
  unanswered: "Operations without an answer",
  latency: "Ticks per successful operation",
  reads: "Reads of written keys",
  stale: "Stale reads",
  availability: "Answers per operation (availability)",
  undecided: "Operations with an unknown outcome",
  recovery: "Ticks from a crash until all keys have their copies",
  unrecovered: "Keys that did not get their copies back",
  lost_keys: "Keys lost",
  hops: "Hops per operation",
  most_hops: "Hops of the longest operation",
  errors: "Errors of the node",
};

export const measureTitle = (name: string): string => TITLES[name] ?? name;
