/** Translates the reads and writes that a user adds to a scenario by hand (its `interventions`) into requests to the store. */

import { radixForEach } from '../../core/collections/radix-array.js';
import { utf8Bytes, utf8Text } from '../../core/data/utf8.js';
import type { NodeRequest } from '../../core/messages/admin.js';
import type { NodeState } from '../../core/node/state.js';
import type { RequestId } from '../../core/operations/command.js';
import { findRetry, type RetryTable } from '../../core/partition/retry-table.js';
import { RETRY_CODEC } from '../../core/wire/records/retry-blocks.js';
import type { Operation } from '../check/linearizability/history.js';
import { unconditional } from '../check/linearizability/key-value-model.js';
import type { KeyValueInput, KeyValueOutput } from '../check/linearizability/key-value-operations.js';
import type { KeyRequest, ManualRequest } from '../scenario/intervention.js';
import type { Scenario } from '../scenario/scenario.js';
import type { Drawn } from '../workload/clients.js';
import { nameOfManual } from '../workload/manual-clients.js';
import type { KeyValueSettings } from './settings.js';
import { toBytes, toText } from './text.js';

const SET_BOTH = utf8Bytes('set @key @value set @otherKey @value');

export function manualRequest({
  type,
  key,
  value = '',
  otherKey,
}: KeyRequest): Drawn<KeyValueInput> | { readonly request: NodeRequest } {
  switch (type) {
    case 'read':
      return { key, input: { type: 'get' } };
    case 'lease read':
      return { key, input: { type: 'get', mode: 'lease' } };
    case 'stale read':
      return { key, input: { type: 'get', mode: 'stale' } };
    case 'write': {
      // The recorded history stores a value as a string with one character for each byte, so encode the text as UTF-8 first.
      if (otherKey === undefined)
        return { key, input: { type: 'set', value: toText(utf8Bytes(value)), condition: unconditional } };
      const parameters = Object.entries({ key, otherKey, value }).map(([name, text]) => ({
        name: `@${name}`,
        value: text,
      }));
      return {
        request: { transaction: { type: 'RunScript', script: SET_BOTH, parameters, priority: 'normal' } },
      };
    }
  }
}

type KeyOperation = Operation<KeyValueInput, KeyValueOutput>;

/** Decodes the values of an operation as UTF-8, so that a report shows them as the user has typed them. */
export function withTypedValues({ input, output, ...rest }: KeyOperation): KeyOperation {
  const typed = <Text extends string | null>(value: Text): Text | string =>
    value === null ? value : (utf8Text(toBytes(value)) ?? value);
  const withValue = <Part extends object>(part: Part): Part =>
    'value' in part && typeof part.value === 'string' ? { ...part, value: typed(part.value) } : part;
  const condition = 'condition' in input ? input.condition : undefined;
  const compared =
    condition?.equalToValue === undefined
      ? {}
      : { condition: { ...condition, equalToValue: typed(condition.equalToValue) } };
  return { ...rest, input: { ...withValue(input), ...compared }, output: output && withValue(output) };
}

/** The id of a client's request, by the name of its operation. The clients of entities have the same names. */
export function requestIdOf({ entities }: Pick<KeyValueSettings, 'entities'>, name: string): RequestId {
  return `${entities === true ? 'k' : 'c'}:${name}` as RequestId;
}

/** A partition remembers the ids of the writes that it has applied, so that it can recognize a retry. */
export function tookEffect(
  ask: ManualRequest,
  states: readonly unknown[],
  scenario: Scenario,
): boolean | undefined {
  if (ask.request?.type !== 'write' || ask.request.otherKey !== undefined) return undefined;
  const id = requestIdOf(scenario.settings as KeyValueSettings, nameOfManual(scenario.workload.clients, ask));
  const tables: RetryTable[] = [];
  for (const { groups } of states as readonly NodeState[])
    radixForEach(groups, ({ partition }) => void tables.push(partition.retries));
  if (tables.some((table) => findRetry(table, id, RETRY_CODEC) !== undefined)) return true;
  return tables.length > 0 && tables.every(({ forgotten }) => forgotten === 0) ? false : undefined;
}

/**
 * Whether a transaction that the user added by hand (in `interventions`) writes this key. The clients' history lacks that write,
 * so the key cannot be checked for linearizability.
 */
export function hasManualTransaction({ interventions = [] }: Scenario, key: string): boolean {
  return interventions.some(
    (one) =>
      one.type === 'Ask' &&
      one.request?.otherKey !== undefined &&
      (one.request.key === key || one.request.otherKey === key),
  );
}
