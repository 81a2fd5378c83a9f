/** The form of an admin key, and the header that carries it. No message here contains a key. */

/** The header's name, in HTTP and in the metadata of gRPC. */
export const ADMIN_KEY_HEADER = 'x-kahuna-admin-key';

const MIN_LENGTH = 32;
export const REMEDY = 'make one with `openssl rand -hex 32`';

/** Describes the problem with a key; undefined for a valid one. */
export function problemWithAdminKey(key: string): string | undefined {
  if (key.length < MIN_LENGTH)
    return `an admin key needs ${MIN_LENGTH} characters, but this one has ${key.length}: ${REMEDY}`;
  return /^[!-~][ -~]*[!-~]$/.test(key)
    ? undefined
    : `an admin key is printable ASCII without blanks around it: ${REMEDY}`;
}
