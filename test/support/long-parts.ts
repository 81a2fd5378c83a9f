/** The parts of the long tier. Each is a mode of Vitest, such as `long-upgrades`, and takes at most 15 minutes on two cores. */

/** A file belongs to the first part whose pattern matches its path. */
const PARTS: Readonly<Record<string, RegExp>> = {
  'long-used-data': /^test\/upgrades\/used\//,
  'long-old-data': /^test\/upgrades\/(folders|conversion|killed|machines\.old)/,
  'long-rolling-upgrades': /^test\/upgrades\/(rolling-upgrade|runs|workflows)/,
  'long-upgrades': /^test\/upgrades\//,
  'long-guides': /^test\/(guides|project|runtime-node\/deploy)\//,
  'long-services': /^test\/integration\/(replicated|stopped-code|machine-heap|self-restart)/,
  'long-processes': /^test\/integration\//,
  'long-tester': /^test\/(runtime-node|sim)\/tester\//,
  'long-tools': /^test\/runtime-node\/(cli|tools)\//,
  'long-runtime': /^test\/runtime-node\//,
  'long-limits': /^test\/sim\/store\/limit-goals/,
  'long-scenarios': /^test\/sim\/store\/(trace|shrink)\//,
  'long-models': /^test\/sim\/store\/(models\/|commit-steps)/,
  'long-store': /^test\/sim\/store\//,
  'long-simulator': /^test\/(sim|machines)\//,
  'long-bank': /^test\/tools\//,
  'long-core': /^test\//,
};

export const LONG_PARTS: readonly string[] = Object.keys(PARTS);

export function longPartOf(file: string): string | undefined {
  return LONG_PARTS.find((part) => PARTS[part]?.test(file));
}
