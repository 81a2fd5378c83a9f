/** Formats the problems of several nodes as one message, grouping nodes with the same problem. */

/** @param troubles the last problem of each endpoint. */
export function describeTroubles(troubles: ReadonlyMap<string, string>): string {
  const places = new Map<string, string[]>();
  for (const [endpoint, trouble] of troubles) {
    places.set(trouble, [...(places.get(trouble) ?? []), endpoint]);
  }
  return [...places].map(([trouble, endpoints]) => `${endpoints.join(', ')}: ${trouble}`).join('; ');
}
