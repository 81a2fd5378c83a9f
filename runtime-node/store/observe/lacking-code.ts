/**
 * Reports the entity types, versions and effects that the stored data uses but this node has no code for. The affected entities
 * make no progress until the code is deployed.
 */

import { lackingCode, unhostedTypes, type LackingCode } from '../../../core/actors/entities/lacking.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';
import type { NodeHost } from '../node-host.js';

const LOOK_EVERY_MS = 1_000;

type Watched = Pick<NodeHost, 'state' | 'effects' | 'types'>;

export function lackingOn(host: Watched): readonly LackingCode[] {
  const { entities, groups } = host.state();
  const met = lackingCode(entities);
  const stored = new Set<string>();
  radixForEach(groups, ({ partition }) =>
    unhostedTypes(partition, host.types).forEach((name) => stored.add(name)),
  );
  const unhosted = [...stored]
    .filter((name) => met.every((other) => other.name !== name))
    .map((name) => ({
      name,
      reason: `entities of the type "${name}" are stored, and this node has no code for it: export it from the file of --system, or erase them`,
    }));
  return [...met, ...unhosted, ...host.effects.lacking()];
}

/** Logs each piece of missing code once. @returns a function that stops the checks. */
export function watchLackingCode(host: Watched, log: Log): () => void {
  let told = new Set<string>();
  return onTick(() => {
    const lacking = lackingOn(host);
    for (const { name, reason } of lacking)
      if (!told.has(reason)) log.error({ event: 'code-lacking', name }, reason);
    told = new Set(lacking.map(({ reason }) => reason));
  }, LOOK_EVERY_MS);
}
