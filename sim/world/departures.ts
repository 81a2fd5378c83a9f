/**
 * Carries the number of the trace line that sent a message from the `Send` effect to the event of its arrival. So a trace names
 * the sender also among equal messages. Only a recorder gives such numbers, and a machine never sees them.
 */

const lines = new WeakMap<object, number>();

/** Notes the line on a `Send` effect or a `MessageReceived` event, and returns that. */
export function withDeparture<Carrier extends object>(carrier: Carrier, line: number | undefined): Carrier {
  if (line !== undefined) lines.set(carrier, line);
  return carrier;
}

export function departureOf(carrier: object): number | undefined {
  return lines.get(carrier);
}
