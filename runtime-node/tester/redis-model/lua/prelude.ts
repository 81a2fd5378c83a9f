/** Gives Lua 5.3 the globals that a script has in Redis, and returns the function that runs a script. */

export const PRELUDE = `
local native = ...
local plain = { pcall = pcall, tostring = tostring, load = load, remove = table.remove, log = math.log, gsub = string.gsub }
local function partial(name, library)
  return setmetatable(library, { __index = function(_, key) native.lacks(name .. '.' .. key) end })
end

io, os, debug, package, require, print, dofile, loadfile, utf8, fengari, rawlen, collectgarbage = nil
_VERSION, unpack, string.format, string.gfind = 'Lua 5.1', table.unpack, native.format, string.gmatch
table.unpack, table.pack, table.move, string.pack, string.unpack, string.packsize = nil
math.type, math.tointeger, math.ult, math.maxinteger, math.mininteger = nil
for name, call in pairs(native.math) do math[name] = call end
math.mod, math.atan2 = math.fmod, math.atan
function math.floor(x) return (x + 0) // 1 end
function math.ceil(x) return -(-x // 1) end
function math.pow(x, y) return x ^ y end
function math.ldexp(x, y) return x * 2 ^ y end
function math.log(x) return plain.log(x) end
function math.frexp() native.lacks('math.frexp') end
function table.getn(list) return #list end
function table.maxn(list)
  local most = 0
  for key in pairs(list) do if type(key) == 'number' and key > most then most = key end end
  return most
end
function table.remove(list, place)
  place = tonumber(place or #list)
  if place >= 1 and place <= #list then return plain.remove(list, place) end
end
function table.insert(list, ...)
  local count, place, item = select('#', ...), ...
  if count == 1 then place, item = #list + 1, place elseif count ~= 2 then error("wrong number of arguments to 'insert'") end
  for i = #list, place, -1 do list[i + 1] = list[i] end
  list[place + 0] = item
end
for name, items in pairs({ foreach = pairs, foreachi = ipairs }) do
  table[name] = function(list, call)
    for key, item in items(list) do
      local result = call(key, item)
      if result ~= nil then return result end
    end
  end
end
function string.gsub(text, pattern, new, most)
  if type(new) == 'string' then new = plain.gsub(new, '%%(.)', function(letter) return letter:match('[^%d%%]') end) end
  return plain.gsub(text, pattern, new, most)
end
local decimal = tonumber
function tonumber(value, base)
  if base == nil or base == 10 then return decimal(value) end
  return native.inBase(value, base)
end
function tostring(value) return type(value) == 'number' and value .. '' or plain.tostring(value) end
function loadstring(text, name) return plain.load(text, name, 't') end
local function caught(isOk, ...)
  local problem = ...
  if not isOk and type(problem) == 'table' and problem.err then return false, problem.err end
  return isOk, ...
end
function pcall(...) return caught(plain.pcall(...)) end

cjson, bit = partial('cjson', native.cjson), partial('bit', native.bit)
cmsgpack, struct, os = partial('cmsgpack', {}), partial('struct', {}), partial('os', {})
redis = partial('redis', {
  pcall = native.command,
  call = function(...)
    local reply = native.command(...)
    if type(reply) == 'table' and reply.err then error(reply) end
    return reply
  end,
  status_reply = function(text) return { ok = text } end,
  error_reply = function(text) return { err = (text:find(' ') and '' or 'ERR ') .. text:gsub('^%-', '') } end,
  sha1hex = native.sha1,
  setresp = function(version) if version ~= 2 then native.lacks('redis.setresp(3)') end end,
  replicate_commands = function() return true end,
  set_repl = function() end,
  log = function() end,
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = native.version,
})
local lacking = { getfenv = true, setfenv = true, gcinfo = true, collectgarbage = true }
setmetatable(_G, {
  __index = function(_, name)
    if lacking[name] then native.lacks(name) end
    error("Script attempted to access nonexistent global variable '" .. name .. "'", 2)
  end,
  __newindex = function() error('Attempt to modify a readonly table', 2) end,
})
return function(script, keys, argv)
  rawset(_G, 'KEYS', keys)
  rawset(_G, 'ARGV', argv)
  local isOk, result = plain.pcall(script)
  if isOk or type(result) == 'table' and result.err then return result end
  return { err = 'ERR ' .. tostring(result) }
end`;
