/**
 * Turns observed HTTP requests into lines of a request file. A value that the client took from an earlier answer becomes a link
 * (`{{…}}`) to that answer, with the observed value as its default.
 */

import { isUtf8 } from 'node:buffer';
import { brotliDecompressSync, unzipSync } from 'node:zlib';
import { assert } from '../../../core/machine/assert.js';
import { embeddedValues, unescaped } from './embedded-values.js';
import { MAX_BODY_BYTES, MAX_DEPTH, type RequestLine } from './format.js';
import { kindOf, kindsAt, kindsInPath } from './id-kinds.js';
import { parsed, valuesOf, withoutLinks } from './links.js';
import { isWithinDepth } from './read.js';
import { isRecord } from './text.js';

export interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly route?: string | undefined;
  /** The request headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  readonly atMs?: number | undefined;
  readonly answer?:
    | {
        readonly status: number;
        readonly headers: Readonly<Record<string, readonly string[]>>;
        readonly body: Buffer;
      }
    | undefined;
}

interface Source {
  readonly exchange: number;
  readonly place: string;
  /** The kinds of thing that the value can be the id of. */
  readonly kinds: readonly string[];
  readonly isWrite: boolean;
  /** The fields of the request that got this answer. */
  readonly fields: ReadonlySet<string>;
}

/** Headers that describe one connection. They are not recorded, because the sender of a replayed request sets them itself. */
const OF_CONNECTION =
  /^(?::.*|host|connection|keep-alive|content-length|transfer-encoding|accept-encoding|expect|te|upgrade|proxy-.*)$/;
const NEVER_LINKED = /^(?:content-type|accept.*|user-agent|origin|referer|sec-.*|cache-control|pragma)$/;
const LINKED_PLACE =
  /^(?:body|cookies|headers(?=\.(?:etag|location(?:\..+)?|authorization|.*(?:token|csrf|xsrf|session|id))$))(?:\.[^\s.|{}"]+)*$/;
const ID = /(?:^|[._-])(?:ids?|slug|key|code|number)$|[a-z](?:Ids?|ID|Slug|Key|Code|Number)$/;
const TIME = /^\d{4}-\d\d-\d\d/;
/**
 * The minimum length of a value that is linked to an earlier answer. A shorter value can match by chance, so it is linked only as
 * an id or a cookie.
 */
const MIN_LENGTH = 8;
/** Ids that many kinds of things have at once. */
const SMALL = /^(?:\d{1,3}|..?)$/;
/** Tells an id in a path from a fixed word, such as `dashboard` or `v1`. */
const GENERATED = /^(?!v\d+$).*\d|[A-Z].*[A-Z]/;
/** Fields for the ends of a relation. They do not say what kind of thing those are. */
const END = /^(?:from|to|source|target|destination)[_-]?(?:ids?)?$/i;
/** Fields for a thing of the kind that the path names. */
const OF_SUBJECT = /^(?:parent|(?:parent)?[_-]?ids?)$/i;
/** A field such as `payment` can hold an id. One such as `payments` or `sortOrder` holds a count or a rank. */
const SINGULAR = /^[a-z]+(?:[a-rt-z]|ss)$/;
const MAX_SOURCES = 20;

/** Converts the requests and answers of one sequence, given in order, into lines of a request file. */
export function linkedRequests(exchanges: readonly Exchange[]): readonly RequestLine[] {
  const linker = new Linker();
  const lines = exchanges.map((exchange, number) => {
    const line = linker.request(exchange);
    assert(!linker.used.has(number), () => `request ${nameOf(number)} has a link to its own answer`);
    linker.learn(exchange, number);
    return line;
  });
  return lines.map((line, number) => (linker.used.has(number) ? { name: nameOf(number), ...line } : line));
}

function nameOf(exchange: number): string {
  return `r${exchange + 1}`;
}

class Linker {
  readonly used = new Set<number>();
  readonly #sources = new Map<string, readonly Source[]>();
  /** The values that the client sent before any answer had them. An answer that echoes such a value is not its source. */
  readonly #sent = new Set<string>();
  /** The kinds of thing that the path of the current request names. */
  #subjects: readonly string[] = [];
  #fields = new Set<string>();
  /** The values that the current request has taken from earlier answers. */
  readonly #taken = new Map<string, Source>();
  #isAccepted = false;
  /** The ends that the service has accepted although no answer had them. They are ids of rows that were there before. */
  readonly #givenEnds = new Set<string>();

  request({ method, path, route, headers, body, atMs, answer }: Exchange): RequestLine {
    this.#subjects = kindsInPath(path);
    this.#fields = new Set();
    this.#taken.clear();
    this.#isAccepted = answer !== undefined && answer.status < 400;
    const kept = Object.entries(headers)
      .filter(([name]) => !OF_CONNECTION.test(name))
      .map(
        ([name, value]) =>
          [name, NEVER_LINKED.test(name) ? withoutLinks(value) : this.#header(name, value)] as const,
      );
    const at = new Date(atMs ?? NaN);
    return {
      method,
      path: this.#address(path.replace(/^https?:\/\/[^/]*/, '').replace(/^(?!\/)/, '/')),
      ...(route?.startsWith('/') === true && { route }),
      ...(kept.length > 0 && { headers: Object.fromEntries(kept) }),
      ...this.#body(body, headers['content-type'] ?? ''),
      ...(answer !== undefined && { status: answer.status }),
      ...(at.getUTCFullYear() >= 0 && at.getUTCFullYear() < 10_000 && { at: at.toISOString() }),
    };
  }

  learn({ method, path, answer }: Exchange, exchange: number): void {
    if (answer === undefined || answer.status >= 400) return;
    const values = valuesOf({ headers: answer.headers, text: decoded(answer) });
    const embedded = embeddedValues(values);
    for (const [place, value] of [...values, ...embedded]) {
      const text = String(value);
      if (typeof value === 'boolean' || text === '' || TIME.test(text) || !LINKED_PLACE.test(place)) continue;
      const [isLong, isCookie] = [text.length >= MIN_LENGTH, place.startsWith('cookies.')];
      const segment = /^headers\.location\.(\d+)$/.exec(place)?.[1];
      if (segment !== undefined && !GENERATED.test(text)) continue;
      if (isLong ? this.#sent.has(text) : !ID.test(place) && !isCookie && segment === undefined) continue;
      if (isCookie && !values.has(place) && values.get(place.replace(/\.decoded$/, '')) === value) continue;
      const known = this.#sources.get(text) ?? [];
      const kinds =
        segment === undefined
          ? kindsAt(place, path, values)
          : kindsInPath(
              `${path.replace(/\?.*/s, '')}/${embedded.get(`headers.location.${Number(segment) - 1}`) ?? ''}`,
            ).slice(-1);
      // An answer that repeats an id of its request is not its source. That request may fail in a replay.
      const taken = this.#taken.get(text);
      if (!isCookie && taken?.isWrite === true && taken.kinds.some((kind) => kinds.includes(kind))) continue;
      const source = { exchange, place, kinds, isWrite: method !== 'GET', fields: this.#fields };
      // A long value is linked to the first answer that has it. A short value, such as `1`, can be the id of many things, so
      // several answers are kept.
      if (!isLong || known.length === 0)
        this.#sources.set(
          text,
          [source, ...known].sort((a, b) => Number(b.isWrite) - Number(a.isWrite)).slice(0, MAX_SOURCES),
        );
    }
  }

  /**
   * Returns a link to the earlier answer that has the value, if there is one. @param hint the name of the field, if it may hold
   * an id. Only then is a short value linked.
   */
  #link(value: string | number, hint: string | undefined): string | undefined {
    const text = String(value);
    const sources = text.length >= MIN_LENGTH || hint !== undefined ? (this.#sources.get(text) ?? []) : [];
    const field = hint ?? '';
    this.#fields.add(field);
    const fitting = END.test(field)
      ? this.#sourceOfEnd(sources, field, text)
      : this.#sourceOfKind(sources, field);
    return this.#linkTo(fitting ?? (SMALL.test(text) ? undefined : sources[0]), value);
  }

  #linkTo(source: Source | undefined, value: string | number): string | undefined {
    if (source === undefined) return void this.#sent.add(String(value));
    this.#taken.set(String(value), source);
    this.used.add(source.exchange);
    return `{{${nameOf(source.exchange)}.${source.place}|${JSON.stringify(value)}}}`;
  }

  #sourceOfKind(sources: readonly Source[], hint: string): Source | undefined {
    // The `number` of a seat is not the `id` of a seat.
    if (/^(?:slug|key|code|number)$/.test(hint))
      return sources.find(({ place }) => place.toLowerCase().endsWith(hint));
    const named = kindOf(hint);
    const wanted = named === undefined ? this.#subjects : [named];
    const fitting = sources.find(
      ({ kinds, place }) => kinds.some((kind) => wanted.includes(kind)) || place === `cookies.${hint}`,
    );
    if (fitting !== undefined || named !== undefined) return fitting;
    // If no name tells the kind, the id means the first thing that was made with it.
    return OF_SUBJECT.test(hint) && wanted.length > 0
      ? undefined
      : sources.findLast(({ isWrite }) => isWrite);
  }

  #sourceOfEnd(sources: readonly Source[], field: string, text: string): Source | undefined {
    if (this.#givenEnds.has(text)) return undefined;
    // A transfer goes from an account, and not from an earlier transfer.
    const source = this.#sourceOfKind(
      sources.filter(({ fields }) => !fields.has(field)),
      field,
    );
    if (source === undefined && this.#isAccepted) this.#givenEnds.add(text);
    return source;
  }

  /** The answer that has made the thing after which a field is named. The `rating` that is sent to `/ratings` is no id. */
  #sourceOfNoun(field: string, text: string): Source | undefined {
    const kind = SINGULAR.test(field) ? kindOf(field) : undefined;
    if (kind === undefined || this.#subjects.includes(kind)) return undefined;
    return this.#sources.get(text)?.find(({ isWrite, kinds }) => isWrite && kinds.includes(kind));
  }

  #header(name: string, value: string): string {
    if (name === 'cookie')
      return value
        .split(/(?<=;\s*)(?=\S)/)
        .map((pair) => {
          const [, cookie = '', content = '', end = ''] = /^([^=]*=)([^;]*)(.*)$/s.exec(pair) ?? [];
          return cookie === ''
            ? withoutLinks(pair)
            : withoutLinks(cookie) +
                (this.#link(content, cookie.slice(0, -1)) ?? withoutLinks(content)) +
                withoutLinks(end);
        })
        .join('');
    const hint = ID.test(name) ? name.replace(/^x-/, '') : undefined;
    return (
      this.#link(value, hint) ??
      value.replace(/\S+/g, (word) => this.#link(word, undefined) ?? withoutLinks(word))
    );
  }

  /** Puts links in place of the values in a path with its query, or in a URL-encoded form. */
  #address(text: string): string {
    const words = text.split(/([/?&=])/);
    return words
      .map((word, place) => {
        const [before = '', mark] = [words[place - 2], words[place - 1]];
        if (place % 2 === 1 || (mark !== '/' && mark !== '=')) return withoutLinks(word);
        const value = unescaped(word);
        // A link's value is URL-encoded again when the request is sent. A word with `+` is not linked, because it would then
        // change its meaning.
        const canLink = value !== undefined && value !== '' && !word.includes('+');
        // In `/orders/edit/1`, the kind is not in the word before the id.
        const hint =
          mark === '/'
            ? words.slice(Math.max(0, place - 4), place).join('')
            : ID.test(before)
              ? before
              : undefined;
        // A plain word in a path is usually a part of the route, even if an answer has it too.
        const isOfRoute = mark === '/' && /^[a-z]+$/.test(word) && !this.#wasMade(word, before);
        return (canLink && !isOfRoute ? this.#link(value, hint) : undefined) ?? withoutLinks(word);
      })
      .join('');
  }

  /** Whether a write has answered with this value, as a thing of the kind that the word before it names. */
  #wasMade(value: string, before: string): boolean {
    return (this.#sources.get(value) ?? []).some(
      ({ isWrite, kinds }) => isWrite && kinds.includes(kindOf(before) ?? ''),
    );
  }

  #body(bytes: Buffer, type: string): Pick<RequestLine, 'body' | 'base64'> {
    if (bytes.length === 0) return {};
    if (!isUtf8(bytes) || bytes.includes(0)) return { base64: bytes.toString('base64') };
    const text = bytes.toString();
    if (type.startsWith('application/x-www-form-urlencoded')) return { body: this.#address(text) };
    const data = /[/+]json\b/i.test(type) ? parsed(text) : undefined;
    // JSON is stored as data only if serializing it gives the same text. Otherwise it stays text: it may be signed, or have
    // numbers that JavaScript rounds.
    if (
      typeof data === 'object' &&
      data !== null &&
      isWithinDepth(data, MAX_DEPTH) &&
      JSON.stringify(data) === text
    )
      return { body: this.#json(data, '') };
    // A token in base64 is linked as a whole. Otherwise its signs separate words.
    const inWords = (run: string): string =>
      run.replace(/[\w.~-]{8,}/g, (word) => this.#link(word, undefined) ?? word);
    return {
      body: withoutLinks(text).replace(
        /[\w.~+/=-]{8,}/g,
        (run) => this.#link(run, undefined) ?? inWords(run),
      ),
    };
  }

  #json(value: unknown, field: string): unknown {
    if (Array.isArray(value)) return value.map((each) => this.#json(each, field));
    if (isRecord(value))
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, this.#json(each, name)]));
    const hint = ID.test(field) || /^(?:from|to|parent|owner)$/.test(field) ? field : undefined;
    const link = (id: string | number): string | undefined =>
      this.#link(id, hint) ?? this.#linkTo(this.#sourceOfNoun(field, String(id)), id);
    if (typeof value === 'string') return link(value) ?? withoutLinks(value);
    return (Number.isSafeInteger(value) ? link(Number(value)) : undefined) ?? value;
  }
}

/** The text of an answer. Undefined if it cannot be decompressed. */
export function decoded({ headers, body }: NonNullable<Exchange['answer']>): string | undefined {
  const [encoding = 'identity'] = headers['content-encoding'] ?? [];
  try {
    const options = { maxOutputLength: 4 * MAX_BODY_BYTES };
    return String(
      encoding === 'identity'
        ? body
        : encoding === 'br'
          ? brotliDecompressSync(body, options)
          : unzipSync(body, options),
    );
  } catch {
    // No links are made to this body, so later requests keep their observed values.
    return undefined;
  }
}
