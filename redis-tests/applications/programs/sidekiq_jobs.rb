# Sidekiq's job, and the program that enqueues it.
require "sidekiq"
require_relative "steps"

SIDEKIQ_6 = Sidekiq::VERSION.start_with?("6.")
Redis.silence_deprecations = true if SIDEKIQ_6
# Sending again after a lost connection would enqueue the job twice.
retries = Steps::OWN_NODES_DIE ? { reconnect_attempts: 0 } : {}
patient = { network_timeout: 30 } # elections are slow in the tests
Sidekiq.configure_client { |config| config.redis = { url: Steps::URLS[0], **patient, **retries } }
Sidekiq.configure_server do |config|
  config.redis = { url: Steps::URLS[1], **patient }
  config.logger.level = Logger::WARN
  (SIDEKIQ_6 ? config.options : config)[:poll_interval_average] = 0.2
  config.error_handlers << ->(error, _context, _config = nil) { Steps.note("error", error.inspect) }
end

class Count
  include Sidekiq::Worker

  def perform(job)
    Steps.note("done", job)
  end
end

unless Sidekiq.server?
  Steps.run do |job|
    if job.even?
      Count.set(queue: "live").perform_async(job)
    elsif Steps::OWN_NODES_DIE
      Count.set(queue: "backlog").perform_async(job)
    else
      Count.set(queue: "live").perform_in(0.1, job)
    end
  end
end
