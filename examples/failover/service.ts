import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { type LeaderTerm, openMember } from 'quorate';

// Start it as `service.ts NAME DATA-DIRECTORY a=HOST:PORT b=HOST:PORT c=HOST:PORT` on each host.
const [name = '', dataDir = '', ...addresses] = process.argv.slice(2);
const members = Object.fromEntries(addresses.map((address) => address.split('=')));
const member = await openMember({ dataDir, name, members });

async function count({ signal, held }: LeaderTerm): Promise<void> {
  while (!signal.aborted) {
    // `held` keeps a leader that was paused from counting beside the next one.
    const sum = await member.client.transact(async (tx) => tx.increment('count'), { held });
    console.log(`${name} counts ${sum}`);
    await pause(500, undefined, { signal });
  }
}

// The next process takes over at once after one of these signals, and after `ttlSeconds` if this one dies.
const candidacy = await member.client.lead('counter', count, { value: name, ttlSeconds: 3 });
await Promise.race([once(process, 'SIGTERM'), once(process, 'SIGINT')]);
await candidacy.close();
await member.close();
