import type { ServerConfiguration } from '@quorate/server/configuration';
import type { OpenMemberOptions } from '../member-options.ts';

/** What the member has only while a process with the option hosts it. Processes exchange these names. */
export type Capability = 'backup' | 'listeners' | 'engine' | 'quota';

/** The capabilities of a process, each with the option that gives it, as the program has written that. */
export type GivenCapabilities = ReadonlyMap<Capability, string>;

export function capabilitiesOf(
  { engine, settings = {} }: OpenMemberOptions,
  configuration: ServerConfiguration,
): GivenCapabilities {
  const setting = (flag: string): string => `settings['${flag}']`;
  const either = (option: string, flag: string): string => (flag in settings ? setting(flag) : option);
  const options: readonly (readonly [Capability, string, boolean])[] = [
    ['backup', either('backupUrl', 'backup-url'), configuration.continuousBackup !== undefined],
    ['backup', setting('backup-dir'), configuration.backupDir !== null],
    ['listeners', 'listenClientUrls', configuration.listenClientUrls.length > 0],
    ['listeners', setting('listen-client-http-urls'), configuration.listenClientHttpUrls.length > 0],
    ['listeners', setting('listen-metrics-urls'), configuration.listenMetricsUrls.length > 0],
    ['listeners', setting('memcached-url'), configuration.memcachedUrl.length > 0],
    ['engine', either('engine', 'engine'), engine !== undefined || 'engine' in settings],
    ['quota', setting('quota-backend-bytes'), 'quota-backend-bytes' in settings],
  ];
  const given = new Map<Capability, string>();
  for (const [capability, option, isGiven] of options) {
    if (isGiven && !given.has(capability)) given.set(capability, option);
  }
  return given;
}

/** Whether `own` includes all of `others`. A later release may send names that this one does not know. */
export function hasAll(own: readonly string[], others: readonly string[]): boolean {
  return others.every((capability) => own.includes(capability));
}

/** The kinds of backup that a configuration asks for. */
export function backupsOf({ continuousBackup, backupDir }: ServerConfiguration): readonly string[] {
  return [
    ...(continuousBackup === undefined ? [] : ['backupUrl']),
    ...(backupDir === null ? [] : ["settings['backup-dir']"]),
  ];
}
