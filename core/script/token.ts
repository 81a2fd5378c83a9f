/**
 * The tokens of the language.
 *
 * The grammar matches a token's `symbol`: a keyword in lower case, an operator as it is written, or the class of a literal or
 * name. Its `text` is its content, without quotes and with escapes decoded.
 */

export type TokenKind =
  | 'Keyword'
  | 'Identifier'
  | 'Integer'
  | 'Float'
  | 'String'
  | 'Placeholder'
  | 'Operator'
  | 'Comment'
  | 'Invalid'
  | 'End';

export interface Token {
  readonly kind: TokenKind;
  readonly symbol: string;
  readonly text: string;
  /** Where it stands, in UTF-16 units; `end` is the unit after its last one. */
  readonly start: number;
  readonly end: number;
  /** From 1. Only a string can end on a later line than it begins. */
  readonly line: number;
  readonly endLine: number;
}

/** The keywords of the language, which match in any letter case. All are reserved, except for those of `isUnreserved`. */
export const KEYWORDS = [
  ...['let', 'set', 'get', 'eset', 'eget', 'delete', 'del', 'edelete', 'edel', 'exists', 'eexists'],
  ...['extend', 'eextend', 'if', 'then', 'else', 'end', 'for', 'in', 'do', 'begin', 'commit', 'rollback'],
  ...['return', 'throw', 'sleep', 'nx', 'xx', 'ex', 'cmp', 'cmprev', 'norev', 'true', 'false', 'null'],
  ...['found', 'not', 'at', 'as', 'of', 'scan', 'escan', 'by', 'bucket', 'prefix', 'switch', 'case'],
] as const;

/** Whether a keyword may also be used as a name. */
export function isUnreserved({ symbol }: Token): boolean {
  return symbol === 'switch' || symbol === 'case';
}

/** The symbol of each keyword in the grammar. Two keywords have a short form. */
export const SYMBOL_OF_KEYWORD: ReadonlyMap<string, string> = new Map([
  ...KEYWORDS.map((word): [string, string] => [word, word]),
  ['del', 'delete'],
  ['edel', 'edelete'],
]);

/** Operators have one or two characters. */
export const OPERATORS: ReadonlySet<string> = new Set([
  ...['==', '<>', '!=', '<=', '>=', '&&', '||', '..'],
  ...['(', ')', '[', ']', '{', '}', ',', '+', '-', '*', '/', '=', '<', '>', '!'],
]);

/** Keywords with which a statement begins. */
export const STATEMENT_KEYWORDS = [
  ...['set', 'eset', 'get', 'eget', 'exists', 'eexists', 'delete', 'edelete', 'extend', 'eextend'],
  ...['scan', 'escan', 'let', 'if', 'for', 'begin', 'commit', 'rollback', 'return', 'throw', 'sleep'],
  'switch',
] as const;
