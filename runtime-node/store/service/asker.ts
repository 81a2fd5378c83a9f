/** The identity behind a request for entities: from the request's credentials, or as an embedding program has named it. */

import type { Caller } from '../../../core/machine/caller.js';
import type { Caller as Admitted } from '../../service/security/gate.js';
import { allows } from '../../service/security/permissions.js';
import { AccessRefused } from '../../adapter/support/refusal.js';

export interface Asker {
  /**
   * The caller that `authorize` and handlers see for this entity. @param name `NAME/ID`, or a prefix of it. @throws AccessRefused
   * if the credential is no longer valid.
   */
  callerFor(name: string): Caller | undefined;
  /** Creates the error for a refusal, for the caller to throw. */
  deny(why: string): AccessRefused;
}

/** @param admitted the authenticated caller; undefined on a node without an access file. */
export function askerOf(admitted: Admitted | undefined): Asker {
  if (admitted === undefined) return namedAsker(undefined);
  return {
    deny: (why) => admitted.deny(why),
    callerFor(name) {
      const { name: user, claims, grants } = admitted.user();
      return {
        user,
        ...(claims && { claims }),
        ...(allows(grants, 'authorize:skip', name) && { isOperator: true }),
      };
    },
  };
}

export function namedAsker(caller: Caller | undefined): Asker {
  return { callerFor: () => caller, deny: (why) => new AccessRefused('permissionDenied', why) };
}
