// A program that takes the arguments of `quorate serve`, runs that member with `openMember`, and writes through it until
// SIGTERM. Its log has a line "acknowledged" or "failed" for each write.
import { setTimeout as sleep } from 'node:timers/promises';
import { openMember } from 'quorate';

const flags = process.argv.slice(3).map((flag) => {
  const [name = '', ...value] = flag.slice(2).split('=');
  return [name, value.length === 0 ? 'true' : value.join('=')];
});
const {
  name,
  engine,
  replication,
  'data-dir': dataDir,
  'initial-cluster': initialCluster,
  'listen-client-urls': clientUrl,
  'election-timeout': electionTimeoutMs,
  'listen-peer-urls': _listenPeerUrls,
  'initial-advertise-peer-urls': _advertisePeerUrls,
  'log-format': _logFormat,
  ...settings
} = Object.fromEntries(flags);
const log = (msg: string, fields = {}): void => console.log(JSON.stringify({ msg, ...fields }));
const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());

await using member = await openMember({
  name,
  engine,
  replication,
  dataDir,
  members: Object.fromEntries(initialCluster.split(',').map((entry: string) => entry.split(/=https?:\/\//))),
  listenClientUrls: [clientUrl],
  electionTimeoutMs: Number(electionTimeoutMs),
  user: { name: 'root', password: 'secret' },
  settings,
  logger: { info: log, warn: log, error: log },
});
void member.failed.then((error) => {
  log(String(error));
  process.exit(1);
});
await member.ready;
for (let number = 0; !stopping.signal.aborted; number += 1) {
  const key = `load/embedded/${process.pid}/${number}`;
  await member.client.put(key, 'value', { timeoutMs: 120_000 }).then(
    () => log('acknowledged', { key }),
    (error: unknown) => log('failed', { key, error: String(error) }),
  );
  await sleep(100);
}
