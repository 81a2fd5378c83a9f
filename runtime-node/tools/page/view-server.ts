/**
 * The server of `wavetank view`: the page and the named files, on loopback. The code of a user's system runs in Node and not in the browser,
 * so it needs no bundler and may import whatever Node can.
 */

import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import type { GivenFile } from '../../../sim/page/protocol.js';
import { MAX_FILE_BYTES } from './limits.js';
import type { SystemProcess } from './system-process.js';
import { readPage } from '../../service/http/page-file.js';
import { createHostGate, whyForeign } from '../../service/http/foreign-pages.js';

type Answer = readonly [status: number, type: string, body: string | Uint8Array];

/** @param read gives the files as they are now. It is called each time that the page loads. */
export function createViewServer(read: () => readonly GivenFile[], system?: SystemProcess): Server {
  const page = readPage(system === undefined ? 'view' : 'system');
  const hostGate = createHostGate();
  let files = read();

  const answer = async (request: IncomingMessage): Promise<Answer> => {
    const foreign = whyForeign(hostGate, request);
    if (foreign !== undefined) return [403, 'text/plain', foreign];
    const [path = ''] = (request.url ?? '').split('?');
    if (path === '/') return [200, 'text/html; charset=utf-8', page];
    if (path === '/files') {
      files = read();
      return [200, 'application/json', JSON.stringify(files.map(({ name }) => basename(name)))];
    }
    if (path === '/version')
      return [
        200,
        'text/plain',
        read()
          .reduce((hash, { bytes }) => hash.update(bytes), createHash('sha256'))
          .digest('hex'),
      ];
    const file = files.find((_, place) => path === `/files/${place}`);
    if (file !== undefined) return [200, 'application/octet-stream', file.bytes];
    if (system === undefined || request.method !== 'POST' || !path.startsWith('/sessions/'))
      return [404, 'text/plain', 'There is no such page.'];

    if (!(Number(request.headers['content-length']) <= 1.5 * MAX_FILE_BYTES))
      return [413, 'text/plain', 'The request is too large, or has no length.'];
    return [200, 'application/json', await system.ask(path, await text(request))];
  };

  return createServer((request, response) => {
    void answer(request)
      .catch((error: unknown): Answer => [400, 'text/plain', String(error)])
      .then(([status, type, body]) => {
        response.writeHead(status, {
          'content-type': type,
          'cache-control': 'no-store',
          'x-content-type-options': 'nosniff',
        });
        response.end(body);
      });
  });
}
