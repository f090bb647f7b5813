import { clearTimeout, setTimeout } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from '@quorate/client';
import { messageOf } from '@quorate/protocol/realms';
import type { SharedView } from './shared-view.ts';
import { readFromMember } from './socket-requests.ts';

/** As long as a call's default timeout. */
const timeoutMs = 5_000;
const retryPauseMs = 50;

/** Does the work of `EmbeddedMember.metrics` with `shared`. It waits through a takeover, as calls do. */
export async function readSharedMetrics(dataDir: string, view: SharedView): Promise<string> {
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), timeoutMs);
  let cause: unknown;
  try {
    for (; !timeout.signal.aborted && !view.hasEnded; await sleep(retryPauseMs)) {
      if (view.state === null) continue;
      const [read] = await Promise.allSettled([readFromMember(dataDir, '/metrics', timeout.signal)]);
      if (read.status === 'fulfilled' && read.value.status === 200) return read.value.body;
      cause = read.status === 'fulfilled' ? new Error(read.value.body) : read.reason;
    }
  } finally {
    clearTimeout(timer);
  }
  const trouble = view.trouble();
  const reason = trouble === null ? messageOf(cause) : `the member ${trouble.cause}`;
  throw new QuorateError('unavailable', `cannot read the metrics: ${reason}`, {
    cause,
    ...(trouble && { hint: trouble.hint, hasMemberStopped: trouble.hasStopped }),
  });
}
