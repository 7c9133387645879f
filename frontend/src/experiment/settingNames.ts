/** Readable titles for the settings of a scenario. */

const TITLES: Readonly<Record<string, string>> = {
  MAX_NNB: "Peers",
  SINGLE_FAILURE: "One crash or many",
  DROP_MSG: "Message loss on or off",
  MSG_DROP_PROB: "Message loss rate",
  CRUD_TEST: "Test of the store",
  TICKS: "Length of the run",
  STARTS_PER_TICK: "Peers that start per tick",
  MEMBERSHIP: "How heartbeats spread",
  FANOUT: "Gossip targets per tick",
  T_FAIL: "Ticks until suspicion",
  T_CLEANUP: "Ticks until removal",
  REPLICAS: "Copies of each key",
  READ_QUORUM: "Read quorum size",
  WRITE_QUORUM: "Write quorum size",
  VIRTUAL_NODES: "Ring positions per peer",
  OPERATION_TIMEOUT: "Ticks until a timeout",
  KEYS: "Keys that are created",
  RULES: "Version of the simulator",
  ALLOW: "Assumptions that may be broken",
  STORE: "Correct or buggy store",
};

/** Return a setting's title, such as "Peers (MAX_NNB)" for `MAX_NNB`. A key without a title is returned unchanged. */
export const settingTitle = (key: string): string => (key in TITLES ? `${TITLES[key]} (${key})` : key);

/** Return whether `key` is a name in a scenario's text, such as `$loss`, and not a setting. */
export const isName = (key: string): boolean => key.startsWith("$");
