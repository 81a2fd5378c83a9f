/** Checks that the definitions of entities, effects and workflows have in common. */

export const ENTITY_NAME: RegExp = /^[\w-]{1,64}$/;

/** A misspelt field would be ignored, and with it a limit or a check. */
export function problemWithFields(definition: object, known: readonly string[]): string | undefined {
  const unknown = Object.keys(definition).find((field) => !known.includes(field));
  return unknown === undefined ? undefined : `unknown field "${unknown}"; the fields are ${known.join(', ')}`;
}

export function problemWithTypeName(name: unknown): string | undefined {
  return typeof name === 'string' && ENTITY_NAME.test(name)
    ? undefined
    : 'name must have 1 to 64 letters, digits, "-" and "_"';
}
