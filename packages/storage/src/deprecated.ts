// Names that earlier releases exported. Programs that use them must keep working.
export {
  /** @deprecated The log checks the size of entries itself. */
  entryDataMaxBytes as ENTRY_DATA_MAX_BYTES,
} from './record.ts';
export {
  /** @deprecated Use `snapshotMagic`. */
  snapshotMagic as SNAPSHOT_MAGIC,
} from './snapshot-format.ts';
