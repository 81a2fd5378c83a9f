/** The client port of an embedded node: direct calls without a socket or JSON, with the same answers as over HTTP. */

import { randomBytes } from 'node:crypto';

import type { ClientAnswer, ClientCall, Operation, RequestId } from '../../../core/operations/command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { Marks, newsOf, RENEWALS_AT_ONCE, type MarkedCall } from '../../../core/operations/marked-call.js';
import { markedCall } from '../client/marks.js';
import { refusal } from '../../../core/operations/operation.js';
import { problemWithWrites } from '../service/requests/batch.js';
import { changesSomething, describeAsk, isDoneOnce } from '../client/request.js';
import { WavetankError } from '../../service/client/error.js';
import type {
  AnswerTo,
  ClientRequest,
  Attempt,
  AttemptLimits,
  BatchRequest,
  ClientPort,
  Prepared,
} from '../client/port.js';
import { HostStopped } from '../../adapter/host/host.js';
import { CLIENT_LIMITS } from '../../service/http/limits.js';
import { createTurns, type Turns } from '../../service/http/turns.js';
import { AccessRefused } from '../../adapter/support/refusal.js';
import { mapOf, type RangeService } from '../ranges/service.js';
import type { WatchService } from '../watches/service.js';
import { asRead } from './as-read.js';
import { withOwnBytes } from './copies.js';
import { bucketRows, mirrorPage, rangePage, scanRows } from './pages.js';
import { answerSession, type TransactingNode } from './sessions.js';
import type { OperationId } from '../client/port.js';

export interface InProcessNode extends TransactingNode {
  readonly partitions: number;
  readonly ranges?: RangeService;
  readonly watches?: WatchService;
  /** Sends a request to the node. Rejects with `HostStopped` if the node stops before it answers. */
  request(call: ClientCall): Promise<ClientAnswer>;
  stop(): Promise<void>;
  /** The reason why the node has failed; undefined while it runs. */
  fatal(): string | undefined;
}

/** The endpoint that errors name. */
const HERE = 'this process';

export interface InProcessPort extends ClientPort {
  /** A variant of this port that sends its operations to the given function. */
  through(request: InProcessNode['request']): ClientPort;
}

export function createInProcessPort(node: InProcessNode): InProcessPort {
  const run = randomBytes(9).toString('base64url');
  const turns = createTurns({ maxRows: CLIENT_LIMITS.maxBatchRowsUnderWay.default, maxWaiting: Infinity });
  const marks = new Marks(() => performance.now());
  let questions = 0;
  let closed: Promise<void> | undefined;

  function prepare<A extends ClientRequest>(to: InProcessNode, ask: A, id?: OperationId): Prepared<A> {
    questions += 1;
    const requestId = (id === undefined ? `e:${questions}:${run}` : `c:${id.high}:${id.low}`) as RequestId;
    const marked = markedCall(marks, ask);
    return {
      async attempt({ timeoutMs, signal }: AttemptLimits): Promise<Attempt<A>> {
        let isOver = false;
        const given =
          marked === undefined
            ? answerTo(to, turns, ask, requestId).then((answer) => ({ answer }))
            : answerMarked(to, { requestId, operation: ask as Operation }, marked, () => isOver);
        // The cast is safe, because the answer has the type that belongs to the request. The compiler cannot infer that for a
        // generic `A`.
        const answered = given.then((got) => ({ type: 'Answered', endpoint: HERE, ...got }) as Attempt<A>);
        return firstOf(answered, timeoutMs, signal)
          .finally(() => (isOver = true))
          .catch((error: unknown) => {
            if (error instanceof AccessRefused)
              return { type: 'Refused', reason: error.message, endpoint: HERE };
            if (!(error instanceof HostStopped)) throw error;
            if (closed === undefined) throw stoppedByItself(ask, node.fatal() ?? error.message);
            return { type: 'Failed', reason: error.message, endpoint: HERE, sent: true };
          });
      },
    };
  }

  const portTo = (to: InProcessNode): ClientPort => ({
    breadth: 1,
    prepare: (ask, _near, id) => prepare(to, ask, id),
    isClosed: () => closed !== undefined,
    close: () => (closed ??= node.stop()),
  });
  return { ...portTo(node), through: (request) => portTo({ ...node, request }) };
}

/** The error for a node that has failed. It is final, because there is no other node to ask. */
function stoppedByItself(ask: ClientRequest, fatal: string): WavetankError {
  const reason = `the node has stopped: ${fatal}`;
  const isOutcomeUnknown = changesSomething(ask);
  return new WavetankError({ operation: describeAsk(ask), code: 'errored', reason, isOutcomeUnknown });
}

/** Waits for the answer, the timeout or the abort, whichever comes first. */
async function firstOf<A extends ClientRequest>(
  answered: Promise<Attempt<A>>,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Attempt<A>> {
  let ended: (reason: string) => void = () => undefined;
  const end = new Promise<Attempt<A>>((resolve) => {
    ended = (reason) => resolve({ type: 'Failed', reason, endpoint: HERE, sent: true });
  });
  const cancelled = (): void => ended('cancelled by the caller');
  const timeout = setTimeout(() => ended(`no answer within ${Math.round(timeoutMs)} ms`), timeoutMs);
  signal?.addEventListener('abort', cancelled, { once: true });
  // The signal may have been aborted before the listener was added.
  if (signal?.aborted === true) cancelled();
  try {
    return await Promise.race([answered, end]);
  } finally {
    clearTimeout(timeout);
    signal?.removeEventListener('abort', cancelled);
  }
}

function answerTo(
  node: InProcessNode,
  turns: Turns,
  ask: ClientRequest,
  requestId: RequestId,
): Promise<unknown> {
  const scan = (operation: Operation): Promise<ClientAnswer> => request(node, { operation });
  switch (ask.type) {
    case 'SetMany':
    case 'DeleteMany':
    case 'GetMany':
    case 'ExistsMany':
      return answerBatch(node, turns, ask);
    case 'Bucket':
      return bucketRows(scan, ask);
    case 'ScanAll':
      return scanRows(scan, ask, () => mapOf(node));
    case 'Range':
      return rangePage(scan, ask);
    case 'MirrorPage':
      return mirrorPage({ ask: scan, map: mapOf(node) }, ask);
    case 'Begin':
    case 'InSession':
    case 'LockInTransaction':
    case 'UnlockInTransaction':
    case 'Commit':
    case 'Rollback':
    case 'RunScript':
      return answerSession(node, ask, requestId);
    default:
      return request(node, isDoneOnce(ask) ? { requestId, operation: ask } : { operation: ask });
  }
}

/** Sends a write, and again if it only lacked a fresh mark and its caller still waits. */
async function answerMarked(
  node: InProcessNode,
  call: ClientCall,
  marked: MarkedCall,
  isOver: () => boolean,
): Promise<{
  readonly answer: ClientAnswer;
  readonly isUnexecuted: boolean | undefined;
  readonly isForgotten: boolean;
}> {
  for (let renewals = 0; ; renewals += 1) {
    const mark = marked.send();
    const answer = await request(node, { ...call, mark });
    const verdict = marked.ended(mark, newsOf(answer, node.partitions));
    if (verdict !== 'renewed' || renewals === RENEWALS_AT_ONCE || isOver())
      return { answer, isUnexecuted: answer.isUnexecuted, isForgotten: verdict === 'forgotten' };
  }
}

async function request(node: InProcessNode, { operation, ...call }: ClientCall): Promise<ClientAnswer> {
  return withOwnBytes(await node.request({ ...call, operation: withOwnBytes(asRead(operation)) }));
}

/** Executes the items independently, interleaved with other batches. */
async function answerBatch(
  node: InProcessNode,
  turns: Turns,
  ask: BatchRequest,
): Promise<AnswerTo<BatchRequest>> {
  const isRead = ask.type === 'GetMany' || ask.type === 'ExistsMany';
  const reason = isRead ? undefined : problemWithWrites(ask.items);
  if (reason !== undefined) {
    const code = KeyValueCode.invalidInput;
    return { code, rows: ask.items.map(() => refusal(code)), reason };
  }
  const at = 'at' in ask && ask.at !== undefined ? { at: ask.at } : {};
  const rows = await turns.run<BatchRequest['items'][number], ClientAnswer>({
    items: ask.items,
    sizeOf: (item) => ('value' in item ? (item.value?.length ?? 0) : 0),
    work: (item) => request(node, { operation: { ...item, ...at } as Operation }),
  });
  // The whole batch may be retried only if it is a read and no row has an outcome.
  const nothingKnown = rows.every(({ code }) => code === KeyValueCode.mustRetry);
  const code = nothingKnown && isRead ? KeyValueCode.mustRetry : KeyValueCode.got;
  return { code, rows: rows as readonly KeyValueOutcome[] };
}
