import { describe, expect, it } from 'vitest';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { ScriptCode } from '../../../core/script/effects.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import type { ChangeNotice, KeyChange } from '../../../core/watches/change.js';
import { run, type KeyValueScenario } from '../../../sim/index.js';
import { addSideClients } from '../../../sim/store/side-clients/scenarios.js';
import { COMMIT_STEPS } from '../../../sim/store/strike-settings.js';
import { ONE_ROUND } from '../../../sim/store/transactions/one-round.js';
import { changeEffects, judgeFault, SHORT, type Fault } from './check/support/faulty.js';

/** Bursts alone, without faults. */
const BURSTS: KeyValueScenario = addSideClients(
  {
    ...SHORT,
    settings: {
      ...SHORT.settings,
      partitions: 3,
      node: { ...SHORT.settings.node, ...ONE_ROUND, snapshotEveryEntries: 1_000 },
    },
    workload: { ...SHORT.workload, clients: 1, operationsPerClient: 1 },
    calm: { ...SHORT.calm, atMs: 2_000 },
    minimumMs: 2_000,
  },
  ['bursts'],
);

describe('bursts of transactions', () => {
  it('share commits, conflict, guess and wait for keys', () => {
    const { failure, reached } = run(BURSTS);

    expect(failure).toBeUndefined();
    expect(Object.keys(reached)).toEqual(
      expect.arrayContaining([
        'a member of a shared commit committed',
        'a member was refused',
        'a session was a member of a shared commit',
        'a guess was refused',
        'a script waited for a key',
        'a script was told its revision',
      ]),
    );
  });

  it.each(COMMIT_STEPS)('survive the crash of a coordinator whose shared commit has %s', (after) => {
    const commitStrikes = [{ atMs: 0, after, how: 'crash', victim: 'actor', downMs: 50 }] as const;
    const calm = { ...BURSTS.calm, atMs: 10 * BURSTS.settings.node.electionTimeoutMs };

    const { failure, reached } = run({ ...BURSTS, calm, settings: { ...BURSTS.settings, commitStrikes } });

    expect([failure, reached[`crash after: shared commit ${after}`]]).toEqual([undefined, 1]);
  });

  it('commit while their range is split', () => {
    const node = { ...BURSTS.settings.node, meta: true };
    const scenario = addSideClients({ ...BURSTS, settings: { ...BURSTS.settings, node } }, ['splits']);

    const { failure, reached } = run(scenario);

    expect(failure).toBeUndefined();
    expect(Object.keys(reached)).toEqual(
      expect.arrayContaining(['split cut over', 'a member met the move of its range']),
    );
  });

  const changeScripts =
    (change: (answer: RunAnswer) => RunAnswer): Fault =>
    (step) =>
      changeEffects(step, (effect) =>
        effect.type === 'Reply' && 'family' in effect.answer && effect.answer.family === 'script'
          ? [{ ...effect, answer: change(effect.answer) }]
          : [effect],
      );
  const changeNotices =
    (change: Partial<KeyChange>): Fault =>
    (step) => ({
      ...step,
      notices: ((step.notices ?? []) as readonly ChangeNotice[]).map((notice) =>
        notice.type === 'Change' ? { ...notice, ...change } : notice,
      ),
    });

  it.each<[string, string, Fault]>([
    [
      'a wrong revision in the answer of a script',
      'scripts are told their revisions',
      changeScripts((answer) => ({
        ...answer,
        entries: answer.entries.map((entry) => ({ ...entry, revision: 1_000 })),
      })),
    ],
    [
      'events without their transaction',
      'watches show what is committed',
      changeNotices({ transactionId: ZERO_TIMESTAMP }),
    ],
    ['events without their origin', 'watches show what is committed', changeNotices({ origin: null })],
  ])('show %s', (_, property, fault) => {
    expect(judgeFault(fault, BURSTS)).toBe(property);
  });

  it('show a committed member that is reported as aborted', () => {
    const fault = changeScripts((answer) =>
      answer.entries.length > 1 ? { ...answer, code: ScriptCode.aborted, entries: [] } : answer,
    );

    expect(judgeFault(fault, BURSTS)).toBe('clients see what was acknowledged');
  });
});
