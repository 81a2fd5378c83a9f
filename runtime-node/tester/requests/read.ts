/** Reads `wavetank.requests.jsonl`. The error for a malformed file names the line and the cause. */

import { ImpossibleState } from '../../../core/machine/assert.js';
import { suggest } from '../../../sim/scenario/shape.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { problemWithAnswer } from '../programs/outside/answers.js';
import { parseRoute } from '../programs/outside/routes.js';
import {
  MAX_BODY_BYTES,
  MAX_DEPTH,
  MAX_FILE_BYTES,
  MAX_REQUESTS,
  VERSION,
  type HeaderLine,
  type OutsideLine,
  type RecordedRequest,
  type RecordedTables,
  type RequestFile,
  type RequestLine,
  type Row,
  type TableChange,
} from './format.js';
import { fillLinks, namesInLinks, REQUEST_NAME } from './links.js';
import { readOrigins } from './origins.js';
import { mapTexts, revealed, type PrivateValues } from '../../adapter/support/private/private-values.js';
import { TableHistory } from './table-history.js';
import { BadFile, isRecord, readText, shown } from './text.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';

/** A link names a request that does not come before it. */
export class UnknownRequest extends Error {}

type Fields = Readonly<Record<string, unknown>>;
type Rule = readonly [isRight: (value: unknown) => boolean, expected: string];

const HEADER = `{"wavetank":"requests","version":${VERSION}}`;
const COMMENT = /^\s*(?:$|\/\/|#)/;
const BODIES = ['body', 'form', 'parts', 'base64'];
const TEXT: Rule = [(value) => typeof value === 'string', 'a text'];
const BOOLEAN: Rule = [(value) => typeof value === 'boolean', 'true or false'];
const TABLES: Rule = [(value) => Array.isArray(value) && value.every(TEXT[0]), 'a list of tables'];
const RECORD: Rule = [isRecord, 'an object'];
const PORT: Rule = [
  (value) => Number.isInteger(value) && Number(value) > 0 && Number(value) < 65_536,
  'a port',
];
const BASE64 = matching(/^[A-Za-z0-9+/]*={0,2}$/, 'bytes in base64');
const ROWS: Rule = [
  (value) => Array.isArray(value) && value.every(isRecord),
  'a list of rows such as [{"id":1}]',
];
const TEXTS: Rule = [
  (value) => isRecord(value) && Object.values(value).every((each) => typeof each === 'string'),
  'an object whose values are texts',
];
const REQUEST: Readonly<Record<keyof RequestLine, Rule>> = {
  name: matching(REQUEST_NAME, 'a word of letters, digits, "_" and "-"'),
  method: matching(/^[a-z-]+$/i, 'a word such as "PUT"'),
  path: matching(/^(?:\/|\{\{)/, 'a text that begins with "/"'),
  route: matching(/^\/\P{Cc}*$/u, 'a pattern such as "/users/:id"'),
  headers: TEXTS,
  body: [(value) => isWithinDepth(value, MAX_DEPTH), `nested at most ${MAX_DEPTH} deep`],
  form: TEXTS,
  parts: [
    (value) => Array.isArray(value) && value.every(isRecord),
    'a list such as [{"name":"a","value":"b"}]',
  ],
  base64: BASE64,
  status: [
    (value) => Number.isInteger(value) && Number(value) >= 100 && Number(value) < 600,
    'a number from 100 to 599',
  ],
  wrote: [(value) => BOOLEAN[0](value) || TABLES[0](value), 'true, false or a list of tables'],
  refused: BOOLEAN,
  answers: [ROWS[0], 'a list of answers of outside services'],
  stubs: [
    (value) =>
      isRecord(value) &&
      isWithinDepth(value, MAX_DEPTH) &&
      Object.values(value).every(
        (each) => isRecord(each) && /^(?:returns|resolves|next)$/.test(String(each['type'])),
      ),
    'like {"./auth.js#check":{"type":"returns","value":1}}',
  ],
  redirect: matching(/^\//, 'a path such as "/orders/:id"'),
  at: [
    (value) =>
      typeof value === 'string' &&
      /^\d{4}-.*(?:Z|[+-]\d\d:\d\d)$/.test(value) &&
      !Number.isNaN(Date.parse(value)),
    'a time such as "2030-01-31T12:00:00Z"',
  ],
};

/** @throws BadFile, a TypeError with the file, the line and the cause. */
export function readRequestFile(file: string): RequestFile {
  return parseRequestFile(readText(file, MAX_FILE_BYTES), file);
}

/** Reads only the first line, which needs no private value. @throws BadFile */
export function readHeader(file: string): Partial<HeaderLine> {
  const first = readText(file, MAX_FILE_BYTES)
    .split('\n')
    .find((line) => !COMMENT.test(line));
  try {
    return checkedHeader(objectOf(first ?? '', true));
  } catch (error) {
    throw new BadFile(file, 1, reasonOf(error));
  }
}

/** `file` is the name in messages, and private values are read from its folder. Empty lines, and lines that begin with `//` or `#`, are comments. @throws BadFile */
export function parseRequestFile(text: string, file: string): RequestFile {
  const history = new TableHistory();
  const sequences = [{ name: 'requests', requests: [] as RecordedRequest[] }];
  const names = new Set<string>();
  const outside: OutsideLine[] = [];
  let header: Partial<HeaderLine> | undefined;
  let values: PrivateValues = new Map();
  const reveal = (marked: string): string => revealed(marked, values);
  let tables: RecordedTables | undefined;
  let count = 0;
  for (const [index, content] of text.split('\n').entries()) {
    if (COMMENT.test(content)) continue;
    try {
      const given = objectOf(content, header === undefined);
      const fields = values.size > 0 && isWithinDepth(given, MAX_DEPTH + 1) ? mapTexts(given, reveal) : given;
      if (header === undefined) {
        header = checkedHeader(fields);
        values = readOrigins(header.private ?? {}, file, 'run `wavetank init --record`');
        KNOWN_VALUES.add(values, 'marked');
        KNOWN_VALUES.publish(file, text);
      } else if ('sequence' in fields) {
        check(fields, 'the start of a sequence', { sequence: TEXT });
        sequences.push({ name: String(fields['sequence']), requests: [] });
        names.clear();
        tables = undefined;
      } else if ('tables' in fields) tables = history.apply(changesOf(fields));
      else if ('outside' in fields) outside.push(outsideOf(fields));
      else {
        if ((count += 1) > MAX_REQUESTS)
          throw new Error(`a file can have at most ${MAX_REQUESTS} requests. Remove some`);
        const request = { ...requestOf(fields, names), line: index + 1, ...(tables && { tables }) };
        sequences.at(-1)?.requests.push(request);
        if (request.name !== undefined) names.add(request.name);
        tables = undefined;
      }
    } catch (error) {
      if (error instanceof BadFile || error instanceof ImpossibleState) throw error;
      throw new BadFile(file, index + 1, reasonOf(error));
    }
  }
  if (count === 0)
    throw new BadFile(file, undefined, 'the file has no request. Write one, or run `wavetank init --record`');
  const { source, env, envFrom, tested } = header ?? {};
  return {
    ...(source !== undefined && { source }),
    ...(env && { env: mapTexts(env, reveal) }),
    ...(tested && { tested }),
    ...(values.size > 0 && { privateValues: values }),
    ...(envFrom && { envFrom }),
    ...(outside.length > 0 && { outside }),
    sequences: sequences.filter(({ requests }) => requests.length > 0),
  };
}

function objectOf(content: string, isFirst: boolean): Fields {
  let value: unknown;
  try {
    value = JSON.parse(content);
  } catch (error) {
    if (!isFirst) throw new Error(`each line must be one JSON object: ${reasonOf(error)}`, { cause: error });
  }
  if (isRecord(value)) return value;
  if (isFirst) return {};
  throw new Error(`each line must be one JSON object, but this one is ${shown(value)}`);
}

function checkedHeader(fields: Fields): Partial<HeaderLine> {
  if (fields['wavetank'] !== 'requests')
    throw new Error(
      `the first line must be ${HEADER}. \`wavetank init --from FILE\` converts HAR, Postman, .http and OpenAPI files`,
    );
  if (![1, 2, VERSION].includes(fields['version'] as number))
    throw new Error(
      `the version is ${shown(fields['version'])}, but this Wavetank reads versions 1 to ${VERSION}. Upgrade Wavetank, or record again`,
    );
  check(fields, 'the first line', {
    wavetank: TEXT,
    version: [Number.isInteger, 'a number'],
    source: TEXT,
    env: TEXTS,
    envFrom: TEXTS,
    private: TEXTS,
    tested: RECORD,
    digest: TEXT,
  });
  const { tested = {} } = fields as Partial<HeaderLine>;
  check({ ...tested }, '"tested"', {
    database: RECORD,
    addresses: TEXTS,
    stage: TEXTS,
    tables: TABLES,
    startTables: TABLES,
  });
  if (tested.database !== undefined) {
    const { user, name } = tested.database;
    check({ ...tested.database, user, name }, '"database"', {
      user: TEXT,
      name: TEXT,
      port: PORT,
      hasPolicies: BOOLEAN,
    });
  }
  return fields;
}

function changesOf(fields: Fields): (readonly [string, TableChange])[] {
  check(fields, 'a change of the tables', {
    tables: [isRecord, 'an object such as {"users":{"add":[{"id":1}]}}'],
  });
  return Object.entries(fields['tables'] as Fields).map(([key, change]) => {
    if (!isRecord(change))
      throw new Error(`the table ${shown(key)} must have a change such as {"add":[{"id":1}]}`);
    check(change, `the change of ${shown(key)}`, {
      clear: [(value) => value === true, 'true'],
      remove: ROWS,
      add: ROWS,
    });
    const { clear, remove = [], add = [] } = change as { clear?: true; remove?: Fields[]; add?: Fields[] };
    return [key, { ...(clear && { clear }), remove: remove.map(rowOf), add: add.map(rowOf) }];
  });
}

function outsideOf(fields: Fields): OutsideLine {
  check(fields, 'an answer of an outside service', {
    outside: matching(/^[a-z][a-z\d.-]*$/, 'the name of a host'),
    port: PORT,
    route: TEXT,
    status: REQUEST.status,
    headers: TEXTS,
    body: REQUEST.body,
  });
  const { outside: _, port: __, route = '', ...answer } = fields as Partial<OutsideLine>;
  const parsed = parseRoute(route);
  const problem = typeof parsed === 'string' ? parsed : problemWithAnswer(answer);
  if (problem !== undefined) throw new Error(problem);
  return fields as Fields & OutsideLine;
}

/** Converts values to text, because a person writes numbers and JSON without quotes. */
function rowOf(fields: Fields): Row {
  return Object.fromEntries(
    Object.entries(fields).map(([column, value]) => {
      if (Number.isInteger(value) && !Number.isSafeInteger(value))
        throw new Error(`the number in ${shown(column)} is too large for JSON. Put it in quotes`);
      return [column, value === null || typeof value === 'string' ? value : JSON.stringify(value)];
    }),
  );
}

/** Validates one request line. @param earlier the names of the earlier requests of its sequence. @throws Error with the cause. */
export function requestOf(fields: Fields, earlier: ReadonlySet<string>): Omit<RecordedRequest, 'line'> {
  check(fields, 'a request', REQUEST);
  if (!('path' in fields)) throw new Error('a request needs a path, as in {"method":"GET","path":"/items"}');
  for (const answer of (fields['answers'] ?? []) as Fields[]) outsideOf(answer);
  const bodies = BODIES.filter((kind) => kind in fields);
  if (bodies.length > 1) throw new Error(`a request has one body, but this one has ${bodies.join(' and ')}`);
  for (const part of (fields['parts'] ?? []) as Fields[]) {
    check(part, 'a part', {
      name: TEXT,
      value: TEXT,
      base64: BASE64,
      filename: TEXT,
      type: matching(/^[ -~]+$/, 'a media type'),
    });
    if (!('name' in part) || 'value' in part === 'base64' in part)
      throw new Error('a part needs a name, and either a value or base64');
  }
  const {
    at,
    method = bodies.length > 0 ? 'POST' : 'GET',
    headers = {},
    ...rest
  } = fields as Fields & RequestLine;
  const request = {
    ...rest,
    method: method.toUpperCase(),
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])),
    ...(at !== undefined && { atMs: Date.parse(at) }),
  };
  for (const [name, value] of Object.entries(headers)) {
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name)) throw new Error(`${shown(name)} is not the name of a header`);
    if (/[\0\r\n]/.test(value)) throw new Error(`the header ${shown(name)} has a line break or a zero byte`);
  }
  const unknown = namesInLinks(request).find((name) => !earlier.has(name));
  if (unknown !== undefined)
    throw new UnknownRequest(
      `a link names the request "${unknown}", but no earlier request of this sequence has that name`,
    );
  if (fillLinks(request, []).body.length > MAX_BODY_BYTES)
    throw new Error(`the body is larger than ${MAX_BODY_BYTES >> 20} MiB`);
  return request;
}

function check(fields: Fields, what: string, rules: Readonly<Record<string, Rule>>): void {
  for (const [name, value] of Object.entries(fields)) {
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    if (rule === undefined)
      throw new Error(`${what} has no field ${shown(name)}. ${suggest(name, Object.keys(rules))}`);
    if (rule[0](value)) continue;
    throw new Error(
      isWithinDepth(value, MAX_DEPTH)
        ? `"${name}" is ${shown(value)}, but must be ${rule[1]}`
        : `"${name}" must be ${rule[1]}`,
    );
  }
}

function matching(pattern: RegExp, expected: string): Rule {
  return [(value) => typeof value === 'string' && pattern.test(value), expected];
}

export function isWithinDepth(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return depth > 0 && Object.values(value).every((each) => isWithinDepth(each, depth - 1));
}
