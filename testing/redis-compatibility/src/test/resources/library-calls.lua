-- A script of DifferentialTest. Given a function's name, a seed and a count, calls that function with generated
-- arguments, and returns a line for each call. Without arguments, returns the names of the server's functions.
local name, seed = ARGV[1], tonumber(ARGV[2])

-- A generator is a constant, or a function that returns one or more values.
local function draw(generator)
  if type(generator) == 'function' then return generator() end
  return generator
end
local function draw_all(first, ...)
  if select('#', ...) == 0 then return draw(first) end
  return draw(first), draw_all(...)
end
local function between(min, max)
  return function()
    seed = seed * 48271 % 2147483647
    return min + seed % (max - min + 1)
  end
end
local function one_of(...)
  local choices, index = {...}, between(1, select('#', ...))
  return function() return draw(choices[index()]) end
end
local function apply(action, ...)
  local generators = {...}
  return function() return action(draw_all(unpack(generators))) end
end
local function all(...) return apply(function(...) return ... end, ...) end
local function joined(...) return apply(function(...) return table.concat({...}) end, ...) end
local function optional(...) return one_of(function() end, all(...)) end
local function table_of(value, key)
  return function()
    local result = {}
    for i = 1, between(0, 6)() do result[draw(key or i)] = draw(value) end
    return result
  end
end

local small, flag, digits = between(-3, 9), one_of(true, false), between(-1e9, 1e9)
local edge = apply(function(sign, bits, offset) return sign * 2 ^ bits + offset end,
  one_of(1, -1), one_of(7, 8, 15, 16, 31, 32, 33, 53, 62), small)
local integer = one_of(small, edge, 1798796276773, apply(math.ldexp, digits, between(0, 32)))
local unsigned = one_of(integer, integer, 2 ^ 63, 2 ^ 64 - 2048)
local number = one_of(unsigned, apply(math.ldexp, digits, one_of(between(-40, 0), -30, between(-1100, 1000))), 0.5, 2.5)
local index = one_of(small, small, edge)
local text = apply(table.concat, table_of(one_of('a', 'B', ' ', '(a)', small, apply(string.char, between(0, 255)))))
local scalar = one_of(number, text, flag)
local list, map = table_of(scalar), table_of(scalar, one_of(text, small, integer))
local value = one_of(scalar, list, map, table_of(one_of(list, map), text))
local json = one_of(integer, text, table_of(integer), table_of(table_of(text), text))
local item = joined(one_of('.', 'a', '%a', '%c', '%d', '%l', '%p', '%s', '%U', '%w', '%x', '%z', '[^a-\200]'),
  one_of('', '*', '+', '-', '?'))
local pattern = one_of(item, joined('^', item), joined('(', item, ')()', item), '%b()', '%f[%w]', '(.)%1')
local format = joined('%', one_of('', '', '-', '+', ' ', '#', '0'), one_of('', 5, 24), one_of('', '.0', '.3', '.17'))
local order = joined(one_of('', '<', '>'), one_of('', '!', '!4'), one_of('', 'x'))
local layout = joined(order, one_of('b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I', 'f', 'd',
  joined(one_of('i', 'I'), one_of(between(1, 8), 8, 16))))
local function constant(result) return function() return result end end
local callback = one_of(constant(type), constant(tonumber), constant(function(...) return ... end))
local source = joined('return ', one_of(number, '0x1ffffffff'), one_of(' + ', ' % ', ' / ', ' .. ', ' < '), integer)
local thread = apply(coroutine.create, constant(function(...) return coroutine.yield(...) end))

-- The arguments of each function. Its name is unique without the library's name, unless that is given.
local arguments = {}
for names, generator in pairs({
  ['abs acos asin atan ceil cos cosh deg exp floor frexp log log10 modf rad sin sinh sqrt tan tanh'] = number,
  ['atan2 fmod mod max min pow'] = all(number, number),
  ['ldexp arshift band bor bxor lshift rol ror rshift'] = all(number, integer),
  ['bnot bswap tobit randomseed'] = integer,
  tohex = all(integer, optional(small)),
  random = optional(one_of(small, digits), optional(digits)),
  ['len lower upper reverse'] = one_of(text, number),
  ['byte sub'] = all(text, index, optional(index)),
  char = all(between(0, 255), between(0, 255)),
  rep = all(text, small),
  ['find match gmatch gfind'] = all(text, pattern, optional(index, flag)),
  gsub = all(text, pattern, one_of('%0%1', small, map, callback), optional(index)),
  format = one_of(all(joined(format, one_of('d', 'i')), integer), all(joined(format, one_of('o', 'u', 'x', 'X')), unsigned),
    all(joined(format, one_of('e', 'E', 'f', 'g', 'G')), number), all('%q%5.3s%c', text, text, between(0, 255))),
  dump = apply(loadstring, source),
  concat = all(table_of(one_of(text, number)), optional(text, small, small)),
  ['foreach foreachi'] = all(one_of(list, map), callback),
  ['getn maxn next pairs ipairs getmetatable'] = one_of(list, map),
  ['insert rawset'] = all(list, small, scalar),
  ['remove rawget'] = all(list, index),
  sort = one_of(table_of(number), table_of(text)),
  unpack = all(list, optional(small, small)),
  ['assert rawequal type cmsgpack.pack'] = all(value, value),
  ['tostring sha1hex'] = scalar,
  tonumber = one_of(text, joined(one_of('', ' ', '0x'), number),
    all(apply(string.format, '%.0f', unsigned), one_of(16, between(2, 36)))),
  select = all(one_of('#', index), value, value),
  setmetatable = all(list, map),
  pcall = all(one_of(callback, constant(error)), text),
  xpcall = all(callback, callback),
  loadstring = source,
  load = apply(string.gmatch, source, '.'),
  collectgarbage = one_of('collect', 'restart'),
  ['create wrap running'] = constant(function() return coroutine.yield(1) end),
  ['resume status'] = all(thread, value),
  ['struct.pack'] = one_of(all(layout, unsigned), all(joined(order, 'dLc0s'), number, integer, text, text)),
  ['struct.unpack'] = all(one_of(layout, 'Bc0', 's'), joined(text, text, text, text, text, text), optional(one_of(2, index))),
  size = joined(layout, layout),
  ['cmsgpack.unpack'] = apply(cmsgpack.pack, value, value),
  ['unpack_one unpack_limit'] = all(apply(cmsgpack.pack, small, value, value), index, optional(small)),
  ['encode new'] = value,
  decode = one_of(apply(cjson.encode, json), joined(number), '["\\ud83d\\ude00", null, 12345678901234567890]'),
  ['decode_invalid_numbers encode_invalid_numbers encode_keep_buffer'] = optional(flag),
  ['decode_max_depth encode_max_depth encode_number_precision'] = optional(index),
  encode_sparse_array = all(flag, index, index),
  ['error_reply status_reply'] = joined(one_of('', '-'), one_of('', 'CODE '), integer, one_of('', '\n')),
  ['redis.call redis.pcall acl_check_cmd'] = all('ECHO', one_of(text, integer)),
  ['redis.log'] = all(one_of(0, '0'), one_of(small, flag, list)),
  ['setresp set_repl replicate_commands debug breakpoint'] = one_of(2, 3, '3'),
}) do
  for each in names:gmatch('%S+') do arguments[each] = generator end
end

local function show(precision, ...)
  local parts = {}
  for i = 1, select('#', ...) do
    local part = select(i, ...)
    if type(part) == 'table' then
      local entries = {}
      for key, entry in pairs(part) do entries[#entries + 1] = show(precision, key, entry) end
      parts[i] = '{' .. table.concat(entries, '; ') .. '}'
    elseif type(part) == 'number' then
      parts[i] = part ~= part and 'nan' or ('%.' .. precision .. 'g'):format(part)
    else
      parts[i] = type(part) == 'string' and ('%q'):format(part) or tostring(part):match('%a+')
    end
  end
  return table.concat(parts, ', ')
end

local lines = {}
if not name then
  for global, library in pairs(_G) do
    if type(library) == 'function' then lines[#lines + 1] = global end
    for field, member in pairs(type(library) == 'table' and library ~= _G and global ~= 'server' and library or {}) do
      if type(member) == 'function' then lines[#lines + 1] = global .. '.' .. field end
    end
  end
  return lines
end

local library, field = name:match('^(.-)%.?([^.]+)$')
-- A new instance of cjson keeps its settings from later scripts.
local subject = (library == '' and _G or library == 'cjson' and cjson.new() or _G[library])[field]
-- C does not specify the last digits of these functions.
local precision = (' acos asin atan atan2 cos cosh exp log log10 pow sin sinh tan tanh '):find(' ' .. field .. ' ') and 10 or 17
local function outcome(succeeded, ...)
  if type((...)) == 'function' then return outcome(pcall(...)) end
  return (succeeded and ' returns ' or ' raises ') .. show(precision, ...)
end
local function call(...)
  return name .. '(' .. show(17, ...) .. ')' .. outcome(pcall(subject, ...)) .. ' leaving ' .. show(17, (...), math.random())
end
seed = seed + 1 -- A seed of 0 would never change.
math.randomseed(seed)
for i = 1, ARGV[3] do lines[i] = call(draw(assert(arguments[name] or arguments[field], 'no generator of arguments'))) end
return lines
