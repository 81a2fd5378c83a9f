import { describe, expect, it } from 'vitest';
import { defineSystem } from '../../../../sim/index.js';
import { readHostRequest } from '../../../../sim/tester/processes/migrations/stored-requests.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { parseScenario } from '../../../../sim/scenario/schema.js';
import { migrateScenario } from '../../../../sim/scenario/migrations/migrate.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { systemsOf } from '../../../../sim/system/rules.js';
import { runSystem } from '../../../../sim/system/run.js';

const window = { atMs: 1, untilMs: 9, target: { node: 1 } };
const FORMS = [
  [
    { type: 'Isolate', only: 'late commit', afterWrites: 1, lateMs: 7 },
    { type: 'SessionFault', kind: 'late commit', skip: 1, lateMs: 7 },
  ],
  [
    { type: 'Isolate', only: 'close', atByte: -1, afterWrites: 2, again: 1, sparedBytes: 5 },
    { type: 'BreakConnection', how: 'close', atByte: -1, skip: 2, again: 1, sparedBytes: 5 },
  ],
  [
    { type: 'Isolate', only: 'stalled lookups' },
    { type: 'FailLookups', how: 'stall' },
  ],
  [{ type: 'Pause', only: 'reading' }, { type: 'SlowReader' }],
  [
    { type: 'Crash', signal: 'SIGKILL', lostMs: 5 },
    { type: 'Failover', lostMs: 5 },
  ],
  [
    { type: 'Crash', signal: 'SIGKILL', atFileChange: 3 },
    { type: 'KillAtFileChange', nth: 3 },
  ],
] as const;

describe('a fault of release 0.3.0', () => {
  it.each([
    ...FORMS,
    [
      { type: 'Crash', signal: 'SIGTERM' },
      { type: 'Signal', signal: 'SIGTERM' },
    ] as const,
  ])('is read as what it is: %j', (released, current) => {
    const timing = { ...window, atStep: { node: 1, kind: 'starts', nth: 2 } };

    expect(migrateScenario({ faults: [{ ...released, ...timing }] }, undefined)).toEqual({
      faults: [{ ...current, ...timing }],
    });
  });

  it.each([
    [{ order: { client: 1 } }, { type: 'SendRequest', order: { client: 1 } }],
    [{}, { type: 'FaultEnds', fault: { type: 'SlowReader' } }],
    [
      { isOver: false, fault: 'SIGTERM' },
      { type: 'FaultBegins', fault: { type: 'Signal', signal: 'SIGTERM' } },
    ],
    [{ fault: 'SIGKILL', lostMs: 5 }, { fault: FORMS[4][1] }],
    [{ ofSockets: { ...FORMS[0][0], ...window } }, { fault: FORMS[0][1] }],
    [{ ofFiles: { fault: 'kill at a file change', amount: 3 } }, { fault: FORMS[5][1] }],
    [{ ofFiles: { fault: 'full disk', amount: 3 } }, { fault: { type: 'FullDisk', freeBytes: 3 } }],
    [{ ofFiles: { fault: 'slow disk', amount: 3 } }, { fault: { type: 'SlowDisk', syncMs: 3 } }],
  ])('is read from the request of a trace: %j', (released, current) => {
    expect(readHostRequest({ fault: 'slow reader', isOver: true, ...released })).toMatchObject(current);
  });
});

describe('a fault of programs at a machine', () => {
  const step = { state: 0, effects: [] };
  const system = defineSystem({
    name: 'idle',
    nodes: [2],
    paceMs: () => 10,
    settings: () => ({}),
    properties: () => [],
    machine: () => ({ start: () => step, step: () => step }),
  });
  const calm = chooseProfile(system, 'calm').storm(1);

  it('is left out if it is the `LowDisk` of an early scenario, which lacks `draws`', () => {
    const { draws: _, ...early } = calm;

    const parsed = parseScenario({ ...early, faults: [{ type: 'LowDisk', ...window }] }, systemsOf(system));

    expect(parsed).toEqual({ ok: true, scenario: { ...early, faults: [] } });
  });

  it.each([
    [{ ...FORMS[0][0], latMs: 1 }, 'faults[0].latMs'],
    [{ type: 'Isolate', only: 'late' }, 'faults[0].kind'],
    [{ type: 'Pause', only: 'writing' }, 'faults[0].only'],
  ])('is refused with a wrong field: %j', (form, path) => {
    const scenario = { ...calm, faults: [{ ...form, ...window }] };

    expect(parseScenario(scenario, systemsOf(system))).toMatchObject({ problems: [{ path }] });
  });

  it.each([...FORMS.flat(), { type: 'FullDisk', freeBytes: 1 } as const])(
    'is refused, and does nothing else: %j',
    (form) => {
      const scenario = { ...calm, faults: [{ ...form, ...window } as Fault] };

      expect(parseScenario(scenario, systemsOf(system))).toMatchObject({
        problems: [{ path: 'faults[0].type' }],
      });
      expect(Object.keys(runSystem(system, scenario).felt)).toEqual([expect.stringMatching(/ refused$/)]);
    },
  );
});
