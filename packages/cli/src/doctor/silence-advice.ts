import { notJoinedReason, peerProblemPhrases } from '@quorate/text/findings';
import type { ExaminedMember } from './examination.ts';
import { secretAdvice, waitingAdvice } from './running-advice.ts';
import type { Answer } from './survey.ts';

const clockAdvice =
  'Check the clocks of both hosts. If they are right, renew the certificate with "quorate certs renew".';

const trustAdvice =
  'Check that both sides have certificates from the same CA, and that their clocks are right. The log of the member that refuses says why.';

const timelineAdvice =
  'has the data of another history, as after a start on an empty directory or on an old copy. The network is not the cause. Its log describes both sides. Delete no data directory before you have chosen one: see docs/operating/troubleshooting.md#two-histories.';

/**
 * The advice for a member whose peers have seen it with another timeline. The peers remember that after the member has
 * stopped.
 */
export function adviceForOtherTimeline(
  { member, name }: ExaminedMember,
  members: readonly ExaminedMember[],
): string | null {
  const said = peerProblemPhrases.otherTimeline;
  const isKnown = members.some(
    ({ diagnosis }) =>
      diagnosis?.concerns?.some(({ text }) => text.startsWith(`${name} ${said}`)) === true ||
      diagnosis?.peers.some(({ memberId, problem }) => memberId === member.id && problem?.includes(said)),
  );
  return isKnown ? `${name} ${timelineAdvice}` : null;
}

/** What to do about an address that gives no status, although something runs there. Null if nothing is known to run. */
export function adviceForRunning({ problem, code }: Answer, hasSecret: boolean): string | null {
  if (notJoinedReason(problem ?? '') !== null) return waitingAdvice;
  if (code === 'certificate-expired') return clockAdvice;
  if (code === 'wrong-server-name')
    return 'Advertise a client URL that its certificate names, or pass --server-name.';
  if (code !== 'unknown-authority' && code !== 'certificate-required') return null;
  return hasSecret ? secretAdvice : trustAdvice;
}

/**
 * Like `adviceForRunning`, but from what the peers have found at the member's peer URL. A new member has no client URL
 * yet.
 */
export function adviceByPeers({ member }: ExaminedMember, members: readonly ExaminedMember[]): string | null {
  const peers = members.flatMap(({ diagnosis }) => diagnosis?.peers ?? []);
  const said = peers.flatMap(({ memberId, problem }) => (memberId === member.id ? problem : [])).join('\n');
  if (said.includes(peerProblemPhrases.clusterSecret)) return secretAdvice;
  return said.includes(peerProblemPhrases.waitsToJoin) ? waitingAdvice : null;
}

/** What to do if `member` does not reach `peer`. `problem` is in the words of the member. */
export function adviceForPeer(
  member: ExaminedMember,
  peer: ExaminedMember | undefined,
  {
    name,
    problem,
    hasSecret,
  }: { readonly name: string; readonly problem: string; readonly hasSecret: boolean },
): string {
  // A side that refuses a certificate only hangs up, so the other direction may know more.
  const back = peer?.diagnosis?.peers.find(({ memberId }) => memberId === member.member.id)?.problem;
  const said = `${problem}\n${back ?? ''}`;
  if (said.includes(peerProblemPhrases.clusterSecret)) return secretAdvice;
  if (said.includes(peerProblemPhrases.localClock)) return clockAdvice;
  if (peer?.status === null && adviceForRunning(peer, hasSecret) !== null) {
    return `${name} runs: see what to do for its check "reachable".`;
  }
  if (problem.includes(peerProblemPhrases.waitsToJoin)) return `${name} has no usable data. ${waitingAdvice}`;
  // Node.js and OpenSSL also produce the word "certificate" and the code ECONNREFUSED, so those have no shared constant.
  if (said.includes('certificate')) return trustAdvice;
  const secrets = new Set([member, peer].flatMap((each) => secretSetting(each)?.effect ?? []));
  if (secrets.size > 1 && !problem.includes('ECONNREFUSED')) return secretAdvice;
  if (problem.includes(peerProblemPhrases.hungUp)) {
    return `Read the log of ${name}, which ends the connection. ${hasSecret ? secretAdvice : trustAdvice}`;
  }
  if (problem.includes(peerProblemPhrases.answersAt))
    return `Read the logs of both: the peer URL of ${name} is reachable.`;
  if (peer?.status === null && problem.includes('ECONNREFUSED')) {
    return `Start ${name}. If it stops again, its log says why.`;
  }
  return `Start ${name}, or open the firewall for its peer URL.`;
}

/** Whether a member says that it has a cluster secret. */
export function tellsOfSecret(member: ExaminedMember): boolean {
  return (secretSetting(member)?.argument ?? '') !== '';
}

function secretSetting(member: ExaminedMember | undefined) {
  return member?.diagnosis?.settings?.find(({ name }) => name === 'cluster-secret-file');
}
