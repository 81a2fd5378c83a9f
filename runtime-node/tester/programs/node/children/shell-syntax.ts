/**
 * Parses the simple part of the `sh` language: words, quotes, variables, redirections, pipes, and lists with `;`, `&&` and `||`.
 * Any other syntax is reported by name, and never misread.
 */

export type Part =
  | { readonly type: 'Text'; readonly text: string; readonly isQuoted: boolean }
  | { readonly type: 'Variable'; readonly name: string; readonly isQuoted: boolean };
export type Word = readonly Part[];

export type Redirection =
  | { readonly type: '<' | '>' | '>>'; readonly fd: number; readonly file: Word }
  | { readonly type: 'Copy'; readonly fd: number; readonly from: number };

export interface SimpleCommand {
  readonly assignments: readonly (readonly [name: string, value: Word])[];
  readonly words: readonly Word[];
  readonly redirections: readonly Redirection[];
}

export interface Pipeline {
  /** The operator before this pipeline. */
  readonly after: ';' | '&&' | '||';
  readonly commands: readonly SimpleCommand[];
}

export type Parsed =
  | { readonly type: 'Script'; readonly pipelines: readonly Pipeline[] }
  /** A syntax error, which `sh` rejects too. */
  | { readonly type: 'Wrong'; readonly problem: string }
  | { readonly type: 'Unsupported'; readonly syntax: string };

type Problem = Exclude<Parsed, { type: 'Script' }>;
type Token = string | Word;

const OPERATOR = /&&|\|\||[;|\n]|[0-2]?(?:>&[12](?![^\s;|&])|>>|>(?![&|])|<(?![<&>]))/y;
const OTHER_OPERATOR = /\d*(?:<<|<&|<>|>&|>\|)|\d+[<>]|[&()]/y;
const BLANK = /(?:[ \t]|\\\n)+|#[^\n]*/y;
const VARIABLE = /\$(?:([A-Za-z_]\w*|\?)|\{([A-Za-z_]\w*)\})/y;
const OTHER_EXPANSION = /`|\$[({\d@*#$!'-]/y;
const AS_WRITTEN = /\$\((?:[^()]|\([^()]*\))*\)|\$\{[^}]*\}|`[^`]*`|[$`]|\\(?=[\w.@])/y;
const KEYWORDS = /^(if|then|else|elif|fi|for|while|until|do|done|case|esac|function|time|[{}!]|\[\[)$/;

export function parseShell(line: string): Parsed {
  const tokens = tokensOf(line);
  if ('type' in tokens) return tokens;
  const pipelines: Pipeline[] = [];
  let after: Pipeline['after'] = ';';
  let commands: SimpleCommand[] = [];
  for (let at = 0; at < tokens.length || after !== ';' || commands.length > 0; at += 1) {
    const start = at;
    while (at < tokens.length && !isSeparator(tokens[at])) at += 1;
    const separator = tokens[at] as string | undefined;
    if (at === start && separator === '\n') continue;
    if (at === start) return unexpected(separator);
    const command = commandOf(tokens.slice(start, at), separator);
    if ('type' in command) return command;
    commands.push(command);
    if (separator === '|') continue;
    pipelines.push({ after, commands });
    after = separator === '&&' || separator === '||' ? separator : ';';
    commands = [];
  }
  return { type: 'Script', pipelines };
}

function isSeparator(token: Token | undefined): boolean {
  return typeof token === 'string' && !/[<>]/.test(token);
}

function unexpected(token: string | undefined): Problem {
  const what = token === undefined ? 'end of file' : token === '\n' ? 'newline' : `"${token}"`;
  return { type: 'Wrong', problem: `${what} unexpected` };
}

function commandOf(tokens: readonly Token[], separator: string | undefined): SimpleCommand | Problem {
  const assignments: [string, Word][] = [];
  const words: Word[] = [];
  const redirections: Redirection[] = [];
  for (let at = 0, token; (token = tokens[at]) !== undefined; at += 1) {
    if (typeof token === 'string') {
      const [, digit, type = '', from] = /^(\d)?(>>|[<>])(?:&(\d))?$/.exec(token) ?? [];
      const fd = Number(digit ?? (type === '<' ? 0 : 1));
      const file = from === undefined ? tokens[(at += 1)] : [];
      if (typeof file !== 'object') return unexpected(file ?? separator);
      redirections.push(
        from === undefined ? { type: type as '<', fd, file } : { type: 'Copy', fd, from: Number(from) },
      );
      continue;
    }
    const [first] = token;
    const text = first?.type === 'Text' && !first.isQuoted && words.length === 0 ? first.text : '';
    if (token.length === 1 && KEYWORDS.test(text)) return { type: 'Unsupported', syntax: text };
    const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(text) ?? [];
    if (name === undefined) words.push(token);
    else assignments.push([name, [{ type: 'Text', text: value, isQuoted: false }, ...token.slice(1)]]);
  }
  return { assignments, words, redirections };
}

/**
 * Splits a line into operators and words.
 *
 * @param isLenient for a script that is only inspected. Every operator is a token, and expansions and the backslashes of Windows
 * paths stay as they are written.
 */
export function tokensOf(line: string, isLenient = false): Token[] | Problem {
  const tokens: Token[] = [];
  let at = 0;
  function take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = at;
    const found = pattern.exec(line) ?? undefined;
    if (found !== undefined) at = pattern.lastIndex;
    return found;
  }

  function word(): Word | Problem {
    const parts: Part[] = [];
    let isQuoted = false;
    function add(text: string, isLiteral: boolean): void {
      const last = parts.at(-1);
      if (last?.type === 'Text' && last.isQuoted === isLiteral)
        parts[parts.length - 1] = { ...last, text: last.text + text };
      else parts.push({ type: 'Text', text, isQuoted: isLiteral });
    }
    while (at < line.length && (isQuoted || !/[ \t\n;&|<>()]/.test(line.charAt(at)))) {
      const written = isLenient ? take(AS_WRITTEN) : undefined;
      if (written !== undefined) {
        add(written[0], isQuoted);
        continue;
      }
      const variable = take(VARIABLE);
      if (variable !== undefined) {
        parts.push({ type: 'Variable', name: variable[1] ?? variable[2] ?? '', isQuoted });
        continue;
      }
      const other = take(OTHER_EXPANSION);
      if (other !== undefined) return { type: 'Unsupported', syntax: other[0] };
      const escaped = take(isQuoted ? /\\[$`"\\\n]/y : /\\[^]/y)?.[0].charAt(1);
      if (escaped !== undefined) {
        if (escaped !== '\n') add(escaped, true);
        continue;
      }
      const character = line.charAt(at);
      at += 1;
      if (character === '"') {
        isQuoted = !isQuoted;
        add('', true);
      } else if (character === "'" && !isQuoted) {
        const text = take(/([^']*)'/y)?.[1];
        if (text === undefined) return UNTERMINATED;
        add(text, true);
      } else add(character, isQuoted);
    }
    return isQuoted ? UNTERMINATED : parts;
  }

  while (at < line.length) {
    if (take(BLANK) !== undefined) continue;
    const operator = take(OPERATOR)?.[0];
    const other = operator === undefined ? take(OTHER_OPERATOR)?.[0] : undefined;
    if (other !== undefined && !isLenient) return { type: 'Unsupported', syntax: other };
    const token = operator ?? other ?? word();
    if (typeof token === 'object' && 'type' in token) return token;
    tokens.push(token);
  }
  return tokens;
}

const UNTERMINATED: Problem = { type: 'Wrong', problem: 'Unterminated quoted string' };

type Variables = (name: string) => string;

/** The word as one text, as in an assignment. */
export function textOf(word: Word, valueOf: Variables): string {
  return word.map((part) => (part.type === 'Text' ? part.text : valueOf(part.name))).join('');
}

/** Expands a word into arguments. Blanks in an unquoted variable split them. */
export function fieldsOf(word: Word, valueOf: Variables): readonly string[] {
  const fields: string[] = [];
  let field: string | undefined;
  for (const part of word) {
    const text = textOf([part], valueOf);
    const isSplit = part.type === 'Variable' && !part.isQuoted;
    (isSplit ? text.split(/[ \t\n]+/) : [text]).forEach((piece, place) => {
      if (place > 0 && field !== undefined) fields.push(field);
      if (place > 0) field = undefined;
      if (piece !== '' || !isSplit) field = (field ?? '') + piece;
    });
  }
  return field === undefined ? fields : [...fields, field];
}

/** The character that would make a shell expand the word as a glob or a home folder. */
export function patternIn(word: Word, valueOf: Variables): string | undefined {
  const bare = word.map((part) => (part.isQuoted ? '_' : textOf([part], valueOf))).join('');
  return /[*?]|\[(?=.*\])|(?<=^|[=:])~|\{(?=.*(?:,|\.\.).*\})/s.exec(bare)?.[0];
}
