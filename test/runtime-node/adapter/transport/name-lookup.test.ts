import type { LookupAddress } from 'node:dns';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { createNameLookup, SLOW_LOOKUP_MS } from '../../../../runtime-node/adapter/transport/name-lookup.js';

const ADDRESS = { address: '127.0.0.1', family: 4 };
const TIMEOUT_MS = 5_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(async () => {
  await vi.runAllTimersAsync();
  vi.useRealTimers();
});

/** A resolver for which the names in `dead` time out, and those in `unknown` do not exist. */
function resolver() {
  const [dead, unknown, underWay, complaints] = [
    new Set<string>(),
    new Set<string>(),
    [] as string[],
    [] as string[],
  ];
  const resolve = async (host: string): Promise<LookupAddress[]> => {
    if (unknown.has(host)) throw Object.assign(new Error('unknown'), { code: 'ENOTFOUND' });
    if (!dead.has(host)) return [ADDRESS];
    underWay.push(host);
    await new Promise((done) => setTimeout(done, TIMEOUT_MS));
    underWay.splice(underWay.indexOf(host), 1);
    throw Object.assign(new Error('timed out'), { code: 'EAI_AGAIN' });
  };
  const peer = (host: string) => {
    const lookup = createNameLookup((why) => complaints.push(why), resolve);
    return async (): Promise<unknown> => {
      const found = new Promise((done) =>
        lookup(host, { all: true }, (error, all) => done(error?.message ?? all)),
      );
      await vi.advanceTimersByTimeAsync(SLOW_LOOKUP_MS);
      return found;
    };
  };
  return { dead, unknown, underWay, complaints, peer };
}

it('all attempts share one lookup of a dead name, and their error names it', async () => {
  const { dead, underWay, peer } = resolver();
  dead.add('a');
  const ask = peer('a');

  const answers = [await ask(), await ask(), await ask()];

  expect(underWay).toEqual(['a']);
  expect(new Set(answers)).toEqual(new Set(['the lookup of the name a takes more than 500 ms']));
});

it('names that were slow take turns, and a sound name does not wait for them', async () => {
  const { dead, underWay, peer } = resolver();
  const asks = ['a', 'b', 'c'].map((host) => (dead.add(host), peer(host)));
  for (const ask of asks) await ask();
  await vi.advanceTimersByTimeAsync(TIMEOUT_MS);

  for (const ask of asks) await ask();

  expect(underWay).toEqual(['a']);
  expect(await peer('sound')()).toEqual([ADDRESS]);
});

it('the last address is used while the resolver is silent, but not when the name is gone', async () => {
  const { dead, unknown, complaints, peer } = resolver();
  const ask = peer('a');
  await ask();

  dead.add('a');
  const duringOutage = await ask();
  await vi.advanceTimersByTimeAsync(TIMEOUT_MS);
  unknown.add('a');

  expect(duringOutage).toEqual([ADDRESS]);
  expect(complaints).toEqual(['the lookup of the name a takes more than 500 ms; its last address is used']);
  expect(await ask()).toBe('the lookup of the name a failed (ENOTFOUND)');
});
