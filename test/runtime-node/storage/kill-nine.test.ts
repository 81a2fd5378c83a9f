/** A process that writes to its data folder is killed at any moment; what it had reported as durable is there. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { openStorage } from '../../../runtime-node/storage/open.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { textCodec } from '../support/text-codec.js';

const identity = { cluster: 'test', node: 1, partitions: 1, voters: [1] };
const isState = (key: string): boolean => key.startsWith('state/');
const BUILT = new URL('../../../dist/runtime-node/index.js', import.meta.url).href;

/** Writes to both stores, and prints the number of each write that is durable. */
const WRITER = `
  const { openStorage } = await import(${JSON.stringify(BUILT)});
  const [folder, first] = process.argv.slice(1);
  const codec = {
    encode: (text) => new TextEncoder().encode(text),
    decode: (bytes) => ({ ok: true, value: new TextDecoder().decode(bytes) }),
  };
  const isState = (key) => key.startsWith('state/');
  const storage = await openStorage({ folder, identity: ${JSON.stringify(identity)}, codec, isState });
  await storage.load();
  let write = 0;
  const next = () => {
    write += 1;
    const value = (Number(first) + write + ';').repeat(1 + (write % 50) * 20);
    const changes = [{ type: 'Put', key: 'log/' + (write % 20), value }];
    if (write % 5 === 0) changes.push({ type: 'Put', key: 'state/' + (write % 20), value });
    storage.write({ type: 'Persist', write, changes });
  };
  storage.start({
    completed: (done) => {
      process.stdout.write(Number(first) + done + '\\n');
      next();
    },
    failed: (_, reason) => { throw new Error(reason); },
  });
  next();
`;

it('a killed process leaves all that was durable', async () => {
  const folder = await temporaryFolder();
  let last = 0;
  for (const lines of [1, 40, 7, 150]) {
    const child = spawn(process.execPath, ['--input-type=module', '-e', WRITER, folder, String(last)], {
      stdio: ['ignore', 'pipe', 'inherit'],
      cwd: fileURLToPath(new URL('../../..', import.meta.url)),
    });
    const ended = once(child, 'close');
    let seen = 0;
    for await (const line of createInterface({ input: child.stdout })) {
      last = Number(line);
      seen += 1;
      if (seen === lines) child.kill('SIGKILL');
    }
    await ended;

    const storage = await openStorage({ folder, identity, codec: textCodec, isState });
    const records = new Map((await storage.load()).map(({ key, value }) => [key, value]));
    await storage.close();

    // One more may have become durable, of which nobody was told.
    const newest = Math.max(...[...records.values()].map((value) => Number.parseInt(value, 10)));
    expect([last, last + 1]).toContain(newest);
    expect(seen).toBeGreaterThanOrEqual(lines);
    last = newest;
  }
});
