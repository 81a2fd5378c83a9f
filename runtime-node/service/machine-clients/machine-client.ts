/** The typed client of a user's machine that `wavetank serve --system` hosts. */

import { readValue, writeValue } from '../../../core/data/tagged-json.js';
import type { System } from '../../../sim/system/system.js';
import { CALL, invalidOption, type CallOptions } from '../client/call-options.js';
import { CONNECTION, type ClientOptions } from '../client/client-options.js';
import { openMachineNodes } from './machine-nodes.js';
import { askNodes, type Heard } from './machine-request.js';
import { ANY, refuseUnknown, type Known } from '../../../core/machine/known-options.js';
import { checkingCalls } from '../../adapter/support/checking-calls.js';
import { FLAG } from '../../../core/machine/value-checks.js';

/** A client of a cluster of your own machine. */
export interface MachineClient<Request, Answer> extends AsyncDisposable {
  /**
   * Sends a request to the node that answered last, and to the next node if that one cannot be reached. A request whose answer
   * was lost is repeated only if the system's `clients.mayAskAgain` allows it. After an answer with a `redirect`, the next
   * request goes to that node.
   *
   * @throws WavetankError
   */
  ask(request: Request, options?: CallOptions): Promise<Answer>;
  close(): Promise<void>;
}

/**
 * Creates a client of a running cluster of your own machine.
 *
 * @throws TypeError for no endpoint, or one that is no URL.
 */
export function createMachineClient<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  options: Pick<ClientOptions, 'endpoints' | 'tls' | 'token' | 'timeoutMs'> & {
    /** An answer with a `redirect` is not returned: the request goes to that node, as in the simulator. */
    readonly followRedirects?: boolean;
  },
): MachineClient<Request, Answer> {
  refuseUnknown('createMachineClient', options, { ...CONNECTION, followRedirects: FLAG } satisfies Known<
    typeof options
  >);
  const { name: operation, deployment } = system;
  const { timeoutMs: defaultMs = 10_000, followRedirects = false } = options;
  const nodes = openMachineNodes(options);
  const mayRepeat = deployment?.mayAskAgain === true;

  /** The user's function may know only the answers that simulated clients get. */
  function redirectOf(answer: Answer): number | undefined {
    try {
      return system.workload?.redirect?.(answer) ?? undefined;
    } catch (error) {
      if (followRedirects) throw error;
      return undefined;
    }
  }

  function hear(status: number, body: string): Heard<Answer> | undefined {
    if (status === 421) return { reason: 'its role takes no requests', isOutcomeUnknown: false };
    if (status !== 200) return undefined;
    const answer = readValue(body) as Answer;
    const [next, reason] = [redirectOf(answer), `it answered ${body}`];
    if (next !== undefined && followRedirects) return { reason, isOutcomeUnknown: false, next };
    return deployment?.settles(answer) === false
      ? { reason, isOutcomeUnknown: true, ...(next !== undefined && { next }) }
      : { answer };
  }

  async function ask(request: Request, { timeoutMs = defaultMs, signal }: CallOptions = {}): Promise<Answer> {
    const { answer } = await askNodes(nodes, {
      operation,
      body: writeValue(request, 'request'),
      timeoutMs,
      signal,
      mayRepeat,
      hear,
    });
    const next = redirectOf(answer);
    if (next !== undefined) await nodes.turnTo(next);
    return answer;
  }

  const client = { ask, close: nodes.close, [Symbol.asyncDispose]: nodes.close };
  return checkingCalls<MachineClient<never, Answer>>(
    client,
    { ask: [ANY, CALL], close: ANY },
    invalidOption,
  ) as typeof client;
}
