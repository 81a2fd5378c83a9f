/** Follows what commands ask for, in plain maps. Each timer and each result must come once, converted once by each version, and no timer early or after it was replaced. */

import { readValue } from '../../core/data/tagged-json.js';
import type { Agenda, Waiting } from '../../core/replicated/agenda.js';
import { admitCommand, codeAt } from '../../core/replicated/code.js';
import { valueIn } from '../../core/replicated/table.js';
import { PropertyBroken } from '../world/state.js';
import type { TestedCode } from './definition.js';
import { withoutClocks, type AppliedCommand } from './model.js';
import { differences, shown } from './words.js';

export const ON_TIME = 'timers and results come once, and not early';
const CONVERTED = 'timers and results are converted once by each version';
export const ACCEPTED = 'timers and results are not refused';

export class AgendaCheck {
  readonly #open = new Map<string, Waiting>();
  readonly #named = new Map<string, string>();

  /** @throws PropertyBroken */
  follow(code: TestedCode, call: AppliedCommand): void {
    const { ends, asks = [], command, now, leader } = call;
    if (ends !== undefined) {
      const item = this.#open.get(ends);
      if (item === undefined)
        throw new PropertyBroken(ON_TIME, `${command} is applied, but no timer or call for it is open`);
      if (item.type === 'Timer' && (now < item.now || (leader?.clockMs ?? 0) < (item.clockMs ?? 0)))
        throw new PropertyBroken(ON_TIME, `${command} is applied before the time of its timer`);
      if (item.version < call.clientVersion) checkConverted(code, item, call);
      this.#open.delete(ends);
    }
    for (const ask of asks) {
      if (ask.type !== 'Call' && ask.name !== undefined) this.#open.delete(this.#named.get(ask.name) ?? '');
      if (ask.type === 'Timer' && ask.name !== undefined) this.#named.set(ask.name, ask.id);
      if (ask.type !== 'Cancel' && ask.command !== undefined) this.#open.set(ask.id, ask);
    }
  }

  /** @throws PropertyBroken */
  checkKept({ timers, calls }: Agenda): void {
    for (const { type, id, command } of this.#open.values())
      if (valueIn(type === 'Timer' ? timers : calls, id) === undefined)
        throw new PropertyBroken(ON_TIME, `the timer or the call for ${command} is lost`);
  }
}

/** A command that a migration has converted must equal the one that is converted only now. @throws PropertyBroken */
function checkConverted(
  code: TestedCode,
  { type, command = '', version }: Waiting,
  call: AppliedCommand,
): void {
  const asked = readValue(command);
  const got = readValue(call.command);
  const old =
    type === 'Call' ? { ...(asked as object), result: (got as { readonly result: unknown }).result } : asked;
  const expected = admitCommand(withoutClocks(codeAt(code, call.clientVersion)), old, {
    version,
    isOwn: true,
    leader: call.leader,
  });
  if (differences(expected, got).length > 0)
    throw new PropertyBroken(
      CONVERTED,
      `a migration has converted ${command} to ${shown(got)}, but \`migrateCommand\` now gives ${shown(expected)}. Look for a variable outside it`,
    );
}
