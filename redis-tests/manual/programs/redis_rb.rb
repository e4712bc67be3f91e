# Increments keys with the manual's redis-rb client. See ../snippets_test.py.

require "openssl"
require "redis"

password = ENV.fetch("PASSWORD")
# From develop/applications.md: the block with "Redis.new("

$stdout.sync = true
$stdin.each_line(chomp: true) do |key|
  puts client.incr(key)
rescue Redis::BaseError, OpenSSL::SSL::SSLError => error
  puts "error #{error.inspect}"
end
