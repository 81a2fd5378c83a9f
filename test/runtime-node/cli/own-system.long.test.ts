/** Every command of the simulator takes the file of a user's own system. */

import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { beforeEach, describe, expect, it } from 'vitest';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const COMMAND = join(ROOT, 'dist/runtime-node/cli/main.js');
const [CORE, SIM] = ['core', 'sim'].map((part) => pathToFileURL(join(ROOT, 'dist', part, 'index.js')).href);

/** A token is passed around a ring. With a limit, no node may see a token above it. */
const SYSTEM = `
import { defineSystem } from '${SIM}';
import { token, type State } from './token.js';

export const system = defineSystem({
  name: 'token',
  nodes: [2],
  settings: () => ({}),
  paceMs: () => 100,
  machine: ({ node, nodes }) => token(node, nodes),
  properties: ({ always }) => [
    always('tokens are low', ({ up }: { up: readonly { state: State }[] }) => up.every(({ state }) => state.seen < 20)),
  ],
});
`;
const MACHINE = `
import { monotonicMs, type Machine } from '${CORE}';
export interface State { readonly seen: number }

export function token(node: number, nodes: number): Machine<State, number, never, never, never> {
  return {
    start: ({ now }) => ({ state: { seen: 0 }, effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 500) }] }),
    step({ seen }, { now, events }) {
      const heard = events.map((event) => (event.type === 'MessageReceived' ? event.message : seen + 1));
      return {
        state: { seen: Math.max(seen, ...heard) },
        effects: [
          { type: 'Send', to: (node % nodes) + 1, messages: events.some(({ type }) => type === 'TimerFired') ? [seen + 1] : [] },
          { type: 'SetTimer', at: monotonicMs(now.monotonic + 500) },
        ] as never,
      };
    },
  };
}
`;

let folder: string;
let file: string;

beforeEach(async () => {
  folder = await temporaryFolder();
  mkdirSync(join(folder, 'my systems'));
  file = join('my systems', 'system.ts');
  writeFileSync(join(folder, file), SYSTEM);
  writeFileSync(join(folder, 'my systems', 'token.ts'), MACHINE);
});

interface Ran {
  readonly exitCode: number;
  readonly output: string;
  readonly errors: string;
}

function run(program: string, args: readonly string[], cwd = folder): Promise<Ran> {
  return new Promise((resolve) => {
    execFile(program, args, { cwd }, (error, output, errors) => {
      resolve({ exitCode: typeof error?.code === 'number' ? error.code : 0, output, errors });
    });
  });
}

const wavetank = (...args: readonly string[]): Promise<Ran> => run(process.execPath, [COMMAND, ...args]);

/** Runs the next command that a report suggests, split as a shell would. */
function typed(output: string, which: RegExp): Promise<Ran> {
  const command = which.exec(output)?.[0] ?? 'false';
  return run('sh', ['-c', command.replace('npx wavetank', `'${process.execPath}' '${COMMAND}'`)]);
}

describe('a system in TypeScript, in a folder with a space', () => {
  it('is swept, and the report of its failure names the next commands', async () => {
    const swept = await wavetank(
      'sim',
      '--system',
      file,
      '--seeds',
      '2',
      '--profile',
      'partitions',
      '--verbose',
    );

    expect(swept.exitCode).toBe(1);
    expect(swept.errors).toMatch(/^found: tokens are low\. Its report follows\..*\n$/);
    expect(swept.output).toContain('broken     tokens are low');
    expect(swept.output).toMatch(/^states +node 1: \{seen: \d+\}/m);
    const small = await typed(swept.output, /npx wavetank sim --scenario .*/);
    const again = await typed(swept.output, /npx wavetank sim --seed .*/);
    const smaller = await typed(again.output, /npx wavetank shrink .*/);
    expect(small).toMatchObject({ exitCode: 1, errors: '' });
    expect(smaller.output).toContain('look       npx wavetank view small.jsonl');
    expect(again.output).toContain('profile    partitions\n');
    expect(again.output).toContain('broken     tokens are low');
  });

  it('has traces that name it, for replays, shrinking and diagrams', async () => {
    const trace = join(folder, 'traces.jsonl');
    await wavetank('sim', '--system', join(folder, file), '--seed', '1', '--trace', trace);

    const replayed = await run(
      process.execPath,
      [COMMAND, 'replay', trace, '--state'],
      join(folder, 'my systems'),
    );
    const drawn = await wavetank('replay', trace, '--export', 'svg');
    const shrunk = await wavetank(
      'shrink',
      trace,
      '--max-runs',
      '20',
      '--trace',
      join(folder, 'small.jsonl'),
    );
    const stopped = await wavetank('replay', 'small.jsonl', '--break', 'seen(1) >= 20 or seen(2) >= 20');

    expect(replayed).toMatchObject({ exitCode: 0 });
    expect(replayed.output).toMatch(/bit for bit\nnode 1: \{seen: \d+\}/);
    expect(drawn.output).toContain('<svg');
    expect(shrunk.output).toMatch(/^shrunk +to \d+ steps/m);
    expect(stopped).toMatchObject({ exitCode: 0 });
  });

  it('is not passed by an exploration that checks nothing', async () => {
    writeFileSync(join(folder, file), SYSTEM.replaceAll('always', 'eventually'));

    const text = await wavetank('explore', '--system', file);
    const json = await wavetank('explore', '--system', file, '--json');

    expect([text.exitCode, json.exitCode]).toEqual([3, 3]);
    expect(text.output).toMatch(/unknown: no check is explored.*\nunchecked {2}tokens are low: .*\nremedy/);
    expect(JSON.parse(json.output)).toMatchObject({
      verdict: 'unknown',
      checked: [],
      judge: null,
      notChecked: [{ name: 'tokens are low' }],
    });
  });

  it('is passed by an exploration that leaves out a check only with --accept', async () => {
    writeFileSync(join(folder, file), SYSTEM.replace('paceMs', 'assumes: { lastingFaults: true }, paceMs'));

    const plain = await wavetank('explore', '--system', file);
    const accepting = await wavetank('explore', '--system', file, '--accept', 'a check is not explored');

    expect([plain.exitCode, accepting.exitCode]).toEqual([3, 0]);
    expect(plain.output).toMatch(/--accept .a check is not explored: assumes.lastingFaults/);
  });

  it('is explored, and its counterexample debugged', async () => {
    writeFileSync(join(folder, file), SYSTEM.replace('< 20', '< 2'));

    const explored = await wavetank('explore', '--system', file, '--trace', 'way.jsonl');
    const debug = `printf 'goto end\\nstate 1\\n' | '${process.execPath}' '${COMMAND}' replay way.jsonl --debug`;
    const debugged = await run('sh', ['-c', debug]);

    expect(explored.exitCode).toBe(1);
    expect(explored.output).toContain('broken     tokens are low');
    expect(debugged).toMatchObject({ exitCode: 0, errors: '' });
    expect(debugged.output).toMatch(/^node 1: \{seen: \d\}$/m);
  });

  it('is loaded from outside the project only if --system names it', async () => {
    const project = join(folder, 'other');
    mkdirSync(project);
    writeFileSync(join(project, 'package.json'), '{ "name": "other" }');
    writeFileSync(join(project, 'package-lock.json'), '{}');
    const inOther = (...args: string[]) => run(process.execPath, [COMMAND, ...args], project);
    const outside = join('..', file);
    const found = await inOther('sim', '--system', outside, '--seed', '1', '--trace', 'one.jsonl');

    for (const command of [
      ['replay'],
      ['view', '--export', 'one.html'],
      ['shrink'],
      ['why'],
      ['sim', '--scenario'],
    ])
      expect(await inOther(...command, 'one.jsonl')).toMatchObject({
        exitCode: 2,
        errors: expect.stringContaining('is not in the project of this folder') as string,
      });
    expect(found.output).toContain(`npx wavetank view wavetank-failure-files/1.jsonl --system '${outside}'`);
    expect(await inOther('replay', 'one.jsonl', '--system', outside)).toMatchObject({ exitCode: 0 });
  });

  it('is looked for when it is gone, and named when it has changed', async () => {
    await wavetank('sim', '--system', file, '--seed', '1', '--trace', 'one.jsonl');
    writeFileSync(join(folder, file), SYSTEM.replace('node, nodes)', 'node, nodes + 0 * node)'));
    const machine = join(folder, 'my systems', 'token.ts');
    writeFileSync(machine, readFileSync(machine, 'utf8').replaceAll('+ 500', '+ 501'));
    const changed = await wavetank('replay', 'one.jsonl');
    renameSync(join(folder, file), join(folder, 'my systems', 'moved.ts'));

    const gone = await wavetank('replay', 'one.jsonl');
    const named = await wavetank('replay', 'one.jsonl', '--system', join('my systems', 'moved.ts'));

    expect(changed.output).toContain(
      `${file}, or a file that it imports, has changed since the trace was recorded`,
    );
    expect(gone).toMatchObject({ exitCode: 2 });
    expect(gone.errors).toContain(
      'there is no such file. If it is elsewhere now, name it with --system FILE',
    );
    expect(named.output).toContain('parts      at event 1');
  });
});

describe('a file that is no system is refused with the cause and what to do', () => {
  it.each([
    [
      'a.ts',
      'export const sytem = 1;',
      'it exports sytem. It must hold `export const system = defineSystem(',
    ],
    ['b.ts', 'const a = 1;\nconst = 2;', 'b.ts:2\n'],
    ['c.mjs', 'const a = 1;\nconst = 2;', 'c.mjs:2\n'],
    ['d.mjs', "throw new Error('boom');", 'boom\n  at file:'],
    ['f.ts', `export { Machine } from '${CORE}';`, 'import it with `type`'],
    ['g.json', '{}', 'it must be a .ts, .js or .mjs file'],
  ])('%s', async (name, text, words) => {
    writeFileSync(join(folder, name), text);

    const { exitCode, errors } = await wavetank('sim', '--system', name, '--seed', '1');

    expect(exitCode).toBe(2);
    expect(errors).toContain(words);
  });

  it('an unknown profile', async () => {
    const { exitCode, errors } = await wavetank(
      'sim',
      '--system',
      file,
      '--seed',
      '1',
      '--profile',
      'hot-locks',
    );

    expect(exitCode).toBe(2);
    expect(errors).toContain(
      'the system "token" has no profile "hot-locks". Known are calm, storm, partitions',
    );
  });
});
