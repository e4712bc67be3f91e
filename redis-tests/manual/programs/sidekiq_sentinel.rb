# Increments keys through Sidekiq's pool, with the manual's options. See ../hung_node_test.py.

require "openssl"
require "sidekiq"

login = tls = {}
if File.exist?("ca.crt")
  login = { username: "shop", password: ENV.fetch("PASSWORD") }
  tls = { ssl: true, ssl_params: { ca_file: "ca.crt",
                                   cert: OpenSSL::X509::Certificate.new(File.read("client.crt")),
                                   key: OpenSSL::PKey.read(File.read("client.key")) } }
end
# From develop/sentinel.md: the block with "sentinels:"

unless Sidekiq::VERSION.start_with?("6.") # as the manual says below the block
  options[:name] = options.delete(:host)
  options.update(sentinels: nodes, **login.transform_keys { |key| :"sentinel_#{key}" })
end
Sidekiq.configure_client { |config| config.redis = options }

$stdout.sync = true
$stdin.each_line(chomp: true) do |key|
  puts(Sidekiq.redis { |redis| redis.incr(key) })
rescue StandardError => error
  puts "error #{error.inspect}"
end
