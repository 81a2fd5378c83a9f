/** The replication factor of one partition. */

import type { GroupId } from '../../../core/machine/units.js';
import { mapVersion, partitionsOf } from '../../../core/placement/partition-map.js';
import type { ReplicationFactorAnswer } from '../protocol/range-answers.js';
import { mapOf } from '../ranges/service.js';
import { askAdmin } from './admin-request.js';
import { placementGeneration, type PlacementBackend } from './placement.js';
import { INT32, type RequestReader } from './request-reader.js';

/** @throws BadRequest for a malformed request. */
export async function setReplicationFactor(
  backend: PlacementBackend,
  reader: RequestReader,
): Promise<ReplicationFactorAnswer> {
  const partition = reader.integer('partitionId', INT32, 0) as GroupId;
  const factor = reader.integer('replicationFactor', INT32, 0);
  if (partition <= 0) return refused('InvalidInput', `partitionId must be 1 or more, but is ${partition}`);
  if (factor < 0) return refused('InvalidInput', `replicationFactor must not be negative, but is ${factor}`);
  const map = mapOf(backend);
  // Clearing a factor that was never set succeeds on any node, without the meta leader.
  if (factor === 0 && partition <= map.pool && mapVersion(map) === 0) return succeeded(0);
  const leader = backend.ranges?.otherLeader();
  if (leader !== undefined) {
    const who = leader.node === null ? 'no leader is known: try again' : `ask node ${leader.node}`;
    return {
      ...refused('Refused', `this node does not lead the meta partition; ${who}`),
      leaderUrl: leader.url,
    };
  }
  if (!partitionsOf(map).includes(partition))
    return refused('Refused', `there is no partition ${partition}: \`wavetank placement\` lists them`);
  const answer = await askAdmin(backend, {
    type: 'SetReplicationFactor',
    partition,
    replicationFactor: factor,
  });
  if (answer.outcome === 'Done' || answer.outcome === 'Unchanged') return succeeded(answer.generation ?? 0);
  const refusal = refused(answer.refusal === 'InvalidInput' ? 'InvalidInput' : 'Refused', answer.reason);
  // Any outcome but `Refused` means that the leadership is lost or in doubt. `leaderUrl: null` tells the client to repeat the
  // call.
  return answer.outcome === 'Refused' ? refusal : { ...refusal, leaderUrl: null };
}

function succeeded(recordGeneration: number): ReplicationFactorAnswer {
  return {
    success: true,
    status: 'Success',
    generation: placementGeneration(recordGeneration),
    reason: null,
  };
}

function refused(status: 'InvalidInput' | 'Refused', reason: string): ReplicationFactorAnswer {
  return { success: false, status, generation: 0, reason };
}
