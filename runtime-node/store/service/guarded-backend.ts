/**
 * Restricts the backend to one caller's permissions. Every REST route and gRPC method for data calls these few functions, so
 * batches, frames and streams need no permission checks of their own.
 */

import type { Entity } from '../../../core/machine/entity.js';
import type { ClientCall, RequestId } from '../../../core/operations/command.js';
import { OF_ANOTHER_USER } from '../../../core/transactions/owner.js';
import { watchRefused } from '../../../core/watches/frames.js';
import { askerOf } from './asker.js';
import { createAuthorizer } from './authorizer.js';
import type { ApiBackend } from './backend.js';
import { entityAccess, type EntityAccess } from './entity-access.js';
import { operationIn } from './requests/request.js';
import type { ParsedRow } from './requests/batch.js';
import type { WatchService } from '../watches/service.js';
import type { Caller } from '../../service/security/gate.js';
import { checkCall, checkOperation, checkWatch } from './operation-needs.js';
import { refusalBy } from '../../adapter/support/refusal.js';

export type GuardedBackend = ApiBackend & { readonly direct: undefined; readonly caller: Caller };

export function guardBackend(backend: ApiBackend, caller: Caller): GuardedBackend {
  const { watches } = backend;
  const { request } = accessOf(backend, caller);
  return {
    ...backend,
    caller,
    // The direct path to worker threads is off, because it skips decoding, and permissions are checked on decoded operations.
    direct: undefined,
    request: async (call, isWanted) => request(checkRequest(caller, call), isWanted),
    async transact(call) {
      const answer = await backend.transact(checkCall(caller, call));
      if (answer.family === 'session' && answer.reason === OF_ANOTHER_USER)
        throw caller.deny(OF_ANOTHER_USER);
      return answer;
    },
    ...(watches && { watches: guardWatches(watches, caller) }),
  };
}

/** The backend of a node without an access file. It has no users, so only the `authorize` functions of entities can refuse a request. */
export function withoutCaller(backend: ApiBackend): ApiBackend {
  if (backend.authorizer?.entities.some((type) => (type as Entity).authorize !== undefined) !== true)
    return backend;
  const guarded = { ...backend, direct: undefined, request: accessOf(backend, undefined).request };
  return guarded;
}

export function accessOf(backend: ApiBackend, caller: Caller | undefined): EntityAccess {
  return entityAccess(backend.authorizer ?? NO_ENTITIES, askerOf(caller), (call, isWanted) =>
    backend.request(call, isWanted),
  );
}

const NO_ENTITIES = createAuthorizer(undefined);

/** Checks all rows of a batch before any of them runs. One denied row refuses the whole batch. @throws AccessRefused */
export function checkRows(backend: ApiBackend | GuardedBackend, rows: readonly ParsedRow[]): void {
  if (!('caller' in backend)) return;
  for (const { asked } of rows)
    if (asked.type !== 'Refused') checkOperation(backend.caller, operationIn(asked));
}

/**
 * Checks the permission, and adds the user to the request id. A repeated id gets the stored answer, so two users must never share
 * an id.
 */
function checkRequest(caller: Caller, { requestId, mark, operation: asked }: ClientCall): ClientCall {
  const operation = checkOperation(caller, asked);
  const call = mark === undefined ? { operation } : { mark, operation };
  return requestId === undefined
    ? call
    : { requestId: `${requestId}@${caller.user().id}` as RequestId, ...call };
}

function guardWatches(watches: WatchService, caller: Caller): WatchService {
  return {
    ...watches,
    async holds(request) {
      caller.require(request.type === 'List' ? 'holds:read' : 'holds:write');
      return watches.holds(request);
    },
    open(request, reader) {
      const scope = checkWatch(caller, request.scope);
      const watch = watches.open({ ...request, scope }, reader);
      if (watch.type === 'Refused') return watch;
      let ended: string | undefined;
      const unfollow = caller.follow(() => {
        ended = refusalBy(() => {
          if (checkWatch(caller, scope) !== scope)
            throw caller.deny('the permission for this watch has changed');
        })?.message;
        if (ended === undefined) return;
        unfollow();
        reader.wake();
      });
      return {
        type: 'Open',
        take: () => (ended === undefined ? watch.take() : [watchRefused('invalidInput', ended)]),
        close() {
          unfollow();
          watch.close();
        },
      };
    },
  };
}
