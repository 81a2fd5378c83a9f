/**
 * Reads `routes.ts` with the TypeScript compiler, and turns its types into JSON schemas.
 *
 * The comment of a property may have these tags:
 *
 * - `@default` gives its default as JSON.
 * - `@format` gives its OpenAPI format.
 * - `@alone` says that it may come without the other properties, so only it is required.
 */

import { resolve } from 'node:path';
import ts from 'typescript';

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly format?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | false;
}

export interface RouteDescription {
  /** The method and the path, as in the table of endpoints. */
  readonly route: string;
  readonly group: string;
  readonly description: string;
  readonly example: Readonly<Record<string, unknown>> | undefined;
  readonly statuses: readonly number[];
  readonly media: string | undefined;
  readonly query: Schema | undefined;
  readonly body: Schema | undefined;
  readonly answer: Schema | undefined;
}

export interface Descriptions {
  readonly routes: readonly RouteDescription[];
  /** The named schemas to which the others refer. */
  readonly schemas: Readonly<Record<string, Schema>>;
}

const FOLDER = resolve('test/tools/reference/rest');
const REFERENCE = '#/components/schemas/';

let program: ts.Program | undefined;

/** @param isExact whether objects must have all their required properties, and no unknown ones. */
export function describeRoutes(isExact: boolean = false): Descriptions {
  const file = `${FOLDER}/routes.ts`;
  program ??= ts.createProgram([file], {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.es2024.d.ts'],
    types: [],
  });
  const checker = program.getTypeChecker();
  const reading: Reading = { checker, isExact, schemas: {}, types: new Map() };
  const [list, problem] = [
    exported(program, file, 'Routes'),
    exported(program, `${FOLDER}/admin-bodies.ts`, 'Problem'),
  ];
  schemaOf(reading, problem, true);
  let group = '';
  const routes = list.getProperties().map((symbol): RouteDescription => {
    const { description = '', tags } = commentOf(checker, symbol);
    const part = (name: string): Schema | undefined => {
      const property = checker.getTypeOfSymbol(symbol).getProperty(name);
      return property && schemaOf(reading, checker.getTypeOfSymbol(property), true);
    };
    group = tags['group'] ?? group;
    return {
      route: symbol.name,
      group,
      description,
      example:
        tags['example'] === undefined ? undefined : (JSON.parse(tags['example']) as Record<string, unknown>),
      statuses: tags['status']?.split(' ').map(Number) ?? [],
      media: tags['media'],
      query: part('query'),
      body: part('body'),
      answer: part('answer'),
    };
  });
  return { routes, schemas: reading.schemas };
}

/** The schema itself, or the named one to which it refers. */
export function resolved({ schemas }: Descriptions, schema: Schema): Schema {
  return schemas[nameOf(schema) ?? ''] ?? schema;
}

export function nameOf({ $ref }: Schema): string | undefined {
  return $ref?.slice(REFERENCE.length);
}

export function referenceTo(name: string): Schema {
  return { $ref: REFERENCE + name };
}

interface Reading {
  readonly checker: ts.TypeChecker;
  readonly isExact: boolean;
  readonly schemas: Record<string, Schema>;
  readonly types: Map<string, ts.Type>;
}

function exported(from: ts.Program, file: string, name: string): ts.Type {
  const declaration = from
    .getSourceFile(file)
    ?.statements.find((statement) => ts.isInterfaceDeclaration(statement) && statement.name.text === name);
  if (declaration === undefined) throw new Error(`${file} has no interface ${name}`);
  return from.getTypeChecker().getTypeAtLocation(declaration);
}

/** @param isWhole whether numbers are integers. The types of the source do not say that. */
function schemaOf(reading: Reading, type: ts.Type, isWhole: boolean): Schema {
  const { checker } = reading;
  if (type.flags & ts.TypeFlags.Unknown) return {};
  if (type.flags & ts.TypeFlags.Null) return { type: 'null' };
  if (type.flags & ts.TypeFlags.String) return { type: 'string' };
  if (type.flags & ts.TypeFlags.Number)
    return isWhole ? { type: 'integer', format: 'int64' } : { type: 'number' };
  if (type.flags & ts.TypeFlags.BooleanLike) return { type: 'boolean' };
  if (type.isStringLiteral() || type.isNumberLiteral()) return { enum: [type.value] };
  if (type.isUnion()) {
    const present = type.types.filter(({ flags }) => (flags & ts.TypeFlags.Undefined) === 0);
    return unionOf(present.map((one) => schemaOf(reading, one, isWhole)));
  }
  // A branded type is its primitive.
  const primitive =
    type.isIntersection() && type.types.find(({ flags }) => (flags & ts.TypeFlags.Object) === 0);
  if (primitive) return schemaOf(reading, primitive, isWhole);
  if ((type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) === 0)
    throw new Error(`the type ${checker.typeToString(type)} has no JSON schema`);
  const item = checker.isArrayType(type) ? type.getNumberIndexType() : undefined;
  if (item !== undefined) return { type: 'array', items: schemaOf(reading, item, isWhole) };
  const value = type.getStringIndexType();
  if (value !== undefined) return { type: 'object', additionalProperties: schemaOf(reading, value, false) };
  if (!type.isClassOrInterface()) return objectOf(reading, type);
  const { name } = type.symbol;
  if (!reading.types.has(name)) {
    reading.types.set(name, type);
    const { description } = commentOf(checker, type.symbol);
    reading.schemas[name] = { ...(description && { description }), ...objectOf(reading, type) };
  }
  if (reading.types.get(name) !== type) throw new Error(`two types of REST bodies have the name ${name}`);
  return referenceTo(name);
}

function unionOf(all: readonly Schema[]): Schema {
  const values = all
    .flatMap((one) => one.enum ?? [])
    .sort((a, b) => String(a).localeCompare(String(b), 'en'));
  const others = all.filter((one) => one.enum === undefined);
  const distinct = [...new Map(others.map((one) => [JSON.stringify(one), one])).values()];
  const choices = values.length === 0 ? distinct : [{ enum: values }, ...distinct];
  if (choices.length === 1) return choices[0] as Schema;
  const isPlain = choices.every((one) => Object.keys(one).join() === 'type');
  return isPlain ? { type: choices.flatMap((one) => one.type ?? []).reverse() } : { anyOf: choices };
}

function objectOf(reading: Reading, type: ts.Type): Schema {
  const { checker, isExact } = reading;
  const properties: Record<string, Schema> = {};
  const required: string[] = [];
  let alone: string | undefined;
  // The result code comes first, and optional properties last.
  const rank = ({ name, flags }: ts.Symbol): number =>
    name === 'type' ? 0 : flags & ts.SymbolFlags.Optional ? 2 : 1;
  for (const symbol of type.getProperties().toSorted((a, b) => rank(a) - rank(b))) {
    const { description, tags } = commentOf(checker, symbol);
    const isOurs = symbol.declarations?.[0]?.getSourceFile().fileName.includes('/tools/reference/') === true;
    properties[symbol.name] = {
      ...schemaOf(reading, checker.getTypeOfSymbol(symbol), isOurs),
      ...(description && { description }),
      ...(tags['format'] && { format: tags['format'] }),
      ...(tags['default'] && { default: JSON.parse(tags['default']) as unknown }),
    };
    if ((symbol.flags & ts.SymbolFlags.Optional) === 0) required.push(symbol.name);
    if ('alone' in tags && !isExact) alone = symbol.name;
  }
  return {
    type: 'object',
    properties,
    ...(required.length > 0 && { required: alone === undefined ? required : [alone] }),
    ...(isExact && { additionalProperties: false }),
  };
}

function commentOf(
  checker: ts.TypeChecker,
  symbol: ts.Symbol,
): { readonly description: string | undefined; readonly tags: Readonly<Record<string, string>> } {
  const text = (parts: ts.SymbolDisplayPart[] | undefined): string =>
    ts.displayPartsToString(parts).replace(/\s+/g, ' ').trim();
  return {
    description: text(symbol.getDocumentationComment(checker)) || undefined,
    tags: Object.fromEntries(symbol.getJsDocTags(checker).map((tag) => [tag.name, text(tag.text)])),
  };
}
