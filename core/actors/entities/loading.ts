/** Loads an entity before its first message: reads its newest record, and then its rows (further keys with its journal and outbox). */

import { compareTimestamps, type Timestamp } from '../../clock/hybrid-clock.js';
import { emptyFifo, fifoToArray } from '../../collections/fifo.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../entities/record.js';
import { entityNamed } from '../../machine/entity.js';
import type { ForwardResult } from '../../messages/node-message.js';
import { KeyValueCode } from '../../operations/command.js';
import { describeEntityKey, parseEntityKey } from '../../operations/entity-command.js';
import { joinRecord, needsRows, scanOfRows } from '../../wire/records/entity-rows.js';
import { tryAgain } from '../answer.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { finish, ownRequest, putOff, submit } from './calls.js';
import { noteLack } from './lacking.js';
import { follow, outcomeIn, pageIn, recordIn, retryAfter, type Found } from './results.js';
import {
  activationOf,
  callOf,
  changeActivation,
  type Call,
  type Entities,
  type EntityPlace,
  ifItHasRows,
  outboxOf,
  type Head,
  type Loading,
} from './state.js';

export function loaded(turn: Turn, own: Entities, place: EntityPlace, result: ForwardResult): void {
  const found = outcomeIn(result, KeyValueCode.got);
  const last = found ?? outcomeIn(result, KeyValueCode.doesNotExist);
  if (last === undefined) return putOffAll(turn, own, place, result);
  const stored = found === undefined ? NO_ENTITY_RECORD : recordIn(found);
  const version = entityNamed(turn.options.entities?.types, parseEntityKey(place.key).name)?.version;
  if (found !== undefined && stored.version > (version ?? 0))
    return refuseNewer(turn, own, place, found, stored.version, version);
  const { revision, lastModified } = last;
  const { committed } = activationOf(own, place);
  if (found !== undefined && committed?.revision === revision)
    return activate(turn, own, place, committed, lastModified);
  const loading = { stored, revision, lastModified, exists: found !== undefined, pages: [] };
  if (needsRows(stored)) loadRows(turn, own, place, loading, undefined);
  else complete(turn, own, place, loading);
}

/**
 * Reads the next result page of an entity's rows. No write of the entity is in progress, so the rows match the record that was
 * just read.
 */
function loadRows(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  loading: Loading,
  after: string | undefined,
): void {
  changeActivation(own, place, { waits: loading });
  submit(turn, own, place, 'rows', ownRequest(turn, own, place), {
    ...scanOfRows(place.key, after),
    mode: 'stale',
  });
}

export function rowsLoaded(turn: Turn, own: Entities, place: EntityPlace, result: ForwardResult): void {
  const page = pageIn(result);
  if (page === undefined) return putOffAll(turn, own, place, result);
  const known = activationOf(own, place).waits as Loading;
  const loading = { ...known, pages: [...known.pages, page.items] };
  if (page.hasMore) loadRows(turn, own, place, loading, page.lastKey);
  else complete(turn, own, place, loading);
}

function complete(turn: Turn, own: Entities, place: EntityPlace, loading: Loading): void {
  const { stored, pages, revision, exists, lastModified } = loading;
  const known = outboxOf(own, place);
  // If the courier already has the outbox of this same record, reuse its item objects, so that no item counts as changed.
  const isKnown =
    known !== undefined &&
    stored.rows === undefined &&
    compareTimestamps(known.committedAt, lastModified) === 0;
  const { record, layout } = joinRecord(
    isKnown ? { ...stored, outbox: known.items } : withOwnItems(stored),
    pages.flat(),
  );
  const journalBytes = record.journal?.reduce((sum, row) => sum + row.length, 0) ?? 0;
  const head = {
    record,
    layout,
    revision,
    exists,
    createdAfter: record.createdAfter,
    journalBytes,
    replayed: 0,
  };
  activate(turn, own, place, head, lastModified);
}

/** Decoded items are views of their record. The courier keeps them, and must not keep the entity's state with them. */
function withOwnItems(record: EntityRecord): EntityRecord {
  const copyOf = (item: Outgoing): Outgoing => ({
    ...item,
    message: new Uint8Array(item.message),
    next: item.next && new Uint8Array(item.next),
    ...(item.result && { result: { ...item.result, message: new Uint8Array(item.result.message) } }),
  });
  return record.outbox === undefined ? record : { ...record, outbox: record.outbox.map(copyOf) };
}

function activate(turn: Turn, own: Entities, place: EntityPlace, head: Head, lastModified: Timestamp): void {
  const { record, layout } = head;
  changeActivation(own, place, { waits: undefined, head, committed: ifItHasRows(head) });
  follow(turn, own, place, { record, hasRows: layout !== undefined, lastModified }, 'loaded');
}

function putOffAll(turn: Turn, own: Entities, place: EntityPlace, result: ForwardResult): void {
  for (const call of takeQueue(own, place)) putOff(turn, own, place, call, retryAfter(result));
}

/**
 * Refuses the queued messages of an entity whose state was written by newer code than this node has. During a rolling upgrade the
 * node that wrote the state can handle it, so a client's message moves the leadership to that node. Timers do not: they wait for
 * a leader with newer code.
 */
function refuseNewer(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  found: Found,
  stored: number,
  known: number | undefined,
): void {
  const { group, key } = place;
  const calls = takeQueue(own, place);
  const target = found.lastModified.node;
  const has =
    known === undefined ? 'no code for it: export it from the file of --system' : 'older code: upgrade it';
  const reason = `the state of ${describeEntityKey(key)} has version ${stored}, and node ${turn.options.node} has ${has}`;
  noteLack(own, key, reason);
  const result = { ...tryAgain(groupView(turn, group), reason), overloaded: true };
  if (calls.some(({ replyTo }) => replyTo.length > 0))
    send(turn, { to: 'consensus', type: 'YieldTo', group, target });
  for (const call of calls) finish(turn, own, place, call, result);
}

function takeQueue(own: Entities, place: EntityPlace): readonly Call[] {
  const activation = activationOf(own, place);
  changeActivation(own, place, { queue: emptyFifo(), waits: undefined });
  return fifoToArray(activation.queue).map((requestId) => callOf(activation, requestId));
}
