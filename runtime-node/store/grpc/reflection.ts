/**
 * Server reflection, by which tools discover services and their messages. Each .proto file is described separately, so that names
 * which two files share do not collide.
 */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { descriptor, protobuf } from '../../adapter/libraries/protobuf.js';
import {
  status,
  type handleBidiStreamingCall,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '../../adapter/libraries/grpc.js';
import type { Message } from './messages/reader.js';
import { definitionOf, HEALTH_FILE, loadSchema, protoFolder, SERVICE_FILES } from './schema.js';

const REFLECTION_FILE = 'reflection.proto';
const ALPHA_FILE = 'reflection-v1alpha.proto';
const PATHS = ['/grpc.reflection.v1.ServerReflection', '/grpc.reflection.v1alpha.ServerReflection'];

interface DescribedFile {
  readonly name: string;
  readonly imports: readonly string[];
  readonly services: readonly string[];
  /** The fully qualified names that the file declares, without a leading dot. */
  readonly symbols: readonly string[];
  readonly bytes: Uint8Array;
}

export interface ReflectionService {
  readonly definition: ServiceDefinition;
  readonly handlers: UntypedServiceImplementation;
}

/** The reflection service under both of its package names, `v1` and `v1alpha`. */
export function reflectionServices(): readonly ReflectionService[] {
  const files = new Map<string, DescribedFile>();
  const [service] = loadSchema(REFLECTION_FILE).services;
  if (service === undefined) throw new Error(`${REFLECTION_FILE} has no service`);
  // The descriptions are built on first use, because few processes ever need them.
  const known = (): ReadonlyMap<string, DescribedFile> => {
    if (files.size > 0) return files;
    for (const file of [...SERVICE_FILES, HEALTH_FILE, REFLECTION_FILE]) describeFile(file, files);
    files.set(ALPHA_FILE, describeAlpha());
    return files;
  };
  return PATHS.map((path): ReflectionService => {
    const bare = definitionOf(service);
    const definition = Object.fromEntries(
      Object.entries(bare).map(([name, method]) => [name, { ...method, path: `${path}/${name}` }]),
    );
    const serve: handleBidiStreamingCall<Message, Message> = (stream) => {
      stream.on('data', (request: Message) => stream.write(answerTo(request, known())));
      stream.on('end', () => stream.end());
      stream.on('error', () => stream.destroy());
    };
    return { definition, handlers: { ServerReflectionInfo: serve } };
  });
}

function answerTo(request: Message, files: ReadonlyMap<string, DescribedFile>): Message {
  const common = { valid_host: request.host, original_request: request };
  const has = (name: string): boolean => Object.hasOwn(request, name);
  if (has('list_services')) {
    const names = [...files.values()].flatMap(({ services }) => services);
    const service = names.map((name) => ({ name }));
    return { ...common, list_services_response: { service } };
  }
  if (has('file_by_filename') || has('file_containing_symbol')) {
    const name = String(has('file_by_filename') ? request.file_by_filename : request.file_containing_symbol);
    const file = has('file_by_filename')
      ? files.get(name)
      : [...files.values()].find(({ symbols }) => symbols.includes(name));
    if (file === undefined) return { ...common, error_response: notFound(name) };
    const bytes = [file, ...file.imports.map((imported) => files.get(imported))].map(
      (one) => one?.bytes ?? [],
    );
    return { ...common, file_descriptor_response: { file_descriptor_proto: bytes } };
  }
  if (has('all_extension_numbers_of_type')) {
    const base_type_name = request.all_extension_numbers_of_type;
    return { ...common, all_extension_numbers_response: { base_type_name, extension_number: [] } };
  }
  return { ...common, error_response: notFound('extensions') };
}

function notFound(what: string): Message {
  return { error_code: status.NOT_FOUND, error_message: `not found: ${what}` };
}

/** Describes a file and what it imports. */
function describeFile(file: string, files: Map<string, DescribedFile>): void {
  const { root } = loadSchema(file);
  for (const name of new Set(root.files.map((path) => basename(path)))) {
    if (!files.has(name)) files.set(name, describe(root, name, name === file ? importsOf(root, name) : []));
  }
}

/** Describes the reflection file under its earlier package name, `v1alpha`. */
function describeAlpha(): DescribedFile {
  const text = readFileSync(join(protoFolder(), REFLECTION_FILE), 'utf8');
  const { root } = protobuf.parse(text.replace('reflection.v1;', 'reflection.v1alpha;'), { keepCase: true });
  for (const one of declaredIn(root.resolveAll() as protobuf.Root)) one.filename = ALPHA_FILE;
  return describe(root, ALPHA_FILE, []);
}

function importsOf(root: protobuf.Root, name: string): readonly string[] {
  return root.files.map((path) => basename(path)).filter((other) => other !== name);
}

function describe(root: protobuf.Root, name: string, imports: readonly string[]): DescribedFile {
  const own = declaredIn(root).filter(({ filename }) => filename !== null && basename(filename) === name);
  const packageName = symbolOf(own[0]?.parent ?? root);
  const types = own.filter((one): one is protobuf.Type => one instanceof protobuf.Type);
  const enums = own.filter((one): one is protobuf.Enum => one instanceof protobuf.Enum);
  const services = own.filter((one): one is protobuf.Service => one instanceof protobuf.Service);
  const bytes = descriptor.FileDescriptorProto.encode(
    descriptor.FileDescriptorProto.create({
      name,
      ...(packageName !== '' && { package: packageName }),
      dependency: imports,
      messageType: types.map((type) => withFullNames(type)),
      enumType: enums.map((one) => one.toDescriptor()),
      service: services.map((one) => withFullMethods(one.toDescriptor())),
      syntax: 'proto3',
    }),
  ).finish();
  const methods = services.flatMap((service) => service.methodsArray);
  return {
    name,
    imports,
    services: services.map(symbolOf),
    symbols: [...own, ...methods].map(symbolOf),
    bytes,
  };
}

/** The messages, enums and services of all packages. */
function declaredIn({ nestedArray }: protobuf.NamespaceBase): readonly protobuf.ReflectionObject[] {
  return nestedArray.flatMap((one) => (isPackage(one) ? declaredIn(one) : [one]));
}

function isPackage(one: protobuf.ReflectionObject): one is protobuf.Namespace {
  return one.constructor === protobuf.Namespace;
}

function symbolOf(one: protobuf.ReflectionObject): string {
  return one.fullName.slice(1);
}

/** Describes a message, with fully qualified names for the types of its fields. Such names begin with a dot. */
function withFullNames(type: protobuf.Type): descriptor.IDescriptorProto {
  const described: descriptor.IDescriptorProto = type.toDescriptor('proto3');
  const field = (described.field ?? []).map((one) =>
    one.typeName ? { ...one, typeName: type.lookupTypeOrEnum(one.typeName).fullName } : one,
  );
  return { ...described, field };
}

function withFullMethods(service: descriptor.IServiceDescriptorProto): descriptor.IServiceDescriptorProto {
  const method = (service.method ?? []).map((one) => ({
    ...one,
    inputType: fullName(one.inputType ?? ''),
    outputType: fullName(one.outputType ?? ''),
  }));
  return { ...service, method };
}

function fullName(name: string): string {
  return name.startsWith('.') ? name : `.${name}`;
}
