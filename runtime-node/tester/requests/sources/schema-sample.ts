/** Generates a sample value for a JSON Schema of an OpenAPI document. Its strings can have links (`{{…}}`) to earlier answers. */

import { withoutLinks } from '../links.js';
import { isRecord } from '../text.js';
import { Item } from './document.js';
import type { Follow } from './references.js';
import { credentialFor, linkName, SAMPLE_TIME, sampleUuid } from './samples.js';

/** Stands for an uploaded file. */
export const FILE = '\0file';

const FORMATS: Readonly<Record<string, string>> = {
  'date-time': SAMPLE_TIME,
  date: SAMPLE_TIME.slice(0, 10),
  time: '12:00:00Z',
  email: 'ann@example.com',
  uuid: sampleUuid(1),
  uri: 'https://example.com/a',
  url: 'https://example.com/a',
  hostname: 'example.com',
  ipv4: '192.0.2.1',
  byte: 'c2FtcGxl',
  binary: FILE,
};
/** Matches the name of a field that holds an id or a token, which an earlier request has probably created. */
const REFERS = /[a-z](?:Ids?|ID|Token)$|_(?:ids?|token)$|^token$/;
const URL_FIELD = /(?:^|_)(?:url|uri)$|[a-z](?:Url|URL|Uri)$|^(?:href|homepage|website)$/;
/** The types of fields without one, by their names in snake case. */
const TYPES_BY_NAME: readonly (readonly [RegExp, string])[] = [
  [
    /(?:^|_)(?:id|quantity|qty|amount|price|count|total|stock|age|year|rating|score|limit|page|balance)$/,
    'integer',
  ],
  [/^(?:is|has)_|^(?:active|enabled|completed|done|published)$/, 'boolean'],
  [/(?:^|_)(?:ids|tags)$/, 'array'],
];
const FULL_DEPTH = 2;
const MAX_DEPTH = 8;
const MAX_VALUES = 2_000;
const MAX_SIZE = 1_000;

/**
 * Prepares an example value of the document for a request. Ids and tokens become links to earlier answers, credentials get the
 * fixed samples that sign-up and login share, and other strings are escaped.
 */
export function fromExample(value: unknown, name: string): unknown {
  if (Array.isArray(value)) return value.map((each) => fromExample(each, name));
  if (isRecord(value))
    return Object.fromEntries(
      Object.entries(value).map(([field, each]) => [field, fromExample(each, field)]),
    );
  if (typeof value !== 'string' && typeof value !== 'number') return value;
  if (REFERS.test(name)) return linkTo([name.replace(/s$/, '')], value);
  return typeof value === 'string' ? (credentialFor(name) ?? withoutLinks(value)) : value;
}

/** Builds a link such as `{{userId|id|1}}`. It takes the first of these names that an earlier answer has, or else the sample. */
export function linkTo(names: readonly string[], sample: unknown): string {
  const literal = Number.isSafeInteger(sample)
    ? sample
    : typeof sample === 'string' && !sample.includes('{{')
      ? sample
      : '1';
  const general = names.some((name) => /token/i.test(name))
    ? 'token'
    : names.some((name) => /id$/i.test(name))
      ? 'id'
      : [];
  return `{{${[...new Set(names.map(linkName).concat(general)), JSON.stringify(literal)].join('|')}}}`;
}

export interface SampleOptions {
  /** A number that is put into each generated string, so that the samples of several requests do not collide in a unique column. */
  readonly mark?: number;
  /** Whether the sample also has the optional fields of the two outermost levels of objects. */
  readonly isFull?: boolean;
  /** Gets each field of which the document gives only the name. */
  readonly onGuess?: (field: string) => void;
}

export function sampleOf(
  schema: Item,
  name: string,
  follow: Follow,
  { mark, isFull = false, onGuess }: SampleOptions = {},
): unknown {
  let left = MAX_VALUES;

  /**
   * Lists the schemas that apply to a value: the schema itself, all of its `allOf`, and the first non-null choice of `oneOf` or
   * `anyOf`.
   */
  function partsOf(item: Item, depth: number): readonly Item[] {
    const own = follow(item);
    if (!isRecord(own.value) || depth > MAX_DEPTH || (left -= 1) < 0) return [];
    const choice = [...own.at('oneOf').list(), ...own.at('anyOf').list()]
      .filter((each) => !isRecord(each.value) || each.value['type'] !== 'null')
      .slice(0, 1);
    return [own, ...[...own.at('allOf').list(), ...choice].flatMap((each) => partsOf(each, depth + 1))];
  }

  function guessType(field: string): string {
    onGuess?.(field);
    const words = field.replace(/([a-z])([A-Z])/g, '$1_$2').toLowerCase();
    return TYPES_BY_NAME.find(([pattern]) => pattern.test(words))?.[1] ?? 'string';
  }

  function sample(item: Item, field: string, depth: number): unknown {
    const parts = partsOf(item, depth);
    const get = (keyword: string): Item =>
      parts.map((part) => part.at(keyword)).find((each) => each.exists) ?? new Item(item.origin, undefined);
    const number = (keyword: string): number | undefined =>
      [get(keyword).value].find((value) => typeof value === 'number' && Number.isFinite(value)) as
        number | undefined;
    const firstOf = (keyword: string): unknown => [get(keyword).value].filter(Array.isArray)[0]?.[0];
    const fixed = get('const').value ?? firstOf('enum');
    if (fixed !== undefined) return fromExample(fixed, '');
    const given = get('example').value ?? firstOf('examples');
    // Generators write these words where they know no example.
    const isPlaceholder = given === 'string' || (given === 'any' && get('type').value !== 'string');
    const example = (isPlaceholder ? undefined : given) ?? get('default').value;
    const isOpened = isFull && depth < FULL_DEPTH && get('properties').exists;
    // Sends the opposite of a boolean's default, because sending the default has the same effect as omitting the field.
    if (isFull && typeof get('default').value === 'boolean') return get('default').value === false;
    if (example !== undefined && !isOpened) return fromExample(example, field);
    const type =
      [get('type').value].flat().find((each) => each !== 'null') ??
      (get('properties').exists
        ? 'object'
        : get('items').exists
          ? 'array'
          : isPlaceholder
            ? guessType(field)
            : 'string');
    if (type === 'object') {
      const required = new Set(parts.flatMap((part) => [part.at('required').value].flat()));
      const all = parts.flatMap((part) => part.at('properties').fields());
      // Optional fields are usually left out, because the service may refuse their samples. If no field is required, they are
      // sent, because an empty body changes nothing.
      const wanted = all.filter(([each, property]) => {
        const { value } = follow(property);
        return (
          !(isRecord(value) && value['readOnly'] === true) &&
          (required.has(each) ||
            (depth < 3 && each !== 'id' && (isOpened || all.every(([other]) => !required.has(other)))))
        );
      });
      return Object.fromEntries(wanted.map(([each, property]) => [each, sample(property, each, depth + 1)]));
    }
    if (type === 'array')
      return Array.from(
        { length: depth < MAX_DEPTH ? Math.min(Math.max(number('minItems') ?? 1, 1), 10) : 0 },
        () => sample(get('items'), field, depth + 1),
      );
    if (type === 'boolean') return true;
    if (type === 'file') return FILE;
    if (type === 'integer' || type === 'number') {
      const least = (number('minimum') ?? -Infinity) + Number(get('exclusiveMinimum').value === true);
      return fromExample(
        Math.min(
          Math.max(number('multipleOf') ?? 1, least, (number('exclusiveMinimum') ?? -Infinity) + 1),
          number('maximum') ?? Infinity,
        ),
        field,
      );
    }
    const format = get('format').text() || (URL_FIELD.test(field) ? 'uri' : '');
    if (Object.hasOwn(FORMATS, format)) return fromExample(FORMATS[format], field);
    return fromExample(
      `some${mark ?? ''}-${field || 'text'}`
        .padEnd(Math.min(number('minLength') ?? 0, MAX_SIZE), 'x')
        .slice(0, number('maxLength')),
      field,
    );
  }

  return sample(schema, name, 0);
}
