const keysOnly = 'Write "get --all --keys-only", or "get PREFIX --prefix --keys-only".';
const health = 'Write "status", which exits with 4 if no member leads, or "doctor".';
const transfer = 'Write "member transfer MEMBER".';

const json = 'Write --json for JSON. Its fields differ from those of etcdctl, which also works with Quorate.';

/** Commands and options of etcd, Consul, Redis and ZooKeeper, with what to write here. */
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
  ['ttl', 'Write "lease timetolive ID", with the leaseId of "get KEY --json".'],
  ['restore', 'Write "snapshot restore FILE" or "backup restore URL".'],
  ['version', 'Write "quorate --version", or "status" for the versions of the members.'],
  ['start', 'Write "up" for a cluster on this machine, or "serve" for one member.'],
  ['-w', json],
  ['--write-out', json],
  ['--print-value-only', '"get KEY" prints only the value. For several keys, use --json.'],
]);

/** Tells what to write instead of another system's command or option. Null if the name is not known. */
export function hintForOtherName(command: string): string | null {
  return hints.get(command) ?? null;
}
