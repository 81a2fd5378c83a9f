/**
 * The values that the systems of this process have taken from the shell and from `.env` files. It is the filter of `support/hiding.ts`.
 *
 * A mark has the name of the variable. If one name has several values, each gets a short hash too, so that a mark does not depend
 * on the order in which systems were defined.
 */

import { createHash } from 'node:crypto';
import { addFilter, type Filter } from '../hiding.js';
import { byteHider, listedBytes, revealedBytes } from './private-bytes.js';
import {
  pieceHider,
  revealedPieces,
  sourceOfSignature,
  sourcesOfValues,
  type Source,
} from './private-pieces.js';
import { hasMarks, hider, passwordIn, revealed, SIGNATURE, type PrivateValues } from './private-values.js';
import { ShellValues } from './shell-values.js';

/**
 * - `marked`: a request file has marks for it, so it is always hidden.
 * - `private`: it is hidden, unless it is ordinary or the project has published it.
 * - `public`: it is never hidden. It can fill a mark from a computer where the same variable was private.
 */
export type Privacy = (typeof PRIVACIES)[number];
const PRIVACIES = ['public', 'private', 'marked'] as const;

/** What one process knows, as JSON for another. */
export interface Knowledge {
  readonly values: readonly (readonly [name: string, value: string, privacy: Privacy])[];
  readonly published: readonly (readonly [place: string, text: string])[];
}

/** A word, a short number, an IP address, or a URL that has only a host. */
const ORDINARY =
  /^(?:.{0,3}|[A-Za-z][a-z]{0,10}|[A-Z]{0,11}|\d{1,5}|\d{1,3}(?:\.\d{1,3}){1,3}|\w+:\/\/[\w.-]+(?::\d+)?\/?)$/;
/** The report of a run follows the run, so only the newest tokens matter. */
const MAX_CUT_TOKENS = 2_000;

export class KnownValues implements Filter {
  readonly shell: ShellValues = new ShellValues((value) => ORDINARY.test(value));
  readonly #byName = new Map<string, Map<string, Privacy>>();
  readonly #published = new Map<string, string>();
  /** Each token has its source once it was examined, or null if no private value has signed it. */
  readonly #cutTokens = new Map<string, Source | null | undefined>();
  #hide: ((text: string) => string) | undefined;
  #hasPrivate = false;
  #isInUse = false;

  constructor(readonly onFirst: (filter: Filter) => void = () => undefined) {}

  add(values: Iterable<readonly [name: string, value: string]>, privacy: Privacy): void {
    for (const [given, value] of values) {
      const name = given.replace(/[^\w~]/g, '_');
      const known = this.#byName.get(name) ?? new Map<string, Privacy>();
      const before = known.get(value);
      const isNew = before === undefined || PRIVACIES.indexOf(before) < PRIVACIES.indexOf(privacy);
      if (!isNew || (privacy !== 'marked' && ORDINARY.test(value))) continue;
      this.#use();
      this.#byName.set(name, known.set(value, privacy));
      this.#hasPrivate ||= privacy !== 'public';
      for (const token of this.#cutTokens.keys()) this.#cutTokens.set(token, undefined);
      this.#hide = undefined;
      // A report may shorten the URL, and an error may have only its password.
      const password = passwordIn(value);
      if (password !== undefined)
        this.add([[`${name}~password`, password]], privacy === 'public' ? privacy : 'private');
    }
  }

  /** Each of these variables becomes private when `notice` finds its value. */
  noteShell(env: Readonly<Record<string, string | undefined>>): void {
    this.#use();
    this.shell.note(env);
  }

  readonly notice = (text: string): boolean => {
    for (const [name, value] of this.shell.takeFrom(`${text}\n${listedBytes(text)}`))
      if (!this.#entries().some((known) => known.value === value && known.privacy !== 'public'))
        this.add([[name, value]], 'private');
    return this.#hasPrivate;
  };

  #use(): void {
    if (!this.#isInUse) this.onFirst(this);
    this.#isInUse = true;
  }

  knowledge(): Knowledge {
    return {
      values: [...this.#byName].flatMap(([name, known]) =>
        [...known].map((each) => [name, ...each] as const),
      ),
      published: [...this.#published],
    };
  }

  learn({ values, published }: Knowledge): void {
    for (const [name, value, privacy] of values) this.add([[name, value]], privacy);
    for (const [place, text] of published) this.publish(place, text);
  }

  /** Notes a text that is committed with the project, such as its code. A value in it is no secret. */
  publish(place: string, text: string): void {
    this.#published.set(place, text);
    this.#hide = undefined;
  }

  /** Notes data that the network is about to cut. A signature is recognized only beside what it signs. */
  noteCut(data: string): void {
    if (!this.#hasPrivate) return;
    for (const [token] of data.matchAll(SIGNATURE)) {
      const source = this.#cutTokens.get(token);
      if (!this.#cutTokens.delete(token)) this.#hide = undefined;
      this.#cutTokens.set(token, source);
      if (this.#cutTokens.size > MAX_CUT_TOKENS)
        this.#cutTokens.delete(this.#cutTokens.keys().next().value ?? '');
    }
  }

  readonly hide = (text: string): string => (this.#hasPrivate ? (this.#hide ??= this.#hider())(text) : text);

  readonly reveal = (text: string): string => {
    if (!hasMarks(text)) return text;
    for (const [name, hash] of namesInMarks(text)) {
      const value = this.shell.all.get(name);
      const isMeant = hash === undefined ? !this.#byName.has(name) : hash === hashOf(value ?? '');
      if (value !== undefined && isMeant) this.add([[name, value]], 'private');
    }
    const values: PrivateValues = new Map(
      this.#entries().flatMap(({ name, hashed, value }) => [
        [name, value],
        [hashed, value],
      ]),
    );
    const revealPieces = (marked: string): string => revealedPieces(marked, values);
    return revealed(revealPieces(revealedBytes(text, values)), values, revealPieces);
  };

  #entries(): readonly { name: string; hashed: string; value: string; privacy: Privacy }[] {
    return [...this.#byName].flatMap(([name, known]) =>
      [...known].map(([value, privacy]) => {
        const hashed = `${name}~x${hashOf(value)}`;
        return { name: known.size > 1 ? hashed : name, hashed, value, privacy };
      }),
    );
  }

  #hider(): (text: string) => string {
    const entries = this.#entries().filter(({ privacy }) => privacy !== 'public');
    const marked = new Set(entries.flatMap(({ value, privacy }) => (privacy === 'marked' ? value : [])));
    const values = new Map(entries.map(({ name, value }) => [name, value]));
    const published = [...this.#published.values()];
    const answers = new Map<string, boolean>();
    const isPublic = (text: string): boolean =>
      answers.get(text) ??
      answers
        .set(
          text,
          published.some((each) => each.includes(text)),
        )
        .get(text) === true;
    const isCommon = (value: string): boolean =>
      !marked.has(value) && (ORDINARY.test(value) || isPublic(value));
    const ofValues = sourcesOfValues(values, isCommon);
    const hideWhole = hider(values, isCommon, new Set(), pieceHider(ofValues, values, isPublic));
    for (const [token, source] of this.#cutTokens) {
      if (source !== undefined) continue;
      const withMark = hideWhole(token);
      this.#cutTokens.set(token, /:sha\d+-\w+>/.test(withMark) ? sourceOfSignature(token, withMark) : null);
    }
    const signatures = [...this.#cutTokens.values()].flatMap((source) => source ?? []);
    const hidePieces = pieceHider([...ofValues, ...signatures], values, isPublic);
    const hideBytes = byteHider(new Map([...values].filter(([, value]) => !isCommon(value))));
    return (text) => hidePieces(hideWhole(hideBytes(text)));
  }
}

function hashOf(value: string): string {
  return createHash('sha256').update(value).digest('hex').slice(0, 3);
}

/** The variables that the marks of a text name, also within encoded marks. */
function namesInMarks(text: string): readonly (readonly [name: string, hash: string | undefined])[] {
  return [...text.matchAll(/<private(?::(\w+)(?:~x(\w+))?|-[\w:-]*:([\w-]+)>)/g)].flatMap(
    ([, name, hash, encoded = '']) =>
      name === undefined
        ? namesInMarks(Buffer.from(encoded, 'base64url').toString())
        : [[name, hash] as const],
  );
}

export const KNOWN_VALUES: KnownValues = new KnownValues(addFilter);
