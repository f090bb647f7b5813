// A typed configuration that follows the store. With a member in each process, or a client of a server, all follow the same.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMember } from 'quorate';
import { z } from 'zod';

const dataDir = await mkdtemp(join(tmpdir(), 'configuration-'));
const member = await openMember({ dataDir });
const schema = z.object({ limit: z.int().positive() });
const web = await member.client.values('settings/', schema).live('web');
const edits = ['{"limit":20}', '{"limit":"many"}']; // Somebody else would make them, as by `quorate put`.
for await (const { current, errors } of web.latest()) {
  console.log(current ?? 'not set', ...errors.map(String)); // A bad value leaves the last good one in force.
  const edit = edits.shift();
  await (edit === undefined ? member.close() : member.client.put('settings/web', edit));
}
await rm(dataDir, { recursive: true });
