/** What the tokens of a statement say about its tables, writes and locks. It knows no catalog, and parses no expression. */

import { isBlank, tokensOf, valueOf, type Token } from './sql-tokens.js';

/** A token that is no blank. The parts of a name such as `public.users` are one term. */
export interface Term {
  readonly type: Token['type'];
  /** For a name with several parts, the last one. */
  readonly value: string;
  /** The part before that. */
  readonly owner?: string;
  /** The value of a mark or of a single word. It is empty for all others, so that no name or string is taken for a keyword. */
  readonly key: string;
}

type Write = 'insert' | 'update' | 'delete' | 'merge' | 'truncate';

/** A name that stands where a table or a function can. */
export interface Mention {
  readonly schema: string | undefined;
  readonly name: string;
  /** Undefined where no table can stand. */
  readonly use: Write | 'read' | undefined;
  /** Whether a parenthesis follows, with arguments or columns. */
  readonly isCall: boolean;
}

const BEFORE_TABLE = /^(?:from|join|into|table|using|copy|lock|view|concurrently)$/;
const FILLER = /^(?:only|table|lateral|concurrently)$/;
const AFTER_TABLES = /^(?:select|with|where|set|values|group|order|returning|window|for|;)$/;
/** In the arguments of these functions, `from` names no table. */
const WITH_FROM = /^(?:extract|substring|trim|overlay)$/;
/** `set` follows `update` within this number of terms, also where a function builds the table's name. */
const MAX_TERMS_TO_SET = 12;

export const isName = (term: Pick<Term, 'type'> | undefined): boolean =>
  term?.type === 'word' || term?.type === 'name';

export function termsOf(sql: string): readonly Term[] {
  const terms: Term[] = [];
  for (const token of tokensOf(sql)) {
    if (isBlank(token)) continue;
    const { type } = token;
    const value = valueOf(token);
    const owner = isName(token) && terms.at(-1)?.key === '.' ? terms.at(-2) : undefined;
    if (owner !== undefined && isName(owner))
      terms.splice(-2, 2, { type: 'name', value, owner: owner.value, key: '' });
    else terms.push({ type, value, key: type === 'word' || type === 'mark' ? value : '' });
  }
  return terms;
}

/** The keywords and marks with spaces between them, and `?` for each other term. Patterns of keywords are matched against it. */
export function outlineOf(terms: readonly Term[]): string {
  return terms.map(({ key }) => key || '?').join(' ');
}

/** The kinds of the writes in a statement, also in its `with` clauses and in the body of a function. */
export function writesIn(terms: readonly Term[]): readonly Write[] {
  return terms.flatMap((_, place) => writeAt(terms, place) ?? []);
}

export function locksRows(terms: readonly Term[]): boolean {
  return / for (?:no key |key )?(?:update|share)\b/.test(outlineOf(terms));
}

export function mentionsIn(terms: readonly Term[]): readonly Mention[] {
  const mentions: Mention[] = [];
  /** For each open parenthesis: the word before it, and the use of a name after a comma. */
  const levels: { readonly opener: string; listed?: Mention['use'] }[] = [{ opener: '' }];
  let next: Mention['use'];
  for (const [place, term] of terms.entries()) {
    const { key, value: name, owner: schema } = term;
    const before = terms[place - 1]?.key ?? '';
    const level = levels.at(-1) ?? { opener: '' };
    if (key === '(') levels.push({ opener: before });
    if (key === ')') levels.pop();
    if (next !== undefined && (FILLER.test(key) || (key === '(' && before !== 'using'))) continue;
    const isCall = terms[place + 1]?.key === '(';
    const use = next;
    if ((use !== undefined || isCall) && isName(term) && !AFTER_TABLES.test(key))
      mentions.push({ schema, name, use, isCall });
    const isOperator = key === 'from' && (before === 'distinct' || WITH_FROM.test(level.opener));
    next = writeAt(terms, place) ?? (BEFORE_TABLE.test(key) && !isOperator ? 'read' : undefined);
    const isOrdinality = key === 'with' && terms[place + 1]?.key === 'ordinality';
    if (next !== undefined || (AFTER_TABLES.test(key) && !isOrdinality)) level.listed = next;
    if (key === ',') next = level.listed;
  }
  return mentions;
}

/** The write whose table follows this term. */
function writeAt(terms: readonly Term[], place: number): Write | undefined {
  const key = terms[place]?.key;
  const before = terms[place - 1]?.key ?? '';
  if (key === 'into' && (before === 'insert' || before === 'merge')) return before;
  if (key === 'from' && before === 'delete') return before;
  if (key === 'truncate') return key;
  if (key !== 'update' || /^(?:for|key|on)$/.test(before)) return undefined;
  return terms.slice(place, place + MAX_TERMS_TO_SET).findIndex((each) => each.key === 'set') > 1
    ? key
    : undefined;
}
