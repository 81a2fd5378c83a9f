/** The requests of the store's simulated clients, and how the clients interpret the answers. */

import type { NodeId } from '../../core/machine/units.js';
import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../core/messages/admin.js';
import type { ClientAnswer, Operation } from '../../core/operations/command.js';
import { SequenceCode } from '../../core/operations/sequence-command.js';
import type { Operation as Done } from '../check/linearizability/history.js';
import type { KeyValueInput, KeyValueOutput } from '../check/linearizability/key-value-operations.js';
import type { Drawn, Load } from '../workload/clients.js';
import { drawBelow } from '../world/chance.js';
import { PropertyBroken } from '../world/state.js';
import { isErrored, isInvalid, isPutOff } from './check/reference.js';
import { isRefusedForSpace } from './check/space-rules.js';
import { noteStamp, type Stamps } from './check/stamps.js';
import { manualRequest, requestIdOf } from './manual.js';
import { createMarking } from './marked-attempts.js';
import { drawOperation, isStale, toOperation, toOutput, type Seen } from './operations.js';
import { BUCKET_KEYS, plainKey } from './ranges/keys.js';
import type { ServiceEvent } from './service-histories.js';
import { withCondition, drawService, nothingHeld, rememberService, SHOWS, type Held } from './services.js';
import type { KeyValueSettings } from './settings.js';

/** An operation on a plain key, which the key/value model checks, or any other operation of the store. */
export type WorkInput = KeyValueInput | { readonly type: 'service'; readonly operation: Operation };
export type WorkOutput =
  KeyValueOutput | Refused | { readonly type: 'service'; readonly answer: ClientAnswer };

/** A node refused the operation, usually for lack of disk space, and promised that it has no effect. */
interface Refused {
  readonly type: 'refused';
}

export type KeyValueLoad = Load<NodeRequest, NodeAnswer, WorkInput, WorkOutput>;

/** The state of one client. */
interface Memory {
  readonly seen: Map<string, Seen>;
  readonly held: Held;
}

/**
 * @param stamps records the timestamp of each revision of each key, as the answers give it.
 * @param mayBeAhead whether wall clocks differ so much that a leader may refuse a read because its timestamp, which came from
 * another leader, is too far in the future.
 */
export function keyValueLoad(
  settings: KeyValueSettings,
  stamps: Stamps,
  perform?: KeyValueLoad['perform'],
  mayBeAhead: boolean = false,
  wallNowMs: () => number = () => 0,
): KeyValueLoad {
  const keys = Array.from({ length: settings.keys }, (_, i) => (settings.ranges ? plainKey(i) : `key-${i}`));
  const memories = new Map<number, Memory>();
  const memoryOf = (client: number): Memory => {
    let memory = memories.get(client);
    if (memory === undefined) memories.set(client, (memory = { seen: new Map(), held: nothingHeld() }));
    return memory;
  };
  return {
    mayAskAgain: true,
    attemptsOf: createMarking(settings),
    manual: manualRequest,
    finalReads: () => keys.map((key) => ({ key, input: { type: 'get' } })),
    ...(perform === undefined ? {} : { perform }),
    draw({ stream, number: client }, number) {
      const { seen, held } = memoryOf(client);
      if (drawBelow(stream, 100, number, 30) >= (settings.services ?? 0)) {
        return drawOperation(stream, number, client, keys, settings, seen);
      }
      const operation = drawService(
        stream,
        number,
        client,
        held,
        settings.serviceKind,
        settings.ranges && BUCKET_KEYS,
        wallNowMs(),
      );
      const erases = settings.erases === true && operation.type === 'Delete' && operation.ephemeral !== true;
      if (erases) return { key: '', input: { type: 'service', operation: { ...operation, erases } } };
      const asked = settings.conditions === true ? withCondition(stream, number, held, operation) : operation;
      return { key: '', input: { type: 'service', operation: asked } };
    },
    toRequest: ({ key, input }, name) => ({
      requestId: requestIdOf(settings, name),
      operation: input.type === 'service' ? input.operation : toOperation({ key, input }),
      ...(input.type === 'service' && 'erases' in input.operation && { isInternal: true }),
    }),
    hear({ key, input }, answer, node, client, attempts) {
      if (!isClientAnswer(answer)) {
        throw new PropertyBroken(
          'answers make sense',
          `node ${node} answered ${input.type} as if it were an order`,
        );
      }
      const { seen, held } = memoryOf(client.number);
      if (input.type === 'service' && mayBeAhead && 'at' in input.operation && isInvalid(answer))
        return { type: 'refused' };
      if (input.type === 'service') return hearService(input.operation, answer, node, held, stamps);
      const drawn = { key, input };
      // After a retry, the client cannot know whether an earlier attempt took effect.
      if (isRefused(toOperation(drawn), answer)) return attempts === 1 ? { type: 'refused' } : undefined;
      const output = hear(drawn, answer, node);
      if (output === undefined) return undefined;
      remember(seen, drawn, output);
      if ('revision' in output && 'lastModified' in answer)
        noteStamp(stamps, key, output.revision, answer.lastModified);
      return output;
    },
  };
}

/**
 * Whether a node refused a write because its disk has little free space. Only an answer that names a log index (`servedAt`)
 * counts, because `check/answers.ts` verifies only those refusals.
 */
export function isRefused(operation: Operation, answer: NodeAnswer): boolean {
  return isClientAnswer(answer) && answer.servedAt !== undefined && isRefusedForSpace(operation, answer);
}

/** Converts a node's answer into the output that the history records; undefined if the operation's outcome is unknown. */
function hear(drawn: Drawn<KeyValueInput>, answer: ClientAnswer, node: NodeId): KeyValueOutput | undefined {
  const heard = toOutput(answer);
  if (heard.type === 'known') return heard.output;
  if (heard.type === 'unknown') return undefined;
  throw new PropertyBroken(
    'answers make sense',
    `node ${node} answered ${drawn.input.type} of ${drawn.key} with code ${answer.code} (${answer.reason ?? 'no reason'})`,
  );
}

function hearService(
  operation: Operation,
  answer: ClientAnswer,
  node: NodeId,
  held: Held,
  stamps: Stamps,
): WorkOutput | undefined {
  if (isPutOff(answer) || isRefused(operation, answer)) return undefined;
  const mayFail = 'at' in operation || 'revision' in operation || 'erases' in operation;
  const mayBeInvalid = operation.type === 'ReserveSequence' && operation.idempotencyKey !== undefined;
  const isAborted = answer.family === 'sequence' && answer.code === SequenceCode.aborted;
  if ((isErrored(answer) && !mayFail) || (isInvalid(answer) && !mayBeInvalid) || isAborted) {
    throw new PropertyBroken(
      'answers make sense',
      `node ${node} answered ${operation.type} with code ${answer.code} (${answer.reason ?? 'no reason'})`,
    );
  }
  rememberService(held, operation, answer);
  const isKept = 'key' in operation && !('ephemeral' in operation);
  if (isKept && answer.family === undefined && SHOWS.includes(answer.code))
    noteStamp(stamps, operation.key, answer.revision, answer.lastModified);
  return { type: 'service', answer };
}

/**
 * Records the revision and value that a client saw for a key. Its later conditional writes compare with them, so stale reads are
 * ignored.
 */
function remember(
  seen: Map<string, Seen>,
  { key, input }: Drawn<KeyValueInput>,
  output: KeyValueOutput,
): void {
  if (isStale(input)) return;
  switch (output.type) {
    case 'set':
      seen.set(key, { revision: output.revision, value: input.type === 'set' ? input.value : null });
      return;
    case 'got':
      seen.set(key, { revision: output.revision, value: output.value });
      return;
    case 'deleted':
      seen.set(key, { revision: output.revision, value: null });
      return;
    case 'notSet':
    case 'exists':
      seen.set(key, { revision: output.revision, value: seen.get(key)?.value ?? null });
      return;
    case 'missing':
      return;
  }
}

/** The operations on plain keys, which must be linearizable. Stale reads are checked separately, when they are answered. */
export function keyHistory(
  history: readonly Done<WorkInput, WorkOutput>[],
): readonly Done<KeyValueInput, KeyValueOutput>[] {
  return history.flatMap(({ id, client, key, input, invokedAt, answeredAt, output }) => {
    if (input.type === 'service' || output?.type === 'service' || isStale(input)) return [];
    // A refused write is left out. If it had an effect after all, others would read a value that nobody wrote.
    if (output?.type === 'refused') return [];
    return [{ id, client, key, input, invokedAt, answeredAt, output }];
  });
}

export function serviceHistory(history: readonly Done<WorkInput, WorkOutput>[]): readonly ServiceEvent[] {
  return history.flatMap(({ id, client, input, invokedAt, answeredAt, output }) => {
    if (input.type !== 'service') return [];
    const answer = output?.type === 'service' ? output.answer : undefined;
    return [{ id, client, operation: input.operation, invokedAt, answeredAt, answer }];
  });
}
