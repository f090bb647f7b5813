import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { adviceOf, adviceOfLine } from '@quorate/text';
import { isError } from '@quorate/protocol/realms';
import type { Logger } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { warnOnce } from './member-configuration.ts';
import type { OpenMemberOptions, TextLogger } from './member-options.ts';
import type { OptionWords } from './option-words.ts';

export const levels = ['trace', 'debug', 'info', 'warn', 'error'] as const;
export type Level = (typeof levels)[number];

/** Makes the server's logger from the program's. Messages are in the words of `openMember`. */
export function memberLogger(
  { logger, settings = {} }: OpenMemberOptions,
  { name, logLevel, continuousBackup, dataDir }: ServerConfiguration,
  words: OptionWords,
): Logger {
  if (logger === undefined) {
    const hasData = existsSync(join(dataDir, 'log'));
    return processWarnings(words, { hasData, hasBackup: continuousBackup !== undefined });
  }
  if (!takesFields(logger)) return filtered(asText(logger, name, words), logLevel, words);
  return filtered(logger, 'log-level' in settings ? logLevel : 'trace', words);
}

/**
 * A program without a logger must still learn that its backup fails or has an older history, what a recovery
 * has done, and why its start waits. Only an empty member that waits for its peers gives no warning, because that is part of an ordinary first start.
 */
function processWarnings(
  words: OptionWords,
  member: { readonly hasData: boolean; readonly hasBackup: boolean },
  isOfBackup = false,
): Logger {
  const warn: Logger[Level] = (fields, message) => {
    const standing: unknown = Reflect.get(fields, 'standing');
    const emit = (code: string): void => warnOnce(words.text(adviceOfLine(fields, message)), code);
    if (standing === 'force-new-cluster') emit('QUORATE_SETTING');
    else if (standing === 'joining' && (member.hasData || Reflect.get(fields, 'waitsFor') === 'backup'))
      emit('QUORATE_WAITING');
    else if (member.hasBackup && isOfBackup) emit('QUORATE_BACKUP');
  };
  return loggerOf(
    (level) => (level === 'warn' || level === 'error' ? warn : ignore),
    (fields) => processWarnings(words, member, isOfBackup || Reflect.get(fields, 'component') === 'backup'),
  );
}

/** `console` has no `child`. Winston has no `trace`, and takes the message first. */
export function takesFields(logger: Logger | TextLogger): logger is Logger {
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
