import { describe, expect, it } from 'vitest';
import {
  defineProcesses,
  httpClients,
  type ProcessesDefinition,
} from '../../../../runtime-node/processes/index.js';
import { createFindings } from '../../../../runtime-node/service/sweep/findings.js';
import { FirstFindings, MAX_REPORTS } from '../../../../runtime-node/service/sweep/first-findings.js';
import { describeSweep } from '../../../../runtime-node/service/sweep/sweep-text.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import { groupsOf } from '../../../../sim/sweep/groups.js';
import { verdictOf } from '../../../../sim/sweep/verdict.js';
import { acceptedAs, keyOf } from '../../../../sim/system/accept.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { placeInStack } from '../../../../sim/world/place.js';
import { useFolder } from './support.js';

const folder = useFolder();
const UNHEARD = "no program throws: 'error' event of Mailer";

/** The first process throws at its second request, and the second process answers wrongly. */
const SERVER = `import { createServer } from 'node:http'; import { EventEmitter } from 'node:events'; import fs from 'node:fs';
  class Mailer extends EventEmitter {}
  const isFirst = !fs.existsSync('started'); fs.writeFileSync('started', ''); let count = 0;
  createServer(({ url }, response) => {
    if (url === '/broken' && count === 0) response.statusCode = 500;
    if (process.env.QUOTES) throw new Error("a worker said:\\nEmitted 'error' event on Mailer instance");
    if ((++count >= 2 && isFirst) || process.env.ALWAYS) new Mailer().emit('error', new Error('down'));
    response.end(isFirst ? 'right' : 'wrong');
  }).listen(80);`;

async function sweep(
  more: Partial<ProcessesDefinition>,
  { path = '/', faults = ['kill'] as readonly 'kill'[], env = {} } = {},
) {
  const defined = defineProcesses({
    name: 'service',
    processes: {
      server: await folder.program(SERVER, { faults, env }),
      clients: httpClients({
        url: 'http://server',
        requests: { get: { path } },
        clients: 1,
      }),
    },
    watch: () => ({
      exchanged: ({ body }) => (body === 'wrong' ? 'answers are right: one is not' : undefined),
    }),
    ...more,
  });
  const calm = defined.profiles?.find(({ name }) => name === 'calm');
  const system = { ...defined, storm: (seed: number) => calm?.storm(seed) } as unknown as AnySystem;
  const firsts: string[] = [];
  const findings = createFindings(system, {
    from: 1,
    profile: 'all',
    keepGoing: system.keepGoing === true,
    onFound: ({ property }) => firsts.push(property),
  });
  const report = await runSweep(system, {
    from: 1,
    seeds: 2,
    recheck: 0,
    quiet: true,
    onFinding: findings.add,
  });
  return {
    report,
    firsts,
    text: describeSweep(report, findings.again),
    groups: groupsOf(report).map(({ key, seeds }) => [key, seeds]),
  };
}

it('an error that only quotes an unheard event is named by its own line', async () => {
  const { groups } = await sweep({}, { env: { QUOTES: '1' } });

  expect(groups).toContainEqual([expect.stringMatching(/^no program throws: .*\.ts:\d+/), expect.anything()]);
  expect(groups.map(([key]) => key)).not.toContain(UNHEARD);
});

describe('a sweep that goes on', () => {
  it('shows the failure behind an exception, and the first report at once', async () => {
    const { groups, text, firsts } = await sweep({ keepGoing: true });

    expect(groups).toEqual([
      [UNHEARD, 2],
      ['answers are right', 2],
    ]);
    expect(firsts).toEqual(['no program throws']);
    expect(text).toContain('invalid: 2 seeds, 2 failed');
    expect(text).toMatch(
      /2 different failures:\n.*Mailer, in 2 of 2 seeds\n.*\n.*--seed 1\n.*\n.*\n.*--from 1 --seeds 1 --keep-going$/,
    );
  });

  it('does not restart a program that need not survive a kill', async () => {
    expect((await sweep({ keepGoing: true }, { faults: [] })).groups).toEqual([[UNHEARD, 2]]);
  });

  it('is not ended by one request that fails without faults', async () => {
    const { report } = await sweep({ keepGoing: true }, { path: '/broken' });

    expect(report.verdicts.invalid).toBe(2);
    expect((await sweep({}, { path: '/broken' })).report.verdicts.invalid).toBe(0);
  });

  it('stops at the first failure by default', async () => {
    expect((await sweep({})).groups).toEqual([[UNHEARD, 1]]);
  });

  it('keeps a bounded number of first failures, in any order of the runs', () => {
    const all = Array.from({ length: 60 }, (_, place) => ({
      place,
      finding: {
        failure: { seed: place, verdict: 'invalid', property: `p${place % 30}`, detail: '', atMs: 0 },
      },
    }));
    const placesOf = (order: typeof all) => {
      const firsts = new FirstFindings();
      for (const each of order) firsts.add(each as never);
      return firsts.broken().map(({ place }) => place);
    };

    expect(placesOf(all.toReversed())).toEqual([...Array(MAX_REPORTS).keys()]);
    expect(placesOf(all)).toEqual(placesOf(all.toReversed()));
  });
});

describe('an accepted failure', () => {
  it('hides no other failure of its run', async () => {
    const { groups, text } = await sweep({ accept: { [UNHEARD]: 'ticket 7' } });

    expect(groups).toEqual([['answers are right', 1]]);
    expect(text).toContain(`accepted in 1 of 1 seed: ${UNHEARD} (ticket 7)`);
  });

  it('is counted, and an entry that does not occur is named', async () => {
    const { report, text } = await sweep({
      accept: { [UNHEARD]: 'a', 'answers are right': 'b', constructor: 'c' },
    });

    expect(verdictOf(report)).toBe('valid');
    expect(text).toContain('accepted in 2 of 2 seeds: answers are right (b)');
    expect(text).toContain('accepted, but it did not occur in 2 seeds: constructor.');
  });

  it('gives no verdict if it ends every seed', async () => {
    const accept = { 'no program throws': 'a', 'answers are right': 'b' };
    const { report, text } = await sweep({ accept }, { env: { ALWAYS: '1' } });

    expect(verdictOf(report)).toBe('unknown');
    expect(text).toContain('untested: every seed ended early at an accepted failure');
  });

  it.each([
    [{ accept: ['no program throws'] }, 'must give a reason for each failure'],
    [{ accept: { 'no program throws': ' ' } }, 'accept has no reason for "no program throws"'],
    [{ keepGoing: 'yes' }, 'must be true or false'],
  ])('is refused as %j', async (options, words) => {
    await expect(sweep(options as never)).rejects.toThrow(words);
  });

  it('may leave out the line or the place, and matches no other place', () => {
    const failure = { property: 'no program throws', detail: 'x', place: 'src/a.js:12' };
    const matches = (name: string) => acceptedAs({ [name]: 'why' }, failure) !== undefined;

    expect(['', ': src/a.js', ': src/a.js:12'].map((place) => matches(failure.property + place))).toEqual([
      true,
      true,
      true,
    ]);
    expect([': src/a.js:1', ': src/b.js', ':'].some((place) => matches(failure.property + place))).toBe(
      false,
    );
    expect(acceptedAs({}, { property: 'constructor', detail: '' })).toBeUndefined();
  });
});

describe('the name of a failure', () => {
  it.each([
    [
      'E: a\n    at f (node_modules/pg/a.js:1:2)\n    at node:events:3:4\n    at async g (src/b c.ts:5:6) {',
      'src/b c.ts:5',
    ],
    ['E: a\n  at step (file:///home/ann/raft.ts?v=1:12:3)', 'raft.ts:12'],
    ['E: a\n  at C:\\work\\raft.ts:12:3', 'raft.ts:12'],
    ['E: at a.js:1:2\n    at new Promise (<anonymous>)', undefined],
  ])('has the first own frame of %j', (text, place) => {
    expect(placeInStack(text)).toBe(place);
  });

  it('has no numbers from a text without a name', () => {
    expect(keyOf({ property: 'item 17 of v2 is lost', detail: 'item 17 of v2 is lost' })).toBe(
      'item N of v2 is lost',
    );
    expect(keyOf({ property: 'at most 3', detail: '4' })).toBe('at most 3');
  });
});
