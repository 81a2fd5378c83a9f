/** A cluster with a registered key space, and a client that waits for its answers. */

import type {
  ClientAnswer,
  ClientCall,
  FullNodeOptions,
  NodeRequest,
  Operation,
  PageOutcome,
  ScanOperation,
} from '../../../core/index.js';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { RangeAnswer, RangeCommand } from '../../../core/messages/range-admin.js';
import { mapOfNode } from '../../../core/node/status.js';
import { headOf, rangesOf } from '../../../core/placement/partition-map.js';
import type {
  SessionAnswer,
  SessionOperation,
  SessionOptions,
  TransactionCall,
  TransactionHandle,
} from '../../../core/transactions/calls.js';
import { decodeCommand } from '../../../core/wire/operations/command.js';
import { set, startReadyCluster, type InFlight, type TestCluster } from './support.js';

export const SPACE = 'k';

const SESSION: SessionOptions = {
  locking: 'pessimistic',
  timeoutMs: 60_000,
  admissionWaitMs: 0,
  readValidation: 'trackAndValidate',
  decisionDurability: 'bestEffort',
  asyncRelease: false,
  priority: 'normal',
};

export function textOf(value: Uint8Array | null): string {
  return String.fromCharCode(...(value ?? []));
}

/** Whether a message carries an operation of this type, as a request or in the log. */
export function carries({ message }: InFlight, type: Operation['type']): boolean {
  if (message.type === 'Forward') return message.operation.type === type;
  if (message.type !== 'Group' || message.message.type !== 'Append') return false;
  return message.message.entries.some(({ payload }) => {
    const command = payload.length === 0 ? undefined : decodeCommand(payload);
    return command?.ok === true && command.value.operation.type === type;
  });
}

export class Ranged {
  readonly cluster: TestCluster;
  /** Messages for which it is false are lost. */
  passes: (one: InFlight) => boolean = () => true;
  private token = 0;

  constructor(options: Partial<FullNodeOptions> = {}, nodes = 3) {
    const quick = {
      meta: true,
      placementIntervalMs: 0,
      electionTimeoutMs: 300,
      leaseMs: 300,
      rangeMoveBatchKeys: 3,
      rangeRetireAfterMs: 200,
    };
    this.cluster = startReadyCluster(nodes, { ...quick, ...options });
    this.command({ type: 'RegisterKeySpace', keySpace: SPACE });
  }

  get metaLeader(): number {
    const terms = this.cluster.ids
      .map((id) => this.cluster.node(id).group(0))
      .map(({ role, term }): number => (role === 'leader' ? term : 0));
    return terms.indexOf(Math.max(...terms)) + 1;
  }

  get map() {
    const node = this.cluster.node(this.metaLeader);
    return mapOfNode(node.options, node.state);
  }

  /** For example `..k/5 @1`. */
  get ranges(): readonly string[] {
    return rangesOf(this.map, SPACE).map(({ start, end, partition }) => `${start}..${end} @${partition}`);
  }

  send(request: NodeRequest, node = 1): number {
    this.token += 1;
    this.cluster.ask(node, this.token, request);
    return this.token;
  }

  until<T>(found: () => T | undefined | false, mostMs = 40_000): T {
    this.cluster.settle(this.passes);
    for (let passed = 0; passed <= mostMs; passed += 10) {
      const result = found();
      if (result !== undefined && result !== false) return result;
      this.cluster.pass(10, this.passes);
    }
    throw new Error(`it did not happen within ${mostMs} ms`);
  }

  answer(token: number, node = 1): ClientAnswer {
    return this.until(() => this.cluster.node(node).answers.get(token));
  }

  call(request: ClientCall, node = 1): ClientAnswer {
    return this.answer(this.send(request, node), node);
  }

  begin(command: RangeCommand, node = this.metaLeader): () => RangeAnswer {
    const token = this.send({ ranges: command }, node);
    return () => this.until(() => this.cluster.node(node).ranged.get(token));
  }

  command(command: RangeCommand, node = this.metaLeader): RangeAnswer {
    return this.begin(command, node)();
  }

  beginSplit(splitKey: string): () => RangeAnswer {
    return this.begin({ type: 'SplitRange', keySpace: SPACE, splitKey });
  }

  split(splitKey: string): RangeAnswer {
    const answer = this.beginSplit(splitKey)();
    this.rest();
    return answer;
  }

  rest(): void {
    this.until(() => headOf(this.map).move === undefined);
    this.cluster.pass(100, this.passes);
  }

  /** Loses all messages with this step, and lets time pass until the first one is lost. */
  stopAt(type: Operation['type']): void {
    let isReached = false;
    this.passes = (one) => !(carries(one, type) && (isReached = true));
    this.until(() => isReached);
  }

  resume(): void {
    this.passes = () => true;
  }

  /** Each key gets its name as its value. */
  fill(names: Iterable<string>): void {
    for (const name of names) this.call(set(`${SPACE}/${name}`, name));
  }

  read(key: string, more: object = {}): string | number {
    const answer = this.call({ operation: { type: 'Get', key, ...more } });
    return answer.family === undefined && answer.value !== null ? textOf(answer.value) : answer.code;
  }

  page(more: Partial<ScanOperation> = {}): PageOutcome {
    return this.call({
      operation: { type: 'Scan', prefix: `${SPACE}/`, limit: 100, ...more },
    }) as PageOutcome;
  }

  partition(id: number, node = 1) {
    return radixGet(this.cluster.node(node).state.groups, id)?.partition;
  }

  /** The keys that a replica stores, whether it serves them or not. */
  keysIn(id: number): readonly string[] {
    const keys: string[] = [];
    const partition = this.partition(id);
    if (partition !== undefined) mapForEach(partition.keys, (key) => void keys.push(key));
    return keys;
  }

  transact(transaction: TransactionCall): SessionAnswer {
    const token = this.send({ transaction });
    return this.until(() => this.cluster.node(1).said.get(token)) as SessionAnswer;
  }

  session(options: Partial<SessionOptions> = {}) {
    const { id } = this.transact({
      type: 'StartTransaction',
      coordinatorKey: 'c',
      options: { ...SESSION, ...options },
    });
    const handle = { id, coordinatorKey: 'c' } as TransactionHandle;
    return {
      operate: (operation: SessionOperation | Operation) =>
        this.transact({
          type: 'OperateInTransaction',
          handle,
          operationId: `o${this.token}`,
          operation: operation as SessionOperation,
        }),
      commit: () => this.transact({ type: 'CommitTransaction', handle }),
    };
  }
}
