/** The calls of a simulated client that records what it sees (`client-history/history.ts`). Each asks as the real client does. */

import {
  KeyValueCode,
  type KeyRead as ReadOperation,
  type KeyValueOutcome,
  type PageItem,
  type PageOutcome,
  type ScanOperation,
} from '../../../core/operations/key-value-command.js';
import { isUnknownOutcome } from '../../../core/operations/unknown-outcome.js';
import { ScriptCode, type Entry } from '../../../core/script/effects.js';
import { SessionCode, type SessionOperation } from '../../../core/transactions/calls.js';
import {
  elementsOf,
  type ClientOperation,
  type Guarantee,
  type KeyRead,
  type KeyWrite,
} from '../client-history/history.js';
import { readOfRow, readsOfRows } from '../client-history/rows.js';
import { scriptOf } from '../client-history/scripts.js';
import { toText } from '../text.js';
import { conditionsOf, setOperation } from '../transactions/programs.js';
import { askScript, callSession, perform, type Round, type RoundContext } from './round.js';

export type ReadOptions = Pick<ScanOperation, 'mode' | 'at' | 'ephemeral'>;

/** A bucket, with every key that it may have. */
export interface Bucket {
  readonly name: string;
  readonly keys: readonly string[];
  /** Whether it may be divided into ranges. Then even one page shows a timestamp, and not a moment. */
  readonly mayBeDivided?: boolean;
}

type Call = Round<ClientOperation>;

/** Records the call of an operation. Its outcome stays unknown unless `end` follows. */
function* begin(
  { history, name, nowMs }: RoundContext,
  kind: string,
  guarantee: Guarantee,
  { mode, at }: ReadOptions = {},
  writes: readonly KeyWrite[] = [],
): Call {
  // The call must be strictly later than the answer before it.
  yield { pauseMs: 0 };
  const operation: ClientOperation = {
    client: name,
    kind: mode === undefined ? kind : `${mode} ${kind}`,
    guarantee: mode === 'stale' ? 'stale' : at === undefined ? guarantee : 'past',
    invokedAt: nowMs(),
    answeredAt: undefined,
    outcome: 'unknown',
    reads: [],
    writes,
    ...(at !== undefined && { at }),
    ...(mode === 'follower' && { isFromFollower: true }),
  };
  history.push(operation);
  return operation;
}

function end(
  { nowMs }: RoundContext,
  operation: ClientOperation,
  outcome: 'committed' | 'aborted',
): ClientOperation {
  return Object.assign(operation, { outcome, answeredAt: nowMs() });
}

/** Reads keys one after the other, as a node does for `getMany`. */
export function* readKeys(
  context: RoundContext,
  type: ReadOperation['type'],
  keys: readonly string[],
  options: ReadOptions,
): Call {
  const operation = yield* begin(context, type.toLowerCase(), 'each key', options);
  for (const key of keys) {
    const answer = yield* perform({ type, key, ...options });
    const read = answer !== undefined && answer.family === undefined ? readOf(key, answer) : undefined;
    if (read === undefined) return end(context, operation, 'aborted');
    operation.reads.push(read);
  }
  return end(context, operation, 'committed');
}

/** Lists a bucket from its key number `first` on, as `keys.iterate` does: the later pages are read at the time of the first. */
export function* list(
  context: RoundContext,
  { name, keys, mayBeDivided = false }: Bucket,
  { first, limit }: { readonly first: number; readonly limit: number },
  options: ReadOptions,
): Call {
  const isOnePage = limit > keys.length && !mayBeDivided;
  const operation = yield* begin(
    context,
    isOnePage ? 'page' : 'listing',
    isOnePage ? 'atomic' : 'listing',
    options,
  );
  const items: PageItem[] = [];
  let place: Pick<ScanOperation, 'from' | 'at'> =
    first === 0 ? {} : { from: { key: keys[first] as string, inclusive: true } };
  for (;;) {
    const page = yield* perform({ type: 'Scan', prefix: `${name}/`, limit, ...options, ...place });
    if (page?.family !== 'page' || page.code !== KeyValueCode.got || (isOnePage && page.hasMore))
      return end(context, operation, 'aborted');
    items.push(...page.items);
    operation.at ??= page.at;
    if (!page.hasMore) break;
    place = { from: { key: page.lastKey, inclusive: false }, at: operation.at };
    context.reach('a client read a later page');
  }
  operation.reads.push(...readsOfRows(keys.slice(first), items));
  return end(context, operation, 'committed');
}

/** Appends to a list with a conditional set, or sets a key with a time to live. */
export function* put(context: RoundContext, write: KeyWrite): Call {
  const { key, element, timeToLiveMs: expiresMs } = write;
  const operation = yield* begin(context, 'set', 'atomic', {}, [write]);
  let set = setOperation(key, element, expiresMs === undefined ? {} : { expiresMs });
  if (expiresMs === undefined) {
    const got = yield* perform({ type: 'Get', key });
    if (got === undefined || got.family !== undefined || readOf(key, got) === undefined)
      return end(context, operation, 'aborted');
    set = setOperation(key, longer(got, element), conditionsOf(got));
  }
  const answer = yield* perform(set);
  if (answer === undefined || answer.family !== undefined) return operation;
  if (answer.code === KeyValueCode.notSet) return end(context, operation, 'aborted');
  if (answer.code !== KeyValueCode.set) return operation;
  operation.at = answer.lastModified;
  return end(context, operation, 'committed');
}

export function* transactInScript(
  context: RoundContext,
  reads: readonly string[],
  writes: readonly KeyWrite[],
  isEphemeral: boolean = false,
): Call {
  return yield* script(context, scriptOf(reads, writes, isEphemeral), writes, (entries) =>
    reads.map((key, place) => ({ key, found: elementsOf(toText(entries[place]?.value ?? null)) })),
  );
}

export function* scanInScript(context: RoundContext, { name, keys }: Bucket): Call {
  const text = context.oneOf([`get by bucket \`${name}\``, `scan by prefix \`${name}/\``]);
  return yield* script(context, text, [], (entries) => readsOfRows(keys, entries));
}

function* script(
  context: RoundContext,
  text: string,
  writes: readonly KeyWrite[],
  readsOf: (entries: readonly Entry[]) => readonly KeyRead[],
): Call {
  const operation = yield* begin(context, 'script', 'atomic', {}, writes);
  const answer = yield* askScript(text);
  if (answer === undefined || isUnknownOutcome(answer)) return operation;
  if (answer.code >= ScriptCode.errored && answer.code !== ScriptCode.doesNotExist)
    return end(context, operation, 'aborted');
  operation.reads.push(...readsOf(answer.entries));
  return end(context, operation, 'committed');
}

/** For a session that commits together with others. If its commit gets no outcome, it asks again and names its anchor. */
interface InCompany {
  readonly origin: string;
  readonly beforeCommit: Round;
}

/** Lists a bucket in a session, if there is one, and then makes the writes. */
export function* transactInSession(
  context: RoundContext,
  bucket: Bucket | undefined,
  writes: readonly KeyWrite[],
  company?: InCompany,
): Call {
  const operation = yield* begin(context, 'session', 'atomic', {}, writes);
  const coordinatorKey = context.name;
  const options = {
    locking: context.oneOf(['optimistic', 'pessimistic'] as const),
    timeoutMs: 3_000,
    admissionWaitMs: 0,
    readValidation: 'trackAndValidate',
    decisionDurability: 'bestEffort',
    asyncRelease: context.below(2) === 0,
    priority: 'normal',
    ...(company && { origin: company.origin }),
  } as const;
  const id = (yield* callSession({ type: 'StartTransaction', coordinatorKey, options }))?.id;
  if (id === undefined) return end(context, operation, 'aborted');
  const handle = { id, coordinatorKey };
  const keepsOrigin = context.settings.node.transactionOriginTags === 1;
  operation.session = { id, origin: keepsOrigin ? company?.origin : undefined };
  const work = sessionWork(operation, bucket, writes);
  let step = work.next();
  for (let count = 1; step.done !== true; count += 1) {
    const call = { handle, operationId: `${count}`, operation: step.value };
    const outcome = (yield* callSession({ type: 'OperateInTransaction', ...call }))?.outcome;
    if (
      outcome === undefined ||
      (outcome.code >= KeyValueCode.errored && outcome.code !== KeyValueCode.doesNotExist)
    ) {
      yield* callSession({ type: 'RollbackTransaction', handle });
      return end(context, operation, 'aborted');
    }
    step = work.next(outcome);
  }
  if (company !== undefined) yield* company.beforeCommit;
  let answer = yield* callSession({ type: 'CommitTransaction', handle });
  const [anchorKey] = writes.map(({ key }) => key).sort((a, b) => (a < b ? -1 : 1));
  const isKnown = answer?.code === SessionCode.aborted || answer?.code === SessionCode.committed;
  if (company !== undefined && !isKnown && anchorKey !== undefined)
    answer = yield* callSession({ type: 'CommitTransaction', handle, anchorKey });
  if (answer?.code === SessionCode.aborted) return end(context, operation, 'aborted');
  if (answer?.code !== SessionCode.committed) return operation;
  if (answer.commitTimestamp !== undefined) operation.at = answer.commitTimestamp;
  return end(context, operation, 'committed');
}

function* sessionWork(
  { reads }: ClientOperation,
  bucket: Bucket | undefined,
  writes: readonly KeyWrite[],
): Generator<SessionOperation, void, KeyValueOutcome | PageOutcome> {
  const items: PageItem[] = [];
  for (let place: Pick<ScanOperation, 'from'> = {}; bucket !== undefined;) {
    const page = (yield { type: 'Scan', prefix: `${bucket.name}/`, limit: 2, ...place }) as PageOutcome;
    items.push(...page.items);
    place = { from: { key: page.lastKey, inclusive: false } };
    if (!page.hasMore) break;
  }
  reads.push(...readsOfRows(bucket?.keys ?? [], items));
  for (const { key, element, timeToLiveMs: expiresMs, isExtension } of writes) {
    if (expiresMs !== undefined) {
      yield isExtension === true
        ? { type: 'Extend', key, expiresMs }
        : setOperation(key, element, { expiresMs });
      continue;
    }
    const got = (yield { type: 'Get', key }) as KeyValueOutcome;
    reads.push({ key, found: elementsOf(toText(got.value)) });
    yield setOperation(key, longer(got, element), {});
  }
}

function longer({ value }: KeyValueOutcome, element: string): string {
  return [...elementsOf(toText(value)), element].join(' ');
}

/** Undefined if the read has failed. */
function readOf(key: string, outcome: KeyValueOutcome): KeyRead | undefined {
  if (outcome.code === KeyValueCode.doesNotExist) return { key, found: [] };
  if (outcome.code === KeyValueCode.exists) return { key, found: 'exists' };
  return outcome.code === KeyValueCode.got ? readOfRow(key, outcome) : undefined;
}
