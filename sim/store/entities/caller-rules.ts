/**
 * The rules for an entity's `authorize` function: it is pure, it does not fail, and no message that it refuses is committed.
 *
 * In production, the server also calls `authorize` for reads, subscriptions and lists, but that code is not simulated. So after
 * each commit, these rules call it for one of the three.
 */

import { hasAuthorizeFailed, whyForbidden, whyRefused } from '../../../core/entities/authorize.js';
import { stateInRecord } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import type { Access } from '../../../core/machine/caller.js';
import type { Entity, TimeLimit } from '../../../core/machine/entity.js';
import { parseEntityKey } from '../../../core/operations/entity-command.js';
import { restoringOutside } from '../../system/impurity.js';
import { PropertyBroken } from '../../world/state.js';
import { CALLERS, type Callers } from './callers.js';
import { callPure, isExcused, placeOfThrown, PURE, SUCCEEDS, TERMINATES } from './handlers.js';
import type { Histories } from './histories.js';

export const AUTHORIZED: string = 'only authorized messages are handled';

export interface AskedMessage {
  readonly key: string;
  readonly message: Uint8Array;
  readonly caller: string | undefined;
}

export interface CallerRules {
  committed(key: string, before: EntityRecord, record: EntityRecord): void;
  /**
   * Called when `authorize` has refused a message. The leader may have used an uncommitted state, so the decision itself cannot
   * be checked.
   */
  refused(asked: AskedMessage, reason: string): void;
}

type Kind = Access<unknown, unknown>['type'];

const READS = ['read', 'subscribe', 'list'] as const;

export function createCallerRules(
  callers: Callers,
  { codeOf, codesOf, of: historyOf }: Histories,
  { mayFail = false, timeLimit }: { readonly mayFail?: boolean; readonly timeLimit?: TimeLimit },
  reach: (feature: string) => void,
): CallerRules {
  const commits = new Map<string, number>();

  /** Applies the time limit to a call of `authorize` that no leader has made before. `ask` may run twice. */
  function withinLimit(ask: () => boolean): boolean {
    if (timeLimit === undefined) return ask();
    let isAllowed = false;
    if (restoringOutside(() => timeLimit(() => void (isAllowed = ask())))) return isAllowed;
    throw new PropertyBroken(TERMINATES, '`authorize` does not return');
  }

  function tryRead(entity: Entity, id: string, record: EntityRecord): void {
    const { name } = entity;
    const count = commits.get(name) ?? 0;
    commits.set(name, count + 1);
    const type = READS[count % READS.length] as (typeof READS)[number];
    const access = (): Access<unknown, unknown> =>
      type === 'list'
        ? { type, prefix: count % 2 === 0 ? '' : id }
        : { type, id, state: stateInRecord(entity, record) };
    const caller = callers.at(name, count % CALLERS);
    const isAllowed = withinLimit(() =>
      allows((onThrown) => whyRefused(entity, caller, access, onThrown), mayFail),
    );
    reach(featureOf(name, type, isAllowed));
  }

  return {
    committed(key, before, record) {
      const { name, id } = parseEntityKey(key);
      if (codesOf(key).every(({ authorize }) => authorize === undefined)) return;
      const { message, caller, envelope, timer, error } = record;
      const entity = codeOf(key, record);
      if (envelope === undefined && timer === 0) {
        // If the handler failed, the record does not say which version of the code ran. So try every version that may have run.
        const codes =
          error === '' ? [entity] : codesOf(key).filter(({ version }) => version >= before.version);
        if (
          !codes.some((code) =>
            allowsMessage(code, before, { id, message, caller, wallMs: 0, ids: '' }, mayFail),
          )
        )
          throw new PropertyBroken(AUTHORIZED, `\`authorize\` refuses the last message. ${OUTSIDE}`);
        reach(featureOf(name, 'message', true));
      }
      if (entity.authorize !== undefined) tryRead(entity, id, record);
    },
    refused({ key, message, caller }, reason) {
      const { name, id } = parseEntityKey(key);
      const newest = historyOf(key).at(-1)?.record ?? NO_ENTITY_RECORD;
      // Call `authorize` again here, which gives a better report of an impure call, and the location of an error.
      withinLimit(() =>
        allowsMessage(codeOf(key, newest), newest, { id, message, caller, wallMs: 0, ids: '' }, mayFail),
      );
      if (hasAuthorizeFailed(reason) && !isExcused(reason, mayFail))
        throw new PropertyBroken(SUCCEEDS, reason);
      reach(featureOf(name, 'message', false));
    },
  };
}

/** Whether the entity's `authorize` allows the message. @throws PropertyBroken when `authorize` is not pure, or fails. */
export function allowsMessage(
  entity: Entity,
  before: EntityRecord,
  input: EntityInput,
  mayFail: boolean,
): boolean {
  if (entity.authorize === undefined) return true;
  return allows((onThrown) => whyForbidden(entity, before, { ...input, onThrown }), mayFail);
}

const OUTSIDE = 'It must not depend on a variable outside of its arguments';

function allows(
  judge: (onThrown: (thrown: unknown) => void) => string | undefined,
  mayFail: boolean,
): boolean {
  let thrown: unknown;
  const ask = (): string | undefined => callPure(() => judge((what) => void (thrown = what)));
  const reason = ask();
  if (ask() !== reason)
    throw new PropertyBroken(
      PURE,
      `\`authorize\` gives different results for the same arguments. ${OUTSIDE}`,
    );
  if (reason !== undefined && hasAuthorizeFailed(reason) && !mayFail)
    throw new PropertyBroken(SUCCEEDS, reason + placeOfThrown(thrown));
  return reason === undefined;
}

function featureOf(name: string, kind: Kind, isAllowed: boolean): string {
  return `authorize of ${name} ${isAllowed ? 'allows' : 'refuses'}: ${kind}`;
}

/**
 * For each entity type, the kinds of access that `authorize` was asked about but never allowed (or never refused, if `isAllowed`
 * is false).
 */
export function neverJudged(
  entities: readonly Entity[],
  reached: Readonly<Record<string, number>>,
  isAllowed: boolean,
): readonly string[] {
  return entities.flatMap(({ name }) => {
    const kinds = (['message', ...READS] as const).filter(
      (kind) =>
        featureOf(name, kind, !isAllowed) in reached && !(featureOf(name, kind, isAllowed) in reached),
    );
    return kinds.length === 0 ? [] : `${name}: ${kinds.join(', ')}`;
  });
}
