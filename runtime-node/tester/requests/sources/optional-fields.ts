/**
 * Finds the optional fields of a request body in an OpenAPI document. Each field gets a request of its own, because a service
 * refuses the whole request if one generated value is invalid.
 */

import { isRecord } from '../text.js';
import { credentialFor } from './samples.js';

/** The names that lead to a field. */
export type FieldPath = readonly string[];

/**
 * The fields that the body `full` has and the body `plain` lacks. Passwords, emails and user names are left out, because changing
 * them could break the login of later requests.
 */
export function addedFields(plain: unknown, full: unknown): readonly FieldPath[] {
  if (!isRecord(plain) || !isRecord(full)) return [];
  return Object.entries(full).flatMap(([name, value]) => {
    if (Object.hasOwn(plain, name)) return addedFields(plain[name], value).map((path) => [name, ...path]);
    return credentialFor(name) === undefined ? [[name]] : [];
  });
}

/** Returns the body `plain` with one field copied from the body `full`. */
export function withField(plain: unknown, full: unknown, [name, ...rest]: FieldPath): unknown {
  if (name === undefined || !isRecord(plain) || !isRecord(full)) return full;
  return { ...plain, [name]: withField(plain[name], full[name], rest) };
}
