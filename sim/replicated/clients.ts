/** What the simulated clients of a replicated service ask: batches of commands, reads and watches. */

import { readValue } from '../../core/data/tagged-json.js';
import type { Caller } from '../../core/machine/caller.js';
import { runRead } from '../../core/replicated/code.js';
import { bytesOf, type OpenState } from '../../core/replicated/contents.js';
import type { Answer, ReadRequest, Request } from '../../core/replicated/protocol.js';
import { tagOf } from '../../core/replicated/watches.js';
import type { Scenario } from '../scenario/scenario.js';
import type { ClientContext } from '../workload/workload.js';
import { SEEDS } from '../workload/arbitrary.js';
import { drawCaller, drawCommands, drawnReads, drawRead } from './draw.js';
import { livingCopy } from './living.js';
import { withoutClocks } from './model.js';
import { stateAt, type Oracle } from './oracle.js';
import { upgradesOf, type Settings } from './storms.js';

/** Each command copies the fields that are no `Map`, and each batch the state. A long run shrinks the batches that would copy more than this. */
const BATCH_BYTES = 192 << 10;
/** A command makes the kept watches useless, so a crowd sends few. */
const CROWD_WRITES_ONE_OF = 16;
const SALT = {
  read: 0,
  input: 1,
  count: 2,
  commands: 3,
  caller: 100,
  watch: 101,
  stale: 102,
  first: 103,
  write: 104,
};

export function createRequests(
  { settings, workload, calm }: Scenario<Settings>,
  oracle: Oracle,
): (client: ClientContext<Settings, unknown, Answer>) => Request {
  const { script, maxBatch, isLong = false, isCrowded = false } = settings;
  /** The first client stays one version behind. Its generator gets the last state of its own version. */
  let old = oracle.latest;
  /** If the run begins before `previous`, the second of three clients stays at that version. */
  let oldest = old;

  /** The client has seen the present answer, so it waits for the commands of others. A long run has no others. */
  function watching(request: ReadRequest): ReadRequest {
    if (isLong) return { ...request, seen: '' };
    const { code, contents } = oracle.latest;
    const answer = runRead(
      withoutClocks(code),
      contents,
      request.read,
      livingCopy(request.input),
      { now: oracle.replica?.now ?? 0 },
      false,
    );
    return { ...request, seen: tagOf(answer), waitMs: workload.clientTimeoutMs >>> 2 };
  }

  return ({ client, number, below }) => {
    const session = { id: String(client), number, since: oracle.applied };
    const scripted = script?.[number - 1];
    if (scripted !== undefined)
      return {
        commands: [readValue(scripted.command)],
        session,
        version: Math.min(scripted.clientVersion, oracle.latest.code.version),
        ...(scripted.caller && { caller: readValue(scripted.caller) as Caller }),
      };
    if (oracle.latest.code === old.code) old = oracle.latest;
    else if (old.code.version < (oracle.latest.code.previous?.version ?? 0)) old = oracle.lastOfPrevious();
    if (oracle.latest.code === oldest.code) oldest = oracle.latest;
    const behind = upgradesOf(settings) > 1 ? [old, oldest] : [old];
    const point = (client < workload.clients ? behind[client - 1] : undefined) ?? oracle.latest;
    const open = (): OpenState => stateAt(point);
    const { definition, version } = point.code;
    const reads = drawnReads(definition);
    const choices = (isLong ? 12 : isCrowded ? 1 : 4) * reads.length || 1;
    const read =
      isCrowded && below(CROWD_WRITES_ONE_OF, SALT.write) === 0
        ? undefined
        : reads[below(choices, SALT.read)];
    if (read !== undefined) {
      const request = drawRead(definition, read, open, below(SEEDS, SALT.input));
      // A short wait soon leaves its place to the next watcher.
      if (isCrowded)
        return below(2, SALT.first) === 0 ? { ...request, seen: '' } : { ...watching(request), waitMs: 1 };
      if (settings.hasStaleReads === true && below(4, SALT.stale) === 0) return { ...request, stale: true };
      // A watch waits on purpose, so the laws of a lasting condition would take it for a slow answer.
      return calm.lasting === undefined && below(2, SALT.watch) === 0 ? watching(request) : request;
    }
    const count = 1 + below(maxBatch, SALT.count);
    const draw = (i: number, many: number): readonly unknown[] =>
      drawCommands(definition, open, below(SEEDS, SALT.commands + i), many);
    const commands = isLong
      ? draw(
          0,
          Math.min(
            count,
            Math.ceil(BATCH_BYTES / (point.contents.fields.length + bytesOf(point.contents) / maxBatch)),
          ),
        )
      : Array.from({ length: count }, (_, i) => draw(i, 1)[0]);
    const caller = drawCaller(point.code, below(SEEDS, SALT.caller));
    return { commands, session, version, ...(caller && { caller }) };
  };
}
