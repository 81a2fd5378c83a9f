/** Every planted bug that is shipped, with the sweep that measures it. Rare bugs get more seeds, and slow systems fewer. */

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../../runtime-node/adapter/support/package-folder.js';
import { loadSystem } from '../../../runtime-node/tools/systems/load-system.js';
import { chooseVariant, type AnySystem } from '../../../sim/index.js';
import { system as caspaxos } from '../../machines/caspaxos.js';
import { gossip } from '../../machines/gossip.js';
import { paxos } from '../../machines/paxos.js';
import { twoPhaseCommit } from '../../machines/two-phase-commit.js';
import { system as viewstamped } from '../../machines/viewstamped.js';

export interface PlantedBug {
  readonly name: string;
  /** The sweep has the seeds from 1 to this. */
  readonly seeds: number;
  /** For a bug that the default mix finds too seldom to be measured. */
  readonly profile?: string | undefined;
  /** Only failures of these properties count. By default all do that are not mistakes in the use of the simulator. */
  readonly breaks?: RegExp;
  /** @param folder is empty, and is removed after the sweep. */
  readonly load: (folder: string) => Promise<AnySystem> | AnySystem;
}

const EXAMPLES = join(packageFolder(), 'runtime-node/examples');
const WRONG_ANSWER = /linearizability|acknowledged value|position|the log/;

export const PLANTED_BUGS: readonly PlantedBug[] = [
  example('quorum-register', 240),
  example('primary-backup-log', 32),
  example('replicated-queue', 16),
  example('replicated-registry', 16),
  example('sharded-bank', 12),
  example('job-queue', 16),
  example('ledger', 16),
  example('rate-limiter', 16),
  example('lock-worker', 8, 'lock-worker/system.ts'),
  application(
    'bank/refused-credit-kept',
    /^(money is conserved)/,
    '!(message.result.ok && message.result.value)',
    '!message.result.ok',
  ),
  application(
    'bank/debited-twice',
    /^(no account is overdrawn|money is conserved)/,
    "state.balance += message.cents;\n        break;\n      case 'Close'",
    "state.balance += message.cents;\n        else if (state.closed) state.balance -= message.cents;\n        break;\n      case 'Close'",
  ),
  application(
    'orders/new-payment-key',
    /^(charged once if paid)/,
    "const paid = yield* call(payments.within(6_000), { type: 'charge', order: id, cents });",
    "const charge = { type: 'charge', order: id, cents } as const; let paid; do paid = yield* call(payments.within(800), charge); while (!paid.ok);",
    12,
    // With this line, all calls of an order have one key, so the loop is correct.
    /idempotencyKey: .*/,
  ),
  application(
    'orders/charge-not-voided',
    /^(charged once if paid)/,
    "yield* uncancellable(call(payments, { type: 'void', order: id, cents }));",
    '',
  ),
  application(
    'chat/newest-line-removed',
    /^(the newest line is the last)/,
    'state.lines.shift()',
    'state.lines.pop()',
    48,
  ),
  application(
    'chat/room-not-destroyed',
    /^(silent rooms are destroyed)/,
    'return destroy();',
    'return void (state.lines = []);',
  ),
  gallery('raft/vote-not-durable', 48),
  gallery('raft/vote-forgotten', 32),
  gallery('raft/duplicate-votes', 48),
  gallery('raft/old-term-commit', 48, 'shifting'),
  gallery('raft/always-truncate', 16),
  gallery('kafka-isr/kip-101', 32),
  gallery('kafka-isr/kip-279', 40, 'shifting'),
  gallery('kafka-isr/kafka-7128', 48, 'steps'),
  gallery('kafka-isr/kip-207', 32),
  gallery('kafka-isr/unclean-election', 16),
  gallery('redlock/wall-clock-expiry', 48),
  gallery('redlock/no-delayed-restart', 32),
  gallery('redlock/unlock-without-owner', 32),
  gallery('overload/retry-storm', 20),

  machine(
    'paxos/own-value',
    32,
    /^one decision/,
    paxos((_, own) => own),
  ),
  machine('two-phase-commit/early-vote', 60, /^nobody commits what another aborts/, twoPhaseCommit(true)),
  machine('gossip/forgets-restart', 16, /^nobody is believed to be ahead of itself/, gossip(true)),
  published(caspaxos, 'one-ballot', 16),
  published(caspaxos, 'promise-not-durable', 96, 'contention'),
  published(viewstamped, 'transfer-truncates', 64),
  published(viewstamped, 'view-not-durable', 64, 'shifting'),
  published(viewstamped, 'late-start-view', 64, 'shifting'),
];

/** These are also the templates of `wavetank new`. */
function example(name: string, seeds: number, file = `${name}.ts`): PlantedBug {
  return { name, seeds, load: () => loadSystem(join(EXAMPLES, file)) };
}

function gallery(name: string, seeds: number, profile?: string): PlantedBug {
  const [protocol = '', variant = ''] = name.split('/');
  const file = join(EXAMPLES, 'gallery', protocol, 'system.ts');
  return { name, seeds, profile, load: async () => chooseVariant(await loadSystem(file), variant) };
}

function machine(name: string, seeds: number, breaks: RegExp, system: object): PlantedBug {
  return { name, seeds, breaks, load: () => system as AnySystem };
}

function published(
  system: { readonly name: string },
  variant: string,
  seeds: number,
  profile?: string,
): PlantedBug {
  const load = (): AnySystem => chooseVariant(system as AnySystem, variant);
  return { name: `${system.name}/${variant}`, seeds, profile, breaks: WRONG_ANSWER, load };
}

/** The applications are correct, so the bug is planted in a copy. */
function application(
  name: string,
  breaks: RegExp,
  sound: string,
  planted: string,
  seeds = 12,
  keyLine: RegExp = /(?!)/,
): PlantedBug {
  const load = (folder: string): Promise<AnySystem> => {
    const file = join(EXAMPLES, 'applications', `${name.split('/')[0]}.ts`);
    const parts = readFileSync(file, 'utf8').split(sound);
    if (parts.length !== 2) throw new Error(`${file} must contain this exactly once: ${sound}`);
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(packageFolder(), join(folder, 'node_modules/wavetank'));
    for (const library of ['zod', 'fast-check'])
      symlinkSync(join(packageFolder(), 'node_modules', library), join(folder, 'node_modules', library));
    writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
    writeFileSync(
      join(folder, 'service.ts'),
      parts.join(planted).replace(keyLine, "idempotencyKey: 'perCall',"),
    );
    const system = readFileSync(file.replace(/ts$/, 'system.ts'), 'utf8');
    writeFileSync(join(folder, 'system.ts'), system.replace(/\.\/\w+\.js/, './service.js'));
    return loadSystem(join(folder, 'system.ts'));
  };
  return { name, seeds, breaks, load };
}
