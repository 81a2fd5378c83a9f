/** A process that answers every request at once, with bytes of the real size. It shows how fast the load generator is. */

import { once } from 'node:events';
import http2 from 'node:http2';
import net, { type AddressInfo } from 'node:net';

import { KeyValueCode } from '../../../core/index.js';
import { envelopesOf } from '../../../runtime-node/store/grpc/item-kinds.js';
import { findEnvelopes } from './threads-envelopes.js';
import { frameHead, frameItem, grpcMessage, KEYS, STREAM_PATH, VALUE_BYTES } from './threads-requests.js';

const Value = Buffer.alloc(VALUE_BYTES);
const Route = { PartitionId: 1, Endpoint: 'http://127.0.0.1:20700', Provenance: 1 };
const FIELDS = { Revision: 100, LastModifiedNode: 1, LastModifiedPhysical: Date.now(), Route };
const PUT = 1;

function answersTo(message: object): { readonly item: Buffer; readonly alone: Buffer }[] {
  const type = envelopesOf(STREAM_PATH).answer;
  return Array.from({ length: KEYS + 1 }, (_, RequestId) => {
    const bytes = type.encode({ ...message, RequestId }).finish();
    return { item: frameItem(bytes), alone: grpcMessage(bytes) };
  });
}

const puts = answersTo({ Type: PUT, TrySetKeyValue: FIELDS });
const gets = answersTo({ Type: 5, TryGetKeyValue: { ...FIELDS, Type: KeyValueCode.got, Value } });

const grpc = http2.createServer().on('stream', (stream) => {
  stream.on('error', () => undefined).respond({ ':status': 200, 'content-type': 'application/grpc' });
  let ready: Buffer[] = [];
  let isFramed = false;
  const take = findEnvelopes((type, requestId, _payload, isInFrame) => {
    const answer = (type === PUT ? puts : gets)[requestId];
    if (answer !== undefined) ready.push(isInFrame ? answer.item : answer.alone);
    isFramed = isInFrame;
  });
  stream.on('data', (chunk: Buffer) => {
    take(chunk);
    if (ready.length === 0) return;
    const bytes = Buffer.concat(ready);
    if (isFramed) stream.write(frameHead(bytes.length));
    stream.write(bytes);
    ready = [];
  });
});

function httpAnswer(type: number, value: string): Buffer {
  const body = JSON.stringify({ servedFrom: null, type, value, ...FIELDS });
  return Buffer.from(`HTTP/1.1 200 OK\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
}

const [set, got] = [httpAnswer(KeyValueCode.set, ''), httpAnswer(KeyValueCode.got, Value.toString('base64'))];
const rest = net.createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => undefined);
  socket.on('data', (request) => socket.write(request.includes('try-set') ? set : got));
});

const server = process.argv[2] === 'rest' ? rest : grpc;
await once(server.listen(0, '127.0.0.1'), 'listening');
process.send?.((server.address() as AddressInfo).port);
process.on('disconnect', () => process.exit());
