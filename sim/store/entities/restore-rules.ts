/**
 * The rules for the entities in a restored backup. Each has one of its committed records, and together they are a consistent cut:
 * every handled message was sent, and every sent message is handled or still in its outbox. The user's properties hold in that
 * cut.
 */

import { isHandled } from '../../../core/entities/handled.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import type { Value } from '../../../core/operations/key-value-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import type { RowWrite } from '../../../core/operations/command.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { joinRecord } from '../../../core/wire/records/entity-rows.js';
import { hashValue } from '../../trace/state-hash.js';
import { PropertyBroken } from '../../world/state.js';
import { CheckRunner } from '../../system/check-runner.js';
import { createApplication, worldChecksIn, type WorldProperties } from './application.js';
import type { Commit } from './commits.js';
import type { Histories } from './histories.js';
import type { LostCalls } from './lost-calls.js';
import { sentBy } from './mail-rules.js';

export const CONSISTENT = 'a restore loses and repeats no message between entities';

/** The entities in a restored backup, by key. `value` is null if the entity's key has expired. */
export type RestoredEntities = ReadonlyMap<
  string,
  { readonly revision: number; readonly value: Value; readonly rows?: readonly RowWrite[] }
>;

export interface RestoreSettings {
  /** The entities of each version of the nodes, the oldest first. */
  readonly versions: readonly (readonly Entity[])[];
  readonly options: { readonly always?: WorldProperties };
  readonly outsideAt: LostCalls['outsideAt'];
}

export interface RestoreRules {
  /** @param committed by group: the index up to which the restore must have all records. @throws PropertyBroken */
  check(restored: RestoredEntities, committed: readonly number[]): void;
}

interface Message {
  readonly item: Outgoing;
  readonly sent: Commit;
  readonly handled: Commit | undefined;
}

/** The newest restored commit of each entity. */
type Cut = ReadonlyMap<string, Commit>;

export function createRestoreRules(
  histories: Histories,
  { versions, options: { always = {} }, outsideAt }: RestoreSettings,
  reach: (feature: string) => void,
): RestoreRules {
  const messages = messagesIn(histories);

  /**
   * Checks the user's `always` properties on the restored entities. They see the fakes of the backup's time, unless those had
   * got a call that the backup lacks (`lost-calls.ts`). Then a property that reads a fake cannot be judged.
   */
  function checkProperties(cut: Cut, isQuiet: boolean): void {
    const outside = outsideAt(cut);
    let lacksFake = false;
    const application = createApplication(versions.at(-1) ?? [], (name) =>
      outside === undefined ? void (lacksFake = true) : outside.states.get(name),
    );
    for (const [key, { record }] of cut) application.committed(histories.codeOf(key, record), key, record);
    const hasTimers = [...cut.values()].some(({ record }) => record.timers.length > 0);
    for (const check of worldChecksIn('always', always)) {
      lacksFake = false;
      try {
        new CheckRunner().demand([check], application.view(isQuiet && outside?.isQuiet !== false, hasTimers));
      } catch (error) {
        if (!lacksFake) throw error;
      }
    }
  }

  return {
    check(restored, committed) {
      const cut = cutOf(histories, restored, committed);
      const underWay = messages.filter((message) => isUnderWay(message, cut));
      const hasEffects = [...cut.values()].some(({ record }) =>
        record.outbox?.some(({ kind }) => kind === 'effect'),
      );
      reach(underWay.length > 0 ? 'restore with messages under way' : 'restore without messages under way');
      checkProperties(cut, underWay.length === 0 && !hasEffects);
    },
  };
}

/**
 * Checks that the timestamps of each message are in order: sent, handled, removed from the outbox. Then a restore to any
 * millisecond is consistent, although a run tries only a few.
 *
 * @throws PropertyBroken
 */
export function checkTimestamps(histories: Histories): void {
  const timeOf = (commit: Commit | undefined): number => commit?.entry?.timeMs ?? Infinity;
  for (const { item, sent, handled } of messagesIn(histories)) {
    const removed = histories
      .of(sent.key)
      .find(
        ({ revision, record }) =>
          revision > sent.revision && !record.outbox?.some(({ id }) => id === item.id),
      );
    const [sentMs, handledMs, removedMs] = [timeOf(sent), timeOf(handled), timeOf(removed)];
    if (sentMs <= handledMs && handledMs <= removedMs) continue;
    const what =
      handledMs < sentMs ? `${handledMs} ms has it handled, but not sent` : `${removedMs} ms loses it`;
    throw new PropertyBroken(CONSISTENT, `${describeMessage(item, sent)}: a restore at ${what}`);
  }
}

function describeMessage({ kind, to }: Outgoing, { key, revision }: Commit): string {
  return `the ${kind} from ${describeEntityKey(key)}, revision ${revision}, to ${describeEntityKey(to)}`;
}

function messagesIn({ all }: Histories): readonly Message[] {
  const commits = [...all.values()].flat();
  const handlers = new Map(
    commits.map((commit) => {
      const { kind, id, from } = commit.record.envelope ?? {};
      return [`${kind} ${id} ${from} ${commit.key}`, commit];
    }),
  );
  return commits.flatMap((sent) =>
    sentBy(all.get(sent.key)?.[sent.revision - 1]?.record ?? NO_ENTITY_RECORD, sent.record)
      .filter(({ kind }) => kind !== 'effect')
      .map((item) => ({
        item,
        sent,
        handled: handlers.get(`${item.kind} ${item.call ?? item.id} ${sent.key} ${item.to}`),
      })),
  );
}

function cutOf(histories: Histories, restored: RestoredEntities, committed: readonly number[]): Cut {
  const cut = new Map<string, Commit>();
  for (const key of new Set([...histories.all.keys(), ...restored.keys()])) {
    const { revision = -1, value = null, rows = [] } = restored.get(key) ?? {};
    const { [revision]: commit, [revision + 1]: next } = histories.of(key);
    const has = `${describeEntityKey(key)} has revision ${revision}`;
    if (next?.entry !== undefined && next.entry.index <= (committed[next.entry.group] ?? 0))
      throw new PropertyBroken(
        'backups have all earlier commits',
        `${has}, but a later one was committed before the backup`,
      );
    if (revision < 0) continue;
    if (
      commit === undefined ||
      !(value === null ? mayExpire(commit.record) : valuesEqual(value, commit.value))
    )
      throw new PropertyBroken('restores equal the store', `${has}, but not the record that was committed`);
    const stored = value && decodeEntityRecord(value);
    if (stored?.ok === true && hashValue(joinRecord(stored.value, rows).record) !== hashValue(commit.record))
      throw new PropertyBroken('restores equal the store', `${has}, but not its rows`);
    cut.set(key, commit);
  }
  return cut;
}

function mayExpire({ state, timers, outbox }: EntityRecord): boolean {
  return state === null && timers.length === 0 && outbox === undefined;
}

/** Whether the restored cluster has yet to handle the message. @throws PropertyBroken if the message would not be handled exactly once. */
function isUnderWay({ item, sent, handled }: Message, cut: Cut): boolean {
  const [sender, target] = [cut.get(sent.key), cut.get(item.to)];
  const isSent = sent.revision <= (sender?.revision ?? -1);
  const isDone = handled !== undefined && handled.revision <= (target?.revision ?? -1);
  const isInOutbox = sender?.record.outbox?.some(({ id }) => id === item.id) === true;
  const fail = (what: string): never => {
    throw new PropertyBroken(CONSISTENT, `${describeMessage(item, sent)} ${what}`);
  };
  if (isDone && !isSent) fail('is handled, but not sent');
  if (isSent && !isDone && !isInOutbox) fail('is lost: it is neither handled nor in the outbox');
  const envelope = handled?.record.envelope;
  // Results are exempt: a duplicate of a result finds no open call, and is ignored.
  if (
    isDone &&
    isInOutbox &&
    item.call === undefined &&
    envelope &&
    !isHandled(target?.record.handled, envelope)
  )
    fail('would be handled again');
  return isSent && !isDone;
}
