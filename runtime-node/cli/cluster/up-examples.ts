/** The commands that `wavetank up` suggests. A request to the user's service has a body that the simulator would send too. */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { admitMessage } from '../../../core/entities/client-message.js';
import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { machineIn, type Service } from '../../service/modules/service-file.js';
import { quoted } from '../../adapter/support/quoted.js';

const SAMPLES = 20;
/** A longer body, or one with control characters, is hard to read and to paste. */
const READABLE = /^[ -~]{1,200}$/;

export async function thingsToTry(
  endpoint: string,
  service: Service | undefined,
): Promise<readonly string[]> {
  const status = 'npx wavetank status';
  if (service === undefined) return [status, 'npx wavetank set greeting hello', 'npx wavetank get greeting'];
  const post = (path: string, draw: (seed: number) => unknown): string =>
    `curl ${endpoint}${path} -H 'content-type: application/json' -d ${quoted(bodyOf(draw))}`;
  const { system, entities } = service;
  if (machineIn(service) !== undefined)
    return [post('/v1/ask', (seed) => system?.ask?.(system.storm(1), 0, seed)), `curl ${endpoint}/metrics`];
  // A static import would put the simulator into the bundle that every client and node loads.
  const { drawMessage } = await import('../../../sim/store/entities/handlers.js');
  return [
    status,
    ...(entities as readonly Entity[]).map((entity) =>
      post(
        `/v1/entities/${entity.name}/first`,
        (seed) => entity.messages && ifAdmitted(entity, drawMessage(entity, NO_ENTITY_RECORD, seed)),
      ),
    ),
  ];
}

/** Undefined if a new entity would refuse the drawn message. */
function ifAdmitted(entity: Entity, bytes: Uint8Array): unknown {
  if (typeof admitMessage(entity, bytes) === 'string') return undefined;
  const message = decodeOrThrow(entity.codec, bytes, 'it');
  return entity.isWorkflow === true && !Object.hasOwn(message as object, 'start') ? undefined : message;
}

function bodyOf(draw: (seed: number) => unknown): string {
  try {
    for (let seed = 0; seed < SAMPLES; seed += 1) {
      const message = draw(seed);
      const body = message === undefined ? '' : new TextDecoder().decode(dataCodec().encode(message));
      if (READABLE.test(body)) return body;
    }
  } catch {
    // A message generator that throws is ignored here, because the cluster does not need it. A sweep reports that error.
  }
  return 'YOUR JSON';
}
