/** Checks and completes the operations that a test gives. A checker would misjudge one that the system's clients never make. */

import { isRecord } from '../../core/machine/value-checks.js';
import type { Scenario } from '../scenario/scenario.js';
import { drawOperation } from '../system/run-hooks.js';
import type { Workload } from '../workload/workload.js';
import { inWords } from '../world/authored.js';
import { streamOf } from '../world/chance.js';

type Fields = Readonly<Record<string, unknown>>;

const SAMPLES = 100;

export class GivenOperations {
  #samples: readonly unknown[] | undefined;
  /** The operations so far whose values must be unique, as texts. */
  readonly #written = new Set<string>();

  constructor(
    readonly workload: Workload<unknown, unknown, unknown>,
    readonly scenario: Scenario,
  ) {}

  /** @param id a name that no other operation has. @throws TypeError that names the mistake. */
  complete(given: unknown, id: string): unknown {
    const { workload, scenario } = this;
    const client = { number: 1, stream: streamOf(scenario.seed, 'client', 1) };
    this.#samples ??= Array.from({ length: SAMPLES }, (_, i) =>
      drawOperation(workload, scenario, client, i + 1, () => []),
    );
    const samples = this.#samples.filter(isRecord);
    const [first] = samples;
    // The operations of `clients` are their requests.
    if (first !== undefined && workload.toRequest(first) !== first)
      return this.#ofWorkload(given, id, samples);
    if (workload.accepts?.(given) === false)
      throw new TypeError(`ask got ${inWords(given)}, which \`clients.accepts\` refuses`);
    return given;
  }

  #ofWorkload(given: unknown, id: string, samples: readonly Fields[]): Fields {
    const keys = [...new Set(samples.flatMap(({ key }) => (typeof key === 'string' ? key : [])))];
    const filled: Fields = { id, nodes: this.scenario.nodes, ...(keys.length === 1 && { key: keys[0] }) };
    const refuse = (problem: string): never => {
      const own = (sample: Fields): Fields =>
        Object.fromEntries(Object.entries(sample).filter(([field]) => !(field in filled)));
      const examples = new Map(samples.map((sample) => [sample['type'], inWords(own(sample))]));
      throw new TypeError(
        `ask got ${inWords(given)}, but ${problem}. It takes an operation of the system's workload, such as ${[...examples.values()].join(' or ')}`,
      );
    };
    if (!isRecord(given) || typeof given['type'] !== 'string') return refuse('that has no `type`');
    const { type, key, value } = given;
    const alike = samples.filter((sample) => sample['type'] === type);
    // Some operations follow only from earlier answers, such as the release of a lock.
    const fields = Object.keys(alike[0] ?? { ...given, ...filled });
    const operation = {
      ...Object.fromEntries(Object.entries(filled).filter(([field]) => fields.includes(field))),
      ...given,
    };
    if (alike.length === 0 && !this.#hasRequest(operation)) refuse(`the workload has no "${type}"`);
    const missing = fields.find((field) => !(field in operation));
    const unknown = Object.keys(given).find((field) => !fields.includes(field));
    if (unknown !== undefined) refuse(`a "${type}" has no \`${unknown}\``);
    if (missing !== undefined) refuse(`that lacks \`${missing}\``);
    if (key !== undefined && keys.length > 0 && !keys.some((each) => each === key))
      refuse(`the keys are ${keys.toSorted((a, b) => (a < b ? -1 : 1)).join(', ')}`);
    const isUnique =
      value !== undefined &&
      alike.length > 1 &&
      new Set(alike.map((sample) => sample['value'])).size === alike.length;
    const text = `${type} ${inWords(key)} ${inWords(value)}`;
    if (isUnique && this.#written.has(text))
      refuse('an earlier one has the same value, and the checker needs each value to be unique');
    this.#written.add(text);
    return operation;
  }

  #hasRequest(operation: Fields): boolean {
    try {
      return this.workload.toRequest(operation) !== undefined;
    } catch {
      return false;
    }
  }
}
