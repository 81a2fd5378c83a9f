/**
 * Programs and files that were written for earlier releases. `release/` has the exported names of 0.1.0, a scenario that it saved, with
 * fewer faults, and the requests that 0.4.0 recorded.
 */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createNode, nodeId } from '../../core/index.js';
import { checkNodeOptions } from '../../core/settings/options.js';
import { recordedEnv } from '../../runtime-node/processes/index.js';
import { parseScenario, run, type KeyValueScenario } from '../../sim/index.js';

const read = (name: string): unknown =>
  JSON.parse(readFileSync(new URL(`release/${name}`, import.meta.url), 'utf8'));
const scenario = read('scenario.json') as KeyValueScenario;

test.each(Object.entries(read('exports.json') as Record<string, string>))(
  '%s has all names of the release',
  (part, names) => {
    const script = `console.log(Object.keys(await import('${part}')).join(' '));`;

    const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', script], {
      cwd: import.meta.dirname,
    });

    const present = printed.toString().trim().split(' ');
    expect(names.split(' ').filter((name) => !present.includes(name))).toEqual([]);
  },
);

test('a scenario file of the release is accepted', () => {
  expect(parseScenario(scenario)).toMatchObject({ ok: true });
});

test('a file of requests of release 0.4.0 gives its variables, also those that it reads from another file', () => {
  const env = recordedEnv(new URL('release/requests/wavetank.requests.jsonl', import.meta.url));

  expect(env).toEqual({ PRICES_URL: 'http://prices-api', CURRENCY: 'EUR', SHOP_REGION: 'north-7' });
});

test('nodes serve clients with only the settings that the release had', () => {
  const { node: settings, partitions } = scenario.settings;

  const problems = checkNodeOptions({ ...settings, partitions, node: nodeId(1), voters: [nodeId(1)] });
  const report = run(scenario, {
    machineOf: ({ node, voters }) => createNode({ ...settings, partitions, node, voters }),
  });

  expect(problems).toEqual([]);
  expect(report.failure).toBeUndefined();
  expect(report.answered).toBeGreaterThan(0);
});
