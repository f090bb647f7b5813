import { Check, type Finding } from '@quorate/admin/findings';
import {
  defaultPrefix,
  type ExaminedQueue,
  findQueues,
  readEach,
  readSummary,
  withOverdueJobs,
} from '@quorate/adapters/queues';
import { type QuorateClient, QuorateError } from '@quorate/client';
import { shown } from '../format/cells.ts';
import { titlesOf } from '../format/queue-text.ts';
import { counted } from '../format/units.ts';

/** The name of the check. Its findings only inform, so their severity is always `ok`. */
export const queuesCheck = 'queues';

const queuesMax = 1_000;
const namedMax = 10;

/** Looks at BullMQ's queues below the default prefix. There is no finding if that is denied, or takes more than `timeoutMs` in all. */
export async function checkQueues(
  client: QuorateClient,
  call: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined },
): Promise<readonly Finding[]> {
  const timeout = AbortSignal.timeout(Math.min(Math.ceil(call.timeoutMs), 2 ** 31 - 1));
  const options = { signal: call.signal === undefined ? timeout : AbortSignal.any([call.signal, timeout]) };
  const store = client.namespace(defaultPrefix);
  try {
    const { queues, isComplete } = await findQueues(store, queuesMax, options);
    const examined = await readEach(queues, async (queue) =>
      withOverdueJobs(store, await readSummary(store, queue, options), options),
    );
    return queues.length === 0 ? [] : findingsOf(examined, isComplete);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return [];
  }
}

function findingsOf(queues: readonly ExaminedQueue[], isComplete: boolean): Finding[] {
  const check = new Check(queuesCheck);
  const titleOf = titlesOf(queues);
  const lines = queues.flatMap((queue) => {
    const troubles = troublesOf(queue);
    // A name in quotation marks could pass for a command that the doctor offers.
    return troubles.length === 0 ? [] : `${titleOf(queue)}: ${troubles.join('; ')}`.replaceAll('"', '\\x22');
  });
  const checked = isComplete ? counted(queues.length, 'queue') : `the first ${queuesMax} queues`;
  const outcome =
    lines.length === 0
      ? `no failed jobs, and no waiting jobs without a worker, in ${checked}`
      : `${lines.length} of ${checked} may need attention${lines.length > namedMax ? `, and the first ${namedMax} are named here` : ''}`;
  const pointer = '"quorate queues" lists all, and with a name it shows that queue\'s failures';
  return [
    ...lines.slice(0, namedMax),
    lines.length === 0 && isComplete ? outcome : `${outcome}. ${pointer}`,
  ].map((text) => check.ok(text));
}

function troublesOf({ counts, workers, isPaused, overdue, problem }: ExaminedQueue): string[] {
  const [failed, waiting] = counts === null ? [0, 0] : [counts.failed, counts.waiting + counts.prioritized];
  const { delayed = 0, active = 0, hasMoreActive = false } = overdue ?? {};
  const stuck = [
    ...(delayed > 0 ? [counted(delayed, 'overdue delayed job')] : []),
    ...(active > 0 ? [`${hasMoreActive ? 'at least ' : ''}${counted(active, 'overdue active job')}`] : []),
    ...(waiting > 0 && workers === 0 ? [counted(waiting, 'waiting job')] : []),
  ];
  return [
    ...(failed > 0 ? [counted(failed, 'failed job')] : []),
    ...(stuck.length > 0 ? [`${stuck.join(', ')} and no worker${isPaused ? ', paused' : ''}`] : []),
    ...(problem === null ? [] : [shown(problem)]),
  ];
}
