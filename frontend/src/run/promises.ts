/** The plain names of the guarantees. Guarantees and Events both use them, so that a reader can match their rows. */
export const PROMISES: Readonly<Record<string, string>> = {
  replicas: "Keys are on their replicas",
  durability: "No confirmed write is lost",
  consistency: "Clients get right answers",
  completeness: "Lists match the live peers",
  accuracy: "No live peer is removed",
  agreement: "All peers see the same ring",
  progress: "Clients get answers in time",
  convergence: "All copies become equal",
  detection: "Crashes are noticed in time",
};
