/**
 * Computes the permissions that a script needs. A key in a script is a literal or a parameter, never an expression, so all keys
 * are known before the script runs. Keys in branches that will not run count too.
 */

import { monotonicMs } from '../../../core/machine/units.js';
import { bucketNamed } from '../../../core/keys/partition-of-key.js';
import { DEFAULT_SCRIPT_LIMITS } from '../../../core/script/limits.js';
import { emptyPlanCache, findPlan } from '../../../core/script/plan-cache.js';
import type { StoreStatement } from '../../../core/script/syntax.js';
import { textOfBytes } from '../../../core/script/text.js';
import type { RunScript } from '../../../core/transactions/calls.js';
import type { Action } from '../../service/security/permissions.js';

export type Need = readonly [action: Action, name: string];

/** A cache of parsed scripts. All nodes of a process can share it, because the result depends only on the script's text. */
let plans = emptyPlanCache();

/** Returns no permissions for a script that is too long or cannot be parsed, because the node refuses it without running it. */
export function needsOfScript({ script, hash = '', parameters }: RunScript): readonly Need[] {
  if (script.length > 4 * DEFAULT_SCRIPT_LIMITS.maxSourceLength) return [];
  const { cache, prepared } = findPlan(plans, {
    source: textOfBytes(script),
    hash,
    now: monotonicMs(Math.floor(performance.now())),
  });
  plans = cache;
  if (prepared.type === 'Refused') return [];
  // If a parameter is given twice, the first value counts, as it does when the script runs.
  const values = new Map<string, string>();
  for (const { name, value } of parameters) if (value !== null && !values.has(name)) values.set(name, value);
  const buckets = new Set<string>();
  return prepared.plan.code.flatMap((instruction) => {
    if (instruction.type !== 'Store') return [];
    const { key, type } = instruction.statement;
    // Check each bucket only once: a check copies its name, which a parameter may make long.
    if (type === 'Bucket' && buckets.size === buckets.add(`${key.type} ${key.name}`).size) return [];
    const name = key.type === 'Name' ? key.name : values.get(key.name);
    // A statement whose key parameter is missing needs no permission, because it fails before it reaches the store.
    return name === undefined ? [] : needsOf(instruction.statement, name);
  });
}

function needsOf(statement: StoreStatement, name: string): readonly Need[] {
  switch (statement.type) {
    case 'Set':
      return statement.options.some(({ type }) => type === 'cmp')
        ? [
            ['keys:write', name],
            ['keys:read', name],
          ]
        : [['keys:write', name]];
    case 'Delete':
    case 'Extend':
      return [['keys:write', name]];
    case 'Get':
    case 'Exists':
    case 'Scan':
      return [['keys:read', name]];
    case 'Bucket':
      return [['keys:read', `${bucketNamed(name)}/`]];
  }
}
