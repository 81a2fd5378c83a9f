/** Lets a query of Prisma remember the source line that has made it. */

/** The key under which a process that records a story has a function that ties a callback to the present source lines. */
export const KEEP_ORIGIN = 'wavetank.keepOrigin';
/** The start of the function that makes Prisma's promises from a callback, in versions 5 to 7. */
const MAKES_PROMISE =
  /function\(([\w$]+)(?:,[\w$]+)?\)\{(?=let [\w$]+,[\w$]+=\([\w$]+=[\w$]+\)=>\{try\{return [^{}]{0,40}==="itx")/;

/**
 * A query of Prisma starts only when it is awaited. If a function returns it, as controllers of NestJS do, the user's line has left
 * the stack by then. So the query notes that line when it is made.
 */
export function withQueryOrigins(path: string, text: string): string {
  if (!/\/runtime\/(library|client)\./.test(path)) return text;
  return text.replace(MAKES_PROMISE, `$&$1=globalThis.process[Symbol.for("${KEEP_ORIGIN}")]?.($1)??$1;`);
}
