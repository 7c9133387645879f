/** The points of a served node in the course's scenarios. For C++ they change until they are confirmed. */
import type { Standing } from "../wire";
import { type ApiError, readStanding } from "./api";

/** The status with which the server says that no scenario of the course is for this node. */
const NO_ASSIGNMENT = 404;
const POLL_MILLISECONDS = 400;

const nameIn = (reference: string) => reference.split("@")[0];

export const sumOf = ({ scenarios }: Standing, part: "points" | "max"): number =>
  scenarios.reduce((sum, scenario) => sum + scenario[part], 0);

class Standings {
  /** Why the node that is followed could not be graded; null: no error. */
  failure: string | null = $state(null);
  /** The last answer, which stays on the page while a save is graded, and while another run opens. */
  private known: { readonly node: string; readonly standing: Standing } | null = $state.raw(null);

  /** Return the standing of exactly this version; null: it is not known yet. */
  of(node: string): Standing | null {
    return this.known?.node === node ? this.known.standing : null;
  }

  /** Return the standing of this version, or else that of an earlier one. */
  latestOf(node: string): Standing | null {
    return this.known && nameIn(this.known.node) === nameIn(node) ? this.known.standing : null;
  }

  /** Ask for a standing until it is no longer pending. Return a function that stops asking. */
  follow(node: string): () => void {
    let isFollowed = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const ask = () =>
      readStanding(node).then(
        (standing) => {
          if (!isFollowed) return;
          this.known = { node, standing };
          if (standing.confirmation?.state === "pending") timer = setTimeout(ask, POLL_MILLISECONDS);
        },
        (error: ApiError) => {
          if (!isFollowed || error.problem.type.endsWith(":outdated")) return;
          this.known = null;
          if (error.problem.status !== NO_ASSIGNMENT) this.failure = error.message;
        },
      );
    this.failure = null;
    void ask();
    return () => {
      isFollowed = false;
      clearTimeout(timer);
    };
  }
}

export const standings = new Standings();
