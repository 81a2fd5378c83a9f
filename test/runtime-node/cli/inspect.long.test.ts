/** The way from the recording of a real node to a breakpoint in the user's code. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createRealCluster, MAIN } from '../../integration/real-cluster.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';

const ACTOR = `import { createMachine, defineSystem } from 'wavetank';
const adder = { initial: { sum: 0 }, request(state: any, { command }: any, token: number, { reply }: any) { reply(token, (state.sum += command)); } };
export const system = defineSystem({ name: 'own', nodes: [1], settings: () => ({}), paceMs: () => 100, properties: () => [], machine: () => createMachine({ actors: { adder } }) });`;
const REPLICATED = `import { defineReplicated } from 'wavetank';
export const system = defineReplicated({
  name: 'own', initial: { sum: 0, all: new Map() }, invariants: { small: ({ sum }) => sum < 6 },
  apply(state, command: number) { state.all.set(command, true); return (state.sum += command); },
});`;

/** What a debugger shows of the variable `state` where it first stops. */
async function shownState(cwd: string, recording: string, line: string): Promise<string> {
  const child = spawn(
    process.execPath,
    ['--inspect=127.0.0.1:0', MAIN, 'replay', recording, '--inspect', line],
    { cwd },
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  child.stderr.on('data', (chunk) => (output += String(chunk)));
  await expect.poll(() => output).toContain('waiting');
  const Client = createRequire(import.meta.url)('ws') as new (
    url?: string,
  ) => NodeJS.EventEmitter & { send(text: string): void };
  const socket = new Client(/ws:\S+/.exec(output)?.[0]).on('error', () => undefined);
  await once(socket, 'open');
  let id = 0;
  const send = (method: string, params = {}) =>
    socket.send(JSON.stringify({ id: (id += 1), method, params }));
  send('Debugger.enable');
  send('NodeRuntime.enable');
  return new Promise((resolve) => {
    socket.on('message', (data) => {
      const { method, params, result } = JSON.parse(String(data)) as {
        method?: string;
        params: { callFrames: [{ callFrameId: string }] };
        result?: {
          result?: { description: string; preview?: { properties: { name: string; value: string }[] } };
        };
      };
      if (method === 'NodeRuntime.waitingForDebugger') send('Runtime.runIfWaitingForDebugger');
      if (method === 'Debugger.paused')
        send('Debugger.evaluateOnCallFrame', {
          callFrameId: params.callFrames[0].callFrameId,
          expression: 'state',
          generatePreview: true,
        });
      if (result?.result)
        resolve(
          [
            result.result.description,
            ...(result.result.preview?.properties ?? []).map(({ name, value }) => `${name}: ${value}`),
          ].join(', '),
        );
    });
  });
}

it.each([
  ['an actor', ACTOR, ['--break', 'sum(1) > 5'], /^Object, sum: 3$/],
  ['a replicated state machine', REPLICATED, ['--check'], /^Object, sum: 3, all: \w*Map\(2\)$/],
])('a recording of %s leads to its handler, with a readable state', async (_, source, search, expected) => {
  const folder = await temporaryFolder();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(MAIN, '../../../..'), join(folder, 'node_modules/wavetank'));
  writeFileSync(join(folder, 'own.ts'), source);
  const cluster = await createRealCluster(1, 1, ['--system', join(folder, 'own.ts'), '--record']);
  onTestFinished(() => cluster.destroy());
  cluster.start(1);
  await expect.poll(async () => (await fetch(`${cluster.endpoints[0]}/readyz`)).status).toBe(200);
  for (const command of [1, 2, 3, 4])
    await fetch(`${cluster.endpoints[0]}/v1/ask`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ command }),
    });
  await cluster.stop(1);
  const recording = `${cluster.folderOf(1)}-recording`;

  const { stdout, stderr } = spawnSync(process.execPath, [MAIN, 'replay', recording, ...search], {
    cwd: folder,
    encoding: 'utf8',
  });

  expect(stdout + stderr).toContain('sum: 3 → 6');
  expect(await shownState(folder, recording, /at line (\d+)/.exec(stdout)?.[1] ?? '')).toMatch(expected);
});
