/** Authorization: admits a request by its rule, and gives the caller by which its operations are checked. Every refusal is audited. */

import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';

import type { AccessRules, User } from './access-rules.js';
import type { Actor, Audit } from './audit.js';
import { authenticate, credentialOf, describeCredential, HOW_TO_AUTHENTICATE } from './credentials.js';
import { allows, type Action, type Rule } from './permissions.js';
import { AccessRefused, type RefusalCode } from '../support/refusal.js';

export interface Gate {
  /** @param rule undefined for a route that has none. @throws AccessRefused */
  admit(request: GateRequest, rule: Rule | undefined): Caller;
  rules(): AccessRules;
  /** Calls those who follow. Due when rules or authorities have changed, and as time passes. */
  recheck(): void;
  refusals(): Readonly<Record<RefusalCode, number>>;
}

export interface GateRequest {
  readonly operation: string;
  readonly authorization: string | undefined;
  readonly socket: Socket | undefined;
}

/** Each check uses the rules of that moment, so a stream loses what is revoked while it is open. */
export interface Caller {
  /** @throws AccessRefused if the credential is no longer valid. */
  user(): User;
  /** @param name see `allows`. @throws AccessRefused */
  require(action: Action, name?: string): void;
  /** A refusal to throw. */
  deny(why: string): AccessRefused;
  actor(): Actor;
  /** `check` is called whenever something may have been revoked or have expired. @returns what ends that. */
  follow(check: () => void): () => void;
}

const MAX_SHOWN_NAME = 200;

export function createGate(
  rules: () => AccessRules,
  authorities: () => readonly X509Certificate[],
  audit: Audit,
): Gate {
  const followers = new Set<() => void>();
  const refusals = { unauthenticated: 0, permissionDenied: 0 };

  function follow(check: () => void): () => void {
    followers.add(check);
    return () => void followers.delete(check);
  }

  function callerOf({ operation, authorization, socket }: GateRequest): Caller {
    const credential = credentialOf(authorization, authorities().length > 0 ? socket : undefined);
    const from = socket?.remoteAddress ?? 'unknown';
    let known: User | undefined;

    function actor(): Actor {
      const described = describeCredential(credential, rules());
      return { user: known?.name ?? described.user, credential: described.credential, from, operation };
    }
    function refuse(code: RefusalCode, why: string): AccessRefused {
      const refusal = new AccessRefused(code, why);
      refusals[code] += 1;
      audit.refused(actor(), refusal.message);
      return refusal;
    }
    function user(): User {
      const found = authenticate(credential, rules(), authorities(), Date.now());
      if (typeof found === 'string') throw refuse('unauthenticated', found);
      return (known = found);
    }
    // Credentials may help somebody who sent none, and a browser asks for them only after status 401.
    const deny = (why: string): AccessRefused =>
      credential.type === 'None'
        ? refuse('unauthenticated', `${why}; ${HOW_TO_AUTHENTICATE}`)
        : refuse('permissionDenied', why);
    return {
      user,
      deny,
      actor,
      follow,
      require(action, name) {
        const { name: who, grants } = user();
        if (allows(grants, action, name)) return;
        const what = name === undefined ? '' : ` for ${JSON.stringify(name.slice(0, MAX_SHOWN_NAME))}`;
        throw deny(`the user ${who} lacks ${action}${what}; \`wavetank access grant\` gives it to a role`);
      },
    };
  }

  return {
    rules,
    refusals: () => refusals,
    recheck() {
      for (const check of [...followers]) check();
    },
    admit(request, rule) {
      const caller = callerOf(request);
      if (rule === 'open') return caller;
      if (rule === 'user' || rule === 'data') caller.user();
      else if (rule !== undefined) caller.require(rule);
      else throw caller.deny(`${request.operation} has no access rule, so nobody may use it`);
      return caller;
    },
  };
}
