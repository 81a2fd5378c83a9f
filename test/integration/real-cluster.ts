/** A cluster of real processes on loopback, to be killed and started again by tests. */

import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { freePorts } from '../support/free-ports.js';
import { describeProcess, endProcess, hasEnded } from './child-process.js';
import { createLinks, type Links } from './links.js';

// From the package's own folder: this file runs as it is in tests, and built in programs.
const PACKAGE = dirname(createRequire(import.meta.url).resolve('wavetank/package.json'));
export const MAIN = join(PACKAGE, 'dist/runtime-node/cli/main.js');

/** With these flags of `serve`, a cluster keeps its leaders and serves requests although its processes often stand still for a second. */
export const UNHURRIED_FLAGS: readonly string[] = [
  '--set',
  'electionTimeoutMs=4000,requestTimeoutMs=30000,intentGraceMs=60000',
];

export interface RealCluster {
  /** Base URLs by node, in the order of their ids: 1, 2, 3 … */
  readonly endpoints: readonly string[];
  /** Where a node listens for the others. */
  peerAddress(node: number): string;
  /** @param more further arguments of `serve`, for this start. */
  start(node: number, more?: readonly string[]): void;
  /** A founder starts with `--join` in place of `--peers` from its next start on. */
  joinFromNowOn(node: number, seed: number): void;
  /** The node starts with this `--peers` from its next start on, as after a restore. */
  setPeers(node: number, list: string): void;
  /** The node runs this `main.js` from its next start on. */
  setProgram(node: number, main: string): void;
  /** SIGTERM; returns when the process is gone, with its exit code. */
  stop(node: number): Promise<number | null>;
  /** `kill -9`; returns when the process is gone. */
  kill(node: number): Promise<void>;
  /** Stops the whole process where it stands (SIGSTOP), until `resume` (SIGCONT). It may be killed in between. */
  pause(node: number): void;
  resume(node: number): void;
  /** Sets the node's wall clock `aheadMs` ahead of the computer's, from now on and after restarts. */
  setClock(node: number, aheadMs: number): void;
  /** The network between the nodes; only with `links`. */
  readonly links: Links | undefined;
  /** Undefined while the node does not run. */
  pidOf(node: number): number | undefined;
  /** The data folder of a node. */
  folderOf(node: number): string;
  status(node: number): Promise<NodeReport | undefined>;
  /** The logs of the processes, for a failing test. */
  logs(): string;
  /** How each process has ended, or what it is doing. After `destroy`, this is the state just before it. */
  describeProcesses(): string;
  destroy(): Promise<void>;
}

export interface NodeReport {
  readonly pid: number;
  readonly groups: readonly GroupReport[];
}

export interface GroupReport {
  readonly group: number;
  readonly role: string;
  readonly leader: number;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly lastIndex: number;
  readonly digest: number;
}

/** Runs in a node before anything else: `Date.now()` is as many milliseconds ahead as the node's file says at the moment. */
const CLOCK = `import { readFileSync } from 'node:fs';
const now = Date.now;
const read = () => Number(readFileSync(process.env.WAVETANK_TEST_CLOCK, 'utf8'));
let aheadMs = read();
Date.now = () => now() + aheadMs;
setInterval(() => { aheadMs = read(); }, 50).unref();`;

export interface RealClusterOptions {
  /** The nodes reach each other through proxies that can be cut. */
  readonly links?: boolean;
  /** Flags of Node itself, by node. */
  readonly nodeFlags?: Readonly<Record<number, readonly string[]>>;
}

/**
 * Prepares a cluster; no process runs yet.
 *
 * @param founders the nodes 1, 2 … with which it begins.
 * @param capacity how many nodes there may be in all: those beyond the founders join.
 * @param args of `serve`, for every node.
 */
export async function createRealCluster(
  founders = 3,
  capacity = founders,
  args: readonly string[] = [],
  { links: hasLinks = false, nodeFlags = {} }: RealClusterOptions = {},
): Promise<RealCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-integration-'));
  const nodes = Array.from({ length: capacity }, (_, i) => i + 1);
  const ports = await freePorts(3 * capacity);
  const clientPort = (node: number): number => ports[3 * node - 3] as number;
  const listenPort = (node: number): number => ports[3 * node - 2] as number;
  const peerPort = (node: number): number => (hasLinks ? (ports[3 * node - 1] as number) : listenPort(node));
  const peerAddress = (node: number): string => `127.0.0.1:${peerPort(node)}`;
  const links = hasLinks
    ? await createLinks(
        new Map(nodes.map((node) => [node, peerPort(node)])),
        new Map(nodes.map((node) => [node, listenPort(node)])),
      )
    : undefined;
  const clockFile = (node: number): string => join(folder, `clock-${node}`);
  for (const node of nodes) writeFileSync(clockFile(node), '0');
  const firstOnes = nodes.slice(0, founders);
  const peers = firstOnes.map((node) => `${node}=${peerAddress(node)}`).join(',');
  const seeds = firstOnes.map(peerAddress).join(',');
  const running = new Map<number, ChildProcess>();
  const seedsOf = new Map(nodes.slice(founders).map((node) => [node, seeds]));
  const peersOf = new Map<number, string>();
  const flagsOf = (node: number): readonly string[] => {
    const own = seedsOf.get(node);
    return own === undefined
      ? ['--peers', peersOf.get(node) ?? peers]
      : ['--join', own, '--advertise', peerAddress(node)];
  };
  const programs = new Map<number, string>();
  const output: string[] = [];
  const processes = new Map<ChildProcess, string>();
  let atEnd: string | undefined;

  const endedEarly = (child: ChildProcess): Error =>
    new Error(`${processes.get(child)} ${describeProcess(child)} before the test stopped it`);
  const end = async (node: number, signal: NodeJS.Signals): Promise<number | null> => {
    const child = running.get(node);
    running.delete(node);
    if (child === undefined) return null;
    if (hasEnded(child)) throw endedEarly(child);
    return endProcess(child, signal);
  };
  const describeProcesses = (): string =>
    atEnd ?? [...processes].map(([child, name]) => `${name}: ${describeProcess(child)}\n`).join('');
  return {
    endpoints: nodes.map((node) => `http://127.0.0.1:${clientPort(node)}`),
    peerAddress,
    start(node, more = []) {
      const child = spawn(
        process.execPath,
        [
          ...['--import', `data:text/javascript,${encodeURIComponent(CLOCK)}`],
          ...(nodeFlags[node] ?? []),
          programs.get(node) ?? MAIN,
          'serve',
          ...['--id', String(node)],
          ...['--client', `127.0.0.1:${clientPort(node)}`],
          ...flagsOf(node),
          ...['--listen', `127.0.0.1:${listenPort(node)}`],
          ...['--data', join(folder, `node-${node}`)],
          ...args,
          ...more,
        ],
        {
          stdio: ['ignore', 'ignore', 'pipe'],
          env: { ...process.env, WAVETANK_TEST_CLOCK: clockFile(node) },
        },
      );
      child.stderr.on('data', (chunk: Buffer) => output.push(chunk.toString()));
      running.set(node, child);
      processes.set(child, `node ${node}, ${programs.get(node) ?? MAIN}`);
    },
    stop: (node) => end(node, 'SIGTERM'),
    joinFromNowOn: (node, seed) => void seedsOf.set(node, peerAddress(seed)),
    setPeers(node, list) {
      seedsOf.delete(node);
      peersOf.set(node, list);
    },
    setProgram: (node, main) => void programs.set(node, main),
    kill: async (node) => void (await end(node, 'SIGKILL')),
    pause: (node) => void running.get(node)?.kill('SIGSTOP'),
    resume: (node) => void running.get(node)?.kill('SIGCONT'),
    setClock: (node, aheadMs) => writeFileSync(clockFile(node), String(aheadMs)),
    links,
    pidOf(node) {
      const child = running.get(node);
      return child?.exitCode === null && child.signalCode === null ? child.pid : undefined;
    },
    folderOf: (node) => join(folder, `node-${node}`),
    async status(node) {
      try {
        const answer = await fetch(`http://127.0.0.1:${clientPort(node)}/v1/status`);
        return (await answer.json()) as NodeReport;
      } catch {
        return undefined;
      }
    },
    logs: () => output.join(''),
    describeProcesses,
    async destroy() {
      atEnd = describeProcesses();
      const crashed = [...running.values()].find(hasEnded);
      running.clear();
      for (const child of processes.keys()) await endProcess(child, 'SIGKILL');
      await links?.close();
      rmSync(folder, { recursive: true, force: true });
      if (crashed !== undefined) throw endedEarly(crashed);
    },
  };
}
