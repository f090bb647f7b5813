import { adviceOf, type Wording } from '@quorate/protocol/internal';
import { isError } from '@quorate/protocol/internal/realms';
import type { Clock, Logger } from '@quorate/replica';
import { type ClusterDescription, ForeignCertificate, inquire } from '../../network/peer/inquiry.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';

export type AskOptions = {
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
};

export type Asked = { readonly url: string } & (
  | { readonly description: ClusterDescription }
  | { readonly problem: Wording; readonly isUnknown: boolean }
);

/** Asks the member at a peer URL for its cluster. */
export async function ask(
  url: string,
  { links, clock, signal }: Omit<AskOptions, 'logger'>,
  { answerTimeoutMs: timeoutMs }: { readonly answerTimeoutMs: number },
): Promise<Asked> {
  try {
    return { url, description: await inquire(url, { links, clock, timeoutMs, signal }) };
  } catch (error) {
    const problem = isError(error) ? adviceOf(error) : String(error);
    return { url, problem, isUnknown: error instanceof ForeignCertificate };
  }
}

export async function pause(clock: Clock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.setTimer(delayMs, resolve);
  const end = (): void => resolve();
  signal?.addEventListener('abort', end);
  await promise;
  signal?.removeEventListener('abort', end);
  timer.cancel();
}
