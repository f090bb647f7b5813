// `@quorate/admin/transfer`: what the command and the console share for exports and imports.
export {
  compareExisting,
  type ExistingKey,
  importedTtlMaxSeconds,
  leasesToCompare,
} from './existing-key.ts';
export {
  type WallClockLease,
  ExpiryReader,
  type LeaseEnd,
  type LeaseSource,
  readWallClockLeases,
} from './expiry-reader.ts';
export {
  expiryFieldNames,
  type LineExpiry,
  parseExpiryFields,
  secondsLeft,
  toExpiryFields,
} from './line-expiry.ts';
export { majorityTimeMs } from './majority-time.ts';
