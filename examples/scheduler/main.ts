// Three processes share a job, which runs on one of them each time. Start them in three terminals, as a, b and c, and kill
// any of them: the job goes on.
//
//     node main.ts a
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { openMember } from 'quorate';

const members = { a: '127.0.0.1:7101', b: '127.0.0.1:7102', c: '127.0.0.1:7103' };
const name = process.argv[2] ?? 'a';

const member = await openMember({ dataDir: `data/${name}`, name, members });

const job = await member.client.schedule(
  'report',
  '*/2 * * * * *', // every two seconds
  async ({ dueAt, attempt, signal }) => {
    console.log(`${name} makes the report of ${dueAt.toISOString()}, attempt ${attempt}`);
    await sleep(500, null, { signal }); // Pass the signal on, so that the work can stop.
  },
  { attemptsMax: 3 }, // The report may be made again if its process dies.
);

await once(process, 'SIGINT'); // Ctrl-C
await job.close();
await member.close();
