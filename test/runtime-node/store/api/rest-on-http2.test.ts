import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';

import { startServer } from '../../../../runtime-node/index.js';
import { loneOptions, until } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

async function open() {
  const limits = { maxSingleBodyBytes: 1 << 20 };
  const server = await startServer({ ...loneOptions(await temporaryFolder()), limits });
  onTestFinished(() => server.stop());
  await until(() => server.status().notReady === undefined);
  const session = connect(`http://127.0.0.1:${server.clientAddress.port}`).on('error', () => undefined);
  onTestFinished(() => session.destroy());
  const post = (path: string) =>
    session
      .request({ ':method': 'POST', ':path': path, 'content-type': 'application/json' })
      .on('error', () => undefined);
  const metrics = async () => (await session.request({ ':path': '/metrics' }).toArray()).join('');
  return { server, post, metrics };
}

it('a body that is too large is refused, and one that is given up holds no memory', async () => {
  const { post, metrics } = await open();
  const [large, cut] = [post('/v1/kv/try-set'), post('/v1/kv/try-set')];

  large.end(' '.repeat(2 << 20));
  const [{ ':status': status }] = await once(large, 'response');
  await new Promise((written) => cut.write(' '.repeat(200_000), written));
  cut.close(constants.NGHTTP2_CANCEL);

  expect(status).toBe(413);
  await expect.poll(metrics, { timeout: 60_000 }).toContain('\nwavetank_client_receiving_bytes 0\n');
});

it('a watch ends with its stream, and an open one does not hold up the stop', async () => {
  const { server, post, metrics } = await open();
  const watches = [post('/v1/kv/watch'), post('/v1/kv/watch')] as const;
  await Promise.all(watches.map((watch) => once(watch.end('{"scopeKind":1,"durability":1}'), 'data')));

  watches[0].close(constants.NGHTTP2_CANCEL);
  await expect.poll(metrics, { timeout: 60_000 }).toContain('\nwavetank_watches 1\n');

  await Promise.all([server.stop(), once(watches[1], 'close')]);
});
