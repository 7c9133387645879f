/** Warns, before an action is added, that it changes what the course's checks assume. The server lists the premises. */
import { typedWord, wordsOf } from "../run/peerActions";
import { joinWords } from "../run/phrasing";
import { checksOf, stateOf } from "../run/score";
import { OPERATIONS, type Premise, type RunGrade, type RunInfo } from "../wire";

/** A run at its cursor. */
interface GradedRun {
  readonly info: Pick<RunInfo, "premises"> | null;
  readonly grade: RunGrade | null;
}

/** More checks than this are counted, and not named. */
const MAX_NAMED_CHECKS = 2;

/** Return the warning for an action whose scenario line begins with `line`, or "" if it cannot affect any check. */
export function premiseWarning(line: string, { info, grade }: GradedRun): string {
  // A fault after the end continues the run, whose grade stays.
  if (!grade || grade.final) return "";
  const affectedBy = ({ checks, outlasts_test }: Premise) =>
    checksOf(grade).filter((check) => {
      const state = stateOf(check);
      return checks.includes(check.id) && (state === "pending" || (state === "passed" && outlasts_test));
    });
  const [verb = "", key = ""] = wordsOf(line);
  // A page that release 0.13 has saved has no `keys`.
  const matches = ({ verbs, keys }: Premise) =>
    verbs.includes(verb.toUpperCase()) && (!keys?.length || keys.includes(typedWord(key)));
  const premises = (info?.premises ?? []).filter((premise) => matches(premise) && affectedBy(premise).length);
  const first = premises.find(({ is_certain }) => is_certain) ?? premises[0];
  if (!first) return "";
  const names = premises
    .filter(({ text, is_certain }) => text === first.text && is_certain === first.is_certain)
    .flatMap(affectedBy)
    .map(({ title }) => `“${title}”`);
  const which = names.length > MAX_NAMED_CHECKS ? `up to ${names.length} checks` : joinWords(names);
  const effect = `${first.is_certain ? "will" : "may"} turn grey and no longer apply`;
  const action = verb.toLowerCase() in OPERATIONS ? "operation" : "fault";
  const scope = first.keys?.length ? " on its own keys" : "";
  return `The course's test ${first.text}${scope}. After this ${action}, ${which} ${effect}, even with correct code.`;
}

/** Return a button's `tooltip`, followed by the warning for the fault `line` if there is one. */
export const withPremiseWarning = (tooltip: string, line: string, run: GradedRun): string =>
  [tooltip, premiseWarning(line, run)].filter(Boolean).join(".\n");
