// `@quorate/text/dates`: reads dates as people and programs write them.
export { parseAbsolute, parseEpoch, type Present } from './absolute-time.ts';
export { timeFields } from './time-fields.ts';
export { dayMs, formatOffset, minuteMs, offsetAt } from './time-zone.ts';
