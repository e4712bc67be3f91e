// Lua scripts for changes that no Redis 7.0 command makes, or none quickly. Each takes one key, and
// the arguments that its comment begins with. The target's version is unknown, so newer commands go
// through pcall: outside a script, an unknown command would abort the whole transaction.
#pragma once

#include <string_view>

namespace kvorum::storage {

// command [argument ...]: does nothing on a server that lacks the command.
inline constexpr std::string_view kTryScript = "redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))";

// length: as kTruncateCommand.
inline constexpr std::string_view kTruncateScript = R"(local key = KEYS[1]
local size, length = redis.call('STRLEN', key), tonumber(ARGV[1])
if size < length then redis.call('SETRANGE', key, length - 1, '\0') end
if size > length then
  redis.call('SET', key, redis.call('GET', key):sub(1, length), 'KEEPTTL')
end)";

// database: as COPY with REPLACE, for a type that Redis cannot copy. kvorum can, with less memory.
inline constexpr std::string_view kCopyScript = R"(local from, to = KEYS[1], KEYS[2]
if type(redis.pcall('COPY', from, to, 'DB', ARGV[1], 'REPLACE')) == 'number' then return end
local dump, expiry = redis.call('DUMP', from), redis.call('PEXPIRETIME', from)
redis.call('SELECT', ARGV[1])
redis.call('RESTORE', to, string.format('%d', math.max(expiry, 0)), dump, 'REPLACE', 'ABSTTL'))";

// first last count: repeats an LREM that has removed `count` elements, from rank `first` to rank
// `last`. The log has neither the element nor the direction, so they are found out here.
inline constexpr std::string_view kRemoveEqualScript = R"(local key = KEYS[1]
local first, last, count = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local behind, element = redis.call('LLEN', key) - last, redis.call('LINDEX', key, first)
if first < behind then
  if redis.call('LPOS', key, element) ~= first then count = -count end
elseif redis.call('LPOS', key, element, 'RANK', -1) == last then
  count = -count
end
redis.call('LREM', key, count, element))";

// rank removed count [element ...], repeated with descending ranks: as kListSpliceCommand. Either
// marks the places with a unique element, or rewrites the list from its nearer end, whichever is
// cheaper. The unit of cost is the time for LREM to scan one element. The list never becomes empty
// in between, so it keeps its expiry.
inline constexpr std::string_view kListSpliceScript = R"(local key, call = KEYS[1], redis.call
local size = call('LLEN', key)
local splices, at, gone, cost = {}, 1, 0, 2 * size
while at <= #ARGV do
  local from, count = math.min(ARGV[at], size), tonumber(ARGV[at + 2])
  local to = math.min(from + ARGV[at + 1], size)
  splices[#splices + 1] = {from, to, at + 3, at + 2 + count}
  cost = cost + (to - from + 1) * (600 + size / 100) + count * size
  at, gone = at + 3 + count, gone + to - from
end
local low, high = splices[#splices][1], splices[1][2]
if cost < 50 * (math.min(high, size - low) - gone) then
  local mark = 'kvorum:' .. redis.sha1hex(key .. size)
  while call('LPOS', key, mark) do mark = 'kvorum:' .. redis.sha1hex(mark) end
  for _, splice in ipairs(splices) do
    local from, to, first, last = unpack(splice)
    local old, count = call('LINDEX', key, from), last - first + 1
    for rank = from, math.max(from, to - 1) do call('LSET', key, rank, mark) end
    for i = first, last do call('LINSERT', key, 'BEFORE', mark, ARGV[i]) end
    if from == to then call('LSET', key, from + count, old) end
  end
  if gone > 0 then call('LREM', key, gone, mark) end
  return
end
local left = high < size - low
local new, kept = {}, left and 0 or low
local function keep(to)
  if kept == to then return end
  for _, element in ipairs(call('LRANGE', key, kept, to - 1)) do new[#new + 1] = element end
end
for i = #splices, 1, -1 do
  keep(splices[i][1])
  for j = splices[i][3], splices[i][4] do new[#new + 1] = ARGV[j] end
  kept = splices[i][2]
end
if left then
  for i = 1, #new / 2 do new[i], new[#new + 1 - i] = new[#new + 1 - i], new[i] end
  call('LTRIM', key, high, -1)
else
  keep(size)
  if low > 0 then call('LTRIM', key, 0, low - 1) end
end
for i = 1, #new, 1000 do
  call(left and 'LPUSH' or 'RPUSH', key, unpack(new, i, math.min(i + 999, #new)))
end
if not left and low == 0 then call('LTRIM', key, size, -1) end)";

// group id deliveries: releases a pending entry. Without XNACK it goes to a consumer with an empty
// name, unless it has left the stream: XCLAIM would drop it then.
inline constexpr std::string_view kReleaseScript = R"(local key, group, id = KEYS[1], unpack(ARGV)
local done = redis.pcall('XNACK', key, group, 'FAIL', 'IDS', 1, id, 'RETRYCOUNT', ARGV[3], 'FORCE')
if type(done) == 'table' and #redis.call('XRANGE', key, id, id) > 0 then
  redis.call('XCLAIM', key, group, '', 0, id, 'TIME', 0, 'RETRYCOUNT', ARGV[3], 'FORCE', 'JUSTID')
end)";

// group first last: acknowledges the pending entries from `first` to `last`.
inline constexpr std::string_view kAcknowledgeRangeScript = R"(local key, group = KEYS[1], ARGV[1]
repeat
  local ids = redis.call('XPENDING', key, group, ARGV[2], ARGV[3], 1000)
  for i, pending in ipairs(ids) do ids[i] = pending[1] end
until #ids == 0 or redis.call('XACK', key, group, unpack(ids)) == 0)";

// min-id last-id id [id ...]: removes the entries that XTRIM ACKED has removed, from a stream whose
// highest deleted ID is 0-0. XDEL raises that, and XSETID can only bring it back to 0-1.
inline constexpr std::string_view kTrimAcknowledgedScript = R"(local key, left = KEYS[1], 0
redis.pcall('XTRIM', key, 'MINID', ARGV[1], 'ACKED')
for i = 3, #ARGV do left = left + redis.call('XDEL', key, ARGV[i]) end
if left > 0 then redis.call('XSETID', key, ARGV[2], 'MAXDELETEDID', '0-1') end)";

// min-id last-id max-deleted-id first last [first last ...]: the same for ranges of entries.
inline constexpr std::string_view kTrimRangesScript = R"(local key, left = KEYS[1], 0
redis.pcall('XTRIM', key, 'MINID', ARGV[1], 'ACKED')
for i = 4, #ARGV, 2 do
  repeat
    local ids = redis.call('XRANGE', key, ARGV[i], ARGV[i + 1], 'COUNT', 100)
    for n, entry in ipairs(ids) do ids[n] = entry[1] end
    if #ids > 0 then left = left + redis.call('XDEL', key, unpack(ids)) end
  until #ids < 100
end
if left > 0 then redis.call('XSETID', key, ARGV[2], 'MAXDELETEDID', ARGV[3]) end)";

}  // namespace kvorum::storage
