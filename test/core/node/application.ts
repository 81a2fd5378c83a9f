/** A test cluster that hosts entities. The test is the host of their effects. */

import { reportOf } from '../../../core/actors/entities/attempts.js';
import type { EffectAttempt } from '../../../core/actors/entities/courier-state.js';
import { ledPartition, NO_ENTITIES } from '../../../core/actors/entities/state.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import { forEachLoaded } from '../../../core/collections/paged-map.js';
import type { AttemptFailure } from '../../../core/machine/retries.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import { dataCodec, groupId, type ClientCall } from '../../../core/index.js';
import { entityKey, type AskEntityOperation } from '../../../core/operations/entity-command.js';
import { isEffect } from '../../../core/machine/effect.js';
import { isEntity } from '../../../core/machine/entity.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { groupOf, startReadyCluster } from './support.js';
import { counterOfFile } from '../../support/counter.js';

const { encode } = dataCodec();
const nextToken = counterOfFile();

export function startApplication(parts: readonly unknown[], options = {}, size = 1) {
  const entities = { types: parts.filter(isEntity), effects: parts.filter(isEffect) };
  const cluster = startReadyCluster(size, { entities, separateValuesFrom: 1 << 20, ...options });
  const keyOf = (path: string) => entityKey(...(path.split('/') as [string, string]));
  const own = () => cluster.leader().state.entities ?? NO_ENTITIES;
  const partition = () => groupOf(cluster.leader().state, 1).partition;

  function request(call: ClientCall) {
    const token = nextToken();
    const { id } = cluster.leader();
    cluster.ask(id, token, call);
    cluster.settle();
    for (let waited = 0; waited < 200 && !cluster.node(id).answers.has(token); waited += 1) cluster.pass(1);
    return cluster.node(id).answers.get(token);
  }

  function stored(path: string) {
    const value = mapGet(partition().keys, keyOf(path))?.value;
    const decoded = value instanceof Uint8Array ? decodeEntityRecord(value) : undefined;
    return decoded?.ok === true ? decoded.value : NO_ENTITY_RECORD;
  }

  return {
    cluster,
    /** To deploy other code, change this list and restart. */
    types: entities.types,
    own,
    partition,
    request,
    stored,
    keyOf,
    ask: (path: string, message: unknown, more: Partial<AskEntityOperation> = {}, requestId?: string) =>
      request({
        operation: { type: 'AskEntity', key: keyOf(path), message: encode(message), ...more },
        ...(more.envelope && { isInternal: true }),
        ...(requestId && { requestId: requestId as never }),
      }),
    state: (path: string) =>
      decodeOrThrow(dataCodec<Record<string, unknown>>(), stored(path).state ?? encode(null), 'it'),
    attempts(): readonly EffectAttempt[] {
      const found: EffectAttempt[] = [];
      mapForEach(ledPartition(own(), groupId(1)).courier.attempts, (_, attempt) => void found.push(attempt));
      return found;
    },
    succeed: (attempt: EffectAttempt | undefined, value: unknown = true) =>
      request(reportOf(attempt as EffectAttempt, encode(value))),
    fail: (attempt: EffectAttempt | undefined, failure: AttemptFailure) =>
      request(reportOf(attempt as EffectAttempt, failure)),
    /** The entries of the keys with a prefix. Leaves that have only dead entries may have left the memory. */
    keys(prefix: string) {
      const found: { key: string; value: unknown; history: readonly unknown[] }[] = [];
      const visit = (key: string, entry: KeyEntry) =>
        key.startsWith(prefix) && found.push({ key, ...entry }) > 0;
      forEachLoaded(partition().keys, prefix, visit, () => true);
      return found;
    },
    restart(): void {
      cluster.restart(cluster.leader().id);
      cluster.pass(5_000);
    },
  };
}
