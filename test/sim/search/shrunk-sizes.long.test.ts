import { expect, it } from 'vitest';
import { runSystem, shrinkRun } from '../../../sim/index.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { defined } from '../../defined.js';
import type * as Bugs from '../../tools/planted/bugs.js';
import { seeds } from './small-systems.js';

// The examples import the built package.
const { PLANTED_BUGS } = (await import(
  new URL('../../../dist/test/tools/planted/bugs.js', import.meta.url).href
)) as typeof Bugs;
const PROTOCOLS = /^(raft|kafka-isr|redlock|paxos|two-phase-commit|gossip|caspaxos|viewstamped)\//;

it('the bugs of protocols shrink to a median of 40 events and at most 120, and their schedules pass without the bug', async () => {
  const sizes: number[] = [];
  for (const { name, load, profile, seeds: count } of PLANTED_BUGS.filter((bug) =>
    PROTOCOLS.test(bug.name),
  )) {
    const system = await load('');
    const chosen = profile === undefined ? system : chooseProfile(system, profile);
    const quick = { ...system, machineOf: defined(system.uncheckedMachineOf) };
    const seed = defined(
      seeds(count).find((each) => runSystem(quick, chosen.storm(each)).verdict === 'invalid'),
    );

    const { size, scenario } = defined(shrinkRun(system, chosen.storm(seed)));

    const { variant, ...correct } = scenario;
    if (variant !== undefined) expect.soft(runSystem(system, correct).verdict, name).toBe('valid');
    expect.soft(size.events, name).toBeLessThanOrEqual(120);
    sizes.push(defined(size.events));
    await new Promise(setImmediate);
  }

  expect(sizes.toSorted((a, b) => a - b)[sizes.length >> 1]).toBeLessThanOrEqual(40);
}, 1_800_000);
