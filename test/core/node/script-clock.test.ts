import { expect, it } from 'vitest';

import type { KeyValueOutcome } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import { Driver, put } from './driver.js';

it('a script that has waited for its start reads a clock that is not before the writes that it sees', () => {
  const driver = new Driver(1, { maxConcurrentScripts: 1 });
  const { cluster } = driver;
  ['sleep 500', 'let now = hlc() let state = get window return [state, now]'].forEach((text, token) => {
    const script = utf8Bytes(text);
    cluster.ask(1, token, { transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' } });
  });
  cluster.pass(100);

  const { lastModified } = driver.plain(1, { operation: put('window', 'next') }) as KeyValueOutcome;
  cluster.pass(500);

  const { entries } = cluster.node(1).said.get(1) as RunAnswer;
  const [state, now] = entries.map(({ value }) => new TextDecoder().decode(value));
  expect(state).toBe('next');
  expect(Number(now)).toBeGreaterThanOrEqual(lastModified.wall);
});
