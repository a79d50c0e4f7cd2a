# Implements the driver protocol (see ../run). The sidekiq command loads this file for a worker.
require 'sidekiq'

redis = { url: "redis://127.0.0.1:#{ENV.fetch('PORTS')}" }
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN
Sidekiq.configure_client { |config| config.redis = redis }
Sidekiq.configure_server do |config|
  config.redis = redis
  config.options[:poll_interval_average] = 0.5
end

def record(event, ids)
  File.write('events', ids.map { |id| "#{event} #{id}\n" }.join, mode: 'a')
end

class Job
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(id)
    record('started', [id])
    if File.exist?("#{id}.fail")
      File.delete("#{id}.fail")
      raise 'planned failure'
    end
    sleep 0.02 while File.exist?("#{id}.hold")
    record('done', [id])
  end
end

unless Sidekiq.server?
  $stdin.each_line do |line|
    delay_seconds, *ids = line.split
    if delay_seconds == '0'
      Job.perform_bulk(ids.map { |id| [id] })
    else
      ids.each { |id| Job.perform_in(delay_seconds.to_i, id) }
    end
    record('enqueued', ids)
  end
end
