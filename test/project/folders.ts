/**
 * The source folders by product, in the order of their imports. A folder imports only itself and earlier ones. It includes the
 * subfolders that are not listed.
 */

export const PRODUCTS = ['framework', 'store', 'tester', 'tools'] as const;
export type Product = (typeof PRODUCTS)[number];

const CORE_FRAMEWORK = 'data machine collections clock raft health versions replicated wal';
const CORE_STORE = `wire/fields.ts keys operations entities workflows script partition leases wire/values.ts wire/schema planner placement
  transactions watches messages wire settings actors node feed backup recovery`;

const SIM_FRAMEWORK = `check scenario world workload faults schedule trace story/rows.ts system check/history-files story costs recording sweep shrink hand why
  explore arbitraries replicated live`;

const ADAPTER = 'libraries support tls host storage transport upgrades recorder';
const SERVICE = 'modules http security live effects client machine-clients machines sweep check';
const STORE = `protocol browser client node-host.ts observe ranges watches backups recovery
  upgrades retention service rest grpc/messages endpoints replicated grpc
  threads live . embedded simulated`;

function under(part: string, names: string): readonly string[] {
  return names.split(/\s+/).map((name) => (name === '.' ? part : `${part}/${name}`));
}

/**
 * The framework comes first, so it imports no other product. The tester comes before the store, which tests its own nodes as
 * programs. The viewer's logic comes before the store's server, which serves it. The command line comes last, so nothing imports it.
 */
const ORDER: readonly (readonly [Product, readonly string[]])[] = [
  [
    'framework',
    [
      ...under('core', CORE_FRAMEWORK),
      ...under('sim', SIM_FRAMEWORK),
      ...under('runtime-node/adapter', ADAPTER),
      ...under('runtime-node/service', SERVICE),
    ],
  ],
  [
    'tester',
    [
      ...under('sim/tester', 'protocols processes comparison'),
      ...under('runtime-node/tester', '. requests/recording init'),
    ],
  ],
  ['store', [...under('core', CORE_STORE), 'sim/store']],
  ['tools', ['sim/page']],
  ['store', under('runtime-node/store', STORE)],
  [
    'tools',
    [
      ...under('runtime-node/tools', 'systems gallery exercises page'),
      ...under('runtime-node/cli', 'shared data cluster sim .'),
    ],
  ],
];

export const FOLDERS: readonly string[] = ORDER.flatMap(([, folders]) => folders);

/** The store's folders without source files. */
const STORE_FILES = under('runtime-node', 'grpc deploy');

/** The entry that exports names of several products, although it lies in the folder of one. */
const MIXED_ENTRY = 'sim/arbitraries/index.ts';

/** The innermost listed folder of a file or a folder; undefined for none. */
export function folderOf(path: string): string | undefined {
  return FOLDERS.filter((folder) => `${path}/`.startsWith(`${folder}/`)).sort(
    (a, b) => b.length - a.length,
  )[0];
}

/**
 * What no listed folder has, such as an entry or an example, belongs to the tools.
 *
 * @param file a source file or folder, from the root of the repository. Its built form in `dist` has the same product.
 */
export function productOf(file: string): Product {
  const source = file.replace(/^dist\//, '').replace(/\.js$/, '.ts');
  if (STORE_FILES.includes(source)) return 'store';
  const folder = source === MIXED_ENTRY ? undefined : folderOf(source);
  return ORDER.find(([, folders]) => folders.some((each) => each === folder))?.[0] ?? 'tools';
}

/** All that the client may load of the runtime and of the store's node. */
export const CLIENT_MAY_LOAD: readonly string[] = [
  ...under(
    'core',
    `${CORE_FRAMEWORK} keys operations entities workflows script partition placement transactions watches wire`,
  ),
  ...under(
    'runtime-node/adapter',
    'libraries/blake3.ts libraries/encoding.ts libraries/string-width.ts support tls',
  ),
  ...under('runtime-node', 'service/client service/machine-clients store/protocol store/client client'),
];
