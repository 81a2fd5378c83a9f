/** The service that the lock protects. It refuses a request whose fencing token is older than one that it has seen. */

import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { note } from 'wavetank/facts';

/** Leaves out the fencing check. */
const PLANTED_BUG: boolean = true;

let value = 0;
let newestToken = -1;

createServer((request, response) => {
  const token = Number(new URL(request.url ?? '', 'http://counter').searchParams.get('token'));
  function answer(body: string): void {
    if (!PLANTED_BUG && token < newestToken) return void response.writeHead(409).end();
    newestToken = token;
    if (request.method === 'PUT') {
      note({ type: 'written', from: value, to: Number(body) });
      value = Number(body);
    }
    response.end(String(value));
  }
  text(request).then(answer, () => response.destroy());
}).listen(8080, process.env['HOST'] ?? '127.0.0.1');
