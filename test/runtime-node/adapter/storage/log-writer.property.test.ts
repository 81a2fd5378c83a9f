/** The log of a data folder on a real disk. Its segments are small, so that they are created and removed all the time. */

import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';

import fc from 'fast-check';
import { expect, it } from 'vitest';

import type { LogChange } from '../../../../core/wal/record.js';
import { createLog, recoverLog } from '../../../../runtime-node/adapter/storage/log-folder.js';
import { createLogWriter, type LogWriter } from '../../../../runtime-node/adapter/storage/log-writer.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { runs } from '../../../support/tiers.js';

const SEGMENT_BYTES = 4_096;

async function openLog(
  folder: string,
  id: string,
): Promise<{ log: LogWriter; contents: Record<string, string> }> {
  const recovery = await recoverLog(folder, id);
  if (!recovery.ok) throw new Error(recovery.damage);
  const contents: Record<string, string> = {};
  recovery.log.live.forEach((key, { value }) => (contents[key] = Array.from(value ?? []).join()));
  const log = await createLogWriter({
    folder,
    id,
    recovered: recovery.log,
    settle: () => Promise.resolve(),
    segmentBytes: SEGMENT_BYTES,
  });
  return { log, contents };
}

it('a log has what was written, over any number of starts, and lets go of files that are of no use', async () => {
  const key = fc.integer({ min: 0, max: 9 }).map((number) => `group/${number % 3}/${number}`);
  const size = fc.oneof({ weight: 9, arbitrary: fc.nat(900) }, fc.constant(9_000));
  const step = fc.oneof(
    { weight: 12, arbitrary: fc.record({ type: fc.constant('Put' as const), key, size }) },
    { weight: 2, arbitrary: fc.record({ type: fc.constant('Drop' as const), key }) },
    { weight: 1, arbitrary: fc.constant({ type: 'Restart' as const }) },
  );
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 20, maxLength: 150 }), async (steps) => {
      const folder = await temporaryFolder();
      const id = randomBytes(16).toString('hex');
      await createLog(folder, id, new Uint8Array(), SEGMENT_BYTES);
      const expected: Record<string, string> = {};
      let { log, contents } = await openLog(folder, id);
      let written = 0;
      for (const each of [...steps, { type: 'Restart' as const }]) {
        if (each.type === 'Restart') {
          await log.close();
          ({ log, contents } = await openLog(folder, id));
          expect(contents).toEqual(expected);
          continue;
        }
        written += 1;
        const change: LogChange =
          each.type === 'Drop'
            ? each
            : { type: 'Put', key: each.key, value: new Uint8Array(each.size).fill(written) };
        await log.append([change], 0);
        if (change.type === 'Put') expected[change.key] = change.value.join();
        // eslint-disable-next-line @typescript-eslint/no-dynamic-delete
        else delete expected[each.key];
      }
      await log.close();
    }),
    { numRuns: runs(12) },
  );
});

it('a log that is written over and over stays small', async () => {
  const folder = await temporaryFolder();
  const id = randomBytes(16).toString('hex');
  await createLog(folder, id, new Uint8Array(), SEGMENT_BYTES);
  let { log } = await openLog(folder, id);
  // This key never changes again, and stays in the oldest file.
  await log.append([{ type: 'Put', key: 'group/1/hard', value: Uint8Array.of(7) }], 0);
  for (let i = 0; i < 400; i += 1)
    await log.append([{ type: 'Put', key: 'group/1/last', value: new Uint8Array(500) }], 0);
  await log.close();

  const files = (await readdir(join(folder, 'wal'))).filter((name) => name.endsWith('.wal'));
  expect(files.length).toBeLessThan(10);
  const { log: again, contents } = await openLog(folder, id);
  log = again;
  await log.close();
  expect(contents['group/1/hard']).toBe('7');
});
