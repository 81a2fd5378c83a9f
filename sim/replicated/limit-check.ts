/** Tells a limit that the code breaks on any node from a state that is only full. */

import { readValue, writeValue } from '../../core/data/tagged-json.js';
import { runCommand } from '../../core/replicated/code.js';
import { MAX_REQUEST_BYTES } from '../../core/replicated/limits.js';
import type { Outcome, Refused, Request } from '../../core/replicated/protocol.js';
import { finding, type Finding } from '../system/findings/finding.js';
import { PropertyBroken } from '../world/state.js';
import type { TestedCode } from './definition.js';
import { withoutClocks, type AppliedCommand } from './model.js';
import { shown } from './words.js';

export const WITHIN_LIMITS = 'commands and reads stay within the limits';

/** Returns a finding if the command was refused for lack of room. @throws PropertyBroken if no room would have helped. */
export function checkLimits(code: TestedCode, call: AppliedCommand): Finding | undefined {
  const isAtLimit = (outcome: Outcome): boolean =>
    outcome.type === 'Refused' && outcome.code === 'limitReached';
  if (call.after !== call.before || !isAtLimit(readValue(call.outcome) as Outcome)) return undefined;
  const { now, caller, leader, clientVersion: version, ends } = call;
  const withRoom = { now, caller, leader, version, isOwn: ends !== undefined, maxBytes: Infinity };
  const ran = runCommand(withoutClocks(code), call.before, readValue(call.command), {
    ...withRoom,
    isForDebugger: false,
  });
  const outcome = readValue(ran.outcome) as Outcome;
  if (outcome.type === 'Refused' && isAtLimit(outcome))
    throw beyondLimit(readValue(call.command), outcome.reason);
  return finding(
    'the state is full',
    `commands were refused with limitReached, because the state was full (maxBytes is ${code.maxBytes}). Let commands remove data, or raise maxBytes`,
  );
}

/** For a whole request that was refused. Returns a finding if a client could split it. @throws PropertyBroken */
export function checkRefusal(request: Request, { code, reason }: Refused): Finding | undefined {
  if ('read' in request && code === 'limitReached') throw beyondLimit(request, reason);
  if (!('commands' in request) || writeValue(request).length <= MAX_REQUEST_BYTES) return undefined;
  const large = request.commands.find((command) => writeValue(command).length > MAX_REQUEST_BYTES);
  if (large !== undefined) throw beyondLimit(large, reason);
  return finding(
    'a batch is too large',
    `some batches of commands were not tried, because the limit is ${MAX_REQUEST_BYTES} bytes for a request. Let \`commands\` make smaller ones`,
  );
}

function beyondLimit(request: unknown, reason: string): PropertyBroken {
  return new PropertyBroken(WITHIN_LIMITS, `every node refuses ${shown(request)}: ${reason}`);
}
