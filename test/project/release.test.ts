/** Files that earlier releases wrote: a scenario of 0.1.0, with fewer faults and settings, and the requests that 0.4.0 recorded. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { recordedEnv } from '../../runtime-node/processes/index.js';
import { parseScenario, run, type KeyValueScenario } from '../../sim/index.js';

test('a scenario file of release 0.1.0 runs', () => {
  const parsed = parseScenario<KeyValueScenario['settings']>(
    JSON.parse(readFileSync(new URL('release/scenario.json', import.meta.url), 'utf8')),
  );

  const report = parsed.ok ? run(parsed.scenario) : undefined;

  expect(parsed).toMatchObject({ ok: true });
  expect(report?.failure).toBeUndefined();
  expect(report?.answered).toBeGreaterThan(0);
});

test('a file of requests of release 0.4.0 gives its variables, also those that it reads from another file', () => {
  const env = recordedEnv(new URL('release/requests/wavetank.requests.jsonl', import.meta.url));

  expect(env).toEqual({ PRICES_URL: 'http://prices-api', CURRENCY: 'EUR', SHOP_REGION: 'north-7' });
});
