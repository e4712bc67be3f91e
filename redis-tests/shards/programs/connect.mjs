// The cluster clients of Node.js, with their default retries. Each function takes a list of ports.

const addresses = (ports) => ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));

export async function connectIoredis(ports, options = {}) {
  const { default: Redis } = await import('#ioredis');
  return new Redis.Cluster(addresses(ports), options).on('error', console.error);
}

export async function connectNodeRedis(ports) {
  const { createCluster } = await import('#redis');
  const rootNodes = addresses(ports).map((socket) => ({ socket }));
  return createCluster({ rootNodes }).on('error', console.error).connect();
}

export async function connectGlide(ports) {
  const { default: glide } = await import('@valkey/valkey-glide');
  glide.Logger.init('off');
  // The default of 250 ms is too short for a busy machine.
  return glide.GlideClusterClient.createClient({
    addresses: addresses(ports),
    requestTimeout: 10_000,
    advancedConfiguration: { connectionTimeout: 10_000 },
  });
}
