import { expect, it } from 'vitest';
import { isSlow, whereTimeGoes } from '../../../../runtime-node/service/sweep/slow-run.js';
import { quiet, systemOf, TELLER } from '../../../sim/search/small-systems.js';

it('a sweep is slow after ten seconds, if a seed takes a second', () => {
  expect([isSlow(9_000, 1, 1), isSlow(10_000, 10, 1), isSlow(10_000, 11, 1), isSlow(10_000, 40, 4)]).toEqual([
    false,
    true,
    false,
    true,
  ]);
});

it.each([
  [
    { noteMs: 50, propertyMs: 0 },
    /100 % in steps of the machine.*\n.*for the message Note, at 50\.00 ms each\n.*through a draft/,
  ],
  [{ noteMs: 0, propertyMs: 5 }, /100 % in properties[^]*An `always` runs after every step/],
])('with %j it names what takes the time', ({ noteMs, propertyMs }, words) => {
  let nowMs = 0;
  const system = systemOf(
    { ...TELLER, receive: () => void (nowMs += noteMs) },
    {
      clients: { ask: () => 'ping', workload: { clients: 1, operationsPerClient: 2 } },
      properties: ({ always }) => [always('time passes', () => (nowMs += propertyMs) >= 0)],
    },
  );

  expect(whereTimeGoes(system, quiet(system), () => nowMs).join('\n')).toMatch(words);
});
