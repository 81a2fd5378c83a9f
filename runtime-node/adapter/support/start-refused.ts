/**
 * Thrown when a node cannot start for a reason that an operator can remove, such as a port in use or the data folder of another
 * cluster. The message has the cause and the remedy, so show it without a stack trace.
 */
export class StartRefused extends Error {
  override readonly name = 'StartRefused';
}
