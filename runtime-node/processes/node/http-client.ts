/** Node's own HTTP client, with agents that open simulated sockets. */

import http from 'node:http';
import { urlToHttpOptions } from 'node:url';
import { current } from './process.js';
import { connectSecurely } from './servers.js';
import { connect, type Socket } from './socket.js';

export class HttpAgent extends http.Agent {
  override createConnection(options: object): Socket {
    return connect(options);
  }
}

export class HttpsAgent extends HttpAgent {
  defaultPort = 443;
  protocol = 'https:';

  override createConnection(options: object): Socket {
    return connectSecurely(options);
  }
}

const GLOBAL_AGENT = { keepAlive: true, scheduling: 'lifo', timeout: 5_000 } as const;

/** The client's part of `http` or `https`, for one process. */
export function clientModule(Agent: typeof HttpAgent): Record<string, unknown> {
  function request(...args: unknown[]): http.ClientRequest {
    const url =
      typeof args[0] === 'string' || args[0] instanceof URL ? urlToHttpOptions(new URL(args[0])) : {};
    const given = args.find((arg) => typeof arg === 'object' && !(arg instanceof URL)) as
      http.RequestOptions | undefined;
    if (given?.socketPath !== undefined)
      current().refuse(`the Unix socket ${given.socketPath}`, 'Use a TCP port.');
    const listener = args.find((arg) => typeof arg === 'function') as (() => void) | undefined;
    return new http.ClientRequest({ ...url, ...given, _defaultAgent: module.globalAgent }, listener);
  }
  const module = {
    Agent,
    globalAgent: new Agent(GLOBAL_AGENT),
    request,
    get: (...args: unknown[]) => request(...args).end(),
  };
  return module;
}
