/** Counts the messages of a run for `Cluster.sent`. It keeps one number for each, so the run's limit of events bounds it. */

import type { HostEffect } from '../../core/machine/machine.js';
import { inWords } from '../world/authored.js';
import type { MessageFilter } from './property.js';

interface Sends {
  readonly from: number;
  readonly to: number;
  /** In ascending order. */
  readonly timesMs: number[];
}

const FIELDS: Readonly<Record<keyof MessageFilter, string>> = {
  type: 'string',
  from: 'number',
  to: 'number',
  sinceMs: 'number',
};
const MAX_NODES = 256;

export class SentMessages {
  readonly #byType = new Map<string, Map<number, Sends>>();

  constructor(readonly typeOf: (message: unknown) => string) {}

  see(from: number, effects: readonly HostEffect<unknown, unknown, unknown>[], nowMs: number): void {
    for (const effect of effects) {
      if (effect.type !== 'Send' || effect.to === from) continue;
      for (const message of effect.messages)
        this.#sendsOf(this.typeOf(message), from, effect.to).timesMs.push(nowMs);
    }
  }

  /** @throws TypeError for a filter with an unknown field, which would otherwise count too much. */
  readonly count = (filter: MessageFilter = {}): number => {
    const isKnown = ([name, value]: readonly [string, unknown]): boolean =>
      Object.hasOwn(FIELDS, name) && (value === undefined || typeof value === Reflect.get(FIELDS, name));
    if (typeof filter !== 'object' || !Object.entries(filter).every(isKnown))
      throw new TypeError(
        `sent(${inWords(filter)}) takes only { type: TEXT, from: NODE, to: NODE, sinceMs: TIME }`,
      );
    const { type, from, to, sinceMs = 0 } = filter;
    let count = 0;
    for (const [name, links] of this.#byType) {
      if (type !== undefined && type !== name) continue;
      for (const sends of links.values())
        if (sends.from === (from ?? sends.from) && sends.to === (to ?? sends.to))
          count += countFrom(sends.timesMs, sinceMs);
    }
    return count;
  };

  #sendsOf(type: string, from: number, to: number): Sends {
    let links = this.#byType.get(type);
    if (links === undefined) this.#byType.set(type, (links = new Map()));
    let sends = links.get(from * MAX_NODES + to);
    if (sends === undefined) links.set(from * MAX_NODES + to, (sends = { from, to, timesMs: [] }));
    return sends;
  }
}

function countFrom(sorted: readonly number[], least: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as number) < least) low = middle + 1;
    else high = middle;
  }
  return sorted.length - low;
}
