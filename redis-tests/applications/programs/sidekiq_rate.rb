# For scripts/bench: prints how many jobs a second are enqueued and performed.
#
#   ruby sidekiq_rate.rb PORT JOBS [PAYLOAD_BYTES]
require "sidekiq"

unless Sidekiq.server?
  exec({ "REDIS_URL" => "redis://127.0.0.1:#{ARGV[0]}", "JOBS" => ARGV[1], "BYTES" => ARGV[2] },
       "/usr/bin/sidekiq", "--require", File.expand_path(__FILE__), "--concurrency", "10")
end
Redis.silence_deprecations = true if Sidekiq::VERSION.start_with?("6.")

class Count
  include Sidekiq::Worker
  DONE = Thread::Queue.new

  def perform(job, *) = DONE << job
end

def run_jobs(count)
  payload = ENV["BYTES"] ? ["x" * Integer(ENV["BYTES"])] : []
  began = Process.clock_gettime(Process::CLOCK_MONOTONIC)
  count.times { |job| Count.perform_async(job, *payload) }
  count.times { Count::DONE.pop }
  count / (Process.clock_gettime(Process::CLOCK_MONOTONIC) - began)
end

Sidekiq.configure_server do |config|
  config.logger.level = Logger::ERROR
  config.on(:startup) do
    Thread.new do
      run_jobs(10) # until the workers have started
      puts run_jobs(Integer(ENV["JOBS"]))
      $stdout.flush
      exit!(0) # a clean stop waits two seconds for the workers' BRPOP
    end
  end
end
