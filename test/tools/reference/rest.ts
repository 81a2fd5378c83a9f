/** The page of REST routes. It shows what a reader needs to write a request; `openapi.json` has the rest. */

import { code, codeBlock, linkTo, page, table } from './markdown.js';
import { accessText, documentedRoutes, INTRODUCTION, type DocumentedRoute } from './rest/documented.js';
import { describeRoutes, resolved, type Descriptions, type Schema } from './rest/schemas.js';

const HEADER = ['Field', 'Type', 'Default', 'Meaning'];
const COMMON = 'Common fields';
/** Optional fields that many routes have. They are described once, as `/v1/kv/try-get` has them. */
const COMMON_FIELDS = [
  'durability',
  'operationIdHigh',
  'operationIdLow',
  'mark',
  'transactionId',
  'coordinatorKey',
  'readTimestamp',
  'readMode',
];
/** Fields that the answers with a result code have. They are named once. */
const COMMON_ANSWER = ['type', 'reason', 'retryAfterMs'].map(code);

export function restPage(): Promise<string> {
  const descriptions = describeRoutes();
  const routes = documentedRoutes(descriptions);
  const common = rowsOf(descriptions.schemas['ReadRequest'] ?? {}, descriptions).filter(([name]) =>
    COMMON_FIELDS.some((field) => code(field) === name),
  );
  const groups = [...new Set(routes.map(({ group }) => group))];
  const [first] = routes;
  return Promise.resolve(
    page('REST API', [
      ...INTRODUCTION,
      codeBlock(
        'text',
        `curl http://127.0.0.1:2070${first?.path} -H 'content-type: application/json' \\\n  -d '${JSON.stringify(first?.example)}'`,
      ),
      '[openapi.json](openapi.json) has the complete schemas of requests and answers, and [Result codes](result-codes.md) explains `type`. ' +
        'Permissions apply on nodes with `--access-file`: send `authorization: Bearer TOKEN`. ' +
        'The admin key applies on nodes with `--admin-api-key-file`: send it in `x-kahuna-admin-key`.',
      `Sections: ${groups.map((group) => linkTo(group)).join(', ')}.`,
      `## ${COMMON}`,
      'A `time` is an object `{"n":NODE,"l":MILLISECONDS,"c":COUNTER}`.',
      table(HEADER, common),
      'An answer with a result code has the fields `type`, `reason` and `retryAfterMs`. Each route names its other fields.',
      ...groups.flatMap((group) => [
        `## ${group}`,
        ...routes
          .filter((route) => route.group === group)
          .flatMap((route) => sectionOf(route, routes, descriptions, common)),
      ]),
    ]),
  );
}

function sectionOf(
  route: DocumentedRoute,
  routes: readonly DocumentedRoute[],
  descriptions: Descriptions,
  common: readonly (readonly string[])[],
): readonly string[] {
  const { method, path, body, query, answer, example } = route;
  const rows = rowsOf(body ?? query ?? {}, descriptions);
  const isCommon = (row: readonly string[]): boolean => common.some((one) => one.join() === row.join());
  const shared = rows.filter(isCommon).map(([name]) => name);
  const own = rows.filter((row) => !isCommon(row));
  const first = routes.find((other) => rowsOf(other.body ?? {}, descriptions).join() === rows.join());
  const sameAs = own.length > 1 && first !== route ? first : undefined;
  const search = new URLSearchParams(example as Record<string, string>).toString();
  return [
    `### ${method} ${path}`,
    `${route.description} Permission: ${accessText(route.endpoint)}.`,
    example === undefined
      ? ''
      : body === undefined
        ? codeBlock('text', `${path}?${search}`)
        : codeBlock('json', JSON.stringify(example)),
    sameAs ? '' : table(query === undefined ? HEADER : ['Query parameter', ...HEADER.slice(1)], own),
    [
      sameAs && `It takes the fields of ${linkTo(`${sameAs.method} ${sameAs.path}`)}.`,
      !sameAs && shared.length > 0 && `${linkTo(COMMON)}: ${shared.join(', ')}.`,
      answer && answerText(fieldsOf(answer, descriptions)),
    ]
      .filter(Boolean)
      .join(' '),
  ];
}

function answerText(fields: string): string {
  const names = fields.split(', ');
  const hasResultCode = COMMON_ANSWER.every((name) => names.includes(name));
  const shown = hasResultCode
    ? ['result code', ...names.filter((name) => !COMMON_ANSWER.includes(name))]
    : names;
  return fields && `Answer: ${shown.join(', ')}.`;
}

function rowsOf(schema: Schema, descriptions: Descriptions): readonly (readonly string[])[] {
  const { properties = {}, required = [] } = resolved(descriptions, schema);
  return Object.entries(properties).map(([name, field]) => [
    code(name),
    typeOf(field, descriptions),
    required.includes(name) ? 'required' : 'default' in field ? code(JSON.stringify(field.default)) : '',
    field.description ?? '',
  ]);
}

function typeOf(schema: Schema, descriptions: Descriptions): string {
  if (schema.format === 'byte') return 'base64';
  if (schema.$ref?.endsWith('/Time') === true) return 'time';
  if (schema.enum !== undefined) return schema.enum.map((value) => code(JSON.stringify(value))).join(', ');
  if (schema.anyOf !== undefined)
    return [...new Set(schema.anyOf.map((one) => typeOf(one, descriptions)))].filter(Boolean).join(' or ');
  if (schema.items === undefined)
    return [schema.type]
      .flat()
      .filter((type) => type !== 'null')
      .join(' or ');
  return fieldsOf(schema, descriptions) || `array of ${typeOf(schema.items, descriptions)}s`;
}

/** The names of the fields of an object, or of the objects in an array. */
function fieldsOf(schema: Schema, descriptions: Descriptions): string {
  const { items, anyOf = [], properties = {} } = resolved(descriptions, schema);
  if (anyOf.length > 0)
    return anyOf.map((one) => fieldsOf(one, descriptions)).sort((a, b) => b.length - a.length)[0] ?? '';
  if (items === undefined) return Object.keys(properties).map(code).join(', ');
  const fields = fieldsOf(items, descriptions);
  return fields && `array of objects with ${fields}`;
}
