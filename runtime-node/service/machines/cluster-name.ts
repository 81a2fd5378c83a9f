/** The cluster's name in the folders and hellos of a user's machine. Those of another system, or of another kind, are refused. */

export const REPLICATED = 'replicated';

export function fullClusterName({
  cluster,
  system,
  kind,
}: Readonly<Record<'cluster' | 'system' | 'kind', string>>): string {
  return `${cluster}/${system}/${kind}`;
}
