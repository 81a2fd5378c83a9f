/** For a value that a test knows to exist. */
export function defined<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('the test expects a value here, but has undefined');
  return value;
}
