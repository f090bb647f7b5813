// The limits and sentences that members share with the command and the console.
export {
  alarmAdvice,
  type AlarmType,
  isStaleMessage,
  silentAlarmAdvice,
  staleMessage,
} from './alarm-advice.ts';
export { type Level, levelOf, type Limits, limits, probeLimits } from './limits.ts';
export { peerProblemPhrases } from './peer-problems.ts';
export { notJoinedMessage, notJoinedReason } from './not-joined.ts';
