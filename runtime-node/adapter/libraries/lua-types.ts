/** Types for the parts of the Lua engine that we use; it has none of its own. The functions are those of Lua's C API. */

export type State = object;
type Native = (state: State) => number;

export interface Engine {
  readonly lua: {
    readonly LUA_TNIL: number;
    readonly LUA_TLIGHTUSERDATA: number;
    readonly LUA_TBOOLEAN: number;
    readonly LUA_TNUMBER: number;
    readonly LUA_TSTRING: number;
    readonly LUA_TTABLE: number;
    lua_checkstack(state: State, count: number): boolean;
    lua_getfield(state: State, index: number, name: Uint8Array): number;
    lua_gettop(state: State): number;
    lua_error(state: State): never;
    lua_next(state: State, index: number): number;
    lua_pushnil(state: State): void;
    lua_pushlightuserdata(state: State, value: unknown): void;
    lua_rawset(state: State, index: number): void;
    lua_newtable(state: State): void;
    lua_pcall(state: State, args: number, results: number, handler: number): number;
    lua_pop(state: State, count: number): void;
    lua_pushboolean(state: State, value: boolean): void;
    lua_pushjsfunction(state: State, call: Native): void;
    lua_pushnumber(state: State, value: number): void;
    lua_pushstring(state: State, value: Uint8Array): void;
    lua_pushvalue(state: State, index: number): void;

    lua_setfield(state: State, index: number, name: Uint8Array): void;
    lua_settop(state: State, index: number): void;
    lua_toboolean(state: State, index: number): boolean;
    lua_tonumber(state: State, index: number): number;
    lua_tostring(state: State, index: number): Uint8Array | null;
    lua_type(state: State, index: number): number;
  };
  readonly lauxlib: {
    luaL_newstate(): State;
    luaL_loadbuffer(state: State, code: Uint8Array, size: number, name: Uint8Array): number;
  };
  readonly lualib: { luaL_openlibs(state: State): void };
}

interface Value {
  readonly value: unknown;
  setfltvalue(value: number): void;
  setsvalue(text: object): void;
}

export interface Objects {
  luaO_str2num(text: Uint8Array, into: Value): number;
  luaO_tostring(state: State, number: Value): void;
}

export interface Strings {
  luaS_bless(state: State, bytes: Uint8Array): object;
}

export interface Machine {
  tointeger(value: object): number | false;
  tonumber(value: object): number | false;
}
