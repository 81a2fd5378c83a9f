/** The page of gRPC methods, from the table of endpoints and the .proto files. */

import type protobuf from 'protobufjs';

import { GRPC_METHODS } from '../../../runtime-node/store/endpoints/table.js';
import { BATCH_STREAMS } from '../../../runtime-node/store/grpc/batch-payloads.js';
import { HEALTH_FILE, loadSchema, SERVICE_FILES } from '../../../runtime-node/store/grpc/schema.js';
import { anchorOf, code, page, table } from './markdown.js';
import { accessText, documentedRoutes } from './rest/documented.js';
import { describeRoutes } from './rest/schemas.js';

export function grpcPage(): Promise<string> {
  const routes = documentedRoutes(describeRoutes());

  function rowOf(path: string, method: protobuf.Method): readonly string[] {
    const entry = GRPC_METHODS.get(path);
    if (entry === undefined) throw new Error(`${path} is not in the table of endpoints`);
    const route = routes.find(({ endpoint }) => endpoint.grpc === path);
    const heading = route && `${route.method} ${route.path}`;
    const type = (name: string, isStream = false): string => `${isStream ? 'stream of ' : ''}${code(name)}`;
    return [
      code(method.name),
      type(method.requestType, method.requestStream),
      type(method.responseType, method.responseStream),
      accessText(entry),
      heading === undefined ? '' : `[${heading}](rest.md#${anchorOf(heading)})`,
    ];
  }

  return Promise.resolve(
    page('gRPC API', [
      'A node serves gRPC on its client port, beside REST. It supports server reflection, so `grpcurl -plaintext 127.0.0.1:2070 list` needs no files.',
      'A method does the same as its REST route, and its fields have the same meaning. They begin with a capital letter, and a time is three fields, ' +
        'such as `ExpiresNode`, `ExpiresPhysical` and `ExpiresCounter`. An omitted number is 0, so the defaults of REST do not apply: ' +
        'send `Durability` 1 for persistent data, and `Revision` -1 for the newest revision. `Priority` and `ConflictPolicy` are one higher than in REST.',
      'An outcome is a message with status `OK` and a [result code](result-codes.md) in `Type`. ' +
        'Credentials go into the metadata `authorization`, and the admin key into `x-kahuna-admin-key`.',
      ...[...SERVICE_FILES, HEALTH_FILE].flatMap((file) =>
        loadSchema(file).services.flatMap(({ fullName, methodsArray }) => [
          `## ${fullName.slice(1)}`,
          `Messages: [${file}](../../grpc/protos/${file}).`,
          table(
            ['Method', 'Request', 'Answer', 'Permission', 'REST route'],
            methodsArray.map((method) => rowOf(`/${fullName.slice(1)}/${method.name}`, method)),
          ),
        ]),
      ),
      '## Batch streams',
      'A batch stream carries many requests. Each has a `Type`, a `RequestId` and the field of its type. ' +
        'The answers come in any order, with the same `RequestId`.',
      table(
        ['Stream', 'Type', 'Field', 'Same as'],
        Object.entries(BATCH_STREAMS).flatMap(([stream, payloads]) =>
          Object.entries(payloads).map(([type, { field, method }]) => [
            code(stream),
            type,
            code(field),
            code(method),
          ]),
        ),
      ),
    ]),
  );
}
