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
import { isOfRarePart } from './parts.js';
import { isSetting, LIMIT_NAMES, tinyValuesOf, type LimitName } from './tiny-values.js';

/** A limit is tiny with a chance of 1 in this number. Each seed draws one of these, and undefined stands for no tiny limit. */
const ONE_IN = [undefined, undefined, 16, 8];
/** Few seeds have a rare part of the store, so its limits need a higher chance there. */
const OF_RARE_PART_ONE_IN = 3;
/** Tiny batches and queues make a recovery this much slower. */
const SLOWER = 4;

export function withTinyLimits(scenario: KeyValueScenario): KeyValueScenario {
  const { seed } = scenario;
  const oneIn = sizesOf(seed)('tiny limits', ONE_IN);
  if (oneIn === undefined) return scenario;
  let changed = scenario;
  for (const name of LIMIT_NAMES) {
    // The clients of entities repeat their messages, and their rules find each outcome in the retry table.
    if (name === 'retryWindow' && scenario.settings.entities === true) continue;
    const stream = streamOf(seed, 'size', `tiny ${name}`);
    if (drawBelow(stream, isOfRarePart(name, scenario) ? OF_RARE_PART_ONE_IN : oneIn, 0) > 0) continue;
    const tried = withTinyLimit(changed, name, drawOne(stream, tinyValuesOf(name), 1));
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
