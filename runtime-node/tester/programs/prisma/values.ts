/** Converts values between Postgres and Prisma's engine in WebAssembly. */

import { types } from '../../../adapter/libraries/pg.js';

/** Later versions of Prisma 6 describe each argument so. Earlier ones give values that Postgres takes as they are. */
export interface ArgumentType {
  readonly scalarType?: string;
  readonly dbType?: string;
}

/** For each type: its id in Postgres, that of its array, and Prisma's `ColumnType`. Postgres is asked about any other. */
const TYPES = {
  int2: [21, 1005, 0],
  int4: [23, 1007, 0],
  int8: [20, 1016, 1],
  oid: [26, 1028, 1],
  float4: [700, 1021, 2],
  float8: [701, 1022, 3],
  numeric: [1700, 1231, 4],
  money: [790, 791, 4],
  bool: [16, 1000, 5],
  text: [25, 1009, 7],
  char: [1042, 1014, 7],
  varchar: [1043, 1015, 7],
  name: [19, 1003, 7],
  inet: [869, 1041, 7],
  cidr: [650, 651, 7],
  bit: [1560, 1561, 7],
  varbit: [1562, 1563, 7],
  xml: [142, 143, 7],
  byte: [18, 1002, 7],
  date: [1082, 1182, 8],
  time: [1083, 1183, 9],
  timetz: [1266, 1270, 9],
  timestamp: [1114, 1115, 10],
  timestamptz: [1184, 1185, 10],
  json: [114, 199, 11],
  jsonb: [3802, 3807, 11],
  bytea: [17, 1001, 13],
  uuid: [2950, 2951, 15],
} as const;
type Name = keyof typeof TYPES;

const ARRAY_COLUMNS = { first: 64, last: 78 };
const NAMES = new Map(
  Object.entries(TYPES).flatMap(([name, ids]) =>
    ids.slice(0, 2).map((id): [number, Name] => [id, name as Name]),
  ),
);
const READERS: Partial<Record<Name, (text: string) => unknown>> = {
  int2: Number,
  int4: Number,
  float4: Number,
  float8: Number,
  money: (text) => text.replace(/[^\d.-]/g, ''),
  bool: (text) => text === 't',
  timetz: (text) => text.replace(/[+-].*/, ''),
  timestamp: (text) => `${text.replace(' ', 'T')}Z`,
  timestamptz: (text) => new Date(text.replace(' ', 'T').replace(/[+-]\d\d$/, '$&:00')).toISOString(),
  bytea: (text) => [...Buffer.from(text.slice(2), 'hex')],
};
/** The tags that the client gives to parameters of a raw query. */
const TAGGED: Partial<Record<string, Name>> = {
  bigint: 'int8',
  date: 'timestamptz',
  decimal: 'numeric',
  bytes: 'bytea',
};
const INFERRED = 0;
const splitArray = (types.getTypeParser as (id: number) => (text: string) => (string | null)[])(
  TYPES.text[1],
);

/** The native engine reads these as text, and enums too. It refuses all other types that are not in `TYPES`. */
const LIKE_TEXT = /^(?:citext|ltree|lquery|ltxtquery|unknown)$/;

/** Gives an `OtherType` for the id `$1`. */
export const ASK_TYPE = `select t.typname::text, e.oid is not null, coalesce(e.typname, t.typname)::text, coalesce(e.typtype, t.typtype)::text
  from pg_catalog.pg_type t left join pg_catalog.pg_type e on e.typarray = t.oid where t.oid = $1`;
export type OtherType = readonly [name: string, isArray: boolean, element: string, kind: string];

export const isKnownType = (id: number): boolean => NAMES.has(id);

/** The id of the type as which it is read. Undefined if Prisma refuses it. */
export function readAs([, isArray, element, kind]: OtherType): number | undefined {
  return kind === 'e' || LIKE_TEXT.test(element) ? TYPES.text[isArray ? 1 : 0] : undefined;
}

export function columnTypeOf(id: number): number {
  const [, array, column] = TYPES[NAMES.get(id) ?? 'text'];
  return id === array ? Math.min(ARRAY_COLUMNS.first + column, ARRAY_COLUMNS.last) : column;
}

export function readerOf(id: number): (text: string) => unknown {
  const name = NAMES.get(id) ?? 'text';
  const read = READERS[name] ?? String;
  return id === TYPES[name][1] ? (text) => splitArray(text).map((each) => each && read(each)) : read;
}

export function argumentOf(value: unknown, type: ArgumentType = {}): unknown {
  const { scalarType, dbType = '' } = type;
  if (value === null) return null;
  const isBytes =
    scalarType === 'bytes' && (typeof value === 'string' || typeof (value as unknown[])[0] === 'number');
  if (isBytes) return Buffer.from(value as string, 'base64');
  if (Array.isArray(value)) return value.map((each) => argumentOf(each, type));
  if (scalarType !== 'datetime') return value;
  return new Date(value as string).toISOString().replace(/^TIME(?:TZ)?$/.test(dbType) ? /.*T/ : '', '');
}

/** The type that the native engine declares for a parameter of a raw query: see `params_to_types` in its library quaint. */
export function parameterTypeOf(value: unknown): number {
  const [name, ...others] = new Set([value].flat().map(nameOf));
  return name === undefined || others.length > 0 ? INFERRED : TYPES[name][Array.isArray(value) ? 1 : 0];
}

function nameOf(value: unknown): Name | undefined {
  if (value === null || Array.isArray(value)) return undefined;
  if (typeof value === 'number') return Number.isInteger(value) ? 'int8' : 'numeric';
  if (typeof value === 'object') return TAGGED[String(Reflect.get(value, 'prisma__type'))] ?? 'jsonb';
  return typeof value === 'boolean' ? 'bool' : 'text';
}
