import { defaultRetention, type RetentionPolicy } from '@quorate/replica';
import type { ServerConfiguration } from './server-configuration.ts';

/** How much history the member keeps while it leads. Undefined: as much as its quota allows. */
export function retentionOf(configuration: ServerConfiguration): RetentionPolicy | undefined {
  const { autoCompaction, usesDefaultRetention, quotaCompaction } = configuration;
  return autoCompaction ?? (usesDefaultRetention && quotaCompaction ? defaultRetention : undefined);
}
