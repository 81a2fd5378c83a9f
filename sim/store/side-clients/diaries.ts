/**
 * Gives an entity or a run a history, rows and kept replies, and erases it as `wavetank entity erase` does. The reference model says
 * what must be gone. This client needs none of the rules of `entitySystem`, so it works beside any limit and any retention.
 */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { defineEntity, type Entity } from '../../../core/machine/entity.js';
import { revision } from '../../../core/machine/units.js';
import type { Operation } from '../../../core/operations/command.js';
import { entityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import type { Flow } from '../../../core/workflows/flow.js';
import { defineWorkflow } from '../../../core/workflows/workflow.js';
import { PropertyBroken } from '../../world/state.js';
import { ONCE } from '../entities/answer-rules.js';
import { erase, expectErased } from './erasures.js';
import { perform, type Round, type RoundContext, type SideClient } from './round.js';

/** An outbox with this number of messages is stored in rows. */
const COPIES = 20;
/** A run with this number of steps has rows. */
const CHORES = 40;

type Entry = 'write' | 'write and copy' | 'write and remind' | 'read';

const diary: Entity<{ entries: number }, Entry, number> = defineEntity<{ entries: number }, Entry, number>({
  name: 'diary',
  idempotencyKeyMs: 2_000,
  initial: { entries: 0 },
  receive(state, entry, { now, reply, send, at }) {
    if (entry === 'read') return;
    state.entries += 1;
    reply(state.entries);
    if (entry === 'write and remind') at(now + 500, 'read');
    if (entry === 'write and copy') for (let i = 0; i < COPIES; i += 1) send(diary.of('reader'), 'read');
  },
});

const chores = defineWorkflow({
  name: 'chores',
  *run({ publish, receive }: Flow<string, number>, count: number) {
    for (let done = 1; done <= count; done += 1) yield* publish(done);
    return yield* receive(1_000);
  },
});

export const DIARY_TYPES = [diary, chores] as unknown as readonly Entity[];

export const diaries: SideClient = {
  workers: 3,
  requests: 30,
  pauses: 2,
  isBulky: true,
  *round(context) {
    const { name, below, reach } = context;
    const isRun = below(3) === 0;
    const key = entityKey(isRun ? chores.name : diary.name, name);
    const written = isRun ? yield* tell(key, { start: CHORES }, true) : yield* fill(key, context);
    if (written === undefined) return;
    // A node that lacks the code of a type deletes the record at once, so its rows are still live.
    const destroyed = isRun && below(2) === 0 ? written.revision : yield* destroy(key);
    if (destroyed === undefined) return;
    const isRevived = !isRun && below(4) === 0;
    if (isRevived && (yield* tell(key, 'write', false)) === undefined) return;
    if (!(yield* erase(key, { belowRevision: destroyed + 1 }))) return;
    if (isRevived)
      throw new PropertyBroken('an erasure loses no later message', `${key} was erased with its new entry`);
    yield* expectErased(key, revision(written.revision));
    reach(isRun ? 'a run was erased' : 'an entity was erased');
  },
};

/** The outcome of the last message. Undefined if one has none, because it could then still arrive. */
function* fill(key: string, { below, oneOf }: RoundContext): Round<KeyValueOutcome | undefined> {
  const count = 1 + below(4);
  let outcome: KeyValueOutcome | undefined;
  for (let nth = 1; nth <= count; nth += 1) {
    const entry = oneOf<Entry>(['write', 'write', 'write and remind', 'write and copy']);
    outcome = yield* tell(key, entry, below(2) === 0);
    if (outcome === undefined) return undefined;
    const entries = outcome.value && decodeOrThrow(dataCodec<number>(), outcome.value, 'the reply');
    if (entries !== nth)
      throw new PropertyBroken(ONCE, `${key} has ${entries} entries after ${nth} messages`);
  }
  return outcome;
}

/** Ends the state, the timers and the messages of an entity. Returns the revision that may be deleted. */
function* destroy(key: string): Round<number | undefined> {
  const envelope = plainEnvelope('erase', '');
  const ended = yield* succeed({ type: 'AskEntity', key, message: new Uint8Array(0), envelope }, true);
  const last = ended && (yield* succeed({ type: 'Get', key }, true));
  if (last?.value === undefined || last.value === null) return undefined;
  const record = decodeEntityRecord(last.value);
  if (!record.ok || record.value.state !== null || record.value.timers.length > 0)
    throw new PropertyBroken('erased values are gone', `${key} still has its state or its timers`);
  return last.revision;
}

function tell(key: string, message: unknown, keepsReply: boolean): Round<KeyValueOutcome | undefined> {
  return succeed({
    type: 'AskEntity',
    key,
    message: dataCodec().encode(message),
    ...(keepsReply && { keepsReply }),
  });
}

function* succeed(operation: Operation, isInternal?: true): Round<KeyValueOutcome | undefined> {
  const answer = yield* perform(operation, isInternal);
  const success = operation.type === 'Get' ? KeyValueCode.got : KeyValueCode.set;
  return answer?.family === undefined && answer?.code === success ? answer : undefined;
}
