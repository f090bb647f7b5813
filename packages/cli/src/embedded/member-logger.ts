import { adviceOf, adviceOfLine } from '@quorate/protocol/internal';
import { isError } from '@quorate/protocol/internal/realms';
import type { Logger } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { warnOnce } from './member-configuration.ts';
import type { OpenMemberOptions, TextLogger } from './member-options.ts';
import type { OptionWords } from './option-words.ts';

const levels = ['trace', 'debug', 'info', 'warn', 'error'] as const;
type Level = (typeof levels)[number];

/** Makes the server's logger from the program's. Messages are in the words of `openMember`. */
export function memberLogger(
  { logger, settings = {} }: OpenMemberOptions,
  { name, logLevel, continuousBackup }: ServerConfiguration,
  words: OptionWords,
): Logger {
  if (logger === undefined) return continuousBackup === undefined ? silentLogger : backupWarnings(words);
  if (!takesFields(logger)) return filtered(asText(logger, name, words), logLevel, words);
  return filtered(logger, 'log-level' in settings ? logLevel : 'trace', words);
}

/** A program without a logger must still learn that its backup fails. */
function backupWarnings(words: OptionWords, isOfBackup = false): Logger {
  return loggerOf(
    (level) =>
      isOfBackup && (level === 'warn' || level === 'error')
        ? (fields, message) => warnOnce(words.text(adviceOfLine(fields, message)), 'QUORATE_BACKUP')
        : ignore,
    (fields) => backupWarnings(words, isOfBackup || Reflect.get(fields, 'component') === 'backup'),
  );
}

/** `console` has no `child`. Winston has no `trace`, and takes the message first. */
function takesFields(logger: Logger | TextLogger): logger is Logger {
  return 'child' in logger && 'trace' in logger;
}

function filtered(logger: Logger, lowest: Level, words: OptionWords): Logger {
  return loggerOf(
    (level) => {
      if (levels.indexOf(level) < levels.indexOf(lowest)) return ignore;
      return (fields, message) => logger[level](fields, words.text(adviceOfLine(fields, message)));
    },
    (fields) => filtered(logger.child(fields), lowest, words),
  );
}

/** A message says what its fields say, except for the error. */
function asText(logger: TextLogger, name: string, words: OptionWords): Logger {
  const lines: Logger = loggerOf(
    (level) => (fields, message) => {
      const cause = 'err' in fields && isError(fields.err) ? words.text(adviceOf(fields.err)) : '';
      const line = `quorate ${name}: ${message}${message.includes(cause) ? '' : `: ${cause}`}`;
      // `console.trace` would print a stack with each line.
      logger[level === 'trace' ? 'debug' : level]?.(line);
    },
    () => lines,
  );
  return lines;
}

function loggerOf(method: (level: Level) => Logger[Level], child: Logger['child']): Logger {
  return {
    trace: method('trace'),
    debug: method('debug'),
    info: method('info'),
    warn: method('warn'),
    error: method('error'),
    child,
  };
}

function ignore(): void {
  // Nobody wants this message.
}

const silentLogger: Logger = loggerOf(
  () => ignore,
  () => silentLogger,
);
