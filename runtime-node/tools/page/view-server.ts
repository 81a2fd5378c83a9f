/**
 * The server of `wavetank view`: the page and the named files, on loopback. The code of a user's system runs here and not in the browser,
 * so it needs no bundler and may import whatever Node can.
 */

import { createServer, type IncomingMessage, type Server } from 'node:http';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { readValue } from '../../../core/data/tagged-json.js';
import type { GivenFile } from '../../../sim/page/protocol.js';
import type { SourceReader } from '../../../sim/page/source.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { createDriver, type PageRequest } from './driver.js';
import { MAX_FILE_BYTES } from './limits.js';
import { withStoreOnDemand } from './store-on-demand.js';
import { readPage } from '../../service/http/page-file.js';
import { createHostGate, whyForeign } from '../../service/http/foreign-pages.js';

/** Each browser tab has a session. Beyond this number, the least recently used session is dropped. */
const MAX_SESSIONS = 8;

type Answer = readonly [status: number, type: string, body: string | Uint8Array];

export function createViewServer(
  files: readonly GivenFile[],
  system: AnySystem | undefined,
  reader?: SourceReader,
): Server {
  const page = readPage(system === undefined ? 'view' : 'system');
  const hostGate = createHostGate();
  const drivers = new Map<string, ReturnType<typeof createDriver>>();

  const answer = async (request: IncomingMessage): Promise<Answer> => {
    const foreign = whyForeign(hostGate, request);
    if (foreign !== undefined) return [403, 'text/plain', foreign];
    const [path = ''] = (request.url ?? '').split('?');
    if (path === '/') return [200, 'text/html; charset=utf-8', page];
    if (path === '/files')
      return [200, 'application/json', JSON.stringify(files.map(({ name }) => basename(name)))];
    const file = files.find((_, place) => path === `/files/${place}`);
    if (file !== undefined) return [200, 'application/octet-stream', file.bytes];
    if (system === undefined || request.method !== 'POST' || !path.startsWith('/sessions/'))
      return [404, 'text/plain', 'There is no such page.'];

    if (!(Number(request.headers['content-length']) <= 1.5 * MAX_FILE_BYTES))
      return [413, 'text/plain', 'The request is too large, or has no length.'];
    const question = readValue(await text(request)) as PageRequest;
    const driver = drivers.get(path) ?? createDriver(system, [], reader);
    drivers.delete(path);
    drivers.set(path, driver);
    for (const old of [...drivers.keys()].slice(0, -MAX_SESSIONS)) drivers.delete(old);
    return [
      200,
      'application/json',
      JSON.stringify(await withStoreOnDemand((store) => driver(question, store))),
    ];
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
