/** A small HTTP server for JSON. A handler that throws gives the status 500. */

import { createServer, type Server } from 'node:http';
import { text } from 'node:stream/consumers';

export function serve<Body>(handle: (body: Body, path: string) => unknown): Server {
  return createServer((request, response) => {
    text(request)
      .then((body) => handle(JSON.parse(body || '{}') as Body, request.url ?? '/'))
      .then(
        (answer) => response.end(JSON.stringify(answer)),
        (error: Error) => {
          console.log(error.message);
          response.writeHead(500).end();
        },
      );
  }).listen(80);
}
