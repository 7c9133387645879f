/** How a stored class is named in a list. */
import { plural } from "../run/phrasing";
import type { StoredClass } from "../wire";

export const titleOf = ({ name, assignments }: StoredClass): string =>
  [assignments.join(" + ").toUpperCase(), name].filter(Boolean).join(": ") || "Class";

export const detailsOf = ({ created, students, corrections, bytes }: StoredClass): string =>
  [
    created ? new Date(created).toLocaleString([], { dateStyle: "medium", timeStyle: "short" }) : "Unknown date",
    plural(students, "student"),
    plural(corrections, "correction"),
    bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`,
  ]
    .map((detail) => detail.replaceAll(" ", "\u00a0"))
    .join(" · ");
