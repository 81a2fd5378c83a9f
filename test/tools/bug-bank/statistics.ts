/** The statistics of the results. */

/** The median, where a miss (undefined) takes for ever. Undefined when that is a miss. */
export function medianOf(values: readonly (number | undefined)[]): number | undefined {
  return values.filter((value) => value !== undefined).sort((a, b) => a - b)[values.length >>> 1];
}

/** Wilson's score interval for a share, with a confidence of 95 %. */
export function intervalOf(hits: number, size: number): readonly [number, number] {
  const z = 1.96;
  const middle = (hits + z ** 2 / 2) / (size + z ** 2);
  const half = (z * Math.sqrt((hits * (size - hits)) / size + z ** 2 / 4)) / (size + z ** 2);
  return [Math.max(0, middle - half), Math.min(1, middle + half)];
}
