import { messageOf } from '@quorate/protocol/internal/realms';
import { formatMemberId, type MemberId } from '@quorate/raft';
import { inquire, type InquiryOptions } from '../../network/peer/inquiry.ts';

type ExpectedPeer = { readonly url: string; readonly memberId: MemberId; readonly clusterId: bigint };

/** Connects to a peer that is not connected, and says what is there. `quorate doctor` chooses its advice by these words. */
export async function explainSilence(
  { url, memberId, clusterId }: ExpectedPeer,
  options: InquiryOptions,
): Promise<string> {
  try {
    const found = await inquire(url, options);
    if (found.committed === null && found.memberId !== memberId) return `the process at ${url} waits to join`;
    if (found.clusterId !== clusterId) return `a member of another cluster answers at ${url}`;
    if (found.memberId !== memberId)
      return `another member, ${formatMemberId(found.memberId)}, answers at ${url}`;
    return `it answers at ${url}, but does not accept this member yet`;
  } catch (error) {
    return messageOf(error);
  }
}
