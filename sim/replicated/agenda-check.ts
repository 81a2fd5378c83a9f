/** Follows what commands ask for, in plain maps. Each timer and each result must come once, and no timer early or after it was replaced. */

import type { Agenda, EffectCall, Timer } from '../../core/replicated/agenda.js';
import { valueIn } from '../../core/replicated/table.js';
import { PropertyBroken } from '../world/world.js';
import type { AppliedCommand } from './model.js';

export const ON_TIME = 'timers and results come once, and not early';
export const ACCEPTED = 'timers and results are not refused';

export class AgendaCheck {
  readonly #open = new Map<string, Timer | EffectCall>();
  readonly #named = new Map<string, string>();

  /** @throws PropertyBroken */
  follow({ ends, asks = [], command, now, leader }: AppliedCommand): void {
    if (ends !== undefined) {
      const item = this.#open.get(ends);
      if (item === undefined)
        throw new PropertyBroken(ON_TIME, `${command} is applied, but no timer or call for it is open`);
      if (item.type === 'Timer' && (now < item.now || (leader?.clockMs ?? 0) < (item.clockMs ?? 0)))
        throw new PropertyBroken(ON_TIME, `${command} is applied before the time of its timer`);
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
