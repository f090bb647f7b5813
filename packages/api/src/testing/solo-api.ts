import { Api, type ApiOptions } from '../api.ts';
import { CallStatistics } from '../metrics/call-statistics.ts';
import { noDiagnosis } from './no-diagnosis.ts';
import { RecordingLogger } from './recording-logger.ts';
import { reportsOf } from './reports-of.ts';
import type { SoloMember } from './solo-member.ts';
import { testAuthentication } from './test-authentication.ts';

/** The options of an API in front of a member without consensus. */
export function soloApiOptions(member: SoloMember): ApiOptions {
  const { clock } = member;
  return {
    member,
    clock,
    logger: new RecordingLogger(),
    times: { timeoutMaxMs: 7_000, answerReserveMs: 150 },
    requestMaxBytes: 1.5 * 1024 * 1024,
    electionTimeoutMs: 1_000,
    watchProgressIntervalMs: 10_000,
    random: { integer: () => 0 },
    statistics: new CallStatistics(),
    diagnosis: noDiagnosis,
    reports: reportsOf(member),
    authentication: testAuthentication(member, clock),
  };
}

/** Such an API, which is ready. */
export function soloApi(member: SoloMember, options: Partial<ApiOptions> = {}): Api {
  const api = new Api({ ...soloApiOptions(member), ...options });
  api.caughtUp();
  return api;
}
