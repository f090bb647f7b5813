export { type DurationUnit, formatDuration, parseDuration } from '@quorate/text';
