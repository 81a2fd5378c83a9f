/**
 * Authorization: admits or refuses a request by its route's rule. An admitted request gets a `Caller`, which checks the
 * permission for each operation. Every refusal is audited.
 */

import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';

import type { AccessRules, User } from './access-rules.js';
import type { Actor, Audit } from './audit.js';
import {
  authenticate,
  credentialOf,
  describeCredential,
  HOW_TO_AUTHENTICATE,
  type Credential,
} from './credentials.js';
import type { JwtVerifier } from './jwt-verifier.js';
import { allows, type Action, type Rule } from './permissions.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { AccessRefused, refusalBy, type RefusalCode } from '../../adapter/support/refusal.js';

export interface Gate {
  /**
   * Calls `then` once, and at once unless a new JWT must be verified.
   *
   * @param rule undefined for a route that has none.
   * @param then gets an `AccessRefused`, or a problem with status 503 when the key of a JWT cannot be fetched now.
   */
  admit(request: GateRequest, rule: Rule | undefined, then: (admitted: Caller | BadRequest) => void): void;
  rules(): AccessRules;
  /** Calls the checks registered with `follow`. Call it when rules or authorities have changed, and periodically for expiry. */
  recheck(): void;
  refusals(): Readonly<Record<RefusalCode, number>>;
}

export interface GateRequest {
  readonly operation: string;
  readonly authorization: string | undefined;
  readonly socket: Socket | undefined;
}

/** The sender of an admitted request. Each check uses the current access rules, so an open stream loses a permission when it is revoked. */
export interface Caller {
  /** @throws AccessRefused if the credential is no longer valid. */
  user(): User;
  /** @param name see `allows`. @throws AccessRefused */
  require(action: Action, name?: string): void;
  /** Creates the error for a refusal, for the caller to throw. */
  deny(why: string): AccessRefused;
  actor(): Actor;
  /** The same caller, with another operation in the audit log. */
  calling(operation: string): Caller;
  /** `check` is called whenever a credential may have been revoked or have expired. @returns a function that unsubscribes. */
  follow(check: () => void): () => void;
}

const MAX_SHOWN_NAME = 200;

export function createGate(
  rules: () => AccessRules,
  authorities: () => readonly X509Certificate[],
  audit: Audit,
): Gate {
  const followers = new Set<() => void>();
  /** The verifier that last checked each credential, and its keys at that time. */
  const checks = new WeakMap<
    Credential,
    { readonly verifier: JwtVerifier; readonly keys: object | undefined }
  >();
  const refusals = { unauthenticated: 0, permissionDenied: 0 };

  function follow(check: () => void): () => void {
    followers.add(check);
    return () => void followers.delete(check);
  }

  /** Verifies a JWT; returns undefined if the verdict is available at once. The old verdict applies until the new one arrives. */
  function verify(credential: Credential): Promise<void> | undefined {
    const verifier = rules().jwt?.verifier;
    if (credential.type !== 'Jwt' || verifier === undefined) return undefined;
    const [last, keys] = [checks.get(credential), verifier.keys()];
    // An outage of the issuer withdraws no key, so it ends no stream.
    if (last?.verifier === verifier && (keys === undefined || keys === last.keys)) return undefined;
    const check = { verifier, keys };
    checks.set(credential, check);
    const verdict = verifier.verify(credential.token);
    if (!(verdict instanceof Promise)) return void (credential.verdict = verdict);
    return verdict.then((given) => {
      const isOutdated = checks.get(credential) !== check;
      if (!isOutdated) credential.verdict = given;
    });
  }

  function callerOf(credential: Credential, from: string, operation: string): Caller {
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
      void verify(credential);
      const found = authenticate(credential, rules(), authorities(), Date.now());
      if (typeof found === 'string') throw refuse('unauthenticated', found);
      return (known = found);
    }
    // A caller without credentials gets `unauthenticated`: sending some may help, and a browser prompts for them only after
    // status 401.
    const deny = (why: string): AccessRefused =>
      credential.type === 'None'
        ? refuse('unauthenticated', `${why}; ${HOW_TO_AUTHENTICATE}`)
        : refuse('permissionDenied', why);
    return {
      user,
      deny,
      actor,
      follow,
      calling: (other) => callerOf(credential, from, other),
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
    admit({ operation, authorization, socket }, rule, then) {
      const credential = credentialOf(authorization, authorities().length > 0 ? socket : undefined, rules());
      const caller = callerOf(credential, socket?.remoteAddress ?? 'unknown', operation);
      if (rule === 'open') return then(caller);

      function judge(): Caller | BadRequest {
        if (credential.type === 'Jwt' && credential.verdict.type === 'Unknown') {
          const why = `${credential.verdict.reason}: try again`;
          audit.refused(caller.actor(), why);
          return new BadRequest(why, 503);
        }
        if (rule === undefined) return caller.deny(`${operation} has no access rule, so nobody may use it`);
        return (
          refusalBy(() =>
            rule === 'user' || rule === 'data' ? caller.user() : caller.require(rule as Action),
          ) ?? caller
        );
      }

      const verifying = verify(credential);
      if (verifying === undefined) then(judge());
      else void verifying.then(() => then(judge()));
    },
  };
}
