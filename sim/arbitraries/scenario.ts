/** The parts of a scenario for fast-check. */

import fc, { type Arbitrary } from 'fast-check';
import type { NetworkSettings, WorkloadSettings } from '../scenario/scenario.js';

/**
 * An arbitrary of networks that delay, lose, repeat and damage messages.
 *
 * @example fc.assert(fc.property(networkConditions(), ({ minDelayUs, maxDelayUs }) => minDelayUs <= maxDelayUs))
 */
export function networkConditions(): Arbitrary<NetworkSettings> {
  const chance = fc.integer({ min: 0, max: 100_000 });
  return fc
    .record({
      minDelayUs: fc.integer({ min: 0, max: 1_000 }),
      spreadUs: fc.integer({ min: 0, max: 20_000 }),
      slowChance: chance,
      slowMaxDelayUs: fc.integer({ min: 0, max: 1_000_000 }),
      lossChance: chance,
      duplicateChance: chance,
      corruptChance: chance,
      inOrder: fc.boolean(),
    })
    .map(({ spreadUs, ...rest }) => ({
      ...rest,
      maxDelayUs: rest.minDelayUs + spreadUs,
      checksums: true,
      bytesPerSecond: 0,
    }));
}

/**
 * An arbitrary of small workloads: a few clients with a few operations each.
 *
 * @example fc.assert(fc.property(workload({ maxClients: 3 }), ({ clients }) => clients <= 3))
 */
export function workload({
  maxClients = 6,
  maxOperations = 30,
}: { readonly maxClients?: number; readonly maxOperations?: number } = {}): Arbitrary<WorkloadSettings> {
  return fc.record({
    clients: fc.integer({ min: 0, max: maxClients }),
    operationsPerClient: fc.integer({ min: 0, max: maxOperations }),
    thinkMs: fc.integer({ min: 0, max: 300 }),
    clientTimeoutMs: fc.integer({ min: 100, max: 2_000 }),
    giveUpChance: fc.constantFrom(0, 20_000),
    skip: fc.constant([]),
  });
}
