/** The parts of the Lua engine that the model of Redis uses. The build bundles them into this file. */

import { createRequire } from 'node:module';
import process from 'node:process';
import type { Engine, Machine, Objects, Strings } from './lua-types.js';

const require = createRequire(import.meta.url);

// Only the engine's settings need `process`. Without it, the other modules leave out their code for files and terminals.
require('fengari/src/defs.js');
Object.assign(globalThis, { process: undefined });
export const { lauxlib, lua, lualib } = require('fengari') as Engine;
Object.assign(globalThis, { process });

export const objects = require('fengari/src/lobject.js') as Objects;
export const strings = require('fengari/src/lstring.js') as Strings;
export const machine = require('fengari/src/lvm.js') as Machine;
