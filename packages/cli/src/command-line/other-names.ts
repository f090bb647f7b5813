const keysOnly = 'Write "get --all --keys-only", or "get PREFIX --prefix --keys-only".';
const health = 'Write "status", which exits with 4 if no member leads, or "doctor".';
const transfer = 'Write "member transfer MEMBER".';

/** Command names of etcd, Consul, Redis and ZooKeeper, with the command to write here. */
const hints: ReadonlyMap<string, string> = new Map([
  ['ls', keysOnly],
  ['list', keysOnly],
  ['keys', keysOnly],
  ['scan', keysOnly],
  ['health', health],
  ['ping', health],
  ['info', health],
  ['endpoint', health],
  ['move-leader', transfer],
  ['transfer-leader', transfer],
  ['kv', 'The commands are "put", "get" and "del", without "kv".'],
  ['create', 'Write "put KEY VALUE", or "txn" with the condition "missing KEY".'],
  ['subscribe', 'Write "watch KEY".'],
  ['observe', 'Write "elect NAME --listen".'],
  ['expire', 'Write "put KEY VALUE --ttl 60s".'],
  ['ttl', 'Write "lease timetolive ID".'],
  ['defrag', '"compact" frees space. To rewrite the file of a member, use "etcdctl defrag".'],
  ['restore', 'Write "snapshot restore FILE" or "backup restore URL".'],
  ['version', 'Write "quorate --version", or "status" for the versions of the members.'],
  ['start', 'Write "up" for a cluster on this machine, or "serve" for one member.'],
]);

/** Tells which command to write instead of another system's command. Null if the name is not known. */
export function hintForOtherName(command: string): string | null {
  return hints.get(command) ?? null;
}
