/**
 * Runs an entity type's `authorize` function for reads, subscriptions and lists, on the node that gets the request. For messages,
 * the partition's leader runs it. It is user code on the node's thread, so it is supervised like a handler.
 */

import { authorizeFailed, encodeCaller, whyRefused } from '../../../core/entities/authorize.js';
import type { Access, Caller } from '../../../core/machine/caller.js';
import type { Entity, HostedEntities } from '../../../core/machine/entity.js';
import {
  ENTER_FREELY,
  FATAL,
  runSupervised,
  UNTRUSTED,
  type Enter,
} from '../../../core/machine/supervision.js';
import { BadRequest } from '../../adapter/support/problem.js';

export interface Authorizer {
  readonly entities: HostedEntities['types'];
  /**
   * Returns the reason for refusing the access, or undefined if it is allowed.
   *
   * @param key the key of the entity, or the prefix of a list.
   * @throws BadRequest with status 503 if the function cannot run now.
   */
  whyRefused(
    entity: Entity,
    key: string,
    caller: Caller | undefined,
    accessOf: () => Access<unknown, unknown>,
  ): string | undefined;
}

const LOOPS = 'it did not return (entityTimeLimitMs)';

export function createAuthorizer(hosted: HostedEntities | undefined): Authorizer {
  const { types = [], supervise, onThrown } = hosted ?? {};
  return {
    entities: types,
    whyRefused(entity, key, caller, accessOf) {
      const name = `\`authorize\` of "${entity.name}"`;
      const tell = (thrown: unknown): void => onThrown?.(key, thrown);
      let reason: string | undefined;
      const judge = (enter: Enter): void => {
        enter(name, () => [key, caller?.user ?? '']);
        reason = whyRefused(entity, caller && encodeCaller(caller), accessOf, tell);
      };
      if (supervise === undefined) judge(ENTER_FREELY);
      const declined = supervise && runSupervised(supervise, judge);
      if (declined === undefined) return reason;
      if (declined === 'untrusted') throw new BadRequest(UNTRUSTED, 503);
      if (declined === 'fatal') return authorizeFailed(entity, FATAL);
      if (declined !== 'hung') throw new BadRequest(`${name} pauses after a slow call: try again`, 503);
      tell(`\`authorize\`: ${LOOPS}`);
      return authorizeFailed(entity, LOOPS);
    },
  };
}
