-- What Redis 7.0.15 does. To confirm it there: redis-cli --eval compatibility.lua
local failures = {}

local function show(...)
  local parts = {}
  for i = 1, select('#', ...) do parts[i] = tostring((select(i, ...))) end
  return table.concat(parts, ' ')
end

local function compare(what, got, expected)
  if got ~= expected then failures[#failures + 1] = what .. ' gives ' .. got end
end

local function case(source, expected)
  local chunk = loadstring('return ' .. source, '@s')
  compare(source, chunk and show(select(2, pcall(chunk))) or 'syntax error', expected)
end

case('bit.band(0xff, "60", 0x1e), bit.bor(1, 2^31, 2^32), bit.bxor(-1, 5, 1)', '28 -2147483647 -5')
case('bit.bor(1.5), bit.bor(2.5), bit.bor(-1.7), bit.bxor(2^53 + 6, 0)', '2 2 -2 3')
case('string.char(65, "66", 67.9), #string.char(), (pcall(string.char, 256))', 'ABC 0 false')
case([["\.\x41\z\65\\\""]], [[.x41zA\"]])
case([==[[=[]]"\.]=] --[[ ' ]] .. '\-' -- "]==], [=[]]"\.-]=])
case([['return error(1i)']], 'return error(1i)')
case('\nerror(("a)"))', 's:2: a)')
case('(assert(false, "no"))', 's:1: no')
case('pcall(error, {err = "ERR x"})', 'false ERR x')
case('xpcall(function() error("x", 0) end, string.upper)', 'false X')
case('xpcall(function() return 1, nil, 3 end, error)', 'true 1 nil 3')
case('load(("return 1 + 2"):gmatch("."))()', '3')
case('coroutine.wrap(function(a) coroutine.yield(a, 2) end)(1)', '1 2')
case('math.mod(7, 4), string.gfind("ab", ".")(), table.getn({1})', '3 a 1')
case('(table.setn({}, 1))', "s:1: 'setn' is obsolete")
case('2^53, 1e15, 0.1, ("%d"):format(2^53)', '9.007199254741e+15 1e+15 0.1 9007199254740992')
case('bit.tohex(-1), bit.tohex(255, -3), bit.tohex(1, 20)', 'ffffffff 0FF 00000001')
case('rawget(_G, "x"), rawget(_G, "bit") == bit, next(struct) ~= nil', 'nil true true')
case('("ab"):rep(3), ("x"):rep(-1), #("abc"):rep(5000)', 'ababab  15000')
case('(table.concat({1, {}}))', "s:1: invalid value (table) at index 2 in table for 'concat'")
case('cjson.encode({x = 1, y = {}})', '{"y":{},"x":1}')
case('cjson.encode({[20] = 1})', 's:1: Cannot serialise table: excessively sparse array')
case('cjson.decode("[1,")', 's:1: Expected value but found T_END at character 4')
case('cjson.new().encode_sparse_array("on", nil, 3)', 'true 2 3')
case('cmsgpack.pack({x = 1, y = 2}):byte(1, -1)', '130 161 121 2 161 120 1')
case('unpack(cmsgpack.unpack("\\149\\1\\192\\3\\192\\5"), 1, 5)', '1 nil 3 nil 5')
case('#cjson.decode("[1,null,3,null]"), cjson.encode({1, nil, 3})', '4 [1,null,3]')
case('("%.0f %.0f %.2f %.0e %.2g"):format(0.5, 2.5, 0.125, 25, 125)', '0 2 0.12 2e+01 1.2e+02')
case([[("%q"):format('\r\1\0\n"\\')]], '"\\r\1\\000\\\n\\"\\\\"')
case('(string.format("%s", {}))', "s:1: bad argument #2 to 'format' (string expected, got table)")
case('("hello"):sub(2, 2^31), ("hello"):sub(-2^40, 2), ("ab"):byte(1, 2^53)', 'ello he 97 98')
case('tonumber("0b11"), tonumber(" 0x1b "), tonumber(""), tonumber({})', 'nil 27 nil nil')
case('tonumber("ffffffffff", 16), tonumber(11, 2), tonumber("2", 2)', '1099511627775 3 nil')
case('math.max(0, math.ceil(-0.5)), math.min(0, math.ceil(-0.5))', '0 0')
case('math.max(0, 0 / 0), math.min(10, 0 / 0), math.max(1, "3", 2), math.min(2, 1, 3)', '0 10 3 1')
case('(math.max())', "s:1: bad argument #1 to 'max' (number expected, got no value)")
case('math.log(8, 2), tostring(cjson.null)', '2.0794415416798 userdata: (nil)')

local function vararg_case(body, expected)
  case('(function(first, ... --[[ ) ]] )' .. body .. ' end)(0, 1, nil, 3)', expected)
end
vararg_case('return arg.n, #arg, unpack(arg)', '3 3 1 nil 3')
vararg_case('return (function(a) return arg.n end)(), (function(...) return arg.n end)()', '3 0')
vararg_case('local select, string; (type)(...) return #{...}, unpack({ ... })', '3 1 nil 3')
vararg_case('local list = {...} -- ends here\n(table.insert)(list, 4) return #list, list.n', '4 nil')
vararg_case('return type\n{...}, #{..., 2}, "{...}"', 'table 2 {...}')
vararg_case('local list = {\n...\n} error("here")', 's:3: here')
case('#(function(...) return{...}end)(nil, nil, 3)', '3')

-- Random calls, of whose results and errors only a checksum is kept.
local function sample(name, expected, draw)
  math.randomseed(7)
  local sum = 0
  for _ = 1, 1000 do
    local text = show(pcall(draw)):gsub('user_script:%d+: ', ''):gsub('-nan', 'nan')
    for i = 1, #text do sum = (sum * 31 + text:byte(i)) % 1000000007 end
  end
  compare(name, sum, expected)
end

local random = math.random
local function pick(list) return list[random(#list)] end
local function join(list, most)
  local text = ''
  for _ = 1, random(0, most) do text = text .. pick(list) end
  return text
end

local function subject() return join({'a', 'a', 'b', 'B', '1', ' ', '-', ']', '\0', '\200'}, 9) end
local function pattern()
  return join({'a', 'b', '.', '.', '*', '+', '-', '?', '^', '$', '(', ')', '()', '(.)', '(a*)', '[',
               ']', '[^a]', '[a-b]', '[%d-]', '%', '%a', '%S', '%z', '%1', '%bab', '%f[%w]'}, 5)
end
sample('find', 366607441, function()
  return show(subject():find(pattern(), random(-5, 5), random(9) == 1))
end)
sample('match', 757555302, function() return show(subject():match(pattern())) end)
sample('gmatch', 751393229, function()
  local next_match = subject():gmatch(pattern())
  return show(next_match()), show(next_match()), show(next_match())
end)
sample('gsub', 838356689, function()
  local replacement = pick({'', '<%0%1>', '%2', '%%%', show, {a = 1, b = false, B = {}}})
  return show(subject():gsub(pattern(), replacement, pick({0, 2, 99, 99})))
end)

sample('table', 978887031, function()
  local list = {}
  for i = 1, random(12) do table.insert(list, random(i), random(99)) end
  local removed = show(table.remove(list, random(0, 9)))
  table.sort(list, random(2) == 1 and function(a, b) return a % 3 < b % 3 end or nil)
  return removed, table.concat(list, ',', random(2))
end)

local function number() return pick({1, -1}) * 2 ^ random(0, 62) + pick({0, 1, -1, 0.5, 0.1}) end
local function bytes()
  local text = ''
  for _ = 1, random(0, 40) do text = text .. string.char(random(0, 255)) end
  return text
end
local function value()
  local kind = random(8)
  if kind == 1 then return {value(), value(), [random(3, 12)] = random(2) == 1 or nil} end
  if kind == 2 then return {[pick({'k', 0, 1.5, true})] = value()} end
  return pick({number(), number(), bytes(), true, {}, cjson.null, 1 / 0})
end
sample('sub', 610982085, function()
  return subject():sub(random(-9, 9), random(-9, 9)), subject():sub(random(-9, 9)),
         show(subject():byte(random(-9, 9))), subject():byte(random(-9, 9), random(-9, 9))
end)
sample('format', 930634329, function()
  local text = '<%%%' .. join({'-', '+', ' ', '#', '0'}, 6) .. pick({'', '', '7', '30', '100'}) ..
               pick({'', '', '.', '.3', '.99'}) .. pick({'d', 'i', 'u', 'o', 'X', 'e', 'f', 'G', 's', 'n'})
  return (string.format(text .. '>%3c', text:find('s') and 'hello' or number(), 65))
end)
sample('cjson', 60153251, function() return cjson.encode(cjson.decode(cjson.encode(value()))) end)
sample('cmsgpack.pack', 607720777, function()
  local packed = cmsgpack.pack(value(), value())
  return packed, cmsgpack.pack(cmsgpack.unpack(packed))
end)
sample('cmsgpack.unpack', 694971590, function()
  local offset, first = cmsgpack.unpack_limit(bytes(), random(2), random(-1, 3))
  return offset, type(first) == 'table' or first
end)

local function format()
  return join({'<', '>', '!', '!4', '!3', ' ', 'x', 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'i3',
               'I7', 'I12', 'f', 'd', 's', 'c', 'c5', 'Bc0', '?'}, 4)
end
sample('struct.pack', 285375667, function()
  return struct.pack(format(), number() % 2^40, -random(99999), random(300))
end)
sample('struct.unpack', 890829354, function()
  return show(struct.unpack(format(), bytes() .. 'four', random(0, 5)))
end)
sample('struct.size', 363084923, function() return (struct.size(format())) end)

return #failures == 0 and 'all as expected' or table.concat(failures, '\n')
