// `@quorate/protocol/internal/transfer`: what the command and the console share for exports and imports. It can change in any release.
export { compareExisting, type ExistingKey, importedTtlMaxSeconds, leasesToCompare } from './existing-key.ts';
export {
  type DatedLease,
  type ExpiringEntry,
  ExpiryReader,
  type ExpirySource,
  type LeaseEnd,
  type LeaseSource,
  readDatedLeases,
} from './expiry-reader.ts';
export {
  expiryFieldNames,
  type LineExpiry,
  parseExpiryFields,
  secondsLeft,
  toExpiryFields,
} from './line-expiry.ts';
export { majorityDateMs } from './majority-date.ts';
