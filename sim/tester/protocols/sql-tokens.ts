/**
 * Splits SQL into tokens by the lexical rules of Postgres. It takes any text, also a statement that is cut off: a string, a name or
 * a comment without its end lasts to the end of the text.
 */

export interface Token {
  /** A `name` is in double quotes. A `word` is a keyword, or a name without quotes. */
  readonly type: 'space' | 'comment' | 'string' | 'name' | 'word' | 'number' | 'parameter' | 'mark';
  readonly text: string;
}

const LETTER = String.raw`A-Za-z_\x80-\uffff`;
const STARTS: readonly (readonly [Token['type'], string])[] = [
  ['space', String.raw`\s+`],
  ['comment', String.raw`--[^\n]*|/\*`],
  ['string', String.raw`[Ee]?'|\$(?:[${LETTER}][\d${LETTER}]*)?\$`],
  ['name', '"'],
  ['word', String.raw`[${LETTER}][\d$${LETTER}]*`],
  ['number', String.raw`\d+(?:\.\d+)?(?:[eE][+-]?\d+)?`],
  ['parameter', String.raw`\$\d+`],
  ['mark', '::|[<>!]=|<>|[^]'],
];
const START = new RegExp(STARTS.map(([, source]) => `(${source})`).join('|'), 'y');
const MARKS = { comment: /\/\*|\*\//g, name: /""?/g, string: /''?/g, escaped: /\\[^]|''?/g };

/** The token that begins at a position within the text. */
export function tokenAt(sql: string, at: number): Token {
  START.lastIndex = at;
  const match = START.exec(sql) as RegExpExecArray;
  const [start] = match;
  const type = STARTS[match.indexOf(start, 1) - 1]?.[0] ?? 'mark';
  const isOpen = type === 'string' || type === 'name' || start === '/*';
  return { type, text: isOpen ? sql.slice(at, endOf(sql, start, at + start.length)) : start };
}

/** All tokens. The body of a function or of `do` is code, so its dollar quotes count as marks. */
export function tokensOf(sql: string): readonly Token[] {
  const tokens: Token[] = [];
  let isCodeNext = false;
  let tag: string | undefined;
  for (let at = 0; at < sql.length;) {
    let token = tokenAt(sql, at);
    if (tag !== undefined) {
      // The closing tag ends any token, also a word or a comment.
      const length = sql.slice(at, at + token.text.length + tag.length - 1).indexOf(tag);
      if (length > 0) token = { type: token.type, text: token.text.slice(0, length) };
      if (length === 0) {
        token = { type: 'mark', text: tag };
        tag = undefined;
      }
    } else if (isCodeNext && token.type === 'string' && token.text.startsWith('$')) {
      tag = tagOf(token.text);
      token = { type: 'mark', text: tag };
    }
    if (!isBlank(token)) isCodeNext = /^(?:as|do|plpgsql)$/i.test(token.text);
    tokens.push(token);
    at += token.text.length;
  }
  return tokens;
}

export const isBlank = ({ type }: Token): boolean => type === 'space' || type === 'comment';

/** A string or a name without its quotes, or a word in lower case. Postgres folds only the letters of ASCII. */
export function valueOf({ type, text }: Token): string {
  if (type === 'word') return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  if (type === 'name') return text.slice(1, -1).replaceAll('""', '"');
  if (type !== 'string') return text;
  if (text.startsWith('$')) return text.slice(tagOf(text).length, -tagOf(text).length);
  return text.slice(text.indexOf("'") + 1, -1).replaceAll("''", "'");
}

const tagOf = (text: string): string => text.slice(0, text.indexOf('$', 1) + 1);

function endOf(sql: string, start: string, from: number): number {
  if (start.startsWith('$')) {
    const end = sql.indexOf(start, from);
    return end < 0 ? sql.length : end + start.length;
  }
  const marks =
    MARKS[start === '/*' ? 'comment' : start === '"' ? 'name' : start === "'" ? 'string' : 'escaped'];
  marks.lastIndex = from;
  for (let depth = 1, mark; (mark = marks.exec(sql)?.[0]) !== undefined;) {
    if (mark === '/*') depth += 1;
    else if (mark === '*/' || mark.length === 1) depth -= 1;
    if (depth === 0) return marks.lastIndex;
  }
  return sql.length;
}
