export { alarmAdvice, type AlarmType } from './alarm-advice.ts';
export { levelOf, limits, type Level } from './limits.ts';
export { clientUrlOf, parseMemberUrl, startArguments, type StartedMember } from './start-arguments.ts';
