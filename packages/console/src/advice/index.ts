// For programs that import `@quorate/console/advice`.
export {
  alarmAdvice,
  type AlarmType,
  clientUrlOf,
  type Level,
  levelOf,
  limits,
  parseMemberUrl,
  startArguments,
  type StartedMember,
} from '@quorate/protocol/internal/findings';
