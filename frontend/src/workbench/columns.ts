/**
 * Decides which small panels go to the left and to the right of the main view, and in which order.
 *
 * A style sheet could move the panels too, but the Tab key would then not follow the order on the screen.
 */

export type PartName = "grade" | "selected" | "faults" | "events" | "output" | "members";

export interface Columns {
  /** Empty if all panels share one column. On a phone, these panels are above the main view. */
  readonly left: readonly PartName[];
  readonly right: readonly PartName[];
}

export interface PageFacts {
  /** The width of the run's page. On the static site, an editor may take the rest of the window. */
  readonly widthRem: number;
  /** Whether the window is too low for all panels in one column. */
  readonly isLow: boolean;
  readonly isPhone: boolean;
  readonly hasExercise: boolean;
  /** Whether the scenario is open, which covers the left column. */
  readonly isLeftCovered: boolean;
  readonly hasTest: boolean;
  readonly hasExpectations: boolean;
  /** Whether the picture is much wider than high, so that it needs the space of a column. */
  readonly needsWideRing: boolean;
  readonly hasLists: boolean;
  readonly hasClients: boolean;
}

/** From this width on, three columns leave enough space for any ring. `Layout.svelte` uses the same value. */
const WIDE_REM = 68;
/** Below this width, the fault buttons do not fit between two columns. */
const MIN_THREE_COLUMNS_REM = 55;

export function arrangeColumns(page: PageFacts): Columns {
  if (page.isPhone && page.hasExpectations && !page.hasExercise)
    return { left: ["grade"], right: ["selected", "output", "events", "faults", "members"] };
  const minWidthRem = page.isLow && !page.needsWideRing ? MIN_THREE_COLUMNS_REM : WIDE_REM;
  if (page.hasExercise || page.widthRem < minWidthRem) {
    const isGradeFirst = page.hasTest && !page.isPhone && !page.hasExercise;
    const first: PartName[] = isGradeFirst ? ["grade", "selected", "output"] : ["selected", "output", "grade"];
    return { left: [], right: [...first, "events", "faults", "members"] };
  }
  if (!page.hasLists) return { left: ["selected", "faults", "events"], right: ["grade", "output"] };
  if (page.isLeftCovered) return { left: ["selected", "faults", "output"], right: ["grade", "events"] };
  // A failure detector has few events, and its Grade also lists each guarantee. So the matrix fits better on the left.
  if (page.isLow && !page.hasClients)
    return { left: ["selected", "faults", "members", "events", "output"], right: ["grade"] };
  return { left: ["selected", "faults", "events", "output"], right: ["grade", "members"] };
}
