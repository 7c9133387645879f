/** Predefined experiments. Each states only a question, and the answer is computed from its runs. */

export interface ReadyQuestion {
  /** The question, as shown on its button. */
  readonly ask: string;
  /** A short description of the experiment. */
  readonly how: string;
  readonly scenario: string;
  readonly setting: string;
  readonly values: string;
  /** The measures that answer the question. They are shown before the others. */
  readonly measures: readonly string[];
}

export const READY_SEEDS = 10;

export const READY_QUESTIONS: readonly ReadyQuestion[] = [
  {
    ask: "Does waiting longer prevent false alarms?",
    how: "Messages are lost and one peer crashes. The others wait 2 to 6 ticks before they suspect a silent peer.",
    scenario: "msgdropsinglefailure",
    setting: "T_FAIL",
    values: "2 to 6",
    measures: ["false_suspicions", "suspected"],
  },
  {
    ask: "Does it help to gossip to more peers?",
    how: "One peer crashes. Each peer gossips to 1, 2, 3 or 4 other peers per tick.",
    scenario: "singlefailure",
    setting: "FANOUT",
    values: "1 to 4",
    measures: ["removed", "messages"],
  },
  {
    ask: "Do more copies keep a key readable?",
    how: "A key is read while its replicas crash. The store keeps 3 to 5 copies of each key.",
    scenario: "read",
    setting: "REPLICAS",
    values: "3 to 5",
    measures: ["timeout", "messages"],
  },
];
