// `@quorate/protocol/internal/dates`: reads dates as people and programs write them. It can change in any release.
export { parseAbsolute, parseEpoch, type Present } from './absolute-time.ts';
export { dayMs, formatOffset, minuteMs, offsetAt } from './time-zone.ts';
