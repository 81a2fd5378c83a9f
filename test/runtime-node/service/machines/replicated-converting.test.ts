/** Timers and open calls that outlive versions of the code. Version 1 counts euros, version 2 cents, and version 3 renames the field. */

import { describe, expect, it } from 'vitest';
import { defineEffect } from '../../../../core/machine/effect.js';
import { runningAttempts } from '../../../../core/replicated/calls.js';
import { codeIn } from '../../../../core/replicated/carried.js';
import type { AttemptReport } from '../../../../core/replicated/protocol.js';
import { warningsOfNode } from '../../../../runtime-node/service/machines/replicated-health.js';
import { defineReplicated } from '../../../../sim/replicated/define.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { defined } from '../../../support/defined.js';
import { ALL, handCluster, restart, type Cluster } from '../../../core/replicated/cluster.js';
import { clustersOfRelease } from '../../../upgrades/machine-of-release.js';

interface Command {
  set?: string;
  command?: Command;
  name?: string | undefined;
  cancel?: string;
  amount?: unknown;
  cents?: unknown;
  from?: number[];
  result?: { value: number };
  get?: () => unknown;
}

const pay = defineEffect({
  name: 'pay',
  timeoutMs: 3_600_000,
  idempotencyKey: 'perCall',
  run: (amount: number) => Promise.resolve(amount),
  fake: { initial: {}, receive: (_, amount) => amount },
});
const TIMER_MS = 20_000;

const first = defineReplicated({
  name: 'books',
  initial: { booked: [] as unknown[] },
  effects: [pay],
  apply({ booked }, command: Command, context): void {
    if (command.set === 'timer') context.after(TIMER_MS, defined(command.command), command.name);
    else if (command.set === 'call') context.call(pay, 1, command.command as never);
    else if (command.cancel) context.cancel(command.cancel);
    else booked.push(command);
  },
  reads: { booked: ({ booked }) => booked },
});
const versionOf = (
  version: number,
  migrateCommand?: (old: Command, from: number) => Command,
  previous?: AnySystem,
) =>
  defineReplicated({
    ...first.definition,
    version,
    ...(previous && { previous }),
    ...(migrateCommand && { migrateCommand }),
  });
const toCents = ({ amount, ...rest }: Command) => ({ ...rest, amount: 100 * Number(amount) });
const rename = ({ amount, ...rest }: Command) => ({ ...rest, cents: amount });
const second = versionOf(2, toCents, first);
const third = versionOf(3, rename, second);
const thirdAlone = versionOf(3);

const SMALL = { snapshotAfterBytes: 1, partBytes: 100 };
const ofOldRelease = await clustersOfRelease(7);
const open = () => driven(handCluster(first, SMALL));
/** A migration of release 0.6.0 leaves the timers and calls as they are. */
const openOld = () => driven(ofOldRelease(first, SMALL));

function driven<Driven extends Cluster>(cluster: Driven) {
  /** As a client of the version that the cluster runs. */
  const send = (command: object) =>
    cluster.ask({ command, version: cluster.state(cluster.leader()).replica?.version ?? 1 });
  return {
    ...cluster,
    send,
    set: (set: string, name?: string) => send({ set, command: { amount: 7 }, name }),
    deploy(...systems: unknown[]) {
      for (const system of systems) {
        restart(cluster, ALL, system);
        cluster.run(1_000);
      }
    },
    warnings: (system: unknown) => warningsOfNode(defined(codeIn(system)), cluster.state(cluster.leader())),
  };
}

function booked(cluster: Cluster, ms = TIMER_MS) {
  cluster.run(ms);
  return (cluster.ask({ read: 'booked' }) as { value: unknown }).value;
}

function endCall(cluster: Cluster, outcome: AttemptReport['outcome']) {
  const [attempt] = runningAttempts(cluster.state(cluster.leader()).lead).values();
  cluster.begin({ attempt: { id: defined(attempt).call.id, failures: 0, outcome } });
}

describe('a timer', () => {
  it.each([
    ['one version at a time', [second, third]],
    ['both versions at once', [third]],
    ['versions that drop `previous`', [second, versionOf(3, rename, versionOf(2)), thirdAlone]],
    ['a last version without `migrateCommand`', [third, versionOf(4, undefined, third), versionOf(4)]],
  ])('is converted once by each version, in an upgrade to %s', (_, systems) => {
    const cluster = open();
    for (const name of [undefined, 'kept', 'cancelled']) cluster.set('timer', name);

    cluster.deploy(...systems);
    cluster.send({ cancel: 'cancelled' });

    expect(cluster.warnings(systems.at(-1))).toEqual([]);
    expect(booked(cluster)).toEqual([{ cents: 700 }, { cents: 700 }]);
  });

  it('is converted only by the versions after its own, which get the version before them', () => {
    const cluster = open();
    const note = (old: Command, from: number) => ({ ...old, from: [...(old.from ?? []), from] });
    const fifth = versionOf(5, note, first);
    cluster.set('timer');
    cluster.deploy(fifth);
    cluster.set('timer');

    cluster.deploy(versionOf(9, note, fifth), versionOf(9));

    expect(booked(cluster)).toMatchObject([{ from: [1, 5] }, { from: [5] }]);
  });

  it.each([
    [[3], [1]],
    [[4], [1]],
    [
      [2, 4],
      [1, 2],
    ],
    [
      [3, 4],
      [1, 3],
    ],
  ])('that the versions %j convert is given to them as of %j', (converters, from) => {
    const note = (old: Command, version: number) => ({ ...old, from: [...(old.from ?? []), version] });
    const after = (previous: AnySystem, version: number) =>
      versionOf(version, converters.includes(version) ? note : undefined, previous);
    const all = after(after(after(first, 2), 3), 4);
    const inSteps = [after(first, 2), after(versionOf(2), 3), after(versionOf(3), 4), versionOf(4)];

    for (const systems of [inSteps, [all]]) {
      const cluster = open();
      cluster.set('timer');
      cluster.deploy(...systems);

      expect(booked(cluster)).toMatchObject([{ from }]);
    }
    const old = openOld();
    old.set('timer');
    old.deploy(all);
    old.convert(all);
    old.run(2_000);
    expect(booked(old)).toMatchObject([{ from }]);
  });

  it('is converted once if the leader stops between the batches, and a follower gets a snapshot', () => {
    const cluster = open();
    for (let i = 0; i < 8; i += 1) cluster.set('timer');
    restart(cluster, ALL, second);
    const staged = () => cluster.state(cluster.leader()).replica?.service?.staged.rows.size ?? 0;
    cluster.run(5_000, () => staged() > 1);
    expect(staged()).toBeGreaterThan(1);

    cluster.deploy(second);
    cluster.disks.delete(3);
    cluster.deploy(versionOf(2));

    expect(cluster.state(3).replica?.service?.agenda.timers.digest).toBe(
      cluster.state(1).replica?.service?.agenda.timers.digest,
    );
    expect(booked(cluster)).toEqual(Array.from({ length: 8 }, () => ({ amount: 700 })));
  });

  it('whose converted command is no data is converted when it fires', () => {
    const cluster = open();
    cluster.set('timer');
    const wrap = ({ amount }: Command) => ({ get: () => amount });

    cluster.deploy(versionOf(3, (old) => ({ cents: old.get?.() }), versionOf(2, wrap, first)));

    expect(booked(cluster)).toEqual([{ cents: 7 }]);
  });
});

describe('an open call', () => {
  const RESULTS = [
    ['5', { ok: true, value: 5 }],
    [
      { reason: 'no', isFinal: true },
      { ok: false, error: 'no', isOutcomeUnknown: false },
    ],
  ] as const;

  it.each(RESULTS)('gets the outcome %j after `previous` is dropped', (outcome, result) => {
    const cluster = open();
    cluster.set('call');

    cluster.deploy(second, third, thirdAlone);
    endCall(cluster, outcome);

    expect(booked(cluster, 500)).toEqual([{ cents: 700, result }]);
  });

  it('whose attempt runs during the migration gets the converted command', () => {
    const cluster = open();
    cluster.set('call');
    restart(cluster, ALL, third);
    expect(cluster.state(cluster.leader()).replica?.version).toBe(1);

    cluster.run(1_000);
    endCall(cluster, '5');

    expect(booked(cluster, 500)).toMatchObject([{ cents: 700 }]);
  });

  it.each<[string, (old: Command) => Command, unknown]>([
    ['reads', ({ result }) => ({ amount: 100 * defined(result).value }), { cents: 500 }],
    ['tests', (old) => ({ ...old, amount: 'error' in defined(old.result) ? 0 : 1 }), { cents: 1 }],
    ['moves', ({ result }) => ({ amount: result }), { cents: { ok: true, value: 5 } }],
    ['replaces', (old) => ({ ...old, result: { value: 0 } }), { result: { value: 0 } }],
    ['clones', (old) => toCents(structuredClone(old)), { cents: 700, result: { value: 5 } }],
  ])('is converted with its result if `migrateCommand` %s that', (_, convert, expected) => {
    const cluster = open();
    const newest = versionOf(3, rename, versionOf(2, convert, first));
    cluster.set('call');

    cluster.deploy(newest);
    expect(cluster.warnings(newest)).toEqual([expect.stringContaining('of version 1 wait. Keep `previous`')]);
    endCall(cluster, '5');

    expect(booked(cluster, 500)).toMatchObject([expected]);
    expect(cluster.warnings(newest)).toEqual([]);
  });

  it('waits, and says why, while the definition lacks a `migrateCommand` that it needs', () => {
    const cluster = open();
    const reading = versionOf(2, ({ result }) => ({ amount: 100 * defined(result).value }), first);
    cluster.set('call');
    cluster.deploy(reading, versionOf(3, rename, versionOf(2)));

    endCall(cluster, '5');
    expect(booked(cluster, 3_000)).toEqual([]);
    expect(cluster.state(cluster.leader()).lead?.ownRefusal?.outcome).toContain(
      '`migrateCommand` of version 2',
    );
    cluster.deploy(versionOf(3, rename, reading));

    expect(booked(cluster)).toEqual([{ cents: 500 }]);
  });

  it('of an effect that has changed asks for `previous`', () => {
    const cluster = open();
    const effects = [
      defineEffect({ name: 'pay', timeoutMs: 1, idempotencyKey: 'perCall', run: pay.run, fake: pay.fake }),
    ];
    const changed = defineReplicated({ ...first.definition, version: 2, previous: first, effects });
    cluster.set('call');

    cluster.deploy(changed);

    expect(cluster.warnings(changed)).toEqual([expect.stringContaining('Keep `previous`')]);
  });
});

describe('a `migrateCommand` that throws', () => {
  const broken = versionOf(2, () => JSON.parse('') as Command, first);

  it.each(['timer', 'call'])('for a %s fails the migration, until it is corrected', (kind) => {
    const cluster = open();
    cluster.set(kind);

    cluster.deploy(broken);
    expect(cluster.state(1).replica?.version).toBe(1);
    expect(cluster.warnings(broken)).toEqual([
      expect.stringContaining('`migrateCommand` throws for {"amount":7}'),
    ]);
    cluster.deploy(second, versionOf(2));
    if (kind === 'call') endCall(cluster, '5');

    expect(booked(cluster)).toMatchObject([{ amount: 700 }]);
  });

  it('in a version that already runs leaves the timer until it is corrected', () => {
    const cluster = openOld();
    cluster.set('timer');
    cluster.deploy(broken);

    cluster.convert(broken);
    cluster.run(1_000);
    expect(cluster.state(1).replica?.failedUpgrade).toBeNull();
    cluster.deploy(versionOf(2));
    expect(booked(cluster)).toEqual([]);
    cluster.deploy(third);

    expect(booked(cluster)).toEqual([{ cents: 700 }]);
  });
});

describe('the timers and calls that a migration of release 0.6.0 has left', () => {
  it('are converted at the start, and `migrate` does not run again', () => {
    const cluster = openOld();
    const migrate = (old: { booked: unknown[] }) => ({ booked: [...old.booked, 'migrated'] });
    const newest = defineReplicated({
      ...first.definition,
      version: 3,
      previous: second,
      migrate,
      migrateCommand: rename,
    });
    cluster.set('timer');
    cluster.set('call');
    cluster.deploy(newest);

    cluster.convert(newest);
    cluster.run(1_000);
    cluster.deploy(newest, thirdAlone);
    endCall(cluster, '5');

    expect(booked(cluster)).toMatchObject(['migrated', { cents: 700 }, { cents: 700 }]);
  });

  it('get a warning if they are older than the definition, and are kept for the versions that come back', () => {
    const cluster = openOld();
    const short = versionOf(3, rename);
    cluster.set('timer');
    cluster.deploy(third, short);

    cluster.convert(short);
    cluster.run(1_000);
    expect(cluster.warnings(short)).toEqual([expect.stringContaining('lacks the versions that followed')]);
    cluster.deploy(third);

    expect(booked(cluster)).toEqual([{ cents: 700 }]);
  });
});

it('a cluster that is created during a rolling upgrade begins with the version that all founders have', () => {
  const cluster = open();
  cluster.disks.clear();
  for (const node of ALL) cluster.stop(node);

  for (const node of ALL) cluster.start(node, node === 3 ? second : third);
  cluster.run(3_000);

  expect(ALL.map((node) => cluster.state(node).replica?.version)).toEqual([2, 2, 2]);
});

it('the command of an old client goes through each version', () => {
  const cluster = open();
  cluster.deploy(third);

  cluster.ask({ command: { amount: 7 }, version: 1 });

  expect(booked(cluster, 0)).toEqual([{ cents: 700 }]);
});
