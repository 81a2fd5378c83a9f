/** A process that writes to its data folder is killed at a random moment. Everything that it reported as durable must be there. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { openStorage } from '../../../../runtime-node/adapter/storage/open.js';
import { recordFilesIn } from '../../../../runtime-node/adapter/storage/record-files.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { textCodec } from '../support/text-codec.js';

const identity = { cluster: 'test', node: 1, partitions: 1, voters: [1] };
const isState = (key: string): boolean => key.startsWith('state/');
const BUILT = new URL('../../../../dist/runtime-node/index.js', import.meta.url).href;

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
    last = await killedAfter(lines, WRITER, folder, last);

    const storage = await openStorage({ folder, identity, codec: textCodec, isState });
    const records = new Map((await storage.load()).map(({ key, value }) => [key, value]));
    await storage.close();

    // One more write may have become durable without being reported.
    const newest = Math.max(...[...records.values()].map((value) => Number.parseInt(value, 10)));
    expect([last, last + 1]).toContain(newest);
    last = newest;
  }
});

/** Replaces and drops records in files while they are cleaned. Write `n` puts `cold/(n % 20)` and drops `cold/((n + 7) % 20)`. */
const FILING_WRITER = `
  const { openStorage } = await import(${JSON.stringify(BUILT)});
  const [folder, first] = process.argv.slice(1);
  const codec = {
    encode: (text) => new TextEncoder().encode(text),
    decode: (bytes) => ({ ok: true, value: new TextDecoder().decode(bytes) }),
  };
  const identity = ${JSON.stringify(identity)};
  const storage = await openStorage({ folder, identity, codec, isState: () => false, fileKindOf: () => 'cold' });
  await storage.load();
  let write = 0;
  const next = () => {
    write += 1;
    const n = Number(first) + write;
    const changes = [
      { type: 'Put', key: 'cold/' + (n % 20), value: (n + ';').repeat(1000) },
      { type: 'Drop', key: 'cold/' + ((n + 7) % 20) },
      { type: 'Put', key: 'last', value: String(n) },
    ];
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
  for (;;) await storage.compact();
`;

it('a process that is killed while it cleans its files loses no record, and leaves no dead one', async () => {
  const folder = await temporaryFolder();
  const options = { folder, identity, codec: textCodec, isState: () => false, fileKindOf: () => 'cold' };
  let last = 0;
  for (const lines of [25, 1, 12, 60]) {
    const reported = await killedAfter(lines, FILING_WRITER, folder, last);

    const storage = await openStorage(options);
    last = Number((await storage.load())[0]?.value);
    storage.start({ completed: () => undefined, failed: () => undefined });
    await storage.compact?.();
    const values = await Promise.all(
      Array.from({ length: 20 }, (_, i) => storage.read(`cold/${(last - i) % 20}`)),
    );
    await storage.close();

    expect([reported, reported + 1]).toContain(last);
    expect(values.slice(0, 13)).toEqual(Array.from({ length: 13 }, (_, i) => `${last - i};`.repeat(1000)));
    // The last one may be from the write that was under way.
    expect(values.slice(13, 19)).toEqual(Array.from({ length: 6 }));
    const sizes = (await recordFilesIn(folder)).map((file) => statSync(join(folder, 'records', file)).size);
    const live = values.reduce((sum, value) => sum + (value === undefined ? 0 : value.length + 4), 0);
    expect(sizes.reduce((sum, size) => sum + size, 0)).toBe(live);
  }
});

/** @returns the last number that the program has printed. */
async function killedAfter(lines: number, program: string, folder: string, first: number): Promise<number> {
  const child = spawn(process.execPath, ['--input-type=module', '-e', program, folder, String(first)], {
    stdio: ['ignore', 'pipe', 'inherit'],
    cwd: fileURLToPath(new URL('../../../..', import.meta.url)),
  });
  const ended = once(child, 'close');
  let last = first;
  let seen = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    last = Number(line);
    seen += 1;
    if (seen === lines) child.kill('SIGKILL');
  }
  await ended;
  expect(seen).toBeGreaterThanOrEqual(lines);
  return last;
}
