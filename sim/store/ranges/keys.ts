/** The keys that clients use where there are ranges: a space needs several keys to be split more than once. */

/** The number of keys with a time to live. */
export const BUCKET_KEYS = 6;

export function plainKey(i: number): string {
  return `plain/k${i}`;
}
