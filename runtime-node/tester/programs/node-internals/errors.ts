/** Node marks the errors that it makes with a private symbol. */

export function isErrorOfNode(error: Error): boolean {
  return Object.getOwnPropertySymbols(Object.getPrototypeOf(error) ?? {})
    .concat(Object.getOwnPropertySymbols(error))
    .some(({ description }) => description === 'kIsNodeError');
}
