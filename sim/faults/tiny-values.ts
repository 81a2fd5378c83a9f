/** The values with which a short run reaches a limit. The end of a limit's name gives its unit. */
export function tinyValuesByUnit(name: string): readonly number[] {
  return name.includes('Bytes') ? [1, 100, 1_000] : name.endsWith('Ms') ? [1, 30] : [1, 1, 2, 3];
}
