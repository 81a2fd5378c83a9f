/**
 * Loads the gRPC services from the .proto files in `runtime-node/grpc/protos`. The message codecs are those of protobufjs,
 * compiled on first use.
 */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { protobuf } from '../../adapter/libraries/protobuf.js';
import type { Message } from './messages/reader.js';

/** Each file is loaded separately, because the names of enum values are not unique across them. */
export const SERVICE_FILES: readonly string[] = [
  'locks.proto',
  'keyvalues.proto',
  'sequences.proto',
  'cluster.proto',
  'backups.proto',
];

/** The file of the standard gRPC health service, which is not part of Kahuna's API. */
export const HEALTH_FILE = 'health.proto';

export interface Schema {
  readonly root: protobuf.Root;
  readonly services: readonly protobuf.Service[];
}

let folder: string | undefined;

/** The folder of the .proto files. They are beside the sources, which the package also ships, and not among the built files. */
export function protoFolder(): string {
  folder ??= findFolder(import.meta.dirname);
  return folder;
}

function findFolder(from: string): string {
  const candidate = join(from, 'runtime-node', 'grpc', 'protos');
  if (existsSync(join(candidate, 'locks.proto'))) return candidate;
  const above = dirname(from);
  if (above === from) throw new Error(`the folder runtime-node/grpc/protos of this package is missing`);
  return findFolder(above);
}

const loaded = new Map<string, Schema>();

/** Loads one .proto file and the files that it imports. The result is cached. */
export function loadSchema(file: string): Schema {
  const known = loaded.get(file);
  if (known !== undefined) return known;
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(protoFolder(), target);
  root.loadSync(file, { keepCase: true });
  root.resolveAll();
  for (const type of root.nestedArray) if (type instanceof protobuf.Type) keepAlternatives(type);
  const schema = { root, services: servicesIn(root) };
  loaded.set(file, schema);
  return schema;
}

/**
 * Disables the `oneof` setters of requests. For each field of a `oneof` that it decodes, protobufjs deletes all the others one by
 * one, which costs more than the rest of a request. Our requests have a separate field that names the alternative.
 */
function keepAlternatives(type: protobuf.Type): void {
  if (type.oneofsArray.length === 0 || !type.name.startsWith('Grpc') || !type.name.endsWith('Request'))
    return;
  const made = type.ctor as unknown as { prototype: object };
  const ignored = Object.fromEntries(
    type.oneofsArray.map(({ name }) => [name, { set: (): void => undefined }]),
  );
  made.prototype = Object.create(made.prototype, ignored) as object;
}

function servicesIn(namespace: protobuf.NamespaceBase): readonly protobuf.Service[] {
  return namespace.nestedArray.flatMap((one) => {
    if (one instanceof protobuf.Service) return [one];
    return one instanceof protobuf.Namespace ? servicesIn(one) : [];
  });
}

/** Converts a service to the definition that grpc-js needs. */
export function definitionOf(service: protobuf.Service): ServiceDefinition {
  const methods = service.methodsArray.map((method): [string, MethodDefinition<Message, Message>] => {
    const request = codecOf(service.lookupType(method.requestType));
    const response = codecOf(service.lookupType(method.responseType));
    return [
      method.name,
      {
        path: `/${service.fullName.replace(/^\./, '')}/${method.name}`,
        requestStream: method.requestStream ?? false,
        responseStream: method.responseStream ?? false,
        requestSerialize: request.encode,
        requestDeserialize: request.decode,
        responseSerialize: response.encode,
        responseDeserialize: response.decode,
      },
    ];
  });
  return Object.fromEntries(methods);
}

interface MessageCodec {
  encode(message: Message | Buffer): Buffer;
  decode(bytes: Buffer): Message;
}

/** `encode` passes a message on that is encoded already. */
export function codecOf(type: protobuf.Type): MessageCodec {
  return {
    encode(message) {
      if (Buffer.isBuffer(message)) return message;
      const bytes = type.encode(message).finish();
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    },
    // The decoded object has the message's type in its prototype; only its fields matter here.
    decode: (bytes) => type.decode(bytes) as unknown as Message,
  };
}
