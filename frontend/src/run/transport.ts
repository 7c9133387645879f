/** How the page reaches the commands. The static site replaces both functions with those of its engine. */
import { io, type ManagerOptions, type Socket, type SocketOptions } from "socket.io-client";
import { ROOT } from "../routing/routes";
import type { ClientEvents, ServerEvents } from "../wire";

export type CommandSocket = Socket<ServerEvents, ClientEvents>;

export const transport = {
  /** `path`: below the server's root, with its query. */
  fetch: (path: string, init: RequestInit = {}): Promise<Response> => fetch(ROOT + path, init),
  connect: (options: Partial<ManagerOptions & SocketOptions> = {}): CommandSocket =>
    io({ path: `${ROOT}/socket.io`, transports: ["websocket", "polling"], tryAllTransports: true, ...options }),
};
