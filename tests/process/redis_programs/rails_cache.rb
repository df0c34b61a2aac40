# Takes a number from the cache of Rails for each line of input.
require "active_support"
require "active_support/cache"

$stdout.sync = true
cache = ActiveSupport::Cache.lookup_store(
  :redis_cache_store, url: "redis://127.0.0.1:#{ARGV[0]}/0", namespace: ":1", expires_in: 60,
                      error_handler: ->(exception:, **) { puts "failed: #{exception}" })
$stdin.each_line do
  number = cache.increment("invoices")
  puts number if number
rescue Errno::ECONNRESET => error # redis-rb 4 lets this through if a node dies during connect()
  puts "failed: #{error}"
end
