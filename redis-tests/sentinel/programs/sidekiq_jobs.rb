# Sidekiq asks the nodes for the master: its job, and the program that enqueues it. See README.md.
require "json"
require "openssl"
require "sidekiq"
require "redis-client" unless Sidekiq::VERSION.start_with?("6.")

KEY = ENV.fetch("KEY")
PAUSE_S = 0.01
# Sidekiq 6 uses redis-rb, and later versions use redis-client.
SIDEKIQ_6 = Sidekiq::VERSION.start_with?("6.")
CONNECTION_ERROR = SIDEKIQ_6 ? Redis::BaseConnectionError : RedisClient::ConnectionError
COMMAND_ERROR = SIDEKIQ_6 ? Redis::CommandError : RedisClient::CommandError
ANY_ERROR = SIDEKIQ_6 ? Redis::BaseError : RedisClient::Error

def tls_options
  return {} unless ENV.key?("TLS_CA")

  params = { ca_file: ENV.fetch("TLS_CA") }
  if ENV.key?("TLS_CERT")
    params[:cert] = OpenSSL::X509::Certificate.new(File.read(ENV.fetch("TLS_CERT")))
    params[:key] = OpenSSL::PKey.read(File.read(ENV.fetch("TLS_KEY")))
  end
  { ssl: true, ssl_params: params }
end

def redis_options
  login = { username: ENV["REDIS_USER"], password: ENV["REDIS_PASSWORD"] }.compact
  sentinels = ENV.fetch("SENTINELS").split(",").map do |address|
    host, _, port = address.rpartition(":")
    { host: host, port: Integer(port), **(SIDEKIQ_6 ? login : {}) }
  end
  patient = { network_timeout: 30 } # elections are slow in the tests
  name = ENV.fetch("SENTINEL_NAME")
  sentinel_login = login.transform_keys { |key| :"sentinel_#{key}" }
  master = SIDEKIQ_6 ? { host: name } : { name: name, **sentinel_login }
  { **master, sentinels: sentinels, **patient, **login, **tls_options }
end

Redis.silence_deprecations = true if SIDEKIQ_6
Sidekiq.configure_client { |config| config.redis = redis_options }
Sidekiq.configure_server do |config|
  config.redis = redis_options
  config.logger.level = Logger::ERROR
end

class Add
  include Sidekiq::Worker

  # Sidekiq's own retry would come only after 15 s.
  def perform(number)
    Sidekiq.redis { |redis| redis.sadd(KEY, number) }
  rescue CONNECTION_ERROR, COMMAND_ERROR
    sleep(PAUSE_S)
    retry
  end
end

unless Sidekiq.server?
  result = { answered: 0, repeated: 0, errors: [] }
  until IO.select([$stdin], nil, nil, PAUSE_S)
    begin
      [KEY, "#{KEY}-kept"].each { |queue| Add.set(queue: queue).perform_async(result[:answered]) }
      result[:answered] += 1
    rescue CONNECTION_ERROR
      result[:repeated] += 1
    rescue ANY_ERROR => e
      result[:errors] << e.inspect
    end
  end
  puts JSON.generate(result)
end
