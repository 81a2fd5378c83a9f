/**
 * The secrets in a file of keys, tokens or passphrases. People annotate such files, and an annotation is public: it must never count as a
 * secret. No message here shows a line.
 */

export interface Secret {
  /** The line number, from 1. */
  readonly line: number;
  readonly text: string;
}

export interface SecretFile {
  readonly secrets: readonly Secret[];
  /** The numbers of lines that were skipped as labels beside a key, although no `#` marks them as comments. */
  readonly skipped: readonly number[];
  /** True if several lines have words and none looks like a key, so that a title cannot be told from a passphrase. */
  readonly isAmbiguous: boolean;
}

const COMMENT = /^(#|;|\/\/|\/\*|<!--|(--|\*|rem)\s)/i;
/** `keys:`, `[production]`, `-----BEGIN KEY-----`, or a line of dashes. */
const HEADING = /:$|^\[.*\]$|^([-=*])\1\1.*\1$|^[^\p{L}\p{N}]*$/u;
/** A key after `name: ` or `NAME=`, or before a comment. */
const LABELLED =
  /^(?:[\w][\w .()-]{2,80}(?::\s+|=\s*))?(["']?)([\w+/-]{32,}={0,2})\1(?:\s+(?:#|;|\/\/|\().*)?$/;

export function secretsIn(text: string): SecretFile {
  const lines = text
    .split(/\r\n?|\n/)
    .map((one, i) => ({ line: i + 1, text: one.trim() }))
    .filter((one) => !isComment(one.text) && !HEADING.test(one.text))
    .map((one) => ({ line: one.line, text: LABELLED.exec(one.text)?.[2] ?? one.text }));
  const keys = lines.filter((one) => !isWords(one.text));
  if (keys.length === 0)
    return {
      secrets: lines,
      skipped: [],
      isAmbiguous: lines.length > 1 && lines.some((one) => /\s/.test(one.text)),
    };
  return {
    secrets: keys,
    skipped: lines.filter((one) => isWords(one.text)).map(({ line }) => line),
    isAmbiguous: false,
  };
}

/** A key in base64 may begin with two slashes. */
function isComment(line: string): boolean {
  const isBase64 = line.length % 4 === 0 && /^\/\/[A-Za-z\d+/]{30,}={0,2}$/.test(line);
  return COMMENT.test(line) && !isBase64;
}

/** Whether a line looks like a title rather than a secret, such as `Keys of 2026` or `production-backup-keys`. */
function isWords(line: string): boolean {
  const parts = line.split(/[-_.]/);
  const words = parts.filter((part) => /^(\p{Lu}?\p{Ll}+|\p{Lu}+)$/u.test(part) && /[^a-f]/i.test(part));
  return (
    /\s/.test(line) ||
    (words.length >= 3 && parts.every((part) => part.length <= 16) && 2 * words.length > parts.length)
  );
}

/** The secret of a file that holds only one, which may be wrapped over several lines. */
export function wholeSecret({ secrets }: SecretFile): string {
  return secrets.map(({ text }) => text).join('\n');
}

export function whyAmbiguous(file: string): string {
  return `${file} has several lines of words, so a title cannot be told from a key: put # before titles, or put a key of \`openssl rand -hex 32\` first`;
}

/** The warning about lines that were skipped as labels; undefined if there are none. */
export function warningOfSkipped(file: string, { skipped }: SecretFile): string | undefined {
  if (skipped.length === 0) return undefined;
  return `${file}, line ${skipped.join(', ')}: words beside a key count as a label, and not as a key. Put # before a label`;
}
