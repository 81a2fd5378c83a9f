/** Reads the JSON object in the body of a node's response. */

export type Fields = Readonly<Record<string, unknown>>;

/** Returns undefined if the text is not a JSON object. */
export function parseObject(text: string): Fields | undefined {
  try {
    return asObject(JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function asObject(value: unknown): Fields | undefined {
  return typeof value === 'object' && value !== null ? (value as Fields) : undefined;
}

/** The message in a node's response to a request that it refused. */
export function messageIn(text: string, status: number): string {
  const message = parseObject(text)?.['message'];
  return typeof message === 'string' ? message : `HTTP status ${status}`;
}

/** The field by which an overloaded node says that it has executed nothing, and when to retry. */
export function retryAfterIn(fields: Fields | undefined): number | undefined {
  const ms = fields?.['retryAfterMs'];
  return typeof ms === 'number' && ms >= 0 ? ms : undefined;
}
