/** Whether a client is on this host. A client on a Unix socket or in this process has no address. */
export function isLoopback(address: string | undefined): boolean {
  if (address === undefined || address === '::1') return true;
  return address.startsWith('127.') || address.startsWith('::ffff:127.');
}

/**
 * Returns the block of addresses that one client can choose from: an IPv4 address, or the /64 prefix of an IPv6
 * address. All clients on Unix sockets count as one network.
 */
export function clientNetwork(address: string | undefined): string {
  if (address === undefined) return 'local';
  // A server that listens on IPv6 as well sees IPv4 clients like this.
  const mapped = /^::ffff:([\d.]+)$/i.exec(address)?.[1];
  if (mapped !== undefined) return mapped;
  if (!address.includes(':')) return address;
  const [head = [], tail = []] = address
    .split('::')
    .map((part) => part.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: Math.max(0, 8 - head.length - tail.length) }, () => '0');
  return `${[...head, ...zeros, ...tail].slice(0, 4).join(':')}::/64`;
}
