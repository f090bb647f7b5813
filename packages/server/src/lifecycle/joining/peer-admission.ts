import { formatMemberId, type MemberId } from '@quorate/raft';
import { admit, type Replica, ReplicaError } from '@quorate/replica';
import { type Application, inquire, type Verdict } from '../../network/peer/inquiry.ts';
import { ask, type AskOptions } from './ask-member.ts';

// The client and server sides of an admission request. A process that wants to join the cluster sends this request to
// a member's peer port. Only a process that has the cluster secret can make such a request.

type Host = Pick<AskOptions, 'links' | 'clock' | 'logger' | 'signal'>;

const answerTimeoutMs = 2_000;
const changeTimeoutMs = 10_000;

/** Asks the member at `url` to admit this process. Resolves with its new id, or rejects with the reason. */
export async function requestAdmissionFromPeer(
  url: string,
  application: Application,
  host: Host,
): Promise<MemberId> {
  const timeoutMs = changeTimeoutMs + 2 * answerTimeoutMs;
  const { admittedAs, refusal } = await inquire(url, { ...host, timeoutMs }, { application });
  if (admittedAs !== undefined) return admittedAs;
  throw new Error(`${url}: ${refusal ?? 'its release admits no members; upgrade it'}`);
}

/**
 * Adds the sender of an admission request to the cluster. The sender must have the cluster secret. `replica` is null
 * while this member is still starting.
 *
 * This function first connects to the peer URL in the request, and checks that the sender's own process answers there.
 * Without this check, a copied configuration or a wrong address could cause a healthy member to be replaced.
 */
export async function admitCaller(
  replica: Replica | null,
  application: Application,
  host: Host,
): Promise<Verdict> {
  if (replica === null) return { refusal: 'it is still starting' };
  const { name, peerUrl, replaces, applicant } = application;
  const { clock, logger } = host;
  const called = await ask(peerUrl, host, { answerTimeoutMs });
  if ('problem' in called) return { refusal: `it cannot reach ${peerUrl}: ${String(called.problem)}` };
  if (called.description.memberId !== applicant) return { refusal: `another process answers at ${peerUrl}` };
  try {
    const admittedAs = await admit(replica, application, {
      deadlineMs: clock.monotonicMs() + changeTimeoutMs,
    });
    const instead = replaces === null ? '' : ` in place of ${formatMemberId(replaces)}, whose data is gone`;
    logger.info({}, `admitted ${name} at ${peerUrl}${instead}`);
    return { admittedAs: admittedAs ?? undefined };
  } catch (error) {
    if (!(error instanceof ReplicaError)) throw error;
    return { refusal: `${error.message} (a change needs a running majority of the voters)` };
  }
}
