/** One worker process. Its arguments are the endpoints of the cluster. */
import { QuorateClient } from 'quorate';
import { type Attempt, WorkQueue } from './work-queue.ts';

async function shout({ id, input, attempt }: Attempt): Promise<string> {
  console.log(`worker ${process.pid} begins attempt ${attempt} of the task ${id}`);
  if (input === 'poison') process.kill(process.pid, 'SIGKILL');
  if (input === 'flaky' && attempt === 1) throw new Error('the service is busy');
  return input.toUpperCase();
}

const stopping = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopping.abort());

const client = new QuorateClient({ endpoints: process.argv.slice(2) });
await new WorkQueue(client).work(shout, {
  signal: stopping.signal,
  onError: (error) => console.error(String(error)),
});
await client.close();
