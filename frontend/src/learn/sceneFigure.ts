/** Chooses the large number in the centre of a scene's ring, such as "3 of 5 suspect it". */
import { detectionCaption } from "../ring/caption";
import { leadersOf, termOf } from "../run/attributes";
import { ageOf } from "../run/peers";
import { NOT_LISTED } from "../wire";
import { isOnSide, type Scene } from "./sceneSubject";

/** A large number or short text for the centre of the ring, with a label (`words`) below it. */
export interface SceneFigure {
  readonly figure: string;
  readonly words: string;
  readonly color: string;
}

const NEUTRAL = "var(--text)";
const DOUBTFUL = "var(--suspect-text)";

/** Return the number that sums up the scene's subject, or null if the subject is not a number. */
export function findFigure({ subject, shown, victims, members }: Scene): SceneFigure | null {
  switch (subject.kind) {
    case "batch": {
      const total = subject.operations.length;
      const unanswered = subject.operations.filter(({ outcome }) => outcome === "timeout" || outcome === "lost").length;
      if (unanswered)
        return { figure: `${unanswered} of ${total}`, words: "without an answer", color: "var(--failed)" };
      return { figure: String(total), words: "operations", color: "var(--accent)" };
    }
    case "detection": {
      const { main, details, tone } = detectionCaption(subject.detection);
      return { figure: main, words: details[0]!, color: tone === "plain" ? NEUTRAL : DOUBTFUL };
    }
    case "newcomer": {
      const others = members.filter((member) => member !== subject.peer);
      const listing = others.filter((member) => ageOf(shown, member, subject.peer) !== NOT_LISTED);
      return { figure: `${listing.length} of ${others.length}`, words: `list peer ${subject.peer}`, color: NEUTRAL };
    }
    case "suspicion": {
      const words = victims.length > 1 ? "suspect them" : "suspect it";
      return { figure: `${subject.suspectingCount} of ${members.length}`, words, color: DOUBTFUL };
    }
    case "memberLists": {
      const count = shown.peers.filter(({ state, suspected_by }) => state === "member" && suspected_by).length;
      const words = count === 1 ? "is suspected" : "are suspected";
      return { figure: `${count} of ${members.length}`, words, color: DOUBTFUL };
    }
    case "operation":
    case "key":
    case "group":
      return null;
  }
}

/** Return the figure for a centre that has nothing else to show: the leader, or else the number of live members. */
export function groupFigure(scene: Scene): SceneFigure {
  const { run, shown, members } = scene;
  const leaders = leadersOf(shown, run.role)?.filter((peer) => isOnSide(scene, peer));
  if (!leaders) {
    const hasLostPeers = shown.peers.some(({ state }) => state === "failed" || state === "left");
    const noun = members.length === 1 ? "peer" : "peers";
    return { figure: members.length.toLocaleString("en"), words: hasLostPeers ? "alive" : noun, color: NEUTRAL };
  }
  if (!leaders.length) return { figure: "no", words: "leader", color: DOUBTFUL };
  if (leaders.length > 1) return { figure: String(leaders.length), words: "leaders", color: DOUBTFUL };
  const term = termOf(shown, leaders[0]!);
  return { figure: `peer ${leaders[0]}`, words: term ? `leads in ${term}` : "leads", color: NEUTRAL };
}
