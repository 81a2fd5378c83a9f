/**
 * The idempotency keys of effects with `'perCall'` (`machine/named-key.ts`). Different calls get different keys. A call that a
 * restored run repeats may get its key again, but that is not promised. Do not change these rules: released programs and
 * stored runs must keep their keys.
 *
 * A key comes from the step's _request_: what it asks for, and how often the run has asked for that before. A run of release 0.4.0
 * or earlier uses the step's place instead. So do the runs that it starts, because they may have run before a restore.
 *
 * A run that the cluster starts may start again after a restore, at another time. So its keys come from its origin: the step of its parent,
 * the run before it, or the message of an entity. Only a run that a client starts is known by its time.
 */

import { sha256 } from '../collections/sha256.js';
import { utf8Bytes } from '../data/utf8.js';
import { nameOfRun, type Run } from './run-state.js';

const KEY_LENGTH = 40;
/** Begins the origin of a run whose keys come from requests. */
const BY_REQUEST = 'r';

export function hasRequests({ origin, rules }: Run): boolean {
  return origin === undefined ? rules === 3 : origin.startsWith(BY_REQUEST);
}

/** The next request with this digest. @param counts how many requests the run has made, by their digest. */
export function newRequest(counts: Map<string, number>, digest: string): string {
  const request = `${digest}.${counts.get(digest) ?? 0}`;
  countRequest(counts, request);
  return request;
}

export function countRequest(counts: Map<string, number>, request: string): void {
  const [digest = '', number] = request.split('.');
  counts.set(digest, Math.max(counts.get(digest) ?? 0, Number(number) + 1));
}

export function keyOfEffect(
  address: readonly [name: string, id: string],
  run: Run,
  request: string,
  effect: string,
): string {
  return keyOf([...address, identityOf(run), request, effect]);
}

/**
 * The origin of a child run, from which the idempotency keys of its effects are derived.
 *
 * @param key the entity key of the parent.
 */
export function originOfChild(key: string, parent: Run, request: string): string {
  return originOf(['child', key, identityOf(parent), request], hasRequests(parent));
}

/**
 * The origin of the run that `continueAsNew` starts. It does not depend on the step that continued, because a loop may take
 * another number of rounds after a restore.
 */
export function originOfNextRun(key: string, earlier: Run): string {
  return originOf(['next', key, identityOf(earlier)], hasRequests(earlier));
}

export function originOfMessage(sentAs: readonly [from: string, id: string]): string {
  return originOf(['message', ...sentAs], true);
}

function originOf(parts: readonly string[], byRequest: boolean): string {
  return (byRequest ? BY_REQUEST : '') + keyOf(parts);
}

function identityOf(run: Run): string {
  return run.origin ?? nameOfRun(run);
}

function keyOf(parts: readonly string[]): string {
  return sha256(utf8Bytes(JSON.stringify(parts))).slice(0, KEY_LENGTH);
}
