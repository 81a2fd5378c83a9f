/**
 * Buggify (FoundationDB): rare points in the code where a simulator may force an unusual but legal behaviour. See
 * `Turn.bend`.
 *
 * The name of a point says what happens there when the simulator chooses it. The behaviour must be legal: a shorter
 * message, an earlier timeout, a refusal that every client must handle anyway.
 */

/** @opaque */
export type Buggifier = (point: string) => boolean;

/**
 * Tells whether the simulator forces the unusual behaviour at this point of the code. Pass the `bend` of the turn. It is always
 * false in production.
 */
export function buggify(bend: Buggifier | undefined, point: string): boolean {
  return bend !== undefined && bend(point);
}
