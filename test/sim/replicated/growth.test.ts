/** What a sweep says of growing costs, and of limits. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { entriesIn } from '../../../core/replicated/key-ranges.js';
import { runSystem, type AnySystem } from '../../../sim/index.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { WITHIN_LIMITS } from '../../../sim/replicated/limit-check.js';
import { longRun, type Settings } from '../../../sim/replicated/storms.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';

const longRunOf = (system: AnySystem, operationsPerClient = 64) => {
  const scenario = longRun(system.storm(2) as Scenario<Settings>);
  return { ...scenario, workload: { ...scenario.workload, operationsPerClient } };
};

it('an entry, a field and a scan that keep growing get a warning with their line, and bounded ones none', () => {
  const system = defineReplicated({
    name: 'chat',
    initial: {
      log: [] as number[],
      recent: [] as string[],
      rooms: new Map([['hall', [0]]]),
      users: new Map<string, number>(),
      seats: new Map<number, number>(),
      members: new Map<string, number>(),
    },
    apply(state, room: number) {
      const id = state.log.push(room);
      state.recent = [...state.recent.slice(-20), 'x'.repeat(60)];
      state.rooms.get('hall')?.push(room);
      state.users.set(`${id}`, room);
      state.seats.set(id % 100, room);
      state.members.set(`${room}/${id}`, id);
    },
    reads: {
      users: ({ users }) => [...users.values()].length,
      seats: ({ seats }) => [...seats.values()].length,
      members: ({ members }) => entriesIn(members, { prefix: '1/' }).length,
    },
    commands: fc.nat(9),
  });

  const { verdict, warnings = [] } = runSystem(system, longRunOf(system, 40));

  expect(verdict).toBe('valid');
  expect(warnings).toEqual([
    expect.stringMatching(/^a scan of `users` keeps growing \(.*growth\.test\.ts:\d+\).*entriesIn/),
    expect.stringMatching(/^an entry of `rooms` keeps growing.*\(.*growth\.test\.ts:\d+\).*its own entry/),
    expect.stringMatching(/^the field `log` keeps growing.*\(.*growth\.test\.ts:\d+\).*in a Map/),
  ]);
});

const files = (more: { maxBytes?: number; replyBytes?: number }) =>
  defineReplicated({
    name: 'files',
    initial: { files: new Map<number, string>() },
    apply(state, size: number) {
      state.files.set(state.files.size, 'x');
      return 'x'.repeat(size === 0 ? (more.replyBytes ?? 0) : 0);
    },
    commands: fc.nat(9),
    ...(more.maxBytes && { maxBytes: more.maxBytes }),
  });

it('a command that every node refuses at a limit fails the run', () => {
  const system = files({ replyBytes: 300_000 });
  const scenario = longRunOf(system, 2);
  const limit = expect.stringContaining('the limit is 262144');

  expect(runSystem(system, scenario).failure).toMatchObject({ property: WITHIN_LIMITS, detail: limit });
});

it('a full state gets a warning', () => {
  const system = files({ maxBytes: 500 });

  expect(runSystem(system, longRunOf(system, 2))).toMatchObject({
    verdict: 'valid',
    warnings: [expect.stringContaining('maxBytes is 500')],
  });
});
