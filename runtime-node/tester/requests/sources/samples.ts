/** Values for fields of which a file gives only the name. */

const BY_NAME: readonly (readonly [RegExp, string])[] = [
  [/e-?mail/i, 'ann@example.com'],
  [/pass(?:word|wd|phrase)?(?:$|_|-|confirm)/i, 'Secret-pass-1'],
  [/user_?name|^login$|^handle$|nickname/i, 'annexample'],
];

export const SAMPLE_TIME = '2031-01-15T12:00:00.000Z';
export const SAMPLE_FILE = { filename: 'sample.txt', type: 'text/plain', value: 'A sample file.\n' };

/**
 * The sample for an email, password or user name field; undefined for other fields. It is constant, so that a login matches the
 * earlier sign-up.
 */
export function credentialFor(name: string): string | undefined {
  return BY_NAME.find(([pattern]) => pattern.test(name))?.[1];
}

export function sampleUuid(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;
}

/** Replaces the characters of a name that are not allowed inside a link (`{{name}}`). */
export function linkName(name: string): string {
  return name.replace(/[^\w-]/g, '_').replace(/^(?![A-Za-z_])/, '_');
}
