/** Nodes of the store as programs for simulated hosts. */

import { extname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeAnswer } from '../../../sim/store/processes/answer-words.js';
import { describeCall } from '../../../sim/store/processes/call-words.js';
import { monitorNodes } from '../../../sim/store/processes/node-monitor.js';
import { codeAt, type Code } from '../../tester/programs/loader/code.js';
import { programOf, type Program, type ProgramOptions } from '../../tester/programs/program.js';

const MAX_NODES = 9;
const HERE = fileURLToPath(import.meta.url);
const ROOT = join(HERE, '../../../..');
/** The simulated hosts get this Linux file, because a node reads its limit on open files from it. */
const FILES = { '/proc/self/limits': 'Max open files 65536 65536 files\n' };

const NODE = ownCode('node-program');
const API = { port: 2070, call: describeCall, answer: describeAnswer };

/**
 * Real Wavetank nodes on the hosts `node1`, `node2` and so on, to be spread into `processes`. Programs reach them with `wavetank/client`
 * at `http://node1:2070`. The invariants of Raft and of the store are checked in every turn. The nodes have no gRPC, and a small database in
 * JavaScript takes the place of LevelDB.
 *
 * @param options for every node, such as `faults`. In `env`, `WAVETANK_PARTITIONS` is the number of partitions (default 2), and
 * `WAVETANK_TUNING` has settings as a JSON object.
 * @throws TypeError for a size that is not from 1 to 9.
 */
export function cluster(size: number, options: ProgramOptions = {}): Promise<Record<string, Program>> {
  return Promise.resolve().then(() => nodePrograms(size, options, false));
}

export function nodePrograms(
  size: number,
  options: ProgramOptions,
  isUnderTest: boolean,
): Record<string, Program> {
  if (!Number.isInteger(size) || size < 1 || size > MAX_NODES)
    throw new TypeError(
      `the size of a cluster is ${size}, but must be a whole number from 1 to ${MAX_NODES}`,
    );
  const node = programOf(NODE, { files: FILES }, { monitor: monitorNodes, api: API, isUnderTest }).with(
    options,
  );
  return Object.fromEntries(
    Array.from({ length: size }, (_, place) => [
      `node${place + 1}`,
      node.with({ argv: [`${place + 1}`, `${size}`] }),
    ]),
  );
}

/**
 * Loads a program of this folder for a simulated host. The modules of `core` have no state, so all simulated processes share one
 * copy, which is not evaluated again at every start.
 */
export function ownCode(name: string): Code {
  const shared = [join(ROOT, 'core', sep), join(ROOT, 'runtime-node/adapter/host/digests.js')];
  return codeAt(join(HERE, '..', name + extname(HERE)), { shared });
}
