import type { Api } from '../../api/api.ts';
import { shownName } from '../../components/shown-name.ts';
import { counted, formatCount } from '../../components/units.ts';
import { countFailed, queuesMax } from '../live/bullmq/bullmq-api.ts';
import { useKnownQueues, usePaced } from '../live/bullmq/use-queues.ts';
import type { Answer } from './single-member.ts';

const intervalMs = 15_000;
const shownMax = 3;

/**
 * The failed jobs in BullMQ's queues, or null for a store without queues. The banner does not mention them, because
 * BullMQ keeps failed jobs until they are removed.
 */
export function useQueuesAnswer(api: Api): Answer | null {
  const known = useKnownQueues(api);
  const queues = known?.queues ?? [];
  const { value, error } = usePaced(async (signal) => countFailed(api, queues, signal), intervalMs, queues);
  if (known === null) return null;
  const unknown = (...details: string[]): Answer => ({ level: null, headline: 'Unknown', details });
  if (error !== null) return unknown(`Cannot read the queues: ${error.message}`);
  if (value === null) return unknown();
  const doubts = known.isComplete ? [] : [`Only the first ${queuesMax} queues are counted.`];
  const failing = value.filter(({ failed }) => failed > 0).sort((one, other) => other.failed - one.failed);
  if (failing.length === 0)
    return {
      level: 'ok',
      headline: 'None failed',
      details: [`In ${counted(value.length, 'queue')}.`, ...doubts],
    };
  const more = failing.length - shownMax;
  return {
    level: 'warning',
    headline: `${formatCount(failing.reduce((sum, { failed }) => sum + failed, 0))} failed`,
    details: [
      ...failing.slice(0, shownMax).map(({ name, failed }) => `${shownName(name)}: ${formatCount(failed)}`),
      ...(more > 0 ? [`${counted(more, 'more queue')}.`] : []),
      ...doubts,
    ],
  };
}
