-- Takes a line of an access log apart, ten times.
local line = '203.0.113.7 - ada [09/Jan/2027:16:04:25 +0000] ' ..
  '"GET /shop/tea?size=12&colour=dark_red&page=3 HTTP/1.1" 200 5123 ada.l@mail.example'
local n = 0
for i = 1, 10 do
  local address, user, path = line:match('^([%d%.]+) %- ([%w_]+) %[[^%]]+%] "%u+ ([^ ]+)')
  for name, value in path:gmatch('([%w_]+)=([^&]*)') do n = n + #value end
  n = n + #line:match('[%w%.%+%-_]+@[%w%.%-]+') + select(2, line:gsub('[^%w%s]', '_'))
  for word in line:gmatch('%S+') do n = n + 1 end
end
return n
