import { beforeAll, describe, expect, it } from 'vitest';
import type { Fault, ProgramFault } from '../../../sim/scenario/fault.js';
import { run, stormScenario, type Report } from '../../../sim/index.js';
import { noEffects, watchEffects } from '../support/effects.js';

// The long sweep has its own command: npx wavetank sim --seeds 2000. This one keeps a change from breaking the rest.
const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);
const WITH_RARE_FAULTS = [35, 49, 81];

describe('storms', () => {
  const reports = new Map<number, Report>();
  const effects = noEffects();

  beforeAll(() => {
    for (const seed of [...SEEDS, ...WITH_RARE_FAULTS])
      reports.set(seed, run(stormScenario(seed), seed <= 8 ? { observer: watchEffects(effects) } : {}));
  });

  it.each(SEEDS)('are survived, under seed %i', (seed) => {
    const report = reports.get(seed) as Report;

    expect(report.failure).toBeUndefined();
    expect(report.verdict).toBe('valid');
    expect(report.virtualMs).toBeGreaterThanOrEqual(60_000);
    expect(report.operations).toBeGreaterThanOrEqual(500);
    // A run in which nobody was answered would show nothing.
    expect(report.answered).toBeGreaterThan(report.operations * 0.8);
  });

  it('inject every kind of fault, and each takes effect', () => {
    const faultEffects = new Set([...reports.values()].flatMap((report) => Object.keys(report.felt)));

    expect(
      [...KINDS.map((kind) => `${kind} struck`), ...FAULT_EFFECTS].filter((name) => !faultEffects.has(name)),
    ).toEqual([]);
    for (const [name, seen] of Object.entries(effects)) expect(seen, name).toBeGreaterThan(0);
  });
});

/** Every kind of fault that `stormScenario` draws: the compiler refuses a list in which one is missing. */
const KINDS = Object.keys({
  Isolate: 0,
  Deafen: 0,
  Mute: 0,
  Split: 0,
  Partial: 0,
  Bridge: 0,
  Flap: 0,
  Squall: 0,
  Lag: 0,
  SlowLink: 0,
  Throttle: 0,
  SlowDisk: 0,
  StuckDisk: 0,
  FullDisk: 0,
  LowDisk: 0,
  FailSync: 0,
  TornWrite: 0,
  BitRot: 0,
  LoseDisk: 0,
  SwapDisk: 0,
  ClockJump: 0,
  ClockFreeze: 0,
  ClockDrift: 0,
  Crash: 0,
  CrashAtWrite: 0,
  CrashLoop: 0,
  Blackout: 0,
  Pause: 0,
  SlowNode: 0,
  Upgrade: 0,
  Join: 0,
  Promote: 0,
  Leave: 0,
  Replace: 0,
  Reshape: 0,
  Transfer: 0,
  HandOver: 0,
} satisfies Record<Exclude<Exclude<Fault, ProgramFault>['type'], 'MessageFault' | 'OperatorStep'>, 0>);

const FAULT_EFFECTS = [
  ...['Isolate', 'Deafen', 'Mute', 'Split', 'Partial', 'Bridge', 'Flap', 'Lag', 'bandwidth'],
  ...['message lost', 'message repeated', 'message damaged', 'message slow', 'message overtaken'],
  ...['SlowDisk', 'StuckDisk', 'FullDisk', 'LowDisk', 'FailSync', 'TornWrite', 'BitRot', 'LoseDisk'],
  ...[
    'damaged data set aside',
    'sync slow',
    'sync failed',
    'unsynced write lost',
    'write torn',
    'start refused',
  ],
  ...['ClockJump', 'ClockFreeze', 'ClockDrift'],
  ...['Crash', 'CrashAtWrite', 'CrashLoop', 'Pause', 'SlowNode'],
  ...['spare started', 'machine stopped for good', 'Change done', 'Transfer done', 'HandOver done'],
  ...['down', 'isolated', 'deaf', 'mute', 'paused', 'as it is'].map((way) => `calm without one: ${way}`),
];
