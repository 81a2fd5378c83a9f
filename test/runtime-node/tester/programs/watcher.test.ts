/** How a watcher is notified of the end of the faults, and how long a run waits for it. */

import { expect, it } from 'vitest';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../sim/system/run.js';
import { useFolder } from './support.js';

const folder = useFolder();

it.each([
  ['notes every second', 'setInterval(() => note({}), 1_000);'],
  ['ends at once', 'note({});'],
])('a watcher is told once that the faults have ended, if the program %s', async (_name, text) => {
  const heard: (number | 'ended')[] = [];
  const system = defineProcesses({
    name: 'test',
    processes: { a: await folder.program(text) },
    watch: () => ({ note: ({ atMs }) => void heard.push(atMs), faultsEnded: () => void heard.push('ended') }),
  });
  const scenario = chooseProfile(system, 'calm').storm(1);

  await inOwnTask(() => runSystem(system, scenario));

  const times = heard.filter((each) => each !== 'ended');
  const { atMs } = scenario.calm;
  expect(heard).toEqual([...times.filter((ms) => ms < atMs), 'ended', ...times.filter((ms) => ms >= atMs)]);
});

it('a run fails when the programs have not finished within `finishWithinMs`', async () => {
  const processes = { a: await folder.program('setInterval(() => {}, 100);') };
  const definition = { name: 'test', processes, watch: () => ({ unfinished: () => 'never' }) };
  const system = defineProcesses({ ...definition, finishWithinMs: 5_000 });

  const { failure } = await inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(1)));

  expect(failure?.detail).toMatch(
    /^the programs have not finished [45]\d{3} ms after the faults ended: never/,
  );
  expect(() => defineProcesses({ ...definition, finishWithinMs: 3_000 })).toThrow('at least 4 times paceMs');
});
