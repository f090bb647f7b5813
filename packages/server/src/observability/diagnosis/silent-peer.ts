import { peerProblemPhrases } from '@quorate/text/findings';
import { messageOf } from '@quorate/protocol/realms';
import { formatMemberId, type MemberId } from '@quorate/raft';
import { inquire, type InquiryOptions } from '../../network/peer/inquiry.ts';

type ExpectedPeer = { readonly url: string; readonly memberId: MemberId; readonly clusterId: bigint };

/**
 * Probes the URL of a disconnected peer, and describes what answers there. `quorate doctor` chooses its advice from the
 * result.
 */
export async function explainSilence(
  { url, memberId, clusterId }: ExpectedPeer,
  options: InquiryOptions,
): Promise<string> {
  const { answersAt, waitsToJoin } = peerProblemPhrases;
  try {
    const found = await inquire(url, options);
    if (found.committed === null && found.memberId !== memberId)
      return `the process at ${url} ${waitsToJoin}`;
    if (found.clusterId !== clusterId) return `a member of another cluster ${answersAt} ${url}`;
    if (found.memberId !== memberId)
      return `another member, ${formatMemberId(found.memberId)}, ${answersAt} ${url}`;
    return `it ${answersAt} ${url}, but does not accept this member yet`;
  } catch (error) {
    return messageOf(error);
  }
}
