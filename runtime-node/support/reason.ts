/** The text of an error, for a message. */

/** What an error says, for the end of a sentence: whatever was thrown. */
export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
