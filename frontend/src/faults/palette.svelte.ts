/** The state of the list of faults (the "palette"). It is shared, so that other components can open a fault's form. */
import { readFaults, ApiError } from "../run/api";
import type { FaultForm, Problem } from "../wire";

class Palette {
  faults: readonly FaultForm[] = $state.raw([]);
  problem: Problem | null = $state.raw(null);
  /** Whether the menu that contains the list is open. */
  isOpen = $state(false);
  /** The name of the fault whose form is open, or null. */
  chosen: string | null = $state(null);
  /** True from a call of `show` until the palette starts to reveal the fault's form. */
  revealRequested = $state(false);

  /** Fetch the list of faults unless it is already loaded. An API error is stored in `problem`. */
  async load(): Promise<void> {
    if (this.faults.length) return;
    try {
      this.faults = await readFaults();
      this.problem = null;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.problem = error.problem;
    }
  }

  /** Open the menu at the form of the named fault, and make the palette scroll to it and focus it. */
  show(name: string): void {
    this.isOpen = true;
    this.chosen = name;
    this.revealRequested = true;
  }
}

export const palette = new Palette();
