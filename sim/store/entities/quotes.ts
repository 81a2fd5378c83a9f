/** Separates the message of a broken property from the steps that the rules have quoted after it. No line is judged by its look. */

import { describeEntityKey } from '../../../core/operations/entity-command.js';
import { failureBy, PropertyBroken, type Failure } from '../../world/world.js';
import type { WorldProperties } from './application.js';
import { STEPS_SHOWN, type Histories } from './histories.js';

export interface WorldChecks {
  readonly always?: WorldProperties;
  readonly eventually?: WorldProperties;
}

/** @param changes how many messages the entities have committed, and the fakes have handled. */
export function withoutQuotes(
  { property, detail }: Failure,
  histories: Histories,
  { always, eventually }: WorldChecks,
  { keys, changes }: { readonly keys: Iterable<string>; readonly changes: number },
): string {
  for (const key of keys) {
    const head = `${describeEntityKey(key)}: `;
    if (!detail.startsWith(head)) continue;
    const quote = detailWithoutMessage(histories, key).slice(head.length);
    if (detail.endsWith(quote)) return detail.slice(0, detail.length - quote.length);
  }
  if (!Object.hasOwn({ ...always, ...eventually }, property)) return detail;
  // A property over all entities gets one line for each of the last changes.
  const lines = detail.split('\n');
  return lines.slice(0, Math.max(1, lines.length - Math.min(changes, STEPS_SHOWN))).join('\n');
}

function detailWithoutMessage(histories: Histories, key: string): string {
  const fail = (): never => {
    throw new PropertyBroken('', '');
  };
  return failureBy(() => histories.about(key, fail), 0)?.detail ?? '';
}
