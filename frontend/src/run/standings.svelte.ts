/**
 * Fetches the current grade (`Standing`) of a served node in the course's scenarios. C++ points can change until
 * official runs confirm them.
 */
import type { Standing } from "../wire";
import { type ApiError, readStanding, UNAUTHORIZED } from "./api";

/** The HTTP status that means that none of the course's scenarios applies to the node. */
const NO_ASSIGNMENT = 404;
const NEEDS_TOKEN = "The grade appears after a user with the server's token has opened this code.";
const POLL_MILLISECONDS = 400;

const nameIn = (reference: string) => reference.split("@")[0];

/** Return the points earned ("points") or available ("max"), summed over all scenarios. */
export const sumOf = ({ scenarios }: Standing, part: "points" | "max"): number =>
  scenarios.reduce((sum, scenario) => sum + scenario[part], 0);

class Standings {
  /** The error message if the node could not be graded, or null. */
  failure: string | null = $state(null);
  /** The last grade received. It stays on the page while a newly saved version is graded or another run opens. */
  private known: { readonly node: string; readonly standing: Standing } | null = $state.raw(null);

  /** Return the grade of exactly this version of a node (`name@version`), or null if it has not arrived. */
  of(node: string): Standing | null {
    return this.known?.node === node ? this.known.standing : null;
  }

  /** Return the last grade received if it belongs to any version of this node, and null otherwise. */
  latestOf(node: string): Standing | null {
    return this.known && nameIn(this.known.node) === nameIn(node) ? this.known.standing : null;
  }

  /**
   * Fetch a node's grade with `read`, and keep polling while its confirmation is pending. Returns a function that
   * stops the polling.
   */
  follow(node: string, read = readStanding): () => void {
    let isFollowed = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = () =>
      read(node).then(
        (standing) => {
          if (!isFollowed) return;
          this.known = { node, standing };
          if (standing.confirmation?.state === "pending") timer = setTimeout(poll, POLL_MILLISECONDS);
        },
        (error: ApiError) => {
          if (!isFollowed || error.problem.type.endsWith(":outdated")) return;
          this.known = null;
          if (error.problem.status === UNAUTHORIZED) this.failure = NEEDS_TOKEN;
          else if (error.problem.status !== NO_ASSIGNMENT) this.failure = error.message;
        },
      );
    this.failure = null;
    void poll();
    return () => {
      isFollowed = false;
      clearTimeout(timer);
    };
  }
}

export const standings = new Standings();
