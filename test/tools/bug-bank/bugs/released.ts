/** Mistakes that refuse what an earlier release took. They are listed under the test that finds them. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('paging');

export const RELEASED: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/shares.test.ts': [
    bug(
      'session-values-count-as-heap',
      'the values of sessions fill their share of the heap',
      edit('core/actors/coordinator/memory.ts', '(options.sessionValueBytes ?? share)', 'share'),
    ),
  ],
  'test/runtime-node/store/limits/reading.test.ts': [
    bug(
      'read-times-out-behind-itself',
      'a read of many partitions gives up while it waits for its own pages',
      edit('runtime-node/service/http/reading.ts', 'if (!isOldest(entry)) ', ''),
    ),
  ],
  'test/runtime-node/store/limits/waiting-bodies.test.ts': [
    bug(
      'waiting-batch-keeps-text',
      'a batch keeps its text in the heap until it is answered',
      edit('runtime-node/store/endpoints/endpoint.ts', '      request.body = undefined;\n', ''),
    ),
    bug(
      'small-body-is-refused',
      'a small body does not wait for room',
      edit('runtime-node/service/http/body.ts', 'parsing.wait(bytes, textBytes)', 'undefined'),
    ),
    bug(
      'given-room-shrinks',
      'a full heap lowers a given maxParsedBytes',
      edit('runtime-node/service/http/client-port.ts', 'asked.maxParsedBytes === undefined', 'true'),
    ),
  ],
};
