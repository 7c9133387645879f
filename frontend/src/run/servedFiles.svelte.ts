/** The files that were named to `ringscope serve`, kept up to date as they are saved. */
import { IS_SITE } from "../routing/routes";
import type { RunInfo, ServedFile } from "../wire";
import { isProblem, readFiles } from "./api";
import { type CommandSocket, transport } from "./transport";

const nameIn = (reference: string | null): string | undefined => reference?.split("@")[0];

class ServedFiles {
  /** null: not known yet. */
  all: readonly ServedFile[] | null = $state.raw(null);
  /** Whether the server has said which files it has. */
  isKnown = $state(false);
  /** The name of the served node that the user chose on the start page; null: the built-in store; undefined: none yet. */
  choice: string | null | undefined = $state();
  /** The nodes that were named to `ringscope serve`. On the static site the editor has the user's nodes instead. */
  readonly named = $derived(IS_SITE ? [] : (this.all ?? []).filter(({ source }) => source));
  /** The node that the start page and the course's grade are about; null: the built-in store. */
  readonly own = $derived(
    this.choice === null ? null : (this.named.find(({ name }) => name === this.choice) ?? this.named[0] ?? null),
  );
  private socket: CommandSocket | null = null;

  /** Follow the files from now on, also through a restart of the server. */
  follow(): void {
    if (this.socket) return;
    const socket = transport.connect({ forceNew: true });
    socket.on("connect", () =>
      socket.emit("follow", {}, (answer) => (this.all = isProblem(answer) ? [] : answer.files)),
    );
    socket.on("files", ({ files }) => (this.all = files));
    this.socket = socket;
  }

  /** Follow the files if there are any: the viewers of most servers need no second socket. */
  async followIfAny(): Promise<void> {
    const listed = await (this.socket ? null : readFiles().catch(() => null));
    if (listed?.files.length) {
      this.all = listed.files;
      this.follow();
    }
    this.isKnown = true;
  }

  /** The file of the node `name`, even if it has never loaded. */
  ofNode(name: string): ServedFile | undefined {
    return this.all?.find(({ file, node }) => nameIn(node) === name || file === `${name}.py`);
  }

  /** Whether the peers of a run have the code of a served file, and not of an example. */
  isOwn = (info: RunInfo | null | undefined): boolean => Boolean(info?.node && this.ofNode(info.node.name));

  /** The files of a run: those of its node and its scenario. */
  ofRun(info: RunInfo): ServedFile[] {
    return (this.all ?? []).filter((file) =>
      file.node ? nameIn(file.node) === info.node?.name : file.name === info.name,
    );
  }
}

export const servedFiles = new ServedFiles();
