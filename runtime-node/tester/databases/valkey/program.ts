/** `valkey`: a real Valkey or Redis as a host. */

import type { Program } from '../../programs/program.js';
import { databaseProgram, type Client, type Conversation, type Database, type Life } from '../database.js';
import { checkOptions, hostFaultsOf, NO_ADDRESS, TURN_SECONDS, type DatabaseOptions } from '../options.js';
import { findInstallation, type Product } from '../real/installation.js';
import { Server, type Launch } from '../real/server.js';
import { SIGNALS } from '../scheduler.js';
import { cachedTemplate, runStage } from '../template.js';
import { withoutMachine } from './info.js';

const PORT = 6379;
const FIXED =
  /^(port|bind|tls_\w+|unixsocket\w*|dir|include|daemonize|supervised|pidfile|logfile|syslog_\w+|io_threads\w*|jemalloc_bg_thread|cluster_enabled|activedefrag|set_proc_title)$/i;
const DEFAULTS = { 'protected-mode': 'no', maxclients: 1_000 };
const NEEDED = {
  bind: NO_ADDRESS,
  port: PORT,
  'jemalloc-bg-thread': 'no',
  'set-proc-title': 'no',
  // On arm64 the server tests the kernel through /proc, which is hidden, and would exit for lack of an answer.
  'ignore-warnings': 'ARM64-COW-BUG',
};
/** The settings whose values are several words. */
const LISTS =
  /^(save|user|rename-command|client-output-buffer-limit|loadmodule|replicaof|slaveof|shutdown-on-\w+)$/i;

const VALKEY: Product = {
  maker: 'valkey()',
  programs: ['valkey-server', 'redis-server'],
  folders: () => [],
  versionOf(text) {
    const [, name = '', number] = /^(\w+) server v=([\d.]+)/i.exec(text) ?? [];
    return number === undefined ? undefined : { name, number };
  },
  leastMajor: 7,
  packages: { debian: 'redis-server', conda: 'valkey-server' },
};

/**
 * The Valkey or Redis that is installed on this computer, as a host with port 6379. It begins empty. It has the server's own
 * defaults, so a kill loses all writes since the last snapshot. Give it the `settings` that you use in production.
 *
 * @throws TypeError that says what is wrong with an option. The server is looked for at the first run, so a trace replays without
 * it.
 */
export async function valkey(options: DatabaseOptions = {}): Promise<Program> {
  checkOptions('valkey', options, {}, FIXED);
  const hasSessionFaults = options.faults?.includes('session') ?? true;
  const database: Database = {
    port: PORT,
    stopSignal: SIGNALS.terminate,
    tellsStatements: false,
    lagMs: options.lagMs ?? 0,
    sessionFaults: hasSessionFaults
      ? ['late statement', 'late answer', 'lost answer', 'no answer', 'killed session']
      : [],
    observe: (life) => ({ follow: (client) => conversationWith(client, life) }),
    serverFor(host) {
      const { file, version, identity } = findInstallation(VALKEY, options);
      const text = configurationOf(options);
      const image = new Map([['/server.conf', Buffer.from(text)]]);
      const launch: Launch = {
        file,
        words: ['server.conf'],
        turnSeconds: TURN_SECONDS,
        version,
        image,
        filter: withoutMachine,
      };
      // Start the server once, to check the settings.
      cachedTemplate([identity, text], () => runStage({ database, launch, host }));
      return new Server(launch);
    },
  };
  return databaseProgram(await Promise.resolve(database), hostFaultsOf(options));
}

function configurationOf({ settings, user = 'default', password }: DatabaseOptions): string {
  const quoted = (text: string): string =>
    `"${text.replace(/["\\\0-\x1f]/g, (mark) => `\\x${mark.charCodeAt(0).toString(16).padStart(2, '0')}`)}"`;
  const lines = Object.entries<string | number | boolean>({ ...DEFAULTS, ...settings, ...NEEDED }).map(
    ([name, value]) => {
      const text = typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value);
      return `${name} ${LISTS.test(name) && text !== '' ? text : quoted(text)}`;
    },
  );
  const login = `user ${quoted(user)} on ${password === undefined ? 'nopass' : quoted(`>${password}`)} ~* &* +@all`;
  const hasLogin = user !== 'default' || password !== undefined;
  return [
    ...lines,
    ...(hasLogin ? [login] : []),
    ...(user === 'default' ? [] : ['user default off']),
    '',
  ].join('\n');
}

/**
 * A minimal conversation, because stories read the commands from the network. Any answer counts as a possible acknowledgement of
 * a write.
 */
function conversationWith({ name, link }: Client, { notify }: Life): Conversation {
  return {
    isReady: true,
    isInTransaction: false,
    isCommit: () => false,
    fromClient: () => undefined,
    fromServer: () => true,
    tell: (text) => notify({ type: 'Session', name, text, isFault: true }),
    kill: () => link.end(),
    ended: () => undefined,
  };
}
