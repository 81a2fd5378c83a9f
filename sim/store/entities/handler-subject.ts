/**
 * Describes a simulation without the cluster for traces and failure reports. It shows the user's messages and states, and not the
 * records that hold them.
 */

import { mapForEach } from '../../../core/collections/ordered-map.js';
import { isForbidden } from '../../../core/entities/authorize.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import {
  describeEntityKey,
  isEntityKey,
  parseEntityKey,
  pathOfEntity,
} from '../../../core/operations/entity-command.js';
import { plainSubject, type Description } from '../../system/plain-subject.js';
import type { HintedSystem } from '../../system/system.js';
import type { SystemSubject } from '../../trace/subject.js';
import { EPOCH_MS } from '../../world/clock.js';
import { showCaller, showEncoded } from './handlers.js';
import type { HandlerAnswer, HandlerRequest, Handlers } from './without-cluster.js';

export function handlerSubject<Settings>(
  system: Pick<
    HintedSystem<Settings, Handlers, never, HandlerRequest, HandlerAnswer, never>,
    'machineOf' | 'leads' | 'parcels' | 'surround'
  >,
  entities: readonly Entity[],
): SystemSubject {
  // Without `stateInWords`, the report shows what each step changes instead of the whole state.
  const { stateInWords: _, ...subject } = plainSubject(system, { describe: describeHandlers(entities) });
  const states = new WeakMap<Uint8Array, unknown>();

  function stateOf(key: string, bytes: Uint8Array): unknown {
    if (!states.has(bytes)) {
      const decoded = entityNamed(entities, parseEntityKey(key).name)?.codec.decode(bytes);
      states.set(bytes, decoded?.ok === true ? decoded.value : bytes);
    }
    return states.get(bytes);
  }

  return {
    ...subject,
    unfold(value) {
      const contents = subject.unfold(value);
      if (contents?.type !== 'Table' || !isEntityKey(String(contents.entries[0]?.[0]))) return contents;
      const records = contents.entries as readonly (readonly [string, EntityRecord])[];
      const entries = records.flatMap(([key, { state }]) =>
        state ? [[pathOfEntity(key), stateOf(key, state)] as const] : [],
      );
      return { type: 'Table', entries };
    },
  };
}

const STATES_SHOWN = 5;

function describeHandlers(
  entities: readonly Entity[],
): Description<Handlers, never, HandlerRequest, HandlerAnswer> {
  const show = (key: string, bytes: Uint8Array | null): string => {
    const entity = entityNamed(entities, parseEntityKey(key).name);
    return entity === undefined ? 'unknown' : showEncoded(entity, bytes);
  };
  return {
    request({ key, message, envelope, caller, now, action }) {
      const when = `after ${(now - EPOCH_MS) / 1_000} s of the entities`;
      if (action !== undefined) return `${action} all entities, ${when}`;
      if (envelope?.kind === 'erase') return `erase ${describeEntityKey(key)}, ${when}`;
      if (typeof message === 'number') return `timer ${message} of ${describeEntityKey(key)}, ${when}`;
      const from = envelope?.from ? ` from ${describeEntityKey(envelope.from)}` : '';
      return `${envelope?.kind ?? 'ask'} ${describeEntityKey(key)}${from}: ${show(key, message)}${showCaller(caller)}, ${when}`;
    },
    answer: (reason) => (reason === '' ? 'done' : isForbidden(reason) ? reason : `stuck: ${reason}`),
    state({ records }) {
      const shown: string[] = [];
      mapForEach(
        records,
        (key, { state }) => shown.push(`${describeEntityKey(key)} ${show(key, state)}`) < STATES_SHOWN,
      );
      const more = records.size - shown.length;
      return shown.join('; ') + (more > 0 ? `; and ${more} more` : '');
    },
  };
}
