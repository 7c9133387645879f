/** Tracks the user's files that were passed to `ringscope serve`. The server sends an update whenever one is saved. */
import { IS_SITE } from "../routing/routes";
import type { RunInfo, ServedFile } from "../wire";
import { isProblem, readFiles } from "./api";
import { type CommandSocket, transport } from "./transport";

const nameIn = (reference: string | null): string | undefined => reference?.split("@")[0];

class ServedFiles {
  /** The served files, or null if no list has been received. */
  all: readonly ServedFile[] | null = $state.raw(null);
  /** Whether `followIfAny` has finished its first lookup of the served files. */
  isKnown = $state(false);
  /**
   * The name of the node chosen on the start page. It is null for the built-in store, and undefined before any choice.
   */
  choice: string | null | undefined = $state();
  /** The served files that define nodes. This is empty on the static site, where the editor holds the user's nodes. */
  readonly named = $derived(IS_SITE ? [] : (this.all ?? []).filter(({ source }) => source));
  /** The served node that the start page runs and grades, or null for the built-in store. */
  readonly own = $derived(
    this.choice === null ? null : (this.named.find(({ name }) => name === this.choice) ?? this.named[0] ?? null),
  );
  private socket: CommandSocket | null = null;

  /** Subscribe to changes of the served files. The subscription is renewed if the server restarts. */
  follow(): void {
    if (this.socket) return;
    const socket = transport.connect({ forceNew: true });
    socket.on("connect", () =>
      socket.emit("follow", {}, (answer) => (this.all = isProblem(answer) ? [] : answer.files)),
    );
    socket.on("files", ({ files }) => (this.all = files));
    this.socket = socket;
  }

  /** Subscribe to changes only if the server has served files. Most servers have none, so this saves a socket. */
  async followIfAny(): Promise<void> {
    const listed = await (this.socket ? null : readFiles().catch(() => null));
    if (listed?.files.length) {
      this.all = listed.files;
      this.follow();
    }
    this.isKnown = true;
  }

  /** Return the served file that defines the node `name`, even if that file has never loaded successfully. */
  ofNode(name: string): ServedFile | undefined {
    return this.all?.find(({ file, node }) => nameIn(node) === name || file === `${name}.py`);
  }

  /** Return whether a run's peers run a node from a served file, as opposed to an example or the built-in store. */
  isOwn = (info: RunInfo | null | undefined): boolean => Boolean(info?.node && this.ofNode(info.node.name));

  /** Return the served files that a run uses, for its node and for its scenario. */
  ofRun(info: RunInfo): ServedFile[] {
    return (this.all ?? []).filter((file) =>
      file.node ? nameIn(file.node) === info.node?.name : file.name === info.name,
    );
  }
}

export const servedFiles = new ServedFiles();
