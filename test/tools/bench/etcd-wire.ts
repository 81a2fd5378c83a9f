/** etcd's own protocol, version 3: one unary call for each question, to the leader. */

import protobuf from 'protobufjs';

import { SET_TWO_KEYS, VALUE, type Wire } from './service-task.js';
import { openUnaryCalls, type Answered, type UnaryCalls } from './unary-calls.js';

/** The part of etcd's API that is used here (rpc.proto of its version 3). */
const SCHEMA = `
  syntax = "proto3";
  message Request { bytes key = 1; bytes value = 2; }
  message Operation { Request request_put = 2; }
  message Transaction { repeated Operation success = 2; }
  message RangeAnswer { int64 count = 4; }
  message Header { uint64 member_id = 2; }
  message StatusAnswer { Header header = 1; uint64 leader = 4; }
`;
const { root } = protobuf.parse(SCHEMA, { keepCase: true });
const REQUEST = root.lookupType('Request');
const TRANSACTION = root.lookupType('Transaction');
const RANGE_ANSWER = root.lookupType('RangeAnswer');
const STATUS_ANSWER = root.lookupType('StatusAnswer');

export async function openEtcdWire(ports: readonly number[]): Promise<Wire> {
  const leader = await openEtcdLeader(ports);
  return {
    ask(_, question, answered) {
      if (question.type === 'script' && question.script === SET_TWO_KEYS) {
        const keys = ['@a', '@b'].map((name) => Buffer.from(question.parameters?.[name] ?? ''));
        const success = keys.map((key) => ({ request_put: { key, value: VALUE } }));
        return leader.call('/etcdserverpb.KV/Txn', TRANSACTION.encode({ success }).finish(), (answer) =>
          answered(answer !== undefined),
        );
      }
      if (question.type !== 'put' && question.type !== 'get')
        throw new Error(`etcd is not asked for this: ${question.type}`);
      const key = Buffer.from(question.key);
      if (question.type === 'put')
        return call(leader, 'KV/Put', { key, value: VALUE }, (answer) => answered(answer !== undefined));
      call(leader, 'KV/Range', { key }, (answer) =>
        answered(answer !== undefined && Number(RANGE_ANSWER.decode(answer)['count']) === 1),
      );
    },
    close: () => leader.close(),
  };
}

export async function openEtcdLeader(ports: readonly number[]): Promise<UnaryCalls> {
  const nodes = ports.map(openUnaryCalls);
  const leader = nodes[(await Promise.all(nodes.map(leads))).indexOf(true)];
  for (const node of nodes) if (node !== leader) node.close();
  if (leader === undefined) throw new Error('no node of etcd says that it leads');
  return leader;
}

function leads(node: UnaryCalls): Promise<boolean> {
  return new Promise((resolve) =>
    call(node, 'Maintenance/Status', {}, (answer) => {
      const status = answer && STATUS_ANSWER.toObject(STATUS_ANSWER.decode(answer), { longs: String });
      resolve(
        status !== undefined && status['leader'] === (status['header'] as { member_id: string }).member_id,
      );
    }),
  );
}

function call(node: UnaryCalls, method: string, asked: object, answered: Answered): void {
  node.call(`/etcdserverpb.${method}`, REQUEST.encode(asked).finish(), answered);
}
