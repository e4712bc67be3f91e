# What Rails's cache writes or deletes at one node is seen at another, at once and at the end.
require "active_support"
require "active_support/cache"
require_relative "steps"

first, second = Steps::URLS.map do |url|
  # By default a failure looks like a miss, and one second without a reply is a failure.
  ActiveSupport::Cache.lookup_store(
    :redis_cache_store,
    url: url, expires_in: 3600, read_timeout: 30,
    error_handler: ->(exception:, **) { raise Steps::Failure, exception.inspect }
  )
end

expect_cached = lambda do |number|
  found = second.read_multi("page/#{number}", "stale/#{number}")
  Steps.expect(found, { "page/#{number}" => [number] })
end

accepted = Steps.run do |number|
  first.write_multi({ "page/#{number}" => [number], "stale/#{number}" => "x" })
  Steps.expect(second.fetch("stale/#{number}") { "a miss" }, "x")
  Steps.expect([first, second].map { |cache| cache.increment("views/#{number}") }, [1, 2])
  first.delete("stale/#{number}")
  expect_cached.call(number)
end

accepted.each do |number|
  expect_cached.call(number)
  Steps.note("done", number)
end
