/**
 * The rules for messages between entities: each is handled once, after its sender has committed it, and in order between two
 * entities. Each call gets one result, which is the reply of its target.
 */

import { prefixOfId } from '../../../core/entities/message-ids.js';
import type { EntityRecord, Outgoing } from '../../../core/entities/record.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { PropertyBroken } from '../../world/state.js';
import type { Commit } from './commits.js';

export const EXACTLY_ONCE = 'messages between entities are handled once, and in order';

export interface MailRules {
  /** Returns the message that the record has handled, if an entity sent it. */
  committed(commit: Commit, before: EntityRecord): Outgoing | undefined;
  /** The messages from one entity to another that are not handled yet, in the order in which they were sent. */
  line(from: string, to: string): readonly Outgoing[];
  /** Records why a message or a call has failed. It will be retried. */
  stuck(key: string, id: string, reason: string): void;
  /** Whether all messages are handled, and all calls have their results. */
  isQuiet(): boolean;
  /**
   * Describes a message or a call that is not finished; undefined if there is none. @param mayBeStuck whether to ignore those
   * that keep failing, and the calls that may be waiting for them.
   */
  unfinished(mayBeStuck: boolean): string | undefined;
}

/** The items that a record adds to the outbox. */
export function sentBy(before: EntityRecord, { outbox = [] }: EntityRecord): readonly Outgoing[] {
  const last = before.outbox?.at(-1)?.id ?? '';
  return outbox.filter(({ id }) => id > last);
}

/** The prefix of the ids of a record's new messages. */
export function idsOf(before: EntityRecord, record: EntityRecord): string {
  return prefixOfId(sentBy(before, record)[0]?.id ?? 'none');
}

export function createMailRules(): MailRules {
  /** The messages that are not handled yet, by sender and target. */
  const lines = new Map<string, Outgoing[]>();
  /** Calls and effects without a result, by sender and id. */
  const open = new Map<string, string>();
  const errors = new Map<string, string>();
  /** The calls whose callers are erased. Nobody handles their results. */
  const orphans = new Set<string>();
  const lastIds = new Map<string, string>();
  const lineOf = (from: string, to: string): string =>
    `${describeEntityKey(from)} to ${describeEntityKey(to)}`;
  const nameOf = (key: string, id: string): string => `${id} ${key}`;

  function handled(key: string, { envelope, message }: EntityRecord): Outgoing | undefined {
    if (envelope === undefined || envelope.kind === 'upkeep') return undefined;
    const { kind, id, from } = envelope;
    const isResult = kind !== 'send' && kind !== 'call';
    if (isResult && !open.has(nameOf(key, id)))
      throw new PropertyBroken(EXACTLY_ONCE, 'a call got a second result');
    if (from === '') return undefined;
    const name = lineOf(from, key);
    const line = lines.get(name) ?? [];
    const place = line.findIndex((item) => (item.call ?? item.id) === id && item.kind === kind);
    if (place !== 0) {
      const what =
        place < 0 ? 'was handled twice, or before it was sent' : `has overtaken ${place} earlier ones`;
      throw new PropertyBroken(EXACTLY_ONCE, `a message from ${name} ${what}`);
    }
    const item = line.shift() as Outgoing;
    if (line.length === 0) lines.delete(name);
    errors.delete(nameOf(from, item.id));
    if (!isResult && !valuesEqual(item.message, message))
      throw new PropertyBroken(EXACTLY_ONCE, `a message from ${name} has changed on its way`);
    return item;
  }

  function removed(key: string, item: Outgoing, { envelope }: EntityRecord): void {
    const { id, to, next } = item;
    errors.delete(nameOf(key, id));
    if (open.delete(nameOf(key, id)) && next !== null && envelope?.id !== id)
      throw new PropertyBroken(EXACTLY_ONCE, 'a call has ended without a result');
    if (item.kind !== 'effect' && lines.get(lineOf(key, to))?.some((other) => other.id === id) === true)
      throw new PropertyBroken(EXACTLY_ONCE, `a message from ${lineOf(key, to)} is lost`);
  }

  /** An erasure loses the messages that the entity has not delivered. */
  function erased(key: string, { id, to, call, kind }: Outgoing): void {
    const leaveOut = (name: string, isLost: (item: Outgoing) => boolean): void => {
      const left = lines.get(name)?.filter((item) => !isLost(item)) ?? [];
      if (left.length === 0) lines.delete(name);
      else lines.set(name, left);
    };
    open.delete(nameOf(key, id));
    if (kind === 'effect') return;
    leaveOut(lineOf(key, to), (item) => item.id === id);
    if (call !== undefined) errors.set(nameOf(to, call), 'its target is erased');
    if (kind !== 'call') return;
    orphans.add(nameOf(key, id));
    leaveOut(lineOf(to, key), (item) => item.call === id);
  }

  function sent(key: string, item: Outgoing): void {
    const { kind, id, to } = item;
    if (id <= (lastIds.get(key) ?? ''))
      throw new PropertyBroken(EXACTLY_ONCE, 'the ids of messages do not grow');
    lastIds.set(key, id);
    if (kind === 'effect' || kind === 'call') {
      const target = kind === 'effect' ? `the effect "${to}"` : describeEntityKey(to);
      open.set(nameOf(key, id), `a call from ${describeEntityKey(key)} to ${target} has no result`);
    }
    if (kind === 'effect' || orphans.has(nameOf(to, item.call ?? ''))) return;
    const line = lines.get(lineOf(key, to)) ?? [];
    line.push(item);
    lines.set(lineOf(key, to), line);
    senders.set(lineOf(key, to), key);
  }
  const senders = new Map<string, string>();

  return {
    line: (from, to) => lines.get(lineOf(from, to)) ?? [],
    committed({ key, record, isErasure }, before) {
      const item = handled(key, record);
      const kept = new Set(record.outbox?.map(({ id }) => id));
      for (const old of before.outbox ?? []) {
        if (kept.has(old.id)) continue;
        if (isErasure === true) erased(key, old);
        else removed(key, old, record);
      }
      const known = new Set(before.outbox?.map(({ id }) => id));
      for (const each of record.outbox ?? []) {
        if (!known.has(each.id)) sent(key, each);
        else if (each.error !== undefined) errors.set(nameOf(key, each.id), each.error);
      }
      return item;
    },
    stuck: (key, id, reason) => void errors.set(nameOf(key, id), reason),
    isQuiet: () => lines.size + open.size === 0,
    unfinished(mayBeStuck) {
      const because = (name: string): string => (errors.has(name) ? `: ${errors.get(name)}` : '');
      let isAnyStuck = false;
      for (const [name, [first]] of lines) {
        const why = because(nameOf(senders.get(name) ?? '', first?.id ?? ''));
        if (!mayBeStuck || why === '') return `a message from ${name} is not handled${why}`;
        isAnyStuck = true;
      }
      for (const [name, text] of isAnyStuck ? [] : open) {
        if (!mayBeStuck || !errors.has(name)) return text + because(name);
      }
      return undefined;
    },
  };
}
