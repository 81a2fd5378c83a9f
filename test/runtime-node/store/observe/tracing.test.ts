/** Traces, as a collector on loopback gets them. */

import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { diag, DiagLogLevel, trace as traceApi } from '@opentelemetry/api';
import protobuf from 'protobufjs';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { chooseTracing } from '../../../../runtime-node/cli/cluster/tracing-flags.js';
import { codecs } from '../grpc/grpc-fake.js';
import { loneServer, until } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

/** The fields of OTLP's request that the tests read. */
const REQUEST = protobuf
  .parse(
    `syntax = "proto3";
    message Request { repeated OfResource resources = 1; }
    message OfResource { repeated OfScope scopes = 2; }
    message OfScope { repeated Span spans = 2; }
    message Span { bytes trace = 1; bytes parent = 4; string name = 5; int32 kind = 6; repeated Pair attributes = 9; }
    message Pair { string key = 1; Value value = 2; }
    message Value { oneof of { string text = 1; int32 number = 3; } }`,
  )
  .root.lookupType('Request');
const SERVER = 2;
const [TRACE, PARENT] = ['1234567890abcdef'.repeat(2), 'fedcba0987654321'];

interface WireSpan {
  trace: Uint8Array;
  parent?: Uint8Array;
  name: string;
  kind: number;
  attributes: { key: string; value: { text?: string; number?: number } }[];
}

function spansIn(body: Buffer) {
  const { resources } = REQUEST.toObject(REQUEST.decode(body));
  return (resources as { scopes: { spans: WireSpan[] }[] }[])
    .flatMap(({ scopes }) => scopes.flatMap(({ spans }) => spans))
    .map(({ trace, parent = new Uint8Array(), name, kind, attributes }) => ({
      name,
      kind,
      trace: Buffer.from(trace).toString('hex'),
      parent: Buffer.from(parent).toString('hex'),
      attributes: Object.fromEntries(attributes.map(({ key, value }) => [key, value.text ?? value.number])),
    }));
}

async function tracedNode(answer: (response: ServerResponse) => void = (response) => response.end()) {
  vi.stubEnv('OTEL_BSP_SCHEDULE_DELAY', '1');
  const bodies: Buffer[] = [];
  const collector = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      bodies.push(Buffer.concat(chunks));
      answer(response);
    });
  }).listen(0, '127.0.0.1');
  await once(collector, 'listening');
  onTestFinished(() => void collector.close().closeAllConnections());
  const url = `http://127.0.0.1:${(collector.address() as AddressInfo).port}/v1/traces`;
  const log = recordingLog();
  const server = await loneServer(await temporaryFolder(), { tracing: { url }, log });
  const host = `127.0.0.1:${server.clientAddress.port}`;
  const set = async (traceparent = '') => {
    const body = JSON.stringify({ key: 'secret-key', value: btoa('secret-value'), flags: 1, durability: 1 });
    const headers = { 'content-type': 'application/json', traceparent };
    const answered = await fetch(`http://${host}/v1/kv/try-set?secret-query`, {
      method: 'POST',
      headers,
      body,
    });
    return ((await answered.json()) as { type: number }).type;
  };
  return { bodies, spans: () => bodies.flatMap(spansIn), log, server, host, set };
}

afterEach(() => void vi.unstubAllEnvs());

describe('a node that traces', () => {
  it('gives each joined call a span in its own trace, or in that of the request', async () => {
    const { spans, host } = await tracedNode();
    const other = 'ab'.repeat(16);
    const calls = [
      { path: '/v1/kv/try-get', body: { key: 'a' } },
      { path: '/v1/kv/try-delete', body: { key: 1 }, traceparent: `00-${other}-${PARENT}-01` },
      { path: '/secret-path', body: {} },
    ];
    const headers = { 'content-type': 'application/json', traceparent: `00-${TRACE}-${PARENT}-01` };

    await (
      await fetch(`http://${host}/v1/calls`, { method: 'POST', headers, body: JSON.stringify({ calls }) })
    ).text();
    await until(() => spans().some(({ name }) => name === 'POST /v1/calls'));

    expect(
      spans().map(({ name, trace, attributes }) => [name, trace, attributes['http.response.status_code']]),
    ).toEqual([
      ['POST /v1/kv/try-delete', other, 400],
      ['POST /v1/kv/try-get', TRACE, 200],
      ['POST /v1/calls', TRACE, 200],
    ]);
  });

  it('continues the traces of REST and gRPC requests, without their keys and values', async () => {
    const { bodies, spans, host, set } = await tracedNode();
    const client = new Client(host, credentials.createInsecure());
    onTestFinished(() => client.close());
    const metadata = new Metadata();
    metadata.set('traceparent', `00-${TRACE}-${PARENT}-01`);
    const { path, encode, decode } = codecs('KeyValuer.TryGetKeyValue');

    await fetch(`http://${host}/readyz`);
    await set(`00-${TRACE}-${PARENT}-00`);
    await set(`00-${TRACE}-${PARENT}-01`);
    await new Promise((done) =>
      client.makeUnaryRequest(path, encode, decode, { Key: 'secret-key' }, metadata, done),
    );
    await fetch(`http://${host}/secret-path`, { headers: { traceparent: 'secret-nonsense' } });
    await until(() => spans().some(({ name }) => name === 'GET'));

    const continued = { kind: SERVER, trace: TRACE, parent: PARENT };
    expect(spans()).toEqual([
      {
        ...continued,
        name: 'POST /v1/kv/try-set',
        attributes: {
          'http.request.method': 'POST',
          'http.route': '/v1/kv/try-set',
          'http.response.status_code': 200,
        },
      },
      {
        ...continued,
        name: 'KeyValuer/TryGetKeyValue',
        attributes: {
          'rpc.system': 'grpc',
          'rpc.service': 'KeyValuer',
          'rpc.method': 'TryGetKeyValue',
          'rpc.grpc.status_code': 0,
        },
      },
      expect.objectContaining({ name: 'GET', parent: '' }),
    ]);
    expect(Buffer.concat(bodies).toString('latin1')).not.toContain('secret');
  });

  it('serves on while the collector does not answer, and keeps only a queue of spans', async () => {
    vi.stubEnv('OTEL_BSP_MAX_QUEUE_SIZE', '4');
    vi.stubEnv('OTEL_BSP_MAX_EXPORT_BATCH_SIZE', '4');
    for (const name of ['OTEL_BSP_EXPORT_TIMEOUT', 'OTEL_EXPORTER_OTLP_TIMEOUT']) vi.stubEnv(name, '300000');
    let held: ServerResponse[] | undefined = [];
    const { spans, set } = await tracedNode((response) =>
      held === undefined ? response.end() : held.push(response),
    );
    await set();
    await until(() => spans().length === 1);

    for (let i = 0; i < 20; i += 1) expect(await set()).toBe(0);
    const waiting = held;
    held = undefined;
    for (const response of waiting) response.end();
    await until(() => spans().length > 1);
    await set(`00-${TRACE}-${PARENT}-01`);
    await until(() => spans().at(-1)?.trace === TRACE);

    expect([waiting.length, spans().length]).toEqual([1, 1 + 4 + 1]);
  });

  it("uses the logger of the program's own OpenTelemetry, and does not become its tracer", async () => {
    const said = vi.fn();
    diag.setLogger({ error: said, warn: said, info: said, debug: said, verbose: said }, DiagLogLevel.DEBUG);
    onTestFinished(() => diag.disable());
    const { spans, set } = await tracedNode();
    said.mockClear();

    await set();
    await until(() => spans().length > 0);

    expect(said.mock.calls.map(([first]) => first).join()).toContain('OTLPExportDelegate');
    expect(traceApi.getTracer('own').startSpan('own').isRecording()).toBe(false);
  });

  it('logs that the collector refuses its spans', async () => {
    const { log, set } = await tracedNode((response) => response.writeHead(400).end());

    await set();

    expect(await log.waitFor('did not take 1 spans')).toMatchObject({ level: 'warn' });
  });
});

describe('the choice of a collector', () => {
  const base = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://c:4318/base/' };
  const on = (url: string) => ({ type: 'On', url });

  it.each([
    [undefined, {}, { type: 'Off' }],
    [undefined, { OTEL_SERVICE_NAME: 'x', OTEL_EXPORTER_OTLP_ENDPOINT: ' ' }, { type: 'Off' }],
    [undefined, base, on('http://c:4318/base/v1/traces')],
    [undefined, { ...base, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://t/in' }, on('https://t/in')],
    [undefined, { OTEL_TRACES_EXPORTER: 'OTLP' }, on('http://localhost:4318/v1/traces')],
    [undefined, { ...base, OTEL_TRACES_EXPORTER: 'none' }, { type: 'Off' }],
    [undefined, { ...base, OTEL_SDK_DISABLED: 'True' }, { type: 'Off' }],
    [undefined, { ...base, OTEL_TRACES_EXPORTER: 'zipkin' }, { type: 'Unsupported' }],
    [undefined, { ...base, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, { type: 'Unsupported' }],
    [undefined, { OTEL_EXPORTER_OTLP_ENDPOINT: 'c:4318' }, { type: 'Unsupported' }],
    ['http://f:1', base, on('http://f:1/v1/traces')],
    ['http://f:1/v1/traces', {}, on('http://f:1/v1/traces')],
    ['f:1', {}, { type: 'Invalid' }],
  ])('with the flag %s and %j is %j', (otlpEndpoint, environment, choice) => {
    expect(chooseTracing(otlpEndpoint === undefined ? {} : { otlpEndpoint }, environment)).toMatchObject(
      choice,
    );
  });
});
