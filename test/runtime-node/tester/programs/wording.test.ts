/** A report shows the user's names and messages as they are, and does not depend on them. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineProcesses, program } from '../../../../runtime-node/processes/index.js';
import type { Fault } from '../../../../sim/index.js';
import { runs } from '../../../support/tiers.js';
import { reportOfCalmRun } from './story-rows.js';
import { useFolder } from './support.js';

const folder = useFolder();
const server = await folder.program(`import { createServer } from 'node:net';
  createServer((socket) => socket.on('error', () => {}).resume()).listen(80);`);
const SENDER = folder.write(`import { connect } from 'node:net'; await sleep(200);
  const socket = connect(80, process.env.PEER).on('error', () => {});
  for (let n = 0; n < 12; n += 1) { socket.write('item ' + n); await sleep(300); }
  note({ isDone: true });`);

const WINDOW = { atMs: 3_000, untilMs: 3_200 };
const target = { node: 1 };
const FAULTS: readonly Fault[] = [
  { type: 'Deploy', atMs: 3_000, target },
  { type: 'Crash', ...WINDOW, target },
  { type: 'Deafen', ...WINDOW, target },
  { type: 'Split', ...WINDOW, side: [1] },
  { type: 'Partial', ...WINDOW, pairs: [[1, 2]] },
  { type: 'SlowLink', ...WINDOW, from: 2, to: 1, delayMs: 20 },
];
const WORDS = ['crash', 'crashes', 'nodes', 'ping', 'heartbeat', 'lost', 'ms', 'node-2', 'api7'];
const NEUTRAL = 'qqq';

async function reportWith(host: string, faults: readonly Fault[], message = 'it has ended') {
  const processes = { [host]: server, [`${host}-sender`]: await program(SENDER, { env: { PEER: host } }) };
  const watch = () => ({ note: () => `it goes on: ${message}` });
  return reportOfCalmRun(defineProcesses({ name: 'names', processes, watch }), faults);
}

it('renaming a host changes nothing else in a report', async () => {
  const names = fc
    .array(fc.constantFrom(...WORDS), { minLength: 1, maxLength: 2 })
    .map((words) => words.join('-'));

  await fc.assert(
    fc.asyncProperty(names, fc.subarray([...FAULTS], { maxLength: 3 }), async (name, faults) => {
      const neutral = JSON.stringify(await reportWith(NEUTRAL, faults));

      expect(neutral).toContain(NEUTRAL);
      expect(await reportWith(name, faults)).toEqual(JSON.parse(neutral.replaceAll(NEUTRAL, name)));
    }),
    {
      numRuns: runs(60, 10),
      examples: [
        ['crash-reporter', [...FAULTS]],
        ['ping', []],
      ],
    },
  );
});

it('the message of a watcher is shown whole, also if it is long or looks like a printed error', async () => {
  const lines = ['[a] {', ...Array.from({ length: 30 }, (_, n) => `  field: ${n}`), '}', '', 'x'.repeat(900)];

  expect((await reportWith(NEUTRAL, [], lines.join('\n'))).detail).toEqual(lines);
});
