/** The Lua scripts of the model of Redis. Redis has Lua 5.1, whose numbers are all doubles. The engine has Lua 5.3 with integers of 32 bits. */

import { createHash } from 'node:crypto';
import { lauxlib, lua, lualib, to_luastring, type State } from 'fengari';
import { atLeast, integer, type Commands } from './arguments.js';
import { doubleText, NotModelled, OK, Refusal, replyOf, type Reply } from './protocol.js';

/** Gives the function that runs a script. */
const PRELUDE = `
local command, lacks = ...
local function double(f) return function(...) local n = f(...) return n and n + 0.0 end end
tonumber, math.floor, math.ceil, unpack = double(tonumber), double(math.floor), double(math.ceil), table.unpack
redis = {
  pcall = command,
  call = function(...)
    local reply = command(...)
    if type(reply) == 'table' and reply.err then error(reply) end
    return reply
  end,
  status_reply = function(text) return { ok = text } end,
  error_reply = function(text) return { err = text } end,
  replicate_commands = function() return true end,
  log = function() end,
}
setmetatable(redis, { __index = function(_, name) if not name:find('^LOG_') then lacks('redis.' .. name) end end })
setmetatable(_G, {
  __index = function(_, name)
    if name == 'cjson' or name == 'cmsgpack' or name == 'struct' or name == 'bit' then lacks(name) end
    error("Script attempted to access nonexistent global variable '" .. name .. "'", 2)
  end,
  __newindex = function() error('Attempt to modify a readonly table', 2) end,
})
return function(script, keys, argv)
  rawset(_G, 'KEYS', keys)
  rawset(_G, 'ARGV', argv)
  local isOk, result = pcall(script)
  if isOk or type(result) == 'table' then return result end
  return { err = 'ERR ' .. tostring(result) }
end`;

/** Comments, strings, names and numbers. */
const TOKEN =
  /(?:--)?\[(=*)\[[^]*?\]\1\]|--.*|"(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'|\.\.+|\.?\d(?:[eE][+-]|[\w.])*|\w+/g;
const MAX_DEPTH = 100;

const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'latin1'));
const textAt = (state: State, index: number): string =>
  Buffer.from(lua.lua_tostring(state, index) ?? []).toString('latin1');

function load(state: State, source: string): void {
  const code = bytes(source.replace(TOKEN, (token) => (/^\d+$/.test(token) ? `${token}.0` : token)));
  if (lauxlib.luaL_loadbuffer(state, code, code.length, to_luastring('@user_script')) !== 0)
    throw new Refusal(`ERR Error compiling script (new function): ${textAt(state, -1)}`);
}

function push(state: State, reply: Reply): void {
  if (reply === null) return lua.lua_pushboolean(state, false);
  if (typeof reply === 'string') return lua.lua_pushstring(state, bytes(reply));
  if (typeof reply !== 'object') return lua.lua_pushnumber(state, Number(reply));
  if ('items' in reply) return push(state, reply.items);
  if ('value' in reply) return push(state, doubleText(reply.value));
  lua.lua_newtable(state);
  if ('text' in reply) {
    push(state, reply.text);
    lua.lua_setfield(state, -2, bytes(reply.type === 'Error' ? 'err' : 'ok'));
  } else if (!('type' in reply)) {
    for (const [i, item] of reply.entries()) {
      push(state, item);
      lua.lua_rawseti(state, -2, i + 1);
    }
  }
}

/** The value on top of the stack, by the rules of Redis: a number loses its fraction, and an array ends at its first nil. */
function replyAtTop(state: State, depth = 0): Reply {
  const type = lua.lua_type(state, -1);
  if (type === lua.LUA_TNUMBER) return Math.trunc(lua.lua_tonumber(state, -1));
  if (type === lua.LUA_TSTRING) return textAt(state, -1);
  if (type === lua.LUA_TBOOLEAN && lua.lua_toboolean(state, -1)) return 1;
  if (type !== lua.LUA_TTABLE) return null;
  if (depth > MAX_DEPTH || !lua.lua_checkstack(state, 2)) throw new Refusal('ERR reached lua stack limit');
  for (const name of ['err', 'ok']) {
    const text = lua.lua_getfield(state, -1, bytes(name)) === lua.LUA_TSTRING ? textAt(state, -1) : undefined;
    lua.lua_pop(state, 1);
    if (text !== undefined) return { type: name === 'err' ? 'Error' : 'Status', text };
  }
  const items: Reply[] = [];
  for (; lua.lua_rawgeti(state, -1, items.length + 1) > 0; lua.lua_pop(state, 1))
    items.push(replyAtTop(state, depth + 1));
  lua.lua_pop(state, 1);
  return items;
}

function wordAt(state: State, index: number): string {
  const type = lua.lua_type(state, index);
  if (type === lua.LUA_TNUMBER) return doubleText(lua.lua_tonumber(state, index));
  if (type === lua.LUA_TSTRING) return textAt(state, index);
  throw new Refusal('ERR Lua redis lib command arguments must be strings or integers');
}

/** @param execute runs a command of a script. */
export function scriptCommands(execute: (words: readonly string[]) => Reply): Commands {
  const loaded = new Set<string>();
  let engine: State | undefined;
  /** Lua can catch what is thrown through it. */
  let lack: Error | undefined;

  function command(state: State): number {
    try {
      const count = lua.lua_gettop(state);
      push(
        state,
        replyOf(() => execute(Array.from({ length: count }, (_, i) => wordAt(state, i + 1)))),
      );
    } catch (error) {
      throw (lack = error as Error);
    }
    return 1;
  }

  /** Leaves two values on the stack: the result of the prelude, and the table of compiled scripts. */
  function start(): State {
    if (engine === undefined) {
      lualib.luaL_openlibs((engine = lauxlib.luaL_newstate()));
      load(engine, PRELUDE);
      lua.lua_pushjsfunction(engine, command);
      lua.lua_pushjsfunction(engine, (state) => {
        throw (lack = new NotModelled(`${textAt(state, 1)} in scripts`));
      });
      lua.lua_pcall(engine, 2, 1, 0);
      lua.lua_newtable(engine);
    }
    lua.lua_settop(engine, 2);
    return engine;
  }

  function register(source: string): string {
    const sha = createHash('sha1').update(source, 'latin1').digest('hex');
    if (loaded.has(sha)) return sha;
    const state = start();
    load(state, source);
    lua.lua_setfield(state, 2, bytes(sha));
    loaded.add(sha);
    return sha;
  }

  function evalsha(sha: string, count: string, ...args: string[]): Reply {
    const keys = integer(count);
    if (keys > args.length) throw new Refusal("ERR Number of keys can't be greater than number of args");
    if (keys < 0) throw new Refusal("ERR Number of keys can't be negative");
    if (!loaded.has(sha.toLowerCase())) throw new Refusal('NOSCRIPT No matching script. Please use EVAL.');
    const state = start();
    lua.lua_pushvalue(state, 1);
    lua.lua_getfield(state, 2, bytes(sha.toLowerCase()));
    push(state, args.slice(0, keys));
    push(state, args.slice(keys));
    lua.lua_pcall(state, 3, 1, 0);
    if (lack !== undefined) throw lack;
    return replyAtTop(state);
  }

  function script(action: string, ...args: string[]): Reply {
    switch (action.toLowerCase()) {
      case 'load':
        return register(args[0] ?? '');
      case 'exists':
        return args.map((sha) => Number(loaded.has(sha.toLowerCase())));
      case 'flush':
        loaded.clear();
        engine = undefined;
        return OK;
      default:
        throw new NotModelled(`SCRIPT ${action}`);
    }
  }

  return {
    eval: [atLeast(2), (source, count, ...args) => evalsha(register(source), count, ...args)],
    evalsha: [atLeast(2), evalsha],
    script: [atLeast(1), script],
  };
}
