import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { createClient } from '../../../runtime-node/client/index.js';
import { startServer, type Server } from '../../../runtime-node/index.js';
import { loneOptions } from '../adapter/support/lone-server.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';

const urlOf = (server: Server) => `http://127.0.0.1:${server.clientAddress.port}`;
const warningsOf = async (server: Server) =>
  ((await (await fetch(`${urlOf(server)}/v1/status`)).json()) as { warnings?: string[] }).warnings;

it('the status of a node warns of a value that no replica can repair', async () => {
  const options = loneOptions(await temporaryFolder());
  const value = 'value '.repeat(1_000);
  const first = await startServer(options);
  await using client = createClient({ endpoints: [urlOf(first)], timeoutMs: 60_000 });
  await client.keys.set('key', value);
  const headers = { 'content-type': 'application/json' };
  await fetch(`${urlOf(first)}/v1/retention/compact`, { method: 'POST', headers, body: '{}' });
  const before = await warningsOf(first);
  await first.stop();

  const records = join(options.dataFolder, 'records');
  for (const name of readdirSync(records).filter((each) => each.endsWith('.values'))) {
    const bytes = readFileSync(join(records, name));
    writeFileSync(join(records, name), bytes.fill(0, bytes.indexOf(value), bytes.indexOf(value) + 100));
  }
  const second = await startServer(options);
  onTestFinished(() => second.stop());

  expect(before).toBeUndefined();
  await expect
    .poll(() => warningsOf(second))
    .toEqual([expect.stringMatching(/^damaged in the data folder: /)]);
});
