/**
 * Makes some limits of a scenario's nodes tiny, so that a short run reaches them. FoundationDB does the same with its knobs. The other
 * limits stay as they are: with all of them tiny, a run would test only refusals.
 */

import { checkNodeOptions } from '../../../core/settings/options.js';
import { DEFAULT_TUNING } from '../../../core/settings/tuning.js';
import { nodeId } from '../../../core/machine/units.js';
import { sizesOf } from '../../faults/storm.js';
import { drawBelow, drawOne, streamOf } from '../../world/chance.js';
import { nodeOptionsOf } from '../node-options.js';
import type { KeyValueScenario } from '../settings.js';
import { isSetting, LIMIT_NAMES, tinyValuesOf, type LimitName } from './tiny-values.js';

/** A limit is tiny with a chance of 1 in this number. Each seed draws one of these, and undefined stands for no tiny limit. */
const ONE_IN = [undefined, undefined, 16, 8];
/** Tiny batches and queues make a recovery this much slower. */
const SLOWER = 3;

export function withTinyLimits(scenario: KeyValueScenario): KeyValueScenario {
  const { seed } = scenario;
  const oneIn = sizesOf(seed)('tiny limits', ONE_IN);
  if (oneIn === undefined) return scenario;
  const isDrawn = (name: LimitName): boolean =>
    drawBelow(streamOf(seed, 'size', `tiny ${name}`), oneIn, 0) === 0;
  return makeTiny(scenario, LIMIT_NAMES.filter(isDrawn));
}

/** Draws a tiny value for each of these limits. It leaves out those with which a node would not start. */
export function makeTiny(scenario: KeyValueScenario, names: readonly LimitName[]): KeyValueScenario {
  let changed = scenario;
  for (const name of names) {
    const value = drawOne(streamOf(scenario.seed, 'size', `tiny ${name}`), tinyValuesOf(name), 1);
    const tried = withTinyLimit(changed, name, value);
    if (checkNodeOptions(nodeOptionsOf(tried, nodeId(1))).length === 0) changed = tried;
  }
  return { ...changed, calm: { ...changed.calm, limitMs: SLOWER * changed.calm.limitMs } };
}

export function withTinyLimit(scenario: KeyValueScenario, name: LimitName, value: number): KeyValueScenario {
  const { settings } = scenario;
  const { node, internalLimits, tinyLimits = [] } = settings;
  const changed = isSetting(name)
    ? { node: { ...node, [name]: value } }
    : { internalLimits: { ...internalLimits, [name]: value } };
  return { ...scenario, settings: { ...settings, ...changed, tinyLimits: [...tinyLimits, name] } };
}

/** The scenario in which these tiny limits have their defaults. */
export function withDefaultLimits(scenario: KeyValueScenario, names: readonly LimitName[]): KeyValueScenario {
  const { settings } = scenario;
  const { node, tinyLimits = [] } = settings;
  const stays = (name: string): boolean => !names.includes(name as LimitName);
  const defaults = Object.fromEntries(names.filter(isSetting).map((name) => [name, DEFAULT_TUNING[name]]));
  const internalLimits = Object.fromEntries(
    Object.entries(settings.internalLimits ?? {}).filter(([name]) => stays(name)),
  );
  return {
    ...scenario,
    settings: {
      ...settings,
      node: { ...node, ...defaults },
      internalLimits,
      tinyLimits: tinyLimits.filter(stays),
    },
  };
}
