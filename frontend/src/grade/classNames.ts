/** How a stored class and its hand-ins are named in a list. */
import { plural } from "../run/phrasing";
import type { HandIn, StoredClass } from "../wire";

const formatTime = (time: string): string =>
  new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });

/** Return the name of a hand-in's files and its time. Work that a release up to 0.15 has stored has neither. */
export const originOf = ({ name, created }: HandIn): string =>
  [name, created && formatTime(created).replaceAll(" ", "\u00a0")].filter(Boolean).join(" · ") ||
  "From an earlier release";

export const titleOf = ({ name, assignments }: StoredClass): string =>
  [assignments.join(" + ").toUpperCase(), name].filter(Boolean).join(": ") || "Class";

export const detailsOf = ({ created, students, corrections, bytes }: StoredClass): string =>
  [
    created ? formatTime(created) : "Unknown date",
    plural(students, "student"),
    plural(corrections, "correction"),
    bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`,
  ]
    .map((detail) => detail.replaceAll(" ", "\u00a0"))
    .join(" · ");
