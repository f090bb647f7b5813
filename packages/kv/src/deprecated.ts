// Names that earlier releases exported. Programs that use them must keep working.
export {
  /** @deprecated Use `Store['auth']`. */
  type StoreAuth,
} from './auth/auth-table.ts';
export {
  /** @deprecated `validateCommand` checks the time to live. */
  leaseTtlMaxSeconds,
} from './leases/lease-table.ts';
export {
  /** @deprecated Use `summarizeSnapshot` or `restoredContent`. */
  SnapshotDecoder,
  /** @deprecated Use `summarizeSnapshot` or `restoredContent`. */
  type SnapshotPart,
} from './snapshot/snapshot-decoder.ts';
