/** The typed client of a replicated state machine. */

import { readValue } from '../../../core/data/tagged-json.js';
import { codeIn } from '../../../core/replicated/carried.js';
import type { ReplicatedTypes } from '../../../core/replicated/client-types.js';
import { codeOfUnsendable, encodeWithin } from '../../../core/replicated/limits.js';
import type { Answer, Outcome } from '../../../core/replicated/protocol.js';
import { CALL, invalidOption, type CallOptions } from '../client/call-options.js';
import { CONNECTION, type ClientOptions } from '../client/client-options.js';
import { createBatches, MAX_COMMAND_BYTES } from './command-batches.js';
import { WavetankError } from '../client/error.js';
import { messageIn } from '../client/json-body.js';
import { openMachineNodes, type MachineNodes } from './machine-nodes.js';
import { askNodes, type Heard } from './machine-request.js';
import { sleepUnlessAborted } from '../client/sleep.js';
import { ANY, refuseUnknown } from '../../../core/machine/known-options.js';
import { checkingCalls, type Calls } from '../../adapter/support/checking-calls.js';
import { FILLED_TEXT, oneOf, TEXT } from '../../../core/machine/value-checks.js';

/** The input of a read, and the options. @opaque */
export type ReadArguments<Read, Options = CallOptions> = Read extends (
  state: never,
  input: infer Input,
) => unknown
  ? undefined extends Input
    ? [input?: Input, options?: Options]
    : [input: Input, options?: Options]
  : never;

/** What a read returns, or its function of the time. @opaque */
export type ReadAnswer<Read> = Read extends (
  ...given: never
) => ((context: never) => infer Output) | infer Output
  ? Output
  : never;

/** A client of a replicated state machine. Its methods throw `WavetankError`. */
export interface ReplicatedClient<Command, Reply, Reads> extends AsyncDisposable {
  /**
   * Gives the answer of a read, and then each time that it has changed. It may skip answers, but never gives an older one. After the
   * first, it outlasts any outage. It ends with `signal` or `close`.
   */
  watch<Name extends keyof Reads & string>(
    name: Name,
    ...rest: ReadArguments<Reads[Name]>
  ): AsyncGenerator<ReadAnswer<Reads[Name]>, void>;
  /**
   * Applies a command once, however often the client must send it. With an `idempotencyKey`, another call with that key gets the
   * first reply too, also from another process.
   */
  send(command: Command, options?: CallOptions & { readonly idempotencyKey?: string }): Promise<Reply>;
  /**
   * Runs one of `reads`. It sees all commands that were answered before this call. With `{ read: 'stale' }`, the node that is asked
   * answers from its own state. That needs no majority, and may be out of date by any amount.
   */
  read<Name extends keyof Reads & string>(
    name: Name,
    ...rest: ReadArguments<Reads[Name], CallOptions & { readonly read?: 'linearizable' | 'stale' }>
  ): Promise<ReadAnswer<Reads[Name]>>;
  close(): Promise<void>;
}

/** With an older index, a command whose first answer is lost might look older than the sessions that the cluster keeps. */
const FRESH_INDEX_MS = 5_000;
/** A node refuses a request that is nested more than 100 levels deep, and with it the other commands of its batch. */
const DEEPEST = 90;

/** A leader with too many watches answers at once. A watch then asks this often. */
const POLL_MS = 1_000;
const FIRST_WAIT_MS = 2_000;
/** Without news, the wait of a watch doubles up to twice its timeout, and up to this. A node that falls silent is noticed that late. */
const LONGEST_WAIT_MS = 20_000;

const FINAL_OR_BUSY = [401, 403, 429];

const CALLS: Calls<ReplicatedClient<null, null, Record<string, (state: never, input: null) => null>>> = {
  send: [ANY, { ...CALL, idempotencyKey: FILLED_TEXT }],
  read: [TEXT, ANY, { ...CALL, read: oneOf(['linearizable', 'stale']) }],
  watch: { throws: [TEXT, ANY, CALL] },
  close: ANY,
};

type Connection = Pick<ClientOptions, 'endpoints' | 'tls' | 'token' | 'timeoutMs'>;

/**
 * Creates a client of a running cluster of `defineReplicated`. Give it the system. Production code can give only the `version` of the
 * definition for which it was written, and `typeof system` as the type argument. It then loads neither the definition nor the simulator.
 *
 * @throws TypeError for another kind of system, for a bad version, for no endpoint, or one that is no URL.
 */
export function createReplicatedClient<
  System extends ReplicatedTypes = ReplicatedTypes<
    unknown,
    unknown,
    unknown,
    Record<string, (state: never, input: unknown) => unknown>
  >,
>(
  options: Pick<ClientOptions, 'endpoints' | 'tls' | 'token' | 'timeoutMs'> & { readonly version: number },
): System extends ReplicatedTypes<unknown, infer Command, infer Reply, infer Reads, infer Input>
  ? ReplicatedClient<Command | Input, Reply, Reads>
  : never;
export function createReplicatedClient<State, Command, Reply, Reads, Input>(
  system: ReplicatedTypes<State, Command, Reply, Reads, Input>,
  options: Pick<ClientOptions, 'endpoints' | 'tls' | 'token' | 'timeoutMs'>,
): ReplicatedClient<Command | Input, Reply, Reads>;
export function createReplicatedClient(
  first: ReplicatedTypes | (Connection & { readonly version: number }),
  options?: Connection,
): ReplicatedClient<unknown, unknown, unknown> {
  const code = codeIn(first);
  refuseUnknown('createReplicatedClient', options, CONNECTION);
  if (code !== undefined && options !== undefined)
    return connect(code.name, code.version, openMachineNodes(options), options.timeoutMs);
  if (options !== undefined || typeof first !== 'object' || first === null || !('endpoints' in first))
    throw new TypeError(
      'createReplicatedClient takes what defineReplicated gave, and then { endpoints }; or only { endpoints, version }',
    );
  refuseUnknown('createReplicatedClient', first, { ...CONNECTION, version: ANY });
  // No default is safe: the version decides whether the cluster migrates a command.
  if (!Number.isSafeInteger(first.version) || first.version < 1)
    throw new TypeError(
      `createReplicatedClient: version must be a whole number of 1 or more, but is ${JSON.stringify(first.version)}. Give that of the definition, or 1 if it has none`,
    );
  return connect('replicated service', first.version, openMachineNodes(first), first.timeoutMs);
}

/** @param operation the name of the service in errors. */
export function connect<Reads>(
  operation: string,
  version: number,
  nodes: MachineNodes,
  defaultMs: number = 10_000,
): ReplicatedClient<unknown, unknown, Reads> {
  let known = { index: 0, at: -Infinity };

  async function ask(
    body: string,
    { timeoutMs = defaultMs, signal, work }: CallOptions & { readonly work?: number },
    kind: 'command' | 'read' | 'watch' = 'command',
    hearOwn = hear,
  ): Promise<Answer> {
    const { answer, isOutcomeUnknown } = await askNodes(nodes, {
      operation,
      body,
      timeoutMs,
      signal,
      mayRepeat: true,
      work,
      isRead: kind !== 'command',
      isWatch: kind === 'watch',
      hear: hearOwn,
    });
    if ('index' in answer) known = { index: answer.index, at: performance.now() };
    if (answer.type === 'Batch') void nodes.turnTo(answer.leader);
    if (answer.type !== 'Forgotten' || !isOutcomeUnknown) return answer;
    throw new WavetankError({
      operation,
      code: 'unavailable',
      isOutcomeUnknown,
      reason:
        'its answer was lost, and the cluster no longer remembers it: read the state to see whether it took effect',
    });
  }

  const enqueue = createBatches(async (commands, session, call) => {
    const deadline = performance.now() + (call.timeoutMs ?? defaultMs);
    if (performance.now() - known.at > FRESH_INDEX_MS) await ask('{"position":true}', call, 'read');
    for (;;) {
      const body = `{"commands":[${commands.join()}],"session":${JSON.stringify({ ...session, since: known.index })},"version":${version}}`;
      const answer = await ask(body, {
        ...call,
        timeoutMs: deadline - performance.now(),
        work: commands.length,
      });
      if (answer.type !== 'Forgotten')
        return answer.type === 'Batch' ? answer.outcomes : commands.map(() => answer as Outcome);
    }
  });

  async function* watch(read: string, input?: unknown, call: CallOptions = {}): AsyncGenerator<never, void> {
    const limitMs = Math.min(call.timeoutMs ?? defaultMs, Number.MAX_SAFE_INTEGER);
    // Half of the time that one node gets.
    const firstWaitMs = Math.min(Math.floor(limitMs / (nodes.count + 1) / 2), FIRST_WAIT_MS);
    for (let seen = '', waitMs = firstWaitMs; ;) {
      const askedAt = performance.now();
      const timeoutMs = limitMs + (nodes.count + 1) * (waitMs - firstWaitMs);
      let answer: Answer | undefined;
      try {
        const body = encode(operation, { read, input, version, seen, waitMs }, 'the read');
        answer = await ask(body, { ...call, timeoutMs }, 'watch', seen === '' ? hear : hearAgain);
      } catch (error) {
        if (nodes.isClosed() || call.signal?.aborted === true) return;
        if (seen === '' || !(error instanceof WavetankError) || error.code !== 'unavailable') throw error;
      }
      if (answer === undefined || answer.type === 'Unchanged') {
        await sleepUnlessAborted(
          Math.max(0, askedAt + Math.min(waitMs, POLL_MS) - performance.now()),
          call.signal,
        );
        waitMs =
          answer === undefined ? firstWaitMs : Math.floor(Math.min(2 * waitMs, 2 * limitMs, LONGEST_WAIT_MS));
        continue;
      }
      waitMs = firstWaitMs;
      if (answer.type === 'Done') seen = answer.tag ?? seen;
      yield valueOf(operation, answer);
    }
  }

  const client: ReplicatedClient<unknown, unknown, Reads> = {
    watch,
    async send(command, { idempotencyKey, ...call } = {}) {
      const text = encode(operation, command, 'the command');
      if (idempotencyKey === undefined) return valueOf(operation, await enqueue(text, call));
      return valueOf(
        operation,
        await ask(
          `{"command":${text},"idempotencyKey":${encode(operation, idempotencyKey, 'idempotencyKey')},"version":${version}}`,
          call,
        ),
      );
    },
    async read(read, ...[input, call]) {
      const request = { read, input, version, ...(call?.read === 'stale' && { stale: true }) };
      return valueOf(operation, await ask(encode(operation, request, 'the read'), call ?? {}, 'read'));
    },
    close: nodes.close,
    [Symbol.asyncDispose]: nodes.close,
  };
  return checkingCalls(client, CALLS as never, invalidOption);
}

function encode(operation: string, value: unknown, name: string): string {
  try {
    const text = encodeWithin(value, name, MAX_COMMAND_BYTES, 'send less at once');
    readValue(text, DEEPEST);
    return text;
  } catch (error) {
    throw new WavetankError({ operation, code: codeOfUnsendable(error), reason: (error as Error).message });
  }
}

function valueOf(operation: string, answer: Answer): never {
  if (answer.type === 'Refused')
    throw new WavetankError({
      operation,
      code: answer.code,
      reason: answer.reason,
      isOutcomeUnknown: answer.isOutcomeUnknown === true,
    });
  return ('value' in answer ? answer.value : undefined) as never;
}

/** A node has taken this request before. So a status such as 404 is of a proxy, and passes. Only the loss of access is final. */
function hearAgain(status: number, body: string): Heard<Answer> | undefined {
  const heard = hear(status, body);
  if (heard !== undefined || status < 400 || status >= 500 || FINAL_OR_BUSY.includes(status)) return heard;
  return { reason: messageIn(body, status), isOutcomeUnknown: false };
}

function hear(_status: number, body: string): Heard<Answer> | undefined {
  try {
    const answer = readValue(body) as Answer;
    if (answer.type === 'Retry') return answer;
    return ['Done', 'Refused', 'Batch', 'Forgotten', 'Unchanged'].includes(answer.type)
      ? { answer }
      : undefined;
  } catch {
    // A proxy's page, for example. The status decides.
    return undefined;
  }
}
