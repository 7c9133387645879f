/** Sends the staff's decisions about a class to the server, so that each click has its effect once. */
import { chooseForClass } from "../run/api";
import { showToast } from "../ui/toasts.svelte";
import type { LogGrading, StaffChoices } from "../wire";

/** Saves changed choices of a class, and resolves to whether the server has accepted them. */
export type Choose = (changes: Partial<StaffChoices>) => Promise<boolean>;

/** The ids of the classes for which a change is being saved. */
const saving = new Set<string>();

/**
 * Save `changes`, and call `onchange` with the updated class. Resolves to false, with a toast, if that fails.
 *
 * A change is ignored while another one is being saved. It would be based on outdated choices, and the server would
 * take it for a change in another window.
 */
export async function saveChoices(
  grading: LogGrading,
  changes: Partial<StaffChoices>,
  onchange: (grading: LogGrading) => void,
): Promise<boolean> {
  if (saving.has(grading.id)) return false;
  saving.add(grading.id);
  try {
    onchange(await chooseForClass(grading, changes));
    return true;
  } catch (error) {
    showToast((error as Error).message, "Not changed", "bad");
    return false;
  } finally {
    saving.delete(grading.id);
  }
}
