/**
 * A transfer in etcd, in as few calls as it allows. One transaction reads both keys. A second one writes them if neither has
 * changed, and otherwise returns their new values for the next attempt. The first read is local to the leader (`serializable`),
 * because the write checks it anyway.
 */

import protobuf from 'protobufjs';

import { openEtcdLeader } from './etcd-wire.js';
import type { Bank, Banks } from './transfers.js';
import type { UnaryCalls } from './unary-calls.js';

/** The part of etcd's API that is used here (rpc.proto of its version 3). On the wire, a string is the same as bytes. */
const SCHEMA = `
  syntax = "proto3";
  message Range { string key = 1; bool serializable = 7; }
  message Put { string key = 1; string value = 2; }
  message Operation { Range request_range = 1; Put request_put = 2; }
  message Compare { int32 target = 2; string key = 3; int64 mod_revision = 6; }
  message Transaction { repeated Compare compare = 1; repeated Operation success = 2; repeated Operation failure = 3; }
  message KeyValue { int64 mod_revision = 3; string value = 5; }
  message RangeAnswer { repeated KeyValue kvs = 2; }
  message OperationAnswer { RangeAnswer response_range = 1; }
  message TransactionAnswer { bool succeeded = 2; repeated OperationAnswer responses = 3; }
`;
const { root } = protobuf.parse(SCHEMA, { keepCase: true });
const TRANSACTION = root.lookupType('Transaction');
const TRANSACTION_ANSWER = root.lookupType('TransactionAnswer');
/** The target of a comparison. Its result is "equal" by default. */
const MOD_REVISION = 2;

interface KeyValue {
  readonly mod_revision: unknown;
  readonly value: string;
}

interface TransactionAnswer {
  readonly succeeded: boolean;
  readonly responses: readonly { readonly response_range: { readonly kvs: readonly KeyValue[] } }[];
}

export async function openEtcdBanks(ports: readonly number[]): Promise<Banks> {
  const leader = await openEtcdLeader(ports);
  return { byWay: { 'conditional write': etcdBank(leader) }, close: async () => leader.close() };
}

function etcdBank(leader: UnaryCalls): Bank {
  function transact(transaction: object): Promise<TransactionAnswer> {
    return new Promise((resolve, reject) =>
      leader.call('/etcdserverpb.KV/Txn', TRANSACTION.encode(transaction).finish(), (answer) =>
        answer === undefined
          ? reject(new Error('etcd has failed a transaction'))
          : resolve(TRANSACTION_ANSWER.decode(answer) as unknown as TransactionAnswer),
      ),
    );
  }

  return {
    setBalance: async (key, balance) => void (await transact({ success: [put(key, balance)] })),
    balanceOf: async (key) =>
      Number(found(await transact({ success: [{ request_range: { key } }] }), 0).value),
    async transfer(from, to) {
      const reads = [from, to].map((key) => ({ request_range: { key, serializable: true } }));
      let answer = await transact({ success: reads });
      do {
        const [source, target] = [found(answer, 0), found(answer, 1)];
        answer = await transact({
          compare: [unchanged(from, source), unchanged(to, target)],
          success: [put(from, Number(source.value) - 1), put(to, Number(target.value) + 1)],
          failure: reads,
        });
      } while (!answer.succeeded);
    },
  };
}

function put(key: string, balance: number): object {
  return { request_put: { key, value: `${balance}` } };
}

function unchanged(key: string, { mod_revision }: KeyValue): object {
  return { target: MOD_REVISION, key, mod_revision };
}

function found({ responses }: TransactionAnswer, place: number): KeyValue {
  const keyValue = responses[place]?.response_range.kvs[0];
  if (keyValue === undefined) throw new Error('etcd lacks an account');
  return keyValue;
}
