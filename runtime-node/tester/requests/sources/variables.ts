/** The `{{variables}}` of Postman and of `.http` files. Each becomes its value, or a link if an earlier answer gives it. */

import type { RequestLine } from '../format.js';
import { fillLinks, withoutLinks } from '../links.js';
import type { Notes } from './document.js';
import { credentialFor, linkName, SAMPLE_TIME, sampleUuid } from './samples.js';

const VARIABLE = /\{\{(?!\{)([^{}\r\n]*)\}\}/;
const MAX_DEPTH = 10;
const MAX_EXPANSIONS = 1_000_000;
const MAX_LENGTH = 4 << 20;
/** Matches the REST Client's reference to an earlier answer, such as `login.response.body.$.token`. */
const OF_ANSWER = /^(.+?)\.response\.(body|headers)(?:\.(.*))?$/;

export class Variables {
  /** The variables that the file defines. The values are not expanded yet, so they can refer to other variables. */
  readonly defined = new Map<string, string>();
  /** The variables that scripts have set. The values are already expanded, and can have links to earlier answers. */
  readonly assigned = new Map<string, string>();
  /** Maps the `@name` of a request in the imported file to the name that links use for it, such as `r3`. */
  readonly requests = new Map<string, string>();
  /** The names in `given` that the file has asked for. */
  readonly used = new Set<string>();
  #samples = 0;
  #expansions = 0;

  /** @param given the variables from an environment file or the command line. They override the file's own definitions. */
  constructor(
    readonly given: ReadonlyMap<string, string>,
    readonly notes: Notes,
  ) {}

  /**
   * Replaces each variable in the text with its value, or with a link to an earlier answer. @throws Error if the variables are
   * circular or grow too large.
   */
  expand(text: string, depth = 0): string {
    const pieces = text.split(VARIABLE);
    if (depth > MAX_DEPTH || (this.#expansions += pieces.length) > MAX_EXPANSIONS)
      throw new Error('the variables refer to each other in a circle, or too often');
    let expanded = '';
    for (const [place, piece] of pieces.entries()) {
      expanded += place % 2 === 0 ? withoutLinks(piece) : this.valueOf(piece.trim(), depth);
      if (expanded.length > MAX_LENGTH)
        throw new Error(`a text is longer than ${MAX_LENGTH >> 20} MiB with its variables`);
    }
    return expanded;
  }

  /**
   * Like `expand`, but replaces each link with its default value. It is for text that cannot hold links, such as a login that
   * gets encoded in base64.
   */
  plain(text: string): string {
    return Buffer.from(
      fillLinks({ method: 'POST', path: '/', body: this.expand(text) }, []).body,
      'latin1',
    ).toString();
  }

  valueOf(name: string, depth = 0): string {
    const known = this.#definition(name);
    const assigned =
      this.assigned.get(name) ?? (known === undefined ? undefined : this.expand(known, depth + 1));
    if (assigned !== undefined) return assigned;
    if (name.startsWith('$')) return this.#generated(name);
    const [, request = '', part, path = ''] = OF_ANSWER.exec(this.#inFull(name)) ?? [];
    const fields = (part === 'headers' ? path.toLowerCase() : path.replace(/^[$*]/, ''))
      .split(/[.[\]'"]+/)
      .filter((field) => field !== '');
    if (this.requests.has(request) && fields.every((field) => /^[\w$@-]+$/.test(field)))
      return `{{${[this.requests.get(request), part, ...fields].join('.')}}}`;
    if (
      known === undefined &&
      this.defined.has(name) &&
      !/token|id$|slug|key/i.test(name) &&
      credentialFor(name) === undefined
    )
      return '';
    this.notes.add(
      'these variables have no value, so they get a sample or the field of that name in an earlier answer (--variable sets one)',
      name,
    );
    return this.byName(fields.at(-1) ?? name);
  }

  /** httpyac writes `login.token` for `login.response.body.token`. */
  #inFull(name: string): string {
    const [request = ''] = name.split('.');
    const isShort = name !== request && this.requests.has(request) && !OF_ANSWER.test(name);
    return isShort ? name.replace('.', '.response.body.') : name;
  }

  byName(name: string): string {
    return (
      credentialFor(name) ??
      `{{${linkName(name)}${/token|jwt/i.test(name) ? '|token|accessToken' : /id$/i.test(name) ? '|id' : ''}}}`
    );
  }

  /** A sample for a variable whose value a script computes. The kind of sample is guessed from the name. */
  sampleFor(name: string): string {
    return this.#generated(`$${name}`);
  }

  givenValue(name: string): string | undefined {
    if (this.given.has(name)) this.used.add(name);
    return this.given.get(name);
  }

  has(name: string): boolean {
    return this.assigned.has(name) || this.#definition(name) !== undefined;
  }

  /** A number that differs at each call. */
  unique(): number {
    return (this.#samples += 1);
  }

  /** Splits a URL of the file. A variable without a value at its start stands for the address of the service. */
  address(url: string): Pick<RequestLine, 'path' | 'route'> & { readonly host: string } {
    const [start = '', name = ''] = /^(?:\w+:\/\/)?\{\{\s*([^{}]*?)\s*\}\}(?::[^/]*)?/.exec(url) ?? [];
    const isUnknown = start !== '' && !this.has(name) && !OF_ANSWER.test(name);
    if (isUnknown)
      this.notes.add(
        'these addresses have no value, so the paths get no prefix (--variable NAME=http://localhost/api sets one)',
        name,
      );
    const rest = (isUnknown ? url.slice(start.length).replace(/^(?!\/)/, '/') : url).replace(/#.*/s, '');
    const expanded = this.expand(rest).trim();
    const [, host = '', path = ''] = expanded.startsWith('{{')
      ? ['', '', expanded]
      : (/^(?:\w+:\/\/)?(?:[^/?@]*@)?([^/?]*)(.*)$/s.exec(expanded) ?? []);
    const route = path.replace(/\{\{(?:[^{}|]*\.)?([\w-]+)(?:\|[^{}]*)?\}\}/g, ':$1').replace(/\?.*/s, '');
    return {
      host,
      path: path.replace(/^(?!\/|\{\{)/, '/'),
      ...(/^\/[!-z]*$/.test(route) && route.includes('/:') && { route }),
    };
  }

  /**
   * The value of a variable. An empty value counts as undefined, because an exported environment has empty strings in place of
   * its tokens.
   */
  #definition(name: string): string | undefined {
    return this.givenValue(name) || this.defined.get(name) || undefined;
  }

  #generated(name: string): string {
    const number = this.unique();
    if (/^\$(?:dotenv|processEnv|env\.|auth|aad|oidc)/.test(name)) {
      this.notes.add('no secret is read for these variables (--variable sets one by its last word)', name);
      const word = /[\w-]*$/.exec(name)?.[0] ?? '';
      return this.given.has(word) ? withoutLinks(this.givenValue(word) ?? '') : this.byName(word);
    }
    if (/[gu]uid/i.test(name)) return sampleUuid(number);
    if (/iso|date/i.test(name)) return SAMPLE_TIME;
    if (/timestamp/i.test(name)) return String(Date.parse(SAMPLE_TIME) / 1_000 + number);
    if (/mail/i.test(name)) return `user${number}@example.com`;
    if (/int|float|price|amount/i.test(name))
      return String(Math.max(number, Number(/-?\d+/.exec(name)?.[0] ?? 0)));
    if (/bool/i.test(name)) return 'true';
    return /password/i.test(name)
      ? `Secret-pass-${number}`
      : /url/i.test(name)
        ? `https://example.com/${number}`
        : `sample${number}`;
  }
}
