/** The names of a node's two sockets in its data directory. */

/** Takes the lines of the prompt. Users' programs may use it. */
export const LINE_SOCKET_NAME = 'commands.sock';

/** Serves the routes of HTTP without a token, for the shell. */
export const ROUTE_SOCKET_NAME = 'http.sock';
