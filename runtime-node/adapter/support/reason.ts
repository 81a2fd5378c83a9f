/** The text of an error, for a message. */

/** The message of any thrown value, for the end of a sentence. */
export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
