/** Interprets the values of etcd's flags as etcd does, where the option's type alone would differ. */
import { bcryptCostMax } from '@quorate/protocol';
import { formatDuration, parseDuration } from './duration.ts';
import { type EtcdFlag, isSwitch } from './etcd-flags.ts';
import { type GivenValue, readValue } from './given-values.ts';
import { quotaMaxBytes } from './options.ts';
import { fileBoolean, goBoolean, inDecimal } from './spellings.ts';
import { anyText } from './value-type.ts';

/** The flags for which etcd accepts an empty value. Options with a derived default need not be listed. */
const emptyForDefault: ReadonlySet<string> = new Set([
  'listen-peer-urls',
  'listen-client-urls',
  'initial-cluster-state',
  'initial-cluster-token',
  'auth-token',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'tls-min-version',
  'log-level',
  'log-format',
]);

/** The flags whose numbers Go reads as octal if they begin with 0. */
const numbers = /^(heartbeat|election|snapshot|max|quota)-|-(ttl|validity)$/;

const nanosecondsPerMs = 1e6;
const progressIntervalMinMs = 100;
/** The longest interval is a day, so a larger number cannot mean seconds. */
const progressIntervalMaxSeconds = 86_400;

type Warn = (difference: string) => void;

/**
 * Rewrites the value of an option that etcd also has, so that the value has etcd's meaning. Returns null for the
 * default. If the meaning must differ, `warn` gets the rest of a sentence that begins with the value's source.
 */
export function asInEtcd({ name }: EtcdFlag, given: GivenValue, warn: Warn): GivenValue | null {
  if (typeof given.written !== 'string') return given;
  const { written } = given;
  if (written === '') return emptyForDefault.has(name) ? null : given;
  const text = inDecimal(written);
  if (numbers.test(name) && /^0+[1-7][0-7]+$/.test(written)) {
    warn(`is ${text}; etcd reads ${written} as the octal number ${Number.parseInt(written, 8)}`);
  }
  switch (name) {
    case 'auth-token-ttl':
    case 'self-signed-cert-validity':
      return text === '0' ? null : given;
    case 'snapshot-catchup-entries':
      if (text === '0') warn('is 0, which keeps no entries; etcd takes 0 for its default');
      return given;
    case 'quota-backend-bytes':
      if (!/^-[1-9]\d*$/.test(text)) return given;
      warn('is negative, which gives the largest quota; etcd has no quota then');
      return { ...given, written: String(quotaMaxBytes) };
    case 'bcrypt-cost':
      return bcryptCost(given, text, warn);
    case 'log-level':
      return { ...given, written: written.toLowerCase() };
    case 'watch-progress-notify-interval':
      return progressInterval(given, text, warn);
    default:
      return given;
  }
}

function progressInterval(given: GivenValue, text: string, warn: Warn): GivenValue | null {
  let ms = parseDuration(text.replace(/^-/, ''), 's');
  if (Number.isNaN(ms)) return given;
  if (text.startsWith('-') || !/[1-9]/.test(text)) return null;
  if (given.kind === 'file' && /^\d+$/.test(text)) {
    if (Number(text) > progressIntervalMaxSeconds) ms = Math.round(Number(text) / nanosecondsPerMs);
    else warn(`is ${text} seconds; etcd counts nanoseconds in a file, so write ${text}s`);
  }
  if (ms < progressIntervalMinMs) warn(`is raised to the minimum, ${formatDuration(progressIntervalMinMs)}`);
  return { ...given, written: formatDuration(Math.max(ms, progressIntervalMinMs)) };
}

/** Whether a value is empty, or etcd's default in any spelling. */
export function isEtcdDefault(flag: EtcdFlag, given: GivenValue): boolean {
  const written = readValue(given, anyText);
  if (['', flag.default, ...flag.synonyms].includes(written)) return true;
  const isInFile = given.kind === 'file';
  if (isSwitch(flag)) return String((isInFile ? fileBoolean : goBoolean)(written)) === flag.default;
  const text = inDecimal(written);
  if (!/^\d+[a-z]+$/.test(flag.default)) return text === flag.default;
  const ms = isInFile && /^\d+$/.test(text) ? Number(text) / nanosecondsPerMs : parseDuration(text, 's');
  return ms === parseDuration(flag.default, 's');
}

/** etcd takes its default for a cost outside of 4 to 31. */
function bcryptCost(given: GivenValue, text: string, warn: Warn): GivenValue | null {
  const cost = Number(text);
  if (!Number.isInteger(cost) || (cost >= 4 && cost <= bcryptCostMax)) return given;
  if (cost < 4 || cost > 31) {
    warn('is outside of 4 to 31, which gives the default, as in etcd');
    return null;
  }
  warn(`is more than members check, which gives ${bcryptCostMax}`);
  return { ...given, written: String(bcryptCostMax) };
}
