import { adviceOf } from '@quorate/text';
import { isError } from '@quorate/protocol/realms';
import type { Asked, Clock, Logger } from '@quorate/replica';
import { ForeignCertificate, inquire } from '../../network/peer/inquiry.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';

export type AskOptions = {
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
};

/** Asks the member at a peer URL to describe its cluster. If the inquiry fails, resolves with the problem. */
export async function ask(
  url: string,
  { links, clock, signal }: Omit<AskOptions, 'logger'>,
  { answerTimeoutMs: timeoutMs }: { readonly answerTimeoutMs: number },
): Promise<Asked> {
  try {
    return { url, description: await inquire(url, { links, clock, timeoutMs, signal }) };
  } catch (error) {
    const problem = isError(error) ? adviceOf(error) : String(error);
    return { url, problem, rejectsCertificate: error instanceof ForeignCertificate };
  }
}
