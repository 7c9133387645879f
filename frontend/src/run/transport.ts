/** The page's connection to the server. The static site replaces both functions to reach its in-browser engine. */
import { io, type ManagerOptions, type Socket, type SocketOptions } from "socket.io-client";
import { ROOT } from "../routing/routes";
import type { ClientEvents, ServerEvents } from "../wire";

export type CommandSocket = Socket<ServerEvents, ClientEvents>;

export const SOCKET_OPTIONS = {
  path: `${ROOT}/socket.io`,
  transports: ["websocket", "polling"],
  tryAllTransports: true,
};

export const transport = {
  /** Send an HTTP request. `path` is relative to the server's root, and includes the query string. */
  fetch: (path: string, init: RequestInit = {}): Promise<Response> => fetch(ROOT + path, init),
  connect: (options: Partial<ManagerOptions & SocketOptions> = {}): CommandSocket =>
    io({ ...SOCKET_OPTIONS, ...options }),
};
