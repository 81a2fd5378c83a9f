/** A machine whose types are not known. */

import type { HostEffect, HostEvent, Machine } from '../../core/machine/machine.js';

export type AnyEvent = HostEvent<unknown, unknown>;
export type AnyEffect = HostEffect<unknown, unknown, unknown>;
export type AnyMachine = Machine<unknown, unknown, unknown, unknown, unknown>;
