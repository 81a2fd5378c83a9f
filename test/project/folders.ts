/** The order of the source folders. A folder imports only itself and earlier ones. It includes the subfolders that are not listed. */

const CORE_FRAMEWORK = 'data machine collections clock raft versions replicated wal';
const CORE_STORE = `wire/fields.ts keys operations entities workflows script partition leases wire/values.ts wire/schema planner placement
  transactions watches messages wire settings actors node feed backup recovery`;

const SIM_FRAMEWORK =
  'check scenario world workload faults schedule trace system protocols story costs comparison recording sweep shrink why explore arbitraries replicated processes';
const SIM_STORE = 'store page';

const RUNTIME_FRAMEWORK =
  'libraries support modules tls host storage transport upgrades recorder http security machines facts simulator simulator/requests/recording simulator/gallery';
const RUNTIME_STORE = `protocol browser client store/node-host.ts store/observe store/ranges store/watches store/backups store/recovery
  store/upgrades store/retention store/service store/rest store/grpc/messages store/endpoints store/replicated store/grpc
  store/threads store/live store store/embedded store/simulated exercises page cli/shared cli/data cli/cluster cli/sim cli`;

function under(part: string, names: string): readonly string[] {
  return names.split(/\s+/).map((name) => `${part}/${name}`);
}

export const FRAMEWORK: readonly string[] = [
  ...under('core', CORE_FRAMEWORK),
  ...under('sim', SIM_FRAMEWORK),
  ...under('runtime-node', RUNTIME_FRAMEWORK),
];

/** All of the framework comes first, so it imports nothing of the store. The command line comes last, so nothing imports it. */
export const FOLDERS: readonly string[] = [
  ...FRAMEWORK,
  ...under('core', CORE_STORE),
  ...under('sim', SIM_STORE),
  ...under('runtime-node', RUNTIME_STORE),
];

export type Product = 'framework' | 'store' | 'tester' | 'tools';

const TESTER: readonly string[] = [
  ...under('sim', 'protocols processes comparison'),
  ...under('runtime-node', 'facts simulator'),
];
const TOOLS: readonly string[] = [
  ...under('sim', 'page'),
  ...under('runtime-node', 'simulator/gallery exercises page cli examples embedded processes test'),
];
const ENTRY = /^(core|sim|sim\/arbitraries|runtime-node)\/(index|signature-types|deprecated|wavetank)\.ts$/;

/** @param file a source file, from the root of the repository. Its built form in `dist` has the same product. */
export function productOf(file: string): Product {
  const source = file.replace(/^dist\//, '').replace(/\.js$/, '.ts');
  const isIn = (folders: readonly string[]): boolean =>
    folders.some((folder) => source === folder || source.startsWith(`${folder}/`));
  if (ENTRY.test(source) || isIn(TOOLS)) return 'tools';
  if (isIn(under('runtime-node', 'simulator/sweep simulator/check'))) return 'framework';
  if (isIn(TESTER)) return 'tester';
  return isIn(FRAMEWORK) ? 'framework' : 'store';
}

/** All that the client may load of the runtime and of the store's node. */
export const CLIENT_MAY_LOAD: readonly string[] = [
  ...under(
    'core',
    `${CORE_FRAMEWORK} keys operations entities workflows script partition placement transactions watches wire`,
  ),
  ...under('runtime-node', 'libraries/blake3.ts support tls protocol client'),
];
