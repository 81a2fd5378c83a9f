/** Runs Lua. Redis has Lua 5.1, whose numbers are all doubles. The engine has Lua 5.3 with integers of 32 bits, so three conversions are replaced. */

import type { State } from '../../../adapter/libraries/lua-types.js';
import { lauxlib, lua, lualib, machine, objects, strings } from '../../../adapter/libraries/lua.js';
import { NotModelled, Refusal } from '../protocol.js';
import { parseNumber, stringOf } from './numbers.js';
import { PRELUDE } from './prelude.js';
import type { Native, Table, Value } from './values.js';

const MAX_DEPTH = 100;
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'));
const latin = (text: Uint8Array | null): string => Buffer.from(text ?? []).toString('latin1');

objects.luaO_str2num = (text, into) => {
  const number = parseNumber(latin(text));
  if (number === undefined) return 0;
  into.setfltvalue(number);
  return text.length + 1;
};
objects.luaO_tostring = (state, number) =>
  number.setsvalue(strings.luaS_bless(state, bytes(stringOf(Number(number.value)))));
machine.tointeger = (value) => {
  const number = machine.tonumber(value);
  return number !== false && Math.max(-(2 ** 31), Math.min(2 ** 31 - 1, number)) | 0;
};

function pop(state: State, depth = 0): Value {
  const value = valueAtTop(state, depth);
  lua.lua_pop(state, 1);
  return value;
}

function valueAtTop(state: State, depth: number): Value {
  const type = lua.lua_type(state, -1);
  if (type === lua.LUA_TNIL) return undefined;
  if (type === lua.LUA_TLIGHTUSERDATA) return null;
  if (type === lua.LUA_TNUMBER) return lua.lua_tonumber(state, -1);
  if (type === lua.LUA_TSTRING) return latin(lua.lua_tostring(state, -1));
  if (type === lua.LUA_TBOOLEAN) return lua.lua_toboolean(state, -1);
  if (type !== lua.LUA_TTABLE) return () => undefined;
  if (depth > MAX_DEPTH || !lua.lua_checkstack(state, 3)) throw new Refusal('ERR reached lua stack limit');
  const table: Table = new Map();
  for (lua.lua_pushnil(state); lua.lua_next(state, -2) !== 0;) {
    const item = pop(state, depth + 1);
    table.set(valueAtTop(state, depth + 1), item);
  }
  return table;
}

export class Interpreter {
  /** The Lua state. Its stack begins with the result of the prelude, and the table of compiled scripts. */
  readonly #state = lauxlib.luaL_newstate();
  /** An error of the model itself, such as a command that it lacks. It is thrown again even if the script catches it. */
  #lack: Error | undefined;

  /** @param natives the native functions for the prelude. */
  constructor(natives: Table) {
    lualib.luaL_openlibs(this.#state);
    this.#load(PRELUDE);
    this.#push(this.#state, natives);
    lua.lua_pcall(this.#state, 1, 1, 0);
    lua.lua_newtable(this.#state);
  }

  compile(name: string, source: string): void {
    lua.lua_settop(this.#state, 2);
    this.#load(source);
    lua.lua_setfield(this.#state, 2, bytes(name));
  }

  run(name: string, ...args: Value[]): Value {
    const state = this.#state;
    lua.lua_settop(state, 2);
    lua.lua_pushvalue(state, 1);
    lua.lua_getfield(state, 2, bytes(name));
    for (const value of args) this.#push(state, value);
    lua.lua_pcall(state, 1 + args.length, 1, 0);
    if (this.#lack !== undefined) throw this.#lack;
    return pop(state);
  }

  #load(source: string): void {
    if (lauxlib.luaL_loadbuffer(this.#state, bytes(source), source.length, bytes('@user_script')) === 0)
      return;
    const problem = stringOf(pop(this.#state));
    if (problem.includes('invalid escape')) throw new NotModelled(`the free escapes of Lua 5.1 (${problem})`);
    throw new Refusal(`ERR Error compiling script (new function): ${problem}`);
  }

  #push(state: State, value: Value): void {
    lua.lua_checkstack(state, 3);
    if (value === undefined) return lua.lua_pushnil(state);
    if (value === null) return lua.lua_pushlightuserdata(state, null);
    if (typeof value === 'boolean') return lua.lua_pushboolean(state, value);
    if (typeof value === 'number') return lua.lua_pushnumber(state, value);
    if (typeof value === 'string') return lua.lua_pushstring(state, bytes(value));
    if (typeof value === 'function')
      return lua.lua_pushjsfunction(state, (caller) => this.#call(caller, value));
    lua.lua_newtable(state);
    for (const entry of value) {
      for (const part of entry) this.#push(state, part);
      lua.lua_rawset(state, -3);
    }
  }

  #call(state: State, native: Native): number {
    try {
      this.#push(state, native(...Array.from({ length: lua.lua_gettop(state) }, () => pop(state)).reverse()));
      return 1;
    } catch (error) {
      if (!(error instanceof Refusal)) throw (this.#lack = error as Error);
      this.#push(state, error.message);
      return lua.lua_error(state);
    }
  }
}
