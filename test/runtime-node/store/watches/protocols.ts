/** A node for one test, and its watches over REST, gRPC or in this process, frame by frame. */

import { Client, credentials, type ClientDuplexStream } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';

import type { KeyChange } from '../../../../core/watches/change.js';
import { isTerminal, type WatchFrame, type WatchRequest } from '../../../../core/watches/frames.js';
import type { HistoryHoldAnswer, HistoryHoldRequest } from '../../../../core/watches/hold-plan.js';
import { clientOver, type WavetankClient } from '../../../../runtime-node/store/client/client.js';
import { createHttpPort } from '../../../../runtime-node/store/client/http-port.js';
import type { Fields } from '../../../../runtime-node/service/client/json-body.js';
import {
  frameIn,
  holdAnswerIn,
  holdFields,
  watchFields,
} from '../../../../runtime-node/store/client/rest-watch.js';
import type { WatchPort } from '../../../../runtime-node/store/client/watch-port.js';
import type { ServerOptions } from '../../../../runtime-node/index.js';
import { startNode } from '../../../../runtime-node/store/embedded/start-node.js';
import type { WatchSettings } from '../../../../runtime-node/service/http/watch-limits.js';
import { decodeWhole, methodNamed, toFields, toMessage } from '../api/services/grpc-driver.js';
import { startService, until } from '../api/services/start.js';
import { realNode } from '../../adapter/support/real-node.js';

export const PROTOCOLS = ['REST', 'gRPC', 'embedded'] as const;

export interface Stream {
  /** The opened or refused frame. */
  readonly first: WatchFrame | undefined;
  /** The frames up to and including the first that fits, or to the end. */
  until(fits: (frame: WatchFrame) => boolean): Promise<readonly WatchFrame[]>;
  changes(count: number): Promise<readonly KeyChange[]>;
  close(): void;
}

export interface Watched {
  readonly client: WavetankClient;
  open(request: WatchRequest): Promise<Stream>;
  holds(request: HistoryHoldRequest): Promise<HistoryHoldAnswer>;
  metric(name: string): Promise<number>;
}

export async function watchedNode(
  protocol: (typeof PROTOCOLS)[number],
  asked: Partial<WatchSettings> = {},
  tuning?: ServerOptions['tuning'],
): Promise<Watched> {
  const settings = { watchProgressMs: 10, ...asked };
  const url =
    protocol === 'embedded' ? '' : await (tuning ? tunedNode(settings, tuning) : realNode(settings));
  const { port, metrics } =
    protocol === 'embedded'
      ? await startNode({ watches: settings })
      : {
          port: createHttpPort({ endpoints: [url] }),
          metrics: async () => (await fetch(`${url}/metrics`)).text(),
        };
  onTestFinished(() => port.close());
  const watches = protocol === 'gRPC' ? grpcPort(url) : (port.watches as WatchPort);
  return {
    client: clientOver(port, {}),
    open: (request) => openStream(watches, request),
    holds: (request) => watches.holds(request, 0, new AbortController().signal),
    metric: async (name) => Number(new RegExp(`^${name} (\\d+)`, 'm').exec(await metrics())?.[1]),
  };
}

async function tunedNode(limits: Partial<WatchSettings>, tuning: ServerOptions['tuning']): Promise<string> {
  const { url, server, stop } = await startService({
    limits,
    tuning: { electionTimeoutMs: 20, heartbeatIntervalMs: 5, ...tuning },
  });
  onTestFinished(stop);
  await until(
    () => Promise.resolve(server.status()),
    ({ notReady }) => notReady === undefined,
  );
  return url;
}

export async function openStream(port: Omit<WatchPort, 'closed'>, request: WatchRequest): Promise<Stream> {
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const frames = (async function* () {
    for await (const batch of port.frames(request, 0, closing.signal)) yield* batch;
  })();
  const until: Stream['until'] = async (fits) => {
    const taken: WatchFrame[] = [];
    for (let next = await frames.next(); next.done !== true; next = await frames.next()) {
      taken.push(next.value);
      if (fits(next.value)) break;
    }
    return taken;
  };
  const [first] = await until(() => true);
  return {
    first,
    until,
    async changes(count) {
      const changes: KeyChange[] = [];
      await until((frame) => isTerminal(frame) || (frame.type === 'Change' && changes.push(frame) === count));
      return changes;
    },
    close: () => closing.abort(),
  };
}

function connect(url: string): Client {
  const client = new Client(new URL(url).host, credentials.createInsecure());
  onTestFinished(() => client.close());
  return client;
}

export function watchCall(url: string): ClientDuplexStream<Fields, Fields> {
  const { path, request, answer } = methodNamed('KeyValuer.Watch');
  const call = connect(url).makeBidiStreamRequest(
    path,
    (fields: Fields) => Buffer.from(request.encode(toMessage(fields)).finish()),
    (bytes: Buffer) => toFields(decodeWhole(answer, bytes)),
  );
  onTestFinished(() => call.cancel());
  return call.on('error', () => undefined);
}

function grpcPort(url: string): Omit<WatchPort, 'closed'> {
  return {
    async *frames(request, _node, signal) {
      const call = watchCall(url);
      signal.addEventListener('abort', () => call.cancel());
      call.end({ watchId: 7, ...watchFields(request) });
      for await (const { frames } of call) yield (frames as readonly Fields[]).map(fromGrpc);
    },
    holds: (asked) =>
      new Promise((resolve, reject) => {
        const { path, request, answer } = methodNamed('KeyValuer.HistoryHold');
        connect(url).makeUnaryRequest(
          path,
          (fields: Fields) => Buffer.from(request.encode(toMessage(fields)).finish()),
          (bytes: Buffer) => toFields(decodeWhole(answer, bytes)),
          holdFields(asked),
          (error, fields) => (fields === undefined ? reject(error) : resolve(holdAnswerIn(fields))),
        );
      }),
  };
}

function fromGrpc({ type, refusal, value, partitions, ...fields }: Fields): WatchFrame {
  return frameIn({
    ...fields,
    frame: type,
    type: refusal,
    value: value === null ? null : Buffer.from(value as Uint8Array).toString('base64'),
    cursors: (partitions as readonly number[]).map((partitionId) => ({ partitionId })),
  }) as WatchFrame;
}
