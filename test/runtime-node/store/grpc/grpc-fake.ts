/** A gRPC server over a fake node, and a client that uses the contract's own names. */

import { Client, credentials, type ClientDuplexStream } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';

import { KeyValueCode, type ClientAnswer, type ClientCall } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import type { ClientLimits } from '../../../../runtime-node/service/http/limits.js';
import type { Api } from '../../../../runtime-node/service/http/listening.js';
import { createApi } from '../../../../runtime-node/store/api.js';
import type { ApiBackend } from '../../../../runtime-node/store/service/backend.js';
import { fakeBackend } from '../api/fake-backend.js';
import type { Fields } from '../api/services/driver.js';
import { decodeWhole, methodNamed } from '../api/services/grpc-driver.js';
import { NEVER_OVERLOADED } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';

export interface GrpcFake {
  readonly api: Api;
  readonly url: string;
  readonly client: Client;
  /** The calls that the node has got so far. */
  readonly asked: ClientCall[];
  /** Sets the node's answer from now on. By default it answers that there is no such key. */
  answerWith(answer: (call: ClientCall) => Promise<ClientAnswer>): void;
  unary(name: string, request: Fields): Promise<Fields>;
  batchStream(name: string): BatchCall;
}

export interface BatchCall {
  readonly stream: ClientDuplexStream<Fields, Fields>;
  /** The next `count` answers. */
  take(count: number): Promise<readonly Fields[]>;
  readonly ended: Promise<void>;
}

export async function grpcFake(
  rest: Partial<ApiBackend> = {},
  limits: Partial<ClientLimits> = {},
): Promise<GrpcFake> {
  const asked: ClientCall[] = [];
  let answer = (_call: ClientCall): Promise<ClientAnswer> =>
    Promise.resolve(refusal(KeyValueCode.doesNotExist));
  const backend = fakeBackend((call) => {
    asked.push(call);
    return answer(call);
  }, rest);
  const api = await createApi(backend, recordingLog(), { limits: { ...NEVER_OVERLOADED, ...limits } });
  onTestFinished(() => api.close());
  const { port } = await api.listen({ host: '127.0.0.1', port: 0 });
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  onTestFinished(() => client.close());
  return {
    api,
    url: `http://127.0.0.1:${port}`,
    client,
    asked,
    answerWith(next) {
      answer = next;
    },
    unary(name, request) {
      const { path, encode, decode } = codecs(name);
      return new Promise((resolve, reject) => {
        client.makeUnaryRequest(path, encode, decode, request, (error, got) =>
          error === null ? resolve(got ?? {}) : reject(error),
        );
      });
    },
    batchStream: (name) => batchStream(client, name),
  };
}

export function codecs(name: string): {
  readonly path: string;
  encode(request: Fields): Buffer;
  decode(bytes: Buffer): Fields;
} {
  const { path, request, answer: type } = methodNamed(name);
  return {
    path,
    encode: (fields) => Buffer.from(request.encode(fields).finish()),
    decode: (bytes) => decodeWhole(type, bytes),
  };
}

function batchStream(client: Client, name: string): BatchCall {
  const { path, encode, decode } = codecs(name);
  const stream = client.makeBidiStreamRequest(path, encode, decode);
  const came: Fields[] = [];
  let look = (): void => undefined;
  stream.on('data', (one: Fields) => {
    came.push(one);
    look();
  });
  stream.on('error', () => undefined);
  const ended = new Promise<void>((resolve) => stream.on('end', () => resolve()));
  return {
    stream,
    ended,
    take: (count) =>
      new Promise((resolve) => {
        look = () => {
          if (came.length >= count) resolve(came.splice(0, count));
        };
        look();
      }),
  };
}
