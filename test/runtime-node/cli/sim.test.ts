import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { beforeEach, describe, expect, it } from 'vitest';
import { scenarioOf } from '../../../sim/index.js';
import type { SweepFailure } from '../../../sim/sweep/report.js';
import { againBySeed } from '../../../runtime-node/service/sweep/reproduce.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';
import { long } from '../../support/tiers.js';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const COMMAND = join(ROOT, 'dist/runtime-node/cli/main.js');
const SIM = pathToFileURL(join(ROOT, 'dist/sim/index.js')).href;
const CORE = pathToFileURL(join(ROOT, 'dist/core/index.js')).href;

let folder: string;

beforeEach(async () => {
  folder = await temporaryFolder();
});

interface Ran {
  readonly exitCode: number;
  readonly output: string;
  readonly errors: string;
}

/** Runs the real command, as built, in a folder of its own. */
function wavetank(...args: readonly string[]): Promise<Ran> {
  return new Promise((resolve) => {
    execFile(process.execPath, [COMMAND, ...args], { cwd: folder }, (error, output, errors) => {
      resolve({ exitCode: typeof error?.code === 'number' ? error.code : 0, output, errors });
    });
  });
}

/** Splits a command into words. It must have no quoted ones. */
function commandIn(text = ''): readonly string[] {
  return text.split(' ');
}

async function json(...args: readonly string[]): Promise<Record<string, unknown>> {
  const { output } = await wavetank(...args, '--json');
  return JSON.parse(output) as Record<string, unknown>;
}

/**
 * The ways in which the nodes count: correctly; backwards after a while; backwards at random; with hidden outside state; or as
 * told by clients that have hidden state.
 */
const COUNTING = {
  sound: 'count + 1',
  unsound: 'count > 5 ? -1 : count + 1',
  shaky: 'entropy % 512 === 0 ? -1 : count + 1',
  hiding: 'count + (hidden += 1)',
  misled: 'asked.reduce((sum, { request }) => sum + request, count)',
} as const;

/** Writes a system of two counting nodes, whose judge may return `unknown`. */
function writeSystem(way: keyof typeof COUNTING, verdict: 'valid' | 'unknown' = 'valid'): string {
  const file = join(folder, 'system.js');
  writeFileSync(
    file,
    `import { defineSystem } from '${SIM}';
import { monotonicMs } from '${CORE}';
let hidden = 0;
export const system = defineSystem({
  name: 'counting',
  nodes: [2],
  settings: () => ({}),
  paceMs: () => 50,
  machine: () => ({
    start: ({ now }) => ({ state: { count: 0 }, effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 500) }] }),
    step: ({ count }, { now, entropy, events }) => {
      const asked = events.filter(({ type }) => type === 'RequestReceived');
      const answers = asked.map(({ token }) => ({ type: 'Reply', token, answer: true }));
      return {
        state: { count: ${COUNTING[way]} },
        effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 500) }, ...answers],
      };
    },
  }),
  clients: {
    ask: () => (hidden += 1),
    workload: { clients: ${way === 'misled' ? 1 : 0} },
    judge: () => ({ verdict: '${verdict}', failure: undefined }),
  },
  properties: ({ always, sometimes }) => [
    always('counts are not negative', ({ up }) => up.every(({ state }) => state.count >= 0)),
    sometimes('somebody counts to three', ({ up }) => up.some(({ state }) => state.count === 3)),
  ],
});
`,
  );
  return file;
}

describe('wavetank sim', () => {
  long.it('runs a scenario from a file as it runs its seed', async () => {
    const saved = join(folder, 'seven.json');

    const bySeed = await json('sim', '--seed', '7', '--save', saved);
    const byFile = await json('sim', '--scenario', saved);

    expect(byFile['hash']).toBe(bySeed['hash']);
    expect(bySeed).toMatchObject({ verdict: 'valid', failures: [] });
  });

  it('runs a seed once more for its trace, and not for its saved scenario', async () => {
    const file = writeSystem('sound');
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace('judge: () => (', "judge: () => (console.error('judged'), "),
    );
    const flags = ['--seed', '3', '--recheck', '0', '--save', 'run.json', '--trace', 'run.jsonl'];

    const { errors } = await wavetank('sim', '--system', file, ...flags);

    expect(errors.match(/judged/g)).toHaveLength(2);
  });

  it('refuses a scenario that is wrong, and says where', async () => {
    const file = join(folder, 'wrong.json');
    writeFileSync(file, JSON.stringify({ ...scenarioOf('all', 7), nodes: 'three' }));

    const { exitCode, errors } = await wavetank('sim', '--scenario', file);

    expect(exitCode).toBe(2);
    expect(errors).toContain('nodes is "three", but must be');
  });

  long.it('sums up a sweep, and runs a share of it twice', async () => {
    const swept = await json('sim', '--profile', 'idle', '--seeds', '3', '--jobs', '2', '--recheck', '100');

    expect(swept).toMatchObject({ verdict: 'valid', seeds: 3, rechecked: 3, failures: [] });
    expect(swept['done']).toEqual([{ from: 1, count: 3 }]);
  });

  long.describe('with the report of half a sweep', () => {
    const sweep = ['sim', '--profile', 'idle', '--seeds', '4', '--jobs', '1'];
    let half: string | undefined;
    let report: string;

    beforeEach(async () => {
      report = join(folder, 'part-1');
      if (half === undefined) await wavetank(...sweep, '--shard', '1/2', '--report', report);
      else writeFileSync(report, half);
      half = readFileSync(report, 'utf8');
    });

    it('merges shards to the report of the whole', async () => {
      const whole = await json(...sweep);
      await wavetank(...sweep, '--jobs', '2', '--shard', '2/2', '--report', join(folder, 'part-2'));

      const merged = await json('merge', report, join(folder, 'part-2'));

      expect({ ...merged, realMs: 0 }).toEqual({ ...whole, realMs: 0, missing: 0 });
    });

    it('goes on where a sweep stopped', async () => {
      const saved = JSON.parse(readFileSync(report, 'utf8')) as object;
      writeFileSync(report, JSON.stringify({ ...saved, shard: { index: 1, of: 1 } }));

      const { output } = await wavetank(...sweep, '--report', report, '--resume');

      expect(output).toContain('valid: 4 seeds');
      expect(JSON.parse(readFileSync(report, 'utf8'))).toMatchObject({ done: [{ from: 1, count: 4 }] });
    });

    it('refuses to go on with another sweep', async () => {
      const { exitCode, errors } = await wavetank(...sweep, '--seeds', '3', '--report', report, '--resume');

      expect(exitCode).toBe(2);
      expect(errors).toContain('is of another sweep: its count is 4, that of this one 3');
    });
  });

  long.it('lets a guide choose, the same whatever the number of workers', async () => {
    const guided = ['sim', '--system', writeSystem('sound'), '--seeds', '120', '--guided'];
    const [one, two] = [await json(...guided, '--jobs', '1'), await json(...guided, '--jobs', '2')];

    expect(one).toMatchObject({ verdict: 'valid', seeds: 120 });
    expect({ ...two, realMs: 0 }).toEqual({ ...one, realMs: 0 });
  });

  long.it("tries a user's own system, and says what it never reached only after enough seeds", async () => {
    const swept = await json('sim', '--system', writeSystem('sound'), '--seeds', '5');

    expect(swept).toMatchObject({ verdict: 'valid', system: 'counting', neverReached: [] });
  });

  it("finds what is wrong with a user's own system, and leaves its scenario behind", async () => {
    const { exitCode, output } = await wavetank('sim', '--system', writeSystem('unsound'), '--seeds', '5');

    expect(exitCode).toBe(1);
    expect(output).toContain('broken     counts are not negative');
    expect(existsSync(join(folder, 'wavetank-failure-files/1.json'))).toBe(true);
  });

  it('keeps the files of an earlier failure of the seed, and replaces those of the same one', async () => {
    const sweep = (...more: readonly string[]): Promise<Ran> =>
      wavetank('sim', '--system', writeSystem('unsound'), '--jobs', '1', '--shrink-seconds', '0', ...more);
    const first = join(folder, 'wavetank-failure-files/1.json');
    await sweep();
    const saved = readFileSync(first, 'utf8');

    const other = await sweep('--seed', '1', '--profile', 'crashes');
    const same = await sweep();

    expect(other.output).toContain('--scenario wavetank-failure-files/1-2.json');
    expect(same.output).toContain('--scenario wavetank-failure-files/1.json');
    expect(readFileSync(first, 'utf8')).toBe(saved);
  });

  long.it('tells at length of a sweep whose only failure is that two runs of a seed differ', async () => {
    const file = writeSystem('misled');
    const sweep = ['sim', '--system', file, '--from', '3', '--seeds', '1', '--recheck', '100'];

    const { exitCode, output } = await wavetank(...sweep);
    const again = commandIn(/^again +npx wavetank (.*)$/m.exec(output)?.[1]);

    expect(exitCode).toBe(1);
    expect(output).toContain('broken     the same run twice');
    expect(output).toMatch(/input \d+ is another in the second run: node [12] at \d+ ms is given/);
    expect(again).toEqual([
      'sim',
      '--scenario',
      'wavetank-failure-files/3.json',
      '--recheck',
      '100',
      '--system',
      file,
    ]);
    expect(await wavetank(...again)).toMatchObject({ exitCode: 1 });
  });

  long.it('finds in the first run that a machine hides a part of its state', async () => {
    const { exitCode, output } = await wavetank('sim', '--system', writeSystem('hiding'), '--seed', '1');

    expect(exitCode).toBe(1);
    expect(output).toContain('broken     steps are pure');
  });

  long.it('stops at the first failure of a sweep, unless it is told to go on', async () => {
    const sweep = ['sim', '--system', writeSystem('unsound'), '--seeds', '20', '--jobs', '1'];

    expect(await json(...sweep)).toMatchObject({ seeds: 1, verdict: 'invalid' });
    expect(await json(...sweep, '--keep-going')).toMatchObject({ seeds: 20, verdict: 'invalid' });
  });

  it('says why the only seed of a sweep was not decided, and how it is run again', async () => {
    const file = writeSystem('sound', 'unknown');

    const { exitCode, output } = await wavetank('sim', '--system', file, '--seeds', '1');

    expect(exitCode).toBe(3);
    expect(output).toContain('note       the checker of the history ran out of its budget');
    expect(output).toContain(`reproduce  npx wavetank sim --seed 1 --system ${file}`);
  });

  long.it('gives a command that fails again in the same way for each failure of a guided sweep', async () => {
    const file = writeSystem('shaky');

    const swept = await json('sim', '--system', file, '--seeds', '60', '--guided', '--keep-going');
    const failures = swept['failures'] as readonly (SweepFailure & { readonly reproduce: string })[];
    const late = failures.filter(({ reproduce }) => /guided-1-[345]\d\.json/.test(reproduce)).slice(-4);

    expect(late).toHaveLength(4);
    for (const { seed, property, atMs, reproduce } of late) {
      const again = await json(...commandIn(reproduce.slice('npx wavetank '.length)));
      expect(again['failures']).toMatchObject([{ seed, property, atMs }]);
    }
  });

  long.it('runs the same guided sweep with any number of jobs, and in shards', async () => {
    const sweep = ['sim', '--system', writeSystem('shaky'), '--seeds', '300', '--guided', '--keep-going'];
    const parts = [1, 2].map((index) => join(folder, `part-${index}`));

    const whole = await json(...sweep, '--jobs', '2');
    for (const [i, part] of parts.entries())
      await json(...sweep, '--jobs', '1', '--shard', `${i + 1}/2`, '--report', part);
    const merged = await json('merge', ...parts);

    const { seeds, events, verdicts, reached } = whole;
    expect(seeds).toBe(300);
    expect(merged).toMatchObject({ seeds, events, verdicts, reached, missing: 0 });
  });

  long.it('says what it checked, and does not pass a system that has nothing to check', async () => {
    const file = writeSystem('sound');
    const checked = await wavetank('sim', '--system', file, '--seeds', '2');
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(/\}\);\s*$/, 'clients: undefined, properties: () => [] });'),
    );

    const unchecked = await wavetank('sim', '--system', file, '--seeds', '2');

    expect(checked.output).toMatch(/^checked: .*counts are not negative \(\d+ times in 2 seeds\)/m);
    expect(unchecked).toMatchObject({
      exitCode: 3,
      output: expect.stringContaining('nothing was checked: give the system'),
    });
  });

  long.it('names the guide where a guided sweep fails so often that not every scenario is kept', async () => {
    const file = writeSystem('unsound');

    const swept = await json('sim', '--system', file, '--seeds', '24', '--guided', '--keep-going');
    const failures = swept['failures'] as readonly { readonly reproduce: string }[];

    expect(failures).toHaveLength(24);
    expect(failures.map(({ reproduce }) => reproduce)).toContain(
      `npx wavetank sim --guided --from 1 --seeds 24 --keep-going --system ${file}`,
    );
  });

  long.it(
    'names the profile in the command that runs a failure again, and the scenario where there is one',
    async () => {
      const tight = join(folder, 'tight.json');
      const scenario = scenarioOf('clocks', 3);
      writeFileSync(tight, JSON.stringify({ ...scenario, budgets: { ...scenario.budgets, maxEvents: 50 } }));

      const byFile = await json('sim', '--scenario', tight);

      expect(byFile['failures']).toMatchObject([{ reproduce: `npx wavetank sim --scenario ${tight}` }]);
      expect(againBySeed({ seed: 3, property: 'reads' }, { profile: 'clocks' })).toBe(
        'npx wavetank sim --seed 3 --profile clocks',
      );
    },
  );

  long.it('takes the system file of its folder, also for a saved scenario, and refuses two', async () => {
    const text = readFileSync(writeSystem('unsound'));
    writeFileSync(join(folder, 'wavetank.system.mjs'), text);

    const swept = await wavetank('sim', '--jobs', '1', '--shrink-seconds', '0');
    const again = await json('sim', '--scenario', 'wavetank-failure-files/1.json');
    writeFileSync(join(folder, 'wavetank.system.ts'), text);
    const refused = await wavetank('sim');

    expect([swept.exitCode, again['verdict'], refused.exitCode]).toEqual([1, 'invalid', 2]);
    expect(swept.output).toContain('--system wavetank.system.mjs');
    expect(refused.errors).toContain('has both wavetank.system.mjs and wavetank.system.ts');
  });

  it('refuses a profile that only the store has, unless the store is named', async () => {
    writeFileSync(join(folder, 'wavetank.system.mjs'), readFileSync(writeSystem('sound')));

    const refused = await wavetank('sim', '--profile', 'damage', '--schema');
    const named = await wavetank('sim', '--system', 'wavetank:store', '--profile', 'damage', '--schema');

    expect(refused).toMatchObject({
      exitCode: 2,
      errors: expect.stringContaining('has no profile "damage"'),
    });
    expect(JSON.parse(named.output)).toMatchObject({ properties: { system: { enum: ['key-value'] } } });
  });

  it.each([
    ['system.ts', ['--seed', '1'], '--system wavetank:store simulates'],
    ['package.json', ['--seeds', '1', '--threads', '2'], '--system wavetank:store simulates'],
    [
      'wavetank.requests.jsonl',
      ['--seeds', '1'],
      'has wavetank.requests.jsonl, but no wavetank.system.* file',
    ],
  ])('does not let the store pass for a project with %s', async (file, flags, words) => {
    writeFileSync(join(folder, file), '{}');

    expect(await wavetank('sim', ...flags)).toMatchObject({
      exitCode: 2,
      errors: expect.stringContaining(words),
    });
  });

  long.it('shows the single failure of merged shards with its command', async () => {
    const report = join(folder, 'part');
    await wavetank('sim', '--system', writeSystem('unsound'), '--seeds', '1', '--report', report);

    const { exitCode, output } = await wavetank('merge', report);

    expect(exitCode).toBe(1);
    expect(output).toMatch(/^  counts are not negative, in \d+ of/m);
    expect(output).toContain('npx wavetank sim --seed 1 --system FILE-OF-counting');
  });

  it('prints the schema of scenarios, of ours with all settings', async () => {
    const ours = await wavetank('sim', '--schema');
    const theirs = await wavetank('sim', '--schema', '--system', writeSystem('sound'));

    expect(JSON.parse(ours.output)).toMatchObject({
      properties: { system: { enum: ['key-value'] }, settings: { properties: { partitions: {} } } },
    });
    expect(JSON.parse(theirs.output)).toMatchObject({ properties: { system: { enum: ['counting'] } } });
  });

  it("explains the profiles of users' systems in its help, and those of the store with --profiles", async () => {
    const help = await wavetank('sim', '--help');
    const { output } = await wavetank('sim', '--profiles');

    expect(help.output).toMatch(
      /^ {2}pauses {2,}Processes stand still.*^ {2}no-cluster {2,}Only the handlers/ms,
    );
    expect(help.output).not.toContain('held-pasts');
    expect(output).toMatch(/^ {2}churn {2,}Nodes restart and change their version all the time\.$/m);
  });

  it.each([
    [['sim', '--seed', '1', '--seeds', '2'], 'say either --seed NUMBER or --scenario FILE'],
    [['sim', '--seeds', '2', '--shard', '3/2'], '--shard wants i/n with i from 1 to n'],
    [['sim', '--seeds', '2', '--resume'], '--resume needs --report FILE'],
    [['sim', '--seeds', '2', '--recheck', '101'], '--recheck wants a whole number from 0 to 100'],
    [['sim', '--seed', '1', '--profile', 'strom'], 'there is no profile "strom". Did you mean "storm"?'],
    [['sim', '--seed', '1', '--system', 'none.js'], 'cannot load none.js'],
    [['merge', 'none.json'], 'none.json is no report of a sweep'],
  ])('refuses %j', async (args, words) => {
    const { exitCode, errors } = await wavetank(...args);

    expect(exitCode).toBe(2);
    expect(errors).toContain(words);
  });
});
