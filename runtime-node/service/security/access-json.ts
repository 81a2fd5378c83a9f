/** Reads the JSON values of an access file. Each function throws `BadAccessFile`. */

/** An invalid access file. The message says what is wrong, and where. */
export class BadAccessFile extends Error {
  override readonly name = 'BadAccessFile';
}

export function objectOf(value: unknown, where: string): Readonly<Record<string, unknown>> {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isObject ? (value as Record<string, unknown>) : fail(`${where} must be an object`);
}

export function fieldsOf(
  value: unknown,
  where: string,
  known: readonly string[],
): Readonly<Record<string, unknown>> {
  const fields = objectOf(value, where);
  const unknown = Object.keys(fields).find((name) => !known.includes(name));
  if (unknown === undefined) return fields;
  return fail(`${where} has the unknown field ${JSON.stringify(unknown)}; known are ${known.join(', ')}`);
}

export function listOf(value: unknown, where: string): readonly unknown[] {
  if (value === undefined) return [];
  return Array.isArray(value) ? (value as readonly unknown[]) : fail(`${where} must be a list`);
}

export function textsOf(value: unknown, where: string): readonly string[] {
  return listOf(value, where).map((one) =>
    typeof one === 'string' ? one : fail(`${where} must be a list of texts`),
  );
}

export function fail(message: string): never {
  throw new BadAccessFile(message);
}
