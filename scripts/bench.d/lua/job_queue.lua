-- Adds a job, takes it and completes it. ARGV: its data.
local id = redis.call('INCR', KEYS[1] .. ':id')
local job = KEYS[1] .. ':job:' .. id
local options = cjson.decode(
  '{"attempts":3,"backoff":{"type":"exponential","delay":1000},"keep":false}')
local fields = {}
for name, value in pairs(options) do
  fields[#fields + 1] = name
  fields[#fields + 1] = type(value) == 'table' and cjson.encode(value) or tostring(value)
end
redis.call('HSET', job, 'data', ARGV[1], unpack(fields))
redis.call('LPUSH', KEYS[1] .. ':wait', id)
redis.call('XADD', KEYS[1] .. ':events', 'MAXLEN', '~', 1000, '*', 'event', 'waiting', 'job', id)
local taken = redis.call('RPOPLPUSH', KEYS[1] .. ':wait', KEYS[1] .. ':active')
local data = redis.call('HGETALL', KEYS[1] .. ':job:' .. taken)
redis.call('LREM', KEYS[1] .. ':active', -1, taken)
redis.call('DEL', KEYS[1] .. ':job:' .. taken)
return data
