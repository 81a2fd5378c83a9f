/** Fixed answers to questions about the computer: an idle Linux host with one core and 4 GiB. */

import { addressOf } from '../../kernel/network.js';
import { checkInteger } from '../arguments.js';
import { current } from '../process.js';
import { classified, type Module } from '../refusing.js';

const MIB = 2 ** 20;
export const EXEC_PATH = '/usr/local/bin/node';
export const USER_ID = 1_000;
export const TOTAL_BYTES = 4_096 * MIB;
export const FREE_BYTES = 3_072 * MIB;
export const MEMORY = {
  rss: 64 * MIB,
  heapTotal: 32 * MIB,
  heapUsed: 16 * MIB,
  external: 2 * MIB,
  arrayBuffers: MIB,
} as const;

/** Makes a function for each answer, which returns a copy of it. */
export function answering(answers: Module): Module {
  return Object.fromEntries(
    Object.entries(answers).map(([name, answer]) => [
      name,
      () => (typeof answer === 'object' ? structuredClone(answer) : answer),
    ]),
  );
}

const each = (names: string, value: unknown): Module =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, value]));
export const doingNothing = (names: string): Module => answering(each(names, undefined));
export const zeros = (names: string): Module => each(names, 0);

export const environment = (): NodeJS.ProcessEnv =>
  (current().emitter as { env?: NodeJS.ProcessEnv }).env ?? {};
const priority = (): { value: number } => ({ value: 0 });

function networkInterfaces(): Module {
  const { node } = current().kernel.network;
  const card = (address: string, mac: string, internal: boolean): object[] => [
    { address, netmask: '255.0.0.0', family: 'IPv4', mac, internal, cidr: `${address}/8` },
  ];
  return {
    lo: card('127.0.0.1', '00:00:00:00:00:00', true),
    eth0: card(addressOf(node), `02:00:0a:00:00:${node.toString(16).padStart(2, '0')}`, false),
  };
}

export const osModule = classified('os', '', () => {
  const questions = {
    ...answering({
      platform: 'linux',
      type: 'Linux',
      release: '6.0.0',
      version: '#1 SMP',
      arch: 'x64',
      machine: 'x86_64',
      endianness: 'LE',
      availableParallelism: 1,
      totalmem: TOTAL_BYTES,
      freemem: FREE_BYTES,
    }),
    hostname: () => current().kernel.name,
    homedir: () => environment()['HOME'] ?? '/',
    tmpdir: () =>
      (['TMPDIR', 'TMP', 'TEMP'].map((name) => environment()[name]).find(Boolean) ?? '/tmp').replace(
        /(?<=.)\/$/,
        '',
      ),
    uptime: () => 1 + current().clock.loopMs / 1_000,
  };
  // As in Node, converting one of these functions to a string calls it, as in `${os.hostname}`.
  for (const ask of Object.values(questions)) Object.assign(ask, { [Symbol.toPrimitive]: ask });
  return {
    ...questions,
    EOL: '\n',
    devNull: '/dev/null',
    loadavg: () => [0, 0, 0],
    cpus: () => [
      {
        model: 'simulated',
        speed: 2_000,
        times: { ...zeros('user nice sys idle irq'), idle: 1_000 + current().clock.loopMs },
      },
    ],
    networkInterfaces,
    userInfo(options?: { readonly encoding?: string }) {
      const [username, homedir, shell] = ['node', '/', '/bin/sh'].map((text) =>
        options?.encoding === 'buffer' ? Buffer.from(text) : text,
      );
      return { uid: USER_ID, gid: USER_ID, username, homedir, shell };
    },
    getPriority: () => current().local(priority).value,
    setPriority(pid: unknown, value = pid) {
      checkInteger('priority', value, -20, 19);
      current().local(priority).value = value;
    },
  };
});

export function navigatorOf(): object {
  const major = parseInt(process.versions.node);
  const refuse = (): never =>
    current().refuse('navigator.locks', 'Use a lock that is written in JavaScript.');
  return Object.assign(new Navigator(), {
    userAgent: `Node.js/${major}`,
    ...(major >= 24 && { locks: { request: refuse, query: refuse } }),
  });
}

export class Navigator {
  readonly hardwareConcurrency = 1;
  readonly language = 'en-US';
  readonly languages = ['en-US'];
  readonly platform = 'Linux x86_64';
}
