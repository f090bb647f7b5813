import type { Logger } from '@quorate/replica';
import { pino } from 'pino';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { findCaller } from './find-caller.ts';
import { prettyLine } from './pretty-lines.ts';

/** The destination of log lines, such as `process.stderr`. */
export type LogStream = {
  write(text: string): unknown;
  /** Whether the destination is a terminal. */
  readonly isTTY?: boolean | undefined;
};

/**
 * Creates the logger of a member, with the configured format and level. Each line has the member's name. The fields
 * `level`, `ts`, `caller` and `msg` are etcd's, for programs that read its log.
 */
export function createLogger(
  configuration: Pick<ServerConfiguration, 'name' | 'logLevel' | 'logFormat'>,
  stream: LogStream,
): Logger {
  const { name, logLevel, logFormat } = configuration;
  const pretty = logFormat === 'pretty' || (logFormat === 'auto' && stream.isTTY === true);
  const options = {
    level: logLevel,
    base: { member: name },
    timestamp: () => `,"ts":"${new Date().toISOString()}"`,
    formatters: { level: (label: string) => ({ level: label }) },
    ...(pretty ? {} : { mixin: () => ({ caller: findCaller() }) }),
  };
  return pino(options, {
    write: (line: string) => stream.write(pretty ? prettyLine(line, stream.isTTY === true) : line),
  });
}
